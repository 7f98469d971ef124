/**
 * Decodes a data block into a slab of the block cache. It restores the key prefixes that LevelDB has left out, and keeps
 * only the newest entry of each key.
 *
 * A decoded block consists of a header, the places of its entries, and their keys and values. The header is as large as
 * the places of one entry, and holds the numbers of the block's first entry and of the entry after its last.
 */

import { copyBytes, readUvarint, uvarintLength, viewOf } from '../../../base/index.ts';
import { PLACES } from '../../kv/entries.ts';
import { entriesEnd, KEY_SUFFIX_BYTES } from '../sstable/sstable.ts';
import type { Slab } from './block-cache.ts';

const PUT = 1;
const ENTRY_BYTES = 4 * PLACES;
/** Short runs are copied in steps of this size, so up to one step after them is read and written too. */
const STEP_BYTES = 8;
const SHORT_RUN_BYTES = 256;

export class BlockDecoder {
  /** The most that `decodeInto` takes of a slab. */
  readonly neededBytes: number;
  readonly #contents: Uint8Array;
  readonly #count: number;
  #at = 0;

  /** Throws RangeError if the entries do not fit the block or each other. */
  constructor(contents: Uint8Array) {
    this.#contents = contents;
    const end = entriesEnd(contents);
    if (end + STEP_BYTES > contents.length) throw new RangeError('corrupt SSTable block: it has no restart point');
    let [count, bytes, keyLength] = [0, 0, 0];
    for (; this.#at < end; count++) {
      const shared = this.#number();
      const own = this.#number();
      const valueLength = this.#number();
      if (shared > keyLength || shared + own < KEY_SUFFIX_BYTES)
        throw new RangeError('corrupt SSTable block: invalid key prefix');
      keyLength = shared + own;
      bytes += keyLength + valueLength;
      this.#at += own + valueLength;
    }
    if (this.#at !== end || count === 0) throw new RangeError('corrupt SSTable block: its entries do not fill it');
    this.#count = count;
    this.neededBytes = ENTRY_BYTES * (count + 2) + bytes + STEP_BYTES;
  }

  /** Appends the block to the slab, and returns the number of its header. */
  decodeInto(slab: Slab): number {
    const { view, places } = slab;
    const source = viewOf(this.#contents);
    const header = Math.ceil(slab.filled / ENTRY_BYTES);
    let entry = header + 1;
    let filled = ENTRY_BYTES * (entry + this.#count);
    let [previousStart, previousLength] = [filled, -1];
    this.#at = 0;
    for (let left = this.#count; left > 0; left--) {
      const shared = this.#number();
      const own = this.#number();
      const rest = own + this.#number();
      // After a skipped entry, the prefix is already in place.
      if (previousStart !== filled) copyRun(view, previousStart, view, filled, shared);
      copyRun(source, this.#at, view, filled + shared, rest);
      this.#at += rest;
      const keyLength = shared + own - KEY_SUFFIX_BYTES;
      const isOlder = keyLength === previousLength && shared >= keyLength;
      const isSame = isOlder || (shared === 0 && keyLength === previousLength && startAlike(slab, entry - 1, filled));
      previousStart = filled;
      previousLength = keyLength;
      if (isSame) continue;
      const at = PLACES * entry++;
      places[at] = filled;
      places[at + 1] = filled + keyLength;
      places[at + 2] = view.getUint8(filled + keyLength) === PUT ? filled + shared + own : -1;
      filled += shared + rest;
      places[at + 3] = filled;
    }
    places[PLACES * header] = header + 1;
    places[PLACES * header + 1] = entry;
    slab.filled = filled;
    return header;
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
function startAlike({ bytes, places }: Slab, entry: number, start: number): boolean {
  const keyStart = places[PLACES * entry]!;
  for (let i = places[PLACES * entry + 1]! - keyStart - 1; i >= 0; i--)
    if (bytes[keyStart + i] !== bytes[start + i]) return false;
  return true;
}
