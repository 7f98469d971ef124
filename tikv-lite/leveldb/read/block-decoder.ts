/**
 * Decodes a data block, or a part of it, into a slab. It restores the key prefixes that LevelDB has left out, and keeps
 * only the newest entry of each key. Only one decoder may be in use at a time.
 *
 * A decoded block consists of a header, the places of its entries, and their keys and values. The header is as large as
 * the places of one entry, and holds the numbers of the block's first entry and of the entry after its last.
 */

import { copyBytes, readUvarint, uvarintLength, viewOf } from '../../../base/index.ts';
import { compareWith, ENTRY_OFFSETS, type KeySlice, LARGE_VALUE_BYTES } from '../../kv/entries.ts';
import { DamagedTableError } from '../sstable/damage.ts';
import { entriesEnd, KEY_SUFFIX_BYTES } from '../sstable/sstable.ts';
import type { Slab } from './block-cache.ts';

const VALUE_TYPE_PUT = 1;
const ENTRY_BYTES = 4 * ENTRY_OFFSETS;
/** Short runs are copied in steps of this size, so up to one step after them is read and written too. */
const COPY_STEP_BYTES = 8;
const SHORT_COPY_BYTES = 256;

/** The key of the entry that the last search found. Only blocks below this size are searched. */
const seekKeyBuffer = viewOf(new Uint8Array(LARGE_VALUE_BYTES + COPY_STEP_BYTES));

/** Methods throw DamagedTableError if the entries do not fit the block or each other. */
export class BlockDecoder {
  readonly #contents: Uint8Array;
  readonly #source: DataView;
  readonly #start: number;
  /** The list of restart points, which are the offsets of the entries that have a whole key. */
  readonly #restartArrayOffset: number;
  readonly #restartPointCount: number;
  /** The entries to decode, and how much of the first one's key is in `seekKeyBuffer`. */
  #decodeStartOffset: number;
  #decodeEndOffset: number;
  #knownKeyPrefixLength = 0;
  #count = 0;
  #readOffset = 0;

  /** The block lies between `start` and `end` of `contents`, of which `source` is a view. */
  constructor(contents: Uint8Array, source: DataView, start: number, end: number) {
    this.#contents = contents;
    this.#source = source;
    this.#start = start;
    this.#restartArrayOffset = entriesEnd(contents, end);
    this.#restartPointCount = (end - this.#restartArrayOffset) / 4 - 1;
    if (this.#restartPointCount === 0 || this.#restartArrayOffset <= start)
      throw new DamagedTableError('corrupt SSTable block: it is empty');
    this.#decodeStartOffset = start;
    this.#decodeEndOffset = this.#restartArrayOffset;
  }

  /** Leaves out the entries before `start`, and those from `end` on. If both are one object, one entry remains. */
  restrictToRange(start: KeySlice | undefined, end: KeySlice | undefined): void {
    if (end !== undefined && end !== start) this.#decodeEndOffset = this.#find(end);
    if (start === undefined) return;
    this.#decodeStartOffset = this.#find(start);
    if (end === start) this.#decodeEndOffset = this.#readOffset;
  }

  /** Returns the most that `decodeInto` takes of a slab. It must be called first. */
  measureDecodedSize(): number {
    let [count, bytes, keyLength] = [0, 0, this.#decodeStartOffset === this.#start ? 0 : this.#knownKeyPrefixLength];
    for (this.#readOffset = this.#decodeStartOffset; this.#readOffset < this.#decodeEndOffset; count++) {
      const shared = this.#readVarint();
      const own = this.#readVarint();
      const valueLength = this.#readVarint();
      this.#checkEntry(keyLength, shared, own, valueLength);
      keyLength = shared + own;
      bytes += keyLength + valueLength;
      this.#readOffset += own + valueLength;
    }
    this.#count = count;
    return ENTRY_BYTES * (count + 2) + bytes + COPY_STEP_BYTES;
  }

  /** Appends the entries to the slab, and returns the number of their header. */
  decodeInto(slab: Slab): number {
    const { view, places } = slab;
    const source = this.#source;
    const header = Math.ceil(slab.filled / ENTRY_BYTES);
    let entry = header + 1;
    let filled = ENTRY_BYTES * (entry + this.#count);
    let [previousStart, previousLength] = [filled, -1];
    this.#readOffset = this.#decodeStartOffset;
    if (this.#count > 0 && this.#decodeStartOffset > this.#start)
      copyByteRange(seekKeyBuffer, 0, view, filled, this.#knownKeyPrefixLength);
    for (let left = this.#count; left > 0; left--) {
      const shared = this.#readVarint();
      const own = this.#readVarint();
      const rest = own + this.#readVarint();
      // For the first entry and after a skipped one, the prefix is already in place.
      if (previousStart !== filled) copyByteRange(view, previousStart, view, filled, shared);
      copyByteRange(source, this.#readOffset, view, filled + shared, rest);
      this.#readOffset += rest;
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
      places[at + 2] = view.getUint8(filled + keyLength) === VALUE_TYPE_PUT ? filled + shared + own : -1;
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
    this.#readOffset = this.#restartPointBefore(key);
    this.#knownKeyPrefixLength = 0;
    while (this.#readOffset < this.#restartArrayOffset) {
      const entryAt = this.#readOffset;
      const shared = this.#readVarint();
      const own = this.#readVarint();
      const valueLength = this.#readVarint();
      this.#checkEntry(this.#knownKeyPrefixLength, shared, own, valueLength);
      copyByteRange(this.#source, this.#readOffset, seekKeyBuffer, shared, own);
      this.#knownKeyPrefixLength = shared + own;
      this.#readOffset += own + valueLength;
      if (compareWith(seekKeyBuffer, 0, shared + own - KEY_SUFFIX_BYTES, key, 0) >= 0) return entryAt;
    }
    return this.#readOffset;
  }

  /** Returns the offset of the last restart point with a smaller key, because one with the same key may be an old version. */
  #restartPointBefore(key: KeySlice): number {
    let found = this.#start;
    for (let low = 1, high = this.#restartPointCount; low < high;) {
      const middle = (low + high) >>> 1;
      const entryAt = this.#start + this.#source.getUint32(this.#restartArrayOffset + 4 * middle, true);
      this.#readOffset = entryAt;
      const shared = this.#readVarint();
      const own = this.#readVarint();
      this.#checkEntry(0, shared, own, this.#readVarint());
      if (compareWith(this.#source, this.#readOffset, this.#readOffset + own - KEY_SUFFIX_BYTES, key, 0) >= 0)
        high = middle;
      else {
        found = entryAt;
        low = middle + 1;
      }
    }
    return found;
  }

  #checkEntry(previousKeyLength: number, shared: number, own: number, valueLength: number): void {
    if (shared > previousKeyLength || shared + own < KEY_SUFFIX_BYTES)
      throw new DamagedTableError('corrupt SSTable block: invalid key prefix');
    if (this.#readOffset + own + valueLength > this.#restartArrayOffset)
      throw new DamagedTableError('corrupt SSTable block: an entry exceeds it');
  }

  #readVarint(): number {
    const first = this.#contents[this.#readOffset]!;
    if (first < 0x80) {
      this.#readOffset++;
      return first;
    }
    const value = readUvarint(this.#contents, this.#readOffset);
    this.#readOffset += uvarintLength(value);
    return value;
  }
}

function copyByteRange(source: DataView, from: number, target: DataView, to: number, length: number): void {
  if (length > SHORT_COPY_BYTES) copyBytes(source, from, target, to, length);
  else {
    for (let at = 0; at < length; at += COPY_STEP_BYTES) {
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
