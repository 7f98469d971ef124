/**
 * A ring buffer that caches the previous values of recently written keys. The newest record overwrites the oldest. A
 * record's position is the number of four-byte words written before it and never wraps around, so the position shows
 * whether the record has been overwritten. The record layout, with sizes in words:
 *   record:  value length, −1 for absent(1) distance to the previous version, 0 for unknown(1) value
 */

import { allocateWords, copyWordsToBuffer, wordsFor } from '../kv/word-copy.ts';
import type { Page } from './page.ts';

/** The position that stands for a version that is not cached. */
export const UNCACHED_POSITION = 0;

const HEADER_WORDS = 2;
const NO_VALUE_LENGTH = -1;

export class VersionCache {
  readonly #words: Int32Array;
  /** The position of the next record, and its index in the ring. */
  #nextRecordPosition: number;
  #writeOffset = 0;

  /** `sizeBytes` must be enough for the longest value of a page. */
  constructor(sizeBytes: number) {
    this.#words = new Int32Array(allocateWords(wordsFor(sizeBytes)));
    // Start far enough from `UNCACHED_POSITION` that it is never a valid position.
    this.#nextRecordPosition = 2 * this.#words.length;
  }

  /** Records that a key was absent, and returns the position of the record. */
  addAbsent(): number {
    return this.#add(NO_VALUE_LENGTH, 0, UNCACHED_POSITION);
  }

  /** Records the entry's value and returns its position. The entry's tag is the position of the previous version. */
  add(page: Page, slot: number): number {
    const length = page.valueLength(slot);
    const count = wordsFor(length);
    const place = this.#add(length, count, page.tag(slot));
    page.copyValue(slot, this.#words, this.#writeOffset - count);
    return place;
  }

  /**
   * Yields the cached versions from a position backwards; null means that the key was absent. Must be consumed before
   * the next write.
   */
  *from(newest: number): Generator<Uint8Array | null> {
    const words = this.#words;
    for (let place = newest; this.#containsPosition(place);) {
      const at = place % words.length;
      const length = words[at]!;
      yield length === NO_VALUE_LENGTH ? null : copyWordsToBuffer(words, at + HEADER_WORDS, length);
      place = words[at + 1] === 0 ? UNCACHED_POSITION : place - words[at + 1]!;
    }
  }

  #containsPosition(place: number): boolean {
    return this.#nextRecordPosition - place <= this.#words.length;
  }

  #add(length: number, valueWords: number, before: number): number {
    const words = this.#words;
    const size = HEADER_WORDS + valueWords;
    if (this.#writeOffset + size > words.length) {
      this.#nextRecordPosition += words.length - this.#writeOffset;
      this.#writeOffset = 0;
    }
    const place = this.#nextRecordPosition;
    words[this.#writeOffset] = length;
    words[this.#writeOffset + 1] = this.#containsPosition(before) ? place - before : 0;
    this.#writeOffset += size;
    this.#nextRecordPosition += size;
    return place;
  }
}
