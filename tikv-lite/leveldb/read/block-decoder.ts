/**
 * Decodes a data block, or a part of it, into a slab. It restores the key prefixes that LevelDB has left out, and keeps
 * only the newest entry of each key. Only one decoder may be in use at a time.
 *
 * A decoded block consists of a header, the places of its entries, and their keys and values. The header is as large as
 * the places of one entry, and holds the numbers of the block's first entry and of the entry after its last.
 */

import { copyBytes, readUvarint, uvarintLength, viewOf } from '../../../base/index.ts';
import { compareWith, ENTRY_OFFSETS, type KeySlice, LARGE_VALUE_BYTES } from '../../kv/entries.ts';
import { entriesEnd, KEY_SUFFIX_BYTES } from '../sstable/sstable.ts';
import type { Slab } from './block-cache.ts';

const PUT = 1;
const ENTRY_BYTES = 4 * ENTRY_OFFSETS;
/** Short runs are copied in steps of this size, so up to one step after them is read and written too. */
const STEP_BYTES = 8;
const SHORT_RUN_BYTES = 256;

/** The key of the entry that the last search found. Only blocks below this size are searched. */
const foundKey = viewOf(new Uint8Array(LARGE_VALUE_BYTES + STEP_BYTES));

/** Methods throw RangeError if the entries do not fit the block or each other. */
export class BlockDecoder {
  readonly #contents: Uint8Array;
  readonly #source: DataView;
  readonly #start: number;
  /** The list of restart points, which are the offsets of the entries that have a whole key. */
  readonly #restartsAt: number;
  readonly #restarts: number;
  /** The entries to decode, and how much of the first one's key is in `foundKey`. */
  #from: number;
  #to: number;
  #knownLength = 0;
  #count = 0;
  #at = 0;

  /** The block lies between `start` and `end` of `contents`, of which `source` is a view. */
  constructor(contents: Uint8Array, source: DataView, start: number, end: number) {
    this.#contents = contents;
    this.#source = source;
    this.#start = start;
    this.#restartsAt = entriesEnd(contents, end);
    this.#restarts = (end - this.#restartsAt) / 4 - 1;
    if (this.#restarts === 0 || this.#restartsAt <= start) throw new RangeError('corrupt SSTable block: it is empty');
    this.#from = start;
    this.#to = this.#restartsAt;
  }

  /** Leaves out the entries before `start`, and those from `end` on. If both are one object, one entry remains. */
  narrow(start: KeySlice | undefined, end: KeySlice | undefined): void {
    if (end !== undefined && end !== start) this.#to = this.#find(end);
    if (start === undefined) return;
    this.#from = this.#find(start);
    if (end === start) this.#to = this.#at;
  }

  /** Returns the most that `decodeInto` takes of a slab. It must be called first. */
  measure(): number {
    let [count, bytes, keyLength] = [0, 0, this.#from === this.#start ? 0 : this.#knownLength];
    for (this.#at = this.#from; this.#at < this.#to; count++) {
      const shared = this.#number();
      const own = this.#number();
      const valueLength = this.#number();
      this.#checkEntry(keyLength, shared, own, valueLength);
      keyLength = shared + own;
      bytes += keyLength + valueLength;
      this.#at += own + valueLength;
    }
    this.#count = count;
    return ENTRY_BYTES * (count + 2) + bytes + STEP_BYTES;
  }

  /** Appends the entries to the slab, and returns the number of their header. */
  decodeInto(slab: Slab): number {
    const { view, places } = slab;
    const source = this.#source;
    const header = Math.ceil(slab.filled / ENTRY_BYTES);
    let entry = header + 1;
    let filled = ENTRY_BYTES * (entry + this.#count);
    let [previousStart, previousLength] = [filled, -1];
    this.#at = this.#from;
    if (this.#count > 0 && this.#from > this.#start) copyRun(foundKey, 0, view, filled, this.#knownLength);
    for (let left = this.#count; left > 0; left--) {
      const shared = this.#number();
      const own = this.#number();
      const rest = own + this.#number();
      // For the first entry and after a skipped one, the prefix is already in place.
      if (previousStart !== filled) copyRun(view, previousStart, view, filled, shared);
      copyRun(source, this.#at, view, filled + shared, rest);
      this.#at += rest;
      const keyLength = shared + own - KEY_SUFFIX_BYTES;
      const isOlder = keyLength === previousLength && shared >= keyLength;
      const isSame =
        isOlder || (shared === 0 && keyLength === previousLength && startsWithEntryKey(slab, entry - 1, filled));
      previousStart = filled;
      previousLength = keyLength;
      if (isSame) continue;
      const at = ENTRY_OFFSETS * entry++;
      places[at] = filled;
      places[at + 1] = filled + keyLength;
      places[at + 2] = view.getUint8(filled + keyLength) === PUT ? filled + shared + own : -1;
      filled += shared + rest;
      places[at + 3] = filled;
    }
    places[ENTRY_OFFSETS * header] = header + 1;
    places[ENTRY_OFFSETS * header + 1] = entry;
    slab.filled = filled;
    return header;
  }

  /** Returns the offset of the first entry whose key is at least `key`, and moves past that entry. */
  #find(key: KeySlice): number {
    this.#at = this.#restartBefore(key);
    this.#knownLength = 0;
    while (this.#at < this.#restartsAt) {
      const entryAt = this.#at;
      const shared = this.#number();
      const own = this.#number();
      const valueLength = this.#number();
      this.#checkEntry(this.#knownLength, shared, own, valueLength);
      copyRun(this.#source, this.#at, foundKey, shared, own);
      this.#knownLength = shared + own;
      this.#at += own + valueLength;
      if (compareWith(foundKey, 0, shared + own - KEY_SUFFIX_BYTES, key, 0) >= 0) return entryAt;
    }
    return this.#at;
  }

  /** Returns the offset of the last restart point with a smaller key, because one with the same key may be an old version. */
  #restartBefore(key: KeySlice): number {
    let found = this.#start;
    for (let low = 1, high = this.#restarts; low < high; ) {
      const middle = (low + high) >>> 1;
      const entryAt = this.#start + this.#source.getUint32(this.#restartsAt + 4 * middle, true);
      this.#at = entryAt;
      const shared = this.#number();
      const own = this.#number();
      this.#checkEntry(0, shared, own, this.#number());
      if (compareWith(this.#source, this.#at, this.#at + own - KEY_SUFFIX_BYTES, key, 0) >= 0) high = middle;
      else {
        found = entryAt;
        low = middle + 1;
      }
    }
    return found;
  }

  #checkEntry(previousKeyLength: number, shared: number, own: number, valueLength: number): void {
    if (shared > previousKeyLength || shared + own < KEY_SUFFIX_BYTES)
      throw new RangeError('corrupt SSTable block: invalid key prefix');
    if (this.#at + own + valueLength > this.#restartsAt)
      throw new RangeError('corrupt SSTable block: an entry exceeds it');
  }

  #number(): number {
    const first = this.#contents[this.#at]!;
    if (first < 0x80) {
      this.#at++;
      return first;
    }
    const value = readUvarint(this.#contents, this.#at);
    this.#at += uvarintLength(value);
    return value;
  }
}

function copyRun(source: DataView, from: number, target: DataView, to: number, length: number): void {
  if (length > SHORT_RUN_BYTES) copyBytes(source, from, target, to, length);
  else {
    for (let at = 0; at < length; at += STEP_BYTES) {
      target.setInt32(to + at, source.getInt32(from + at, true), true);
      target.setInt32(to + at + 4, source.getInt32(from + at + 4, true), true);
    }
  }
}

/** Returns whether the bytes at `start` begin with the entry's key. A restart point shares no prefix even if they do. */
function startsWithEntryKey({ bytes, places }: Slab, entry: number, start: number): boolean {
  const keyStart = places[ENTRY_OFFSETS * entry]!;
  for (let i = places[ENTRY_OFFSETS * entry + 1]! - keyStart - 1; i >= 0; i--)
    if (bytes[keyStart + i] !== bytes[start + i]) return false;
  return true;
}
