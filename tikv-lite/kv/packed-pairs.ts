/**
 * Key-value pairs packed into one buffer, so that a scan result with thousands of pairs needs no object per pair. If
 * all pairs come from the same buffer of the block cache or of a memtable, the result refers to that existing
 * buffer. Otherwise the pairs are copied into a new buffer.
 */

import { copyBytes, type Key, type KvPair, viewOf } from '../../base/index.ts';
import { acquireBuffer, releaseBuffer } from './buffer-pool.ts';
import { ENTRY_OFFSETS, NO_VIEW, type PackedEntries } from './entries.ts';
import { PAGE_BYTES } from './page-size.ts';

const EMPTY_BUFFER: Buffer = Buffer.alloc(0);
const INITIAL_PAIR_CAPACITY = 1024;
/** A full page exceeds PAGE_BYTES by its last entries. */
const INITIAL_BUFFER_BYTES = 1.25 * PAGE_BYTES;

/**
 * Returns whether the entries are nearly contiguous between the first and the last. In a memtable they may be in any order.
 */
function areContiguous(places: Int32Array, from: number, to: number): boolean {
  const start = places[ENTRY_OFFSETS * from]!;
  const end = places[ENTRY_OFFSETS * to - 1]!;
  let length = 0;
  for (let i = ENTRY_OFFSETS * from; i < ENTRY_OFFSETS * to; i += ENTRY_OFFSETS) {
    if (places[i]! < start || places[i + 3]! > end) return false;
    length += places[i + 3]! - places[i]!;
  }
  return end - start <= length + (length >> 2);
}

export class PackedPairs {
  bytes: Buffer = EMPTY_BUFFER;
  #view = NO_VIEW;
  /** The owner of the bytes, unless the page has its own. */
  #borrowedFrom: PackedEntries | undefined;
  /** The bytes in use, including gaps between pairs. */
  #usedBytes = 0;
  count = 0;
  /** For pair i, starting at `PLACES * i`: the start and end of its key and of its value. */
  places: Int32Array;

  constructor(expectedPairs = INITIAL_PAIR_CAPACITY) {
    this.places = new Int32Array(ENTRY_OFFSETS * expectedPairs);
  }

  /** The bytes in use, roughly the size of the pairs. */
  get size(): number {
    return this.#usedBytes;
  }

  /** Returns the page's memory to the pool, after which its bytes must not be read. Calling it is optional. */
  release(): void {
    this.count = 0;
    if (this.#borrowedFrom !== undefined) this.#borrowedFrom.release?.();
    else if (this.bytes !== EMPTY_BUFFER) releaseBuffer(this.bytes.buffer as ArrayBuffer);
    this.#borrowedFrom = undefined;
    this.bytes = EMPTY_BUFFER;
  }

  /** Reserves space and returns its offset. This may replace `bytes`. */
  reserve(length: number): number {
    if (this.#borrowedFrom !== undefined) this.#copyBorrowed(this.#borrowedFrom);
    const at = this.#usedBytes;
    this.#usedBytes += length;
    if (this.#usedBytes > this.bytes.length) {
      const larger = Buffer.from(acquireBuffer(Math.max(INITIAL_BUFFER_BYTES, 2 * this.bytes.length, this.#usedBytes)));
      larger.set(this.bytes.subarray(0, at));
      if (this.bytes !== EMPTY_BUFFER) releaseBuffer(this.bytes.buffer as ArrayBuffer);
      this.bytes = larger;
      this.#view = viewOf(larger);
    }
    return at;
  }

  /** Copies bytes into the page and returns their offset. */
  append(source: DataView, start: number, end: number): number {
    const at = this.reserve(end - start);
    copyBytes(source, start, this.#view, at, end - start);
    return at;
  }

  /** Adds slots for more pairs, and returns the index in `places` at which the caller fills them in. */
  extend(pairs: number): number {
    this.#ensureCapacity(pairs);
    this.count += pairs;
    return ENTRY_OFFSETS * (this.count - pairs);
  }

  /** Adds the entries `from` … `to` − 1 without deletions. They are not copied while all come from one buffer. */
  addEntries(entries: PackedEntries, from: number, to: number): void {
    const { bytes, view, places } = entries;
    if (to === from + 1 && places[ENTRY_OFFSETS * from + 2]! < 0) return;
    if (this.bytes === EMPTY_BUFFER && entries.isOfOtherThread !== true) {
      this.bytes = bytes;
      this.#view = view;
      this.#borrowedFrom = entries;
      entries.hold?.();
    }
    this.#ensureCapacity(to - from);
    if (this.#borrowedFrom === entries) this.#addOffsets(places, from, to, 0);
    else this.#copyPairs(view, places, from, to);
  }

  #copyPairs(view: DataView, places: Int32Array, from: number, to: number): void {
    const start = places[ENTRY_OFFSETS * from]!;
    const end = places[ENTRY_OFFSETS * to - 1]!;
    // Copy scattered entries individually, to leave out the bytes between them.
    if (to - from > 1 && !areContiguous(places, from, to)) {
      for (let entry = from; entry < to; entry++) this.#copyPairs(view, places, entry, entry + 1);
      return;
    }
    this.#addOffsets(places, from, to, this.append(view, start, end) - start);
  }

  #addOffsets(others: Int32Array, from: number, to: number, shift: number): void {
    const { places } = this;
    let at = ENTRY_OFFSETS * this.count;
    for (let i = ENTRY_OFFSETS * from; i < ENTRY_OFFSETS * to; i += ENTRY_OFFSETS) {
      const valueStart = others[i + 2]!;
      if (valueStart < 0) continue;
      places[at++] = others[i]! + shift;
      places[at++] = others[i + 1]! + shift;
      places[at++] = valueStart + shift;
      places[at++] = others[i + 3]! + shift;
    }
    this.count = at / ENTRY_OFFSETS;
  }

  #ensureCapacity(pairs: number): void {
    const wanted = ENTRY_OFFSETS * (this.count + pairs);
    if (wanted <= this.places.length) return;
    const more = new Int32Array(Math.max(2 * this.places.length, wanted));
    more.set(this.places);
    this.places = more;
  }

  /** Copies borrowed bytes into the page's own buffer. Negative value offsets are placeholders and stay unchanged. */
  #copyBorrowed(lender: PackedEntries): void {
    const { places, count } = this;
    const view = this.#view;
    this.bytes = EMPTY_BUFFER;
    this.#borrowedFrom = undefined;
    const step = count > 0 && areContiguous(places, 0, count) ? count : 1;
    for (let pair = 0; pair < count; pair += step) {
      const start = places[ENTRY_OFFSETS * pair]!;
      const end = places[ENTRY_OFFSETS * (pair + step) - 1]!;
      const at = this.append(view, start, end);
      for (let i = ENTRY_OFFSETS * pair; i < ENTRY_OFFSETS * (pair + step); i++)
        if (places[i]! >= 0) places[i]! += at - start;
    }
    lender.release?.();
  }

  key(pair: number): Key {
    const at = ENTRY_OFFSETS * pair;
    return this.text(this.places[at]!, this.places[at + 1]!);
  }

  text(start: number, end: number): Key {
    return this.bytes.toString('latin1', start, end) as Key;
  }

  /** A view of the shared bytes. */
  value(pair: number): Buffer {
    const at = ENTRY_OFFSETS * pair + 2;
    return this.bytes.subarray(this.places[at]!, this.places[at + 1]!);
  }

  toPairs(): KvPair[] {
    const pairs: KvPair[] = [];
    const { bytes, places } = this;
    for (let at = 0; at < ENTRY_OFFSETS * this.count; at += ENTRY_OFFSETS) {
      const key = this.text(places[at]!, places[at + 1]!);
      pairs.push({ key, value: bytes.subarray(places[at + 2]!, places[at + 3]!) });
    }
    return pairs;
  }
}

export interface PackedPage {
  readonly pairs: PackedPairs;
  /** The key at which the next page begins, or undefined at the end of the range. */
  readonly next: Key | undefined;
}
