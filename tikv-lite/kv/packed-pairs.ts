/**
 * Key-value pairs as bytes in one buffer: a page of thousands costs no object for each. Where all of them come from one table
 * or one log they are places in its bytes; else they are copied into a buffer of the page's own.
 */

import { copyBytes, type Key, type KvPair, viewOf } from '../../base/index.ts';
import { giveBackMemory, takeMemory } from './buffer-pool.ts';
import { type Entries, NO_VIEW, PLACES } from './entries.ts';

const NOTHING: Buffer = Buffer.alloc(0);
const FIRST_PAIRS = 1024;
const FIRST_BYTES = 256 << 10;

/** Whether all of them lie between the first and the last, and hardly anything else. A log has them in any order. */
function areTogether(places: Int32Array, from: number, to: number): boolean {
  const start = places[PLACES * from]!;
  const end = places[PLACES * to - 1]!;
  let length = 0;
  for (let i = PLACES * from; i < PLACES * to; i += PLACES) {
    if (places[i]! < start || places[i + 3]! > end) return false;
    length += places[i + 3]! - places[i]!;
  }
  return end - start <= length + (length >> 2);
}

export class PackedPairs {
  bytes: Buffer = NOTHING;
  #view = NO_VIEW;
  /** The bytes belong to somebody else, who leaves them as they are for as long as the page is read. */
  #isBorrowed = false;
  /** Bytes in use, pairs or not. */
  #filled = 0;
  #held: SharedMemory[] = [];
  count = 0;
  /** Of pair i from `PLACES * i` on: start and end of its key, start and end of its value. */
  places: Int32Array;

  constructor(expectedPairs = FIRST_PAIRS) {
    this.places = new Int32Array(PLACES * expectedPairs);
  }

  /** What the page takes, roughly what its pairs do. */
  get size(): number {
    return this.#filled;
  }

  /** Nobody reads the page, or bytes that belong to it, any more. Need not be called. */
  release(): void {
    this.count = 0;
    if (!this.#isBorrowed && this.bytes !== NOTHING) giveBackMemory(this.bytes.buffer as ArrayBuffer);
    this.bytes = NOTHING;
    for (const segment of this.#held) segment.release();
    this.#held = [];
  }

  /** The page is made of it, or may be. */
  hold(segment: SharedMemory): void {
    segment.hold();
    this.#held.push(segment);
  }

  /** Makes room for so many bytes and answers where; `bytes` may be others afterwards. */
  reserve(length: number): number {
    if (this.#isBorrowed) this.#moveIn();
    const at = this.#filled;
    this.#filled += length;
    if (this.#filled > this.bytes.length) {
      const larger = Buffer.from(takeMemory(Math.max(FIRST_BYTES, 2 * this.bytes.length, this.#filled)));
      larger.set(this.bytes.subarray(0, at));
      if (this.bytes !== NOTHING) giveBackMemory(this.bytes.buffer as ArrayBuffer);
      this.bytes = larger;
      this.#view = viewOf(larger);
    }
    return at;
  }

  /** Copies bytes to its own, and answers where. */
  append(source: DataView, start: number, end: number): number {
    const at = this.reserve(end - start);
    copyBytes(source, start, this.#view, at, end - start);
    return at;
  }

  /** So many pairs more; answers where in `places` the caller tells of them. */
  extend(pairs: number): number {
    this.#makeRoom(pairs);
    this.count += pairs;
    return PLACES * (this.count - pairs);
  }

  /** The entries `from` … `to` − 1, deletions left out. While they all come from one buffer they are read there. */
  addEntries({ bytes, view, places }: Entries, from: number, to: number): void {
    if (this.bytes === NOTHING) {
      this.bytes = bytes;
      this.#view = view;
      this.#isBorrowed = true;
    }
    this.#makeRoom(to - from);
    if (this.#isBorrowed && this.bytes === bytes) this.#addPlaces(places, from, to, 0);
    else this.#copy(view, places, from, to);
  }

  #copy(view: DataView, places: Int32Array, from: number, to: number): void {
    const start = places[PLACES * from]!;
    const end = places[PLACES * to - 1]!;
    // What lies between them, or elsewhere, stays behind.
    if (to - from > 1 && !areTogether(places, from, to)) {
      for (let entry = from; entry < to; entry++) this.#copy(view, places, entry, entry + 1);
      return;
    }
    this.#addPlaces(places, from, to, this.append(view, start, end) - start);
  }

  #addPlaces(others: Int32Array, from: number, to: number, shift: number): void {
    const { places } = this;
    let at = PLACES * this.count;
    for (let i = PLACES * from; i < PLACES * to; i += PLACES) {
      const valueStart = others[i + 2]!;
      if (valueStart < 0) continue;
      places[at++] = others[i]! + shift;
      places[at++] = others[i + 1]! + shift;
      places[at++] = valueStart + shift;
      places[at++] = others[i + 3]! + shift;
    }
    this.count = at / PLACES;
  }

  #makeRoom(pairs: number): void {
    const wanted = PLACES * (this.count + pairs);
    if (wanted <= this.places.length) return;
    const more = new Int32Array(Math.max(2 * this.places.length, wanted));
    more.set(this.places);
    this.places = more;
  }

  /** Into bytes of its own. Values that start below 0 are still to come: they stay so. */
  #moveIn(): void {
    const { places, count } = this;
    const view = this.#view;
    this.bytes = NOTHING;
    this.#isBorrowed = false;
    if (count === 0) return;
    const step = areTogether(places, 0, count) ? count : 1;
    for (let pair = 0; pair < count; pair += step) {
      const start = places[PLACES * pair]!;
      const end = places[PLACES * (pair + step) - 1]!;
      const at = this.append(view, start, end);
      for (let i = PLACES * pair; i < PLACES * (pair + step); i++) if (places[i]! >= 0) places[i]! += at - start;
    }
  }

  key(pair: number): Key {
    const at = PLACES * pair;
    return this.text(this.places[at]!, this.places[at + 1]!);
  }

  text(start: number, end: number): Key {
    return this.bytes.toString('latin1', start, end) as Key;
  }

  /** A view of the shared bytes. */
  value(pair: number): Buffer {
    const at = PLACES * pair + 2;
    return this.bytes.subarray(this.places[at]!, this.places[at + 1]!);
  }

  toPairs(): KvPair[] {
    const pairs: KvPair[] = [];
    const { bytes, places } = this;
    for (let at = 0; at < PLACES * this.count; at += PLACES) {
      const key = this.text(places[at]!, places[at + 1]!);
      pairs.push({ key, value: bytes.subarray(places[at + 2]!, places[at + 3]!) });
    }
    return pairs;
  }
}

/** Reference-counted memory that a page points into. */
interface SharedMemory {
  hold(): void;
  release(): void;
}

export interface PackedPage {
  readonly pairs: PackedPairs;
  /** The key at which the next page begins, or undefined at the end of the range. */
  readonly next: Key | undefined;
}
