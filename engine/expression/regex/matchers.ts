/** The single-character matchers of the regular expression engine: sets, `.`, `\R` and `\X`. */

import type { LineEnds } from './syntax.ts';

export interface Matcher {
  /** Returns the index after the character at `at` if it matches, and otherwise −1. */
  step(text: string, at: number): number;
  /** True when `\r\n` counts as one character: a loop never stops between the two. */
  readonly pairsLineEnds: boolean;
}

const CR = 13;
const LF = 10;

export function isLineEnd(code: number, lineEnds: LineEnds): boolean {
  if (code === LF) return true;
  return lineEnds === 'all' && ((code > LF && code <= CR) || code === 0x85 || code === 0x2028 || code === 0x2029);
}

function codeUnitCount(codePoint: number): number {
  return codePoint > 0xffff ? 2 : 1;
}

export function setMatcher(set: { has(codePoint: number): boolean }): Matcher {
  return {
    pairsLineEnds: false,
    step: (text, at) => {
      const codePoint = text.codePointAt(at);
      return codePoint !== undefined && set.has(codePoint) ? at + codeUnitCount(codePoint) : -1;
    },
  };
}

/** `.` does not match line terminators unless `everything` is set. */
export function dotMatcher(everything: boolean, lineEnds: LineEnds): Matcher {
  const pairsLineEnds = everything && lineEnds === 'all';
  return {
    pairsLineEnds,
    step: (text, at) => {
      const codePoint = text.codePointAt(at);
      if (codePoint === undefined) return -1;
      if (!everything) return isLineEnd(codePoint, lineEnds) ? -1 : at + codeUnitCount(codePoint);
      if (pairsLineEnds && codePoint === CR && text.charCodeAt(at + 1) === LF) return at + 2;
      return at + codeUnitCount(codePoint);
    },
  };
}

export const newlineMatcher: Matcher = {
  pairsLineEnds: true,
  step: (text, at) => {
    const code = text.charCodeAt(at);
    if (!isLineEnd(code, 'all')) return -1;
    return code === CR && text.charCodeAt(at + 1) === LF ? at + 2 : at + 1;
  },
};

const graphemes = new Intl.Segmenter('en', { granularity: 'grapheme' });
/** Longer grapheme clusters are cut off, because segmentation restarts at every character. */
const MAX_GRAPHEME_LENGTH = 64;

export const graphemeMatcher: Matcher = {
  pairsLineEnds: false,
  step: (text, at) => {
    for (const { segment } of graphemes.segment(text.slice(at, at + MAX_GRAPHEME_LENGTH))) return at + segment.length;
    return -1;
  },
};
