/**
 * What lay at keys before their last writes, in a ring: the oldest is overwritten by the newest. A place counts the words written
 * since the beginning, so it tells by itself whether it is still good.
 *
 *   record:  length of the value, −1 for none(1) how far back the one before it lies, 0 for unknown(1) value
 */

import { copyOut, newMemory, wordsFor } from '../kv/word-copy.ts';
import type { Page } from './page.ts';

/** The place of what is not remembered. */
export const FORGOTTEN = 0;

const HEADER_WORDS = 2;
const NOTHING = -1;

export class VersionCache {
  readonly #words: Int32Array;
  /** The place of the next record, and where in the ring that is. */
  #end: number;
  #at = 0;

  /** The longest value of a page fits into `sizeBytes`. */
  constructor(sizeBytes: number) {
    this.#words = new Int32Array(newMemory(wordsFor(sizeBytes)));
    // Far enough from `FORGOTTEN`.
    this.#end = 2 * this.#words.length;
  }

  /** Answers the place of "there was nothing". */
  addNothing(): number {
    return this.#add(NOTHING, 0, FORGOTTEN);
  }

  /** Answers the place of the entry's value; the entry's tag is the place of the one before. */
  add(page: Page, slot: number): number {
    const length = page.valueLength(slot);
    const count = wordsFor(length);
    const place = this.#add(length, count, page.tag(slot));
    page.copyValue(slot, this.#words, this.#at - count);
    return place;
  }

  /** From a place back, as far as it is remembered; null where there was nothing. To be read before the next write. */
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
