/**
 * A ring buffer that caches the previous values of recently written keys. The newest record overwrites the oldest. A
 * record's position is the number of four-byte words written before it and never wraps around, so the position shows
 * whether the record has been overwritten. The record layout, with sizes in words:
 *   record:  value length, −1 for absent(1) distance to the previous version, 0 for unknown(1) value
 */

import { copyOut, newMemory, wordsFor } from '../kv/word-copy.ts';
import type { Page } from './page.ts';

/** The position that stands for a version that is not cached. */
export const FORGOTTEN = 0;

const HEADER_WORDS = 2;
const NOTHING = -1;

export class VersionCache {
  readonly #words: Int32Array;
  /** The position of the next record, and its index in the ring. */
  #end: number;
  #at = 0;

  /** `sizeBytes` must be enough for the longest value of a page. */
  constructor(sizeBytes: number) {
    this.#words = new Int32Array(newMemory(wordsFor(sizeBytes)));
    // Start far enough from `FORGOTTEN` that it is never a valid position.
    this.#end = 2 * this.#words.length;
  }

  /** Records that a key was absent, and returns the position of the record. */
  addNothing(): number {
    return this.#add(NOTHING, 0, FORGOTTEN);
  }

  /** Records the entry's value and returns its position. The entry's tag is the position of the previous version. */
  add(page: Page, slot: number): number {
    const length = page.valueLength(slot);
    const count = wordsFor(length);
    const place = this.#add(length, count, page.tag(slot));
    page.copyValue(slot, this.#words, this.#at - count);
    return place;
  }

  /**
   * Yields the cached versions from a position backwards; null means that the key was absent. Must be consumed before
   * the next write.
   */
  *from(newest: number): Generator<Uint8Array | null> {
    const words = this.#words;
    for (let place = newest; this.#holds(place); ) {
      const at = place % words.length;
      const length = words[at]!;
      yield length === NOTHING ? null : copyOut(words, at + HEADER_WORDS, length);
      place = words[at + 1] === 0 ? FORGOTTEN : place - words[at + 1]!;
    }
  }

  #holds(place: number): boolean {
    return this.#end - place <= this.#words.length;
  }

  #add(length: number, valueWords: number, before: number): number {
    const words = this.#words;
    const size = HEADER_WORDS + valueWords;
    if (this.#at + size > words.length) {
      this.#end += words.length - this.#at;
      this.#at = 0;
    }
    const place = this.#end;
    words[this.#at] = length;
    words[this.#at + 1] = this.#holds(before) ? place - before : 0;
    this.#at += size;
    this.#end += size;
    return place;
  }
}
