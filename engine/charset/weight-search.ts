/**
 * Substring search on collation weights (Knuth-Morris-Pratt), so that a string also matches one of another length, as
 * 'ss' matches 'ß'. A match consists of whole characters.
 */

import type { Weights } from './weight-table.ts';

/** Returns the offset in code units of the first match at or after `from`, or −1. The needle is not empty. */
export type SubstringSearch = (text: string, needle: string, from: number) => number;

/** As in LIKE, a character without weights matches only another such character. */
const IGNORABLE_WEIGHTS: Weights = [-1];
const INSIDE_CHARACTER = -1;

export function weightSearch(weightsOf: (codePoint: number) => Weights): SubstringSearch {
  const searchedWeights = (codePoint: number): Weights => {
    const weights = weightsOf(codePoint);
    return weights.length === 0 ? IGNORABLE_WEIGHTS : weights;
  };
  return (text, needle, from) => {
    const wanted: number[] = [];
    for (const character of needle) wanted.push(...searchedWeights(character.codePointAt(0)!));
    const { length } = wanted;
    /** For each prefix of `wanted`, the length of its longest proper prefix that is also a suffix. */
    const fallbacks = new Int32Array(length);
    const matchedWith = (weight: number, matched: number): number => {
      let count = matched;
      while (count > 0 && wanted[count] !== weight) count = fallbacks[count - 1]!;
      return wanted[count] === weight ? count + 1 : 0;
    };
    for (let i = 1; i < length; i++) fallbacks[i] = matchedWith(wanted[i]!, fallbacks[i - 1]!);
    /** A ring with the offsets of the characters that begin with the latest weights. */
    const starts = new Int32Array(length);
    for (let at = from, matched = 0, read = 0; at < text.length;) {
      const codePoint = text.codePointAt(at)!;
      const weights = searchedWeights(codePoint);
      for (let i = 0; i < weights.length; i++) {
        starts[read++ % length] = i === 0 ? at : INSIDE_CHARACTER;
        matched = matchedWith(weights[i]!, matched);
      }
      if (matched === length && starts[read % length] !== INSIDE_CHARACTER) return starts[read % length]!;
      at += codePoint > 0xffff ? 2 : 1;
    }
    return -1;
  };
}
