/**
 * Wildcard matching for LIKE, with `%` and `_`. The work is limited to a budget that is linear in the input, so that no
 * pattern causes quadratic running time.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';

export const ANY_SEQUENCE = 0;
export const ANY_CHARACTER = 1;
/** A literal character, `%` or `_`. No `%` follows another. */
export type Element = string | typeof ANY_SEQUENCE | typeof ANY_CHARACTER;

type CharacterEquality = (left: string, right: string) => boolean;

/** The step budget of both algorithms is a constant plus this much for each character of the string. */
const STEP_BUDGET_PER_CHARACTER = 8;
const GREEDY_STEP_BUDGET = 1 << 16;
/** About 100 ms of bit-parallel steps, equivalent to a billion steps of the greedy algorithm. */
const BIT_PARALLEL_STEP_BUDGET = 1 << 25;
/** The costs in the bit-parallel algorithm of comparing two characters and of allocating one word. */
const STEPS_PER_COMPARISON = 16;
const COST_PER_BITMASK_WORD = 8;

/**
 * Throws error 3699 if the budget runs out, which takes a pattern of thousands of characters that keeps almost
 * matching.
 */
export function matchesPattern(
  text: ArrayLike<string>,
  elements: readonly Element[],
  areAlike: CharacterEquality,
): boolean {
  return matchesGreedily(text, elements, areAlike) ?? new BitParallelMatcher(elements, areAlike).matches(text);
}

/** `repeated` is the number of characters that a greedy match has had to read again. */
export function isBacktrackingTooMuch(repeated: number, textLength: number): boolean {
  return repeated > GREEDY_STEP_BUDGET + STEP_BUDGET_PER_CHARACTER * textLength;
}

/** Matches greedily, backtracking only to the last `%`. Returns undefined if it backtracks too much. */
function matchesGreedily(
  text: ArrayLike<string>,
  elements: readonly Element[],
  areAlike: CharacterEquality,
): boolean | undefined {
  let at = 0;
  let element = 0;
  let returnElement = -1;
  let returnAt = 0;
  for (let repeated = 0; at < text.length;) {
    const current = elements[element];
    if (current === ANY_SEQUENCE) {
      returnElement = ++element;
      returnAt = at;
    } else if (current !== undefined && (current === ANY_CHARACTER || areAlike(current, text[at]!))) {
      element++;
      at++;
    } else if (returnElement >= 0) {
      repeated += at - returnAt;
      if (isBacktrackingTooMuch(repeated, text.length)) return undefined;
      element = returnElement;
      at = ++returnAt;
    } else return false;
  }
  return element + (elements[element] === ANY_SEQUENCE ? 1 : 0) === elements.length;
}

/**
 * Bit-parallel matching (Baeza-Yates and Gonnet). Bit n is set if the string so far matches the first n characters of
 * the pattern.
 */
export class BitParallelMatcher {
  readonly #areEqual: CharacterEquality;
  /** The number of characters in the pattern, including `_`. */
  readonly #length: number;
  /** The bits of the positions that a `%` follows, and of those that hold `_`. */
  readonly #percentWildcardMask: Int32Array;
  readonly #underscoreWildcardMask: Int32Array;
  readonly #bitsOfLiterals = new Map<string, number[]>();
  /** For each character of the string, the pattern positions that it matches. */
  readonly #maskByCharacter = new Map<string, Int32Array>();
  #steps = 0;

  constructor(elements: readonly Element[], areAlike: CharacterEquality) {
    this.#areEqual = areAlike;
    this.#percentWildcardMask = new Int32Array((elements.length >> 5) + 2);
    this.#underscoreWildcardMask = new Int32Array(this.#percentWildcardMask.length);
    let bit = 0;
    for (const element of elements) {
      if (element === ANY_SEQUENCE) setBit(this.#percentWildcardMask, bit);
      else if (element === ANY_CHARACTER) setBit(this.#underscoreWildcardMask, ++bit);
      else if (this.#bitsOfLiterals.has(element)) this.#bitsOfLiterals.get(element)!.push(++bit);
      else this.#bitsOfLiterals.set(element, [++bit]);
    }
    this.#length = bit;
  }

  matches(text: ArrayLike<string>): boolean {
    const staying = this.#percentWildcardMask;
    const reached = new Int32Array(staying.length);
    setBit(reached, 0);
    // Words before the last `%` reached no longer matter, and words after `last` are zero.
    let first = 0;
    let last = 0;
    for (let at = 0; at < text.length; at++) {
      const mask = this.#maskOf(text[at]!);
      this.#steps += last - first;
      if (this.#steps > BIT_PARALLEL_STEP_BUDGET + STEP_BUDGET_PER_CHARACTER * at) throw sqlErrors.regexpTimeOut();
      for (let word = first, carry = 0; word <= last + 1; word++) {
        const bits = reached[word]!;
        const stayed = bits & staying[word]!;
        reached[word] = (((bits << 1) | carry) & mask[word]!) | stayed;
        carry = bits >>> 31;
        if (stayed !== 0) first = word;
      }
      for (last++; last > first && reached[last] === 0;) last--;
    }
    return (reached[this.#length >> 5]! & (1 << this.#length)) !== 0;
  }

  #maskOf(character: string): Int32Array {
    let mask = this.#maskByCharacter.get(character);
    if (mask !== undefined) return mask;
    mask = this.#underscoreWildcardMask.slice();
    for (const [literal, bits] of this.#bitsOfLiterals) {
      if (!this.#areEqual(literal, character)) continue;
      for (const bit of bits) setBit(mask, bit);
      this.#steps += bits.length;
    }
    this.#steps += STEPS_PER_COMPARISON * this.#bitsOfLiterals.size + COST_PER_BITMASK_WORD * (mask.length + 32);
    this.#maskByCharacter.set(character, mask);
    return mask;
  }
}

/** JavaScript takes the shift count modulo 32. */
function setBit(words: Int32Array, bit: number): void {
  words[bit >> 5]! |= 1 << bit;
}
