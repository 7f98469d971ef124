/**
 * Abbreviated sort keys ("heads"), which encode the first characters of a string as one number. If the heads of two
 * strings differ, they give the order of the strings. If they are equal, the strings must be compared in full.
 *
 * A head has six digits, one for each of the first collation weights. A digit is the rank of the weight among the
 * weights of the ASCII characters. A weight that no ASCII character has gets a digit between those of the nearest ASCII
 * weights. The remaining digits then hold that weight and the next two, which tells words in other scripts apart.
 */

import { lowerBound } from '../../base/index.ts';
import type { Weights } from './weight-table.ts';

/** `from` is the length of an ASCII prefix that all strings share and that is skipped. */
export type KeyAbbreviator = (text: string, from: number) => number;

const ABBREVIATION_DIGITS = 6;
const WEIGHTS_IN_FRACTION = 3;
/** The number of 16-bit weights, and one more for the end of a string. */
const WEIGHT_BASE = 0x10001;
const SPACE = 0x20;
const ASCII_SIZE = 128;

/** Returns the head function for a collation in which a character's weights do not depend on its neighbors. */
export function weightedAbbreviator(weightsOf: (codePoint: number) => Weights, padSpace: boolean): KeyAbbreviator {
  let ranks: WeightRankAbbreviator | undefined;
  return (text, from) => {
    ranks ??= new WeightRankAbbreviator(weightsOf, padSpace);
    return ranks.abbreviate(text, from);
  };
}

class WeightRankAbbreviator {
  /**
   * The distinct weights of ASCII characters, ascending. Their digits are 1, 3, 5 and so on; 0 marks the end of a
   * string.
   */
  readonly #weights: readonly number[];
  /** The digit of each ASCII character, or −1 if it does not have exactly one weight. */
  readonly #digitByAsciiCode = new Int32Array(ASCII_SIZE).fill(-1);
  readonly #radix: number;
  readonly #endOfStringDigit: number;
  /** The weight that follows the end of a string, or −1 if there is none. */
  readonly #padWeight: number;
  readonly #weightsOf: (codePoint: number) => Weights;

  constructor(weightsOf: (codePoint: number) => Weights, padSpace: boolean) {
    const ascii = Array.from({ length: ASCII_SIZE }, (_, code) => weightsOf(code));
    this.#weights = [...new Set(ascii.flat())].sort((left, right) => left - right);
    this.#weightsOf = weightsOf;
    this.#radix = 2 * this.#weights.length + 2;
    for (const [code, weights] of ascii.entries()) {
      if (weights.length === 1) this.#digitByAsciiCode[code] = this.#digitOf(weights[0] as number);
    }
    this.#padWeight = padSpace ? (weightsOf(SPACE)[0] ?? -1) : -1;
    this.#endOfStringDigit = padSpace ? (this.#digitByAsciiCode[SPACE] as number) : 0;
  }

  /** Returns an even digit for a weight that no ASCII character has. */
  #digitOf(weight: number): number {
    const low = lowerBound(this.#weights, weight);
    return this.#weights[low] === weight ? 2 * low + 1 : 2 * low;
  }

  abbreviate(text: string, from: number): number {
    let head = 0;
    for (let i = 0; i < ABBREVIATION_DIGITS; i++) {
      const at = from + i;
      let digit = this.#endOfStringDigit;
      if (at < text.length) {
        const code = text.charCodeAt(at);
        digit = code < ASCII_SIZE ? (this.#digitByAsciiCode[code] as number) : -1;
        if (digit < 0) return this.#abbreviateAnyText(text, from);
      }
      head = head * this.#radix + digit;
    }
    return head;
  }

  #abbreviateAnyText(text: string, from: number): number {
    const weights: number[] = [];
    for (let at = from; at < text.length && weights.length < ABBREVIATION_DIGITS + WEIGHTS_IN_FRACTION;) {
      const codePoint = text.codePointAt(at) as number;
      at += codePoint > 0xffff ? 2 : 1;
      for (const weight of this.#weightsOf(codePoint)) weights.push(weight);
    }
    let head = 0;
    for (let i = 0; i < ABBREVIATION_DIGITS; i++) {
      const weight = weights[i];
      const digit = weight === undefined ? this.#endOfStringDigit : this.#digitOf(weight);
      head = head * this.#radix + digit;
      if (weight !== undefined && digit % 2 === 0)
        return (head + this.#weightsAsFraction(weights, i)) * this.#radix ** (ABBREVIATION_DIGITS - 1 - i);
    }
    return head;
  }

  /** Returns the weights from `first` on as a number below 1. Rounding may make two such numbers equal, but never swaps them. */
  #weightsAsFraction(weights: readonly number[], first: number): number {
    let number = 0;
    for (let i = first; i < first + WEIGHTS_IN_FRACTION; i++)
      number = number * WEIGHT_BASE + (weights[i] ?? this.#padWeight) + 1;
    return number / WEIGHT_BASE ** WEIGHTS_IN_FRACTION;
  }
}

/** Returns the head function for ordering by code point or byte. Each character below `exact` has its own digit. */
export function binaryAbbreviator(exact: 128 | 256, padSpace: boolean): KeyAbbreviator {
  const base = exact + 2;
  const end = padSpace ? SPACE + 1 : 0;
  return (text, from) => {
    let head = 0;
    for (let i = 0; i < ABBREVIATION_DIGITS; i++) {
      const at = from + i;
      const code = at < text.length ? text.charCodeAt(at) : end - 1;
      if (code >= exact) return (head * base + exact + 1) * base ** (ABBREVIATION_DIGITS - 1 - i);
      head = head * base + code + 1;
    }
    return head;
  };
}
