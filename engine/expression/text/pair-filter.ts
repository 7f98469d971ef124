/**
 * Skips the parts of a long string in which a literal of a LIKE pattern cannot begin. It is a q-gram filter with q = 2:
 * no occurrence of the literal spans two adjacent characters that are not also adjacent in the literal. As in
 * Boyer-Moore, each window is read from its end, so most characters are never read.
 */

import type { CharacterClasses } from '../../charset/character-classes.ts';

/** Only the beginning of a longer literal is used, which bounds how often a character of the string is read. */
const MAX_NEEDLE_LENGTH = 12;
/** A power of two. */
const BIGRAM_HASH_SLOTS = 256;

function bigramHashSlot(left: number, right: number): number {
  return (left * 11 + right) & (BIGRAM_HASH_SLOTS - 1);
}

export class BigramPrefilter {
  readonly #classes: CharacterClasses;
  readonly #needleLength: number;
  readonly #bigramTable = new Uint8Array(BIGRAM_HASH_SLOTS);

  /** The literal consists of the positive character classes in `pattern` from `from` on. Another number must end it. */
  constructor(classes: CharacterClasses, pattern: readonly number[], from: number) {
    let length = 0;
    while (length < MAX_NEEDLE_LENGTH && pattern[from + length]! > 0) length++;
    for (let at = from + 1; at < from + length; at++)
      this.#bigramTable[bigramHashSlot(pattern[at - 1]!, pattern[at]!)] = 1;
    this.#classes = classes;
    this.#needleLength = length;
  }

  /** Returns a position from `from` on before which the literal does not begin. It is never inside a surrogate pair. */
  nextCandidatePosition(text: string, from: number): number {
    const classes = this.#classes;
    const { known } = classes;
    const pairs = this.#bigramTable;
    const stride = this.#needleLength - 1;
    let start = from;
    for (let at = start + stride; at > start && at < text.length;) {
      const before = text.charCodeAt(at - 1);
      const code = text.charCodeAt(at);
      const left = known[before] || classes.of(before);
      const right = known[code] || classes.of(code);
      // A surrogate has class 0, and may be part of a character that equals any other.
      if (left === 0 || right === 0 || pairs[bigramHashSlot(left, right)] === 1) at--;
      else {
        start = at;
        at += stride;
      }
    }
    return start;
  }
}
