/** The syntax tree of a regular expression, and static analyses of it. */

import type { CharacterSet } from './character-set.ts';

export type RepeatMode = 'greedy' | 'lazy' | 'possessive';

/** Which line terminators `.`, `^` and `$` recognize. With 'unix', only LF. */
export type LineEnds = 'all' | 'unix';

export type Anchor =
  | 'text start'
  | 'text end'
  | 'last line end'
  | 'line start'
  | 'line end'
  | 'word boundary'
  | 'no word boundary'
  | 'search start';

export type Pattern =
  | { readonly kind: 'empty' }
  /** A literal, which is case-folded if case is ignored. */
  | { readonly kind: 'text'; readonly text: string; readonly ignoreCase: boolean }
  | { readonly kind: 'set'; readonly set: CharacterSet }
  /** `.`. With `everything` it also matches line terminators, and CR LF as one character. */
  | { readonly kind: 'any'; readonly everything: boolean; readonly lineEnds: LineEnds }
  /** \R */
  | { readonly kind: 'newline' }
  /** \X */
  | { readonly kind: 'cluster' }
  | { readonly kind: 'position'; readonly at: Anchor; readonly lineEnds: LineEnds }
  | { readonly kind: 'sequence'; readonly parts: readonly Pattern[] }
  | { readonly kind: 'choice'; readonly branches: readonly Pattern[] }
  | { readonly kind: 'capture'; readonly index: number; readonly body: Pattern }
  | {
      readonly kind: 'repeat';
      readonly body: Pattern;
      readonly min: number;
      readonly max: number;
      readonly mode: RepeatMode;
    }
  | { readonly kind: 'atomic'; readonly body: Pattern }
  | { readonly kind: 'look'; readonly behind: boolean; readonly negated: boolean; readonly body: Pattern }
  | { readonly kind: 'reference'; readonly index: number; readonly ignoreCase: boolean };

export interface ParsedPattern {
  readonly pattern: Pattern;
  /** The number of capture groups, excluding the whole match. */
  readonly groups: number;
  readonly names: ReadonlyMap<string, number>;
}

export const EMPTY: Pattern = { kind: 'empty' };

/** Returns the minimum and maximum number of UTF-16 units that a pattern matches. */
export function matchLengthBounds(pattern: Pattern): { readonly min: number; readonly max: number } {
  switch (pattern.kind) {
    case 'empty':
    case 'position':
    case 'look':
      return { min: 0, max: 0 };
    case 'text':
      return pattern.ignoreCase
        ? { min: Math.ceil(pattern.text.length / 3), max: pattern.text.length * 2 }
        : { min: pattern.text.length, max: pattern.text.length };
    case 'set':
    case 'any':
    case 'newline':
      return { min: 1, max: 2 };
    case 'cluster':
    case 'reference':
      return { min: 0, max: Number.POSITIVE_INFINITY };
    case 'sequence': {
      const widths = pattern.parts.map(matchLengthBounds);
      return { min: widths.reduce((sum, { min }) => sum + min, 0), max: widths.reduce((sum, { max }) => sum + max, 0) };
    }
    case 'choice': {
      const widths = pattern.branches.map(matchLengthBounds);
      return widths.reduce((all, { min, max }) => ({ min: Math.min(all.min, min), max: Math.max(all.max, max) }));
    }
    case 'capture':
    case 'atomic':
      return matchLengthBounds(pattern.body);
    case 'repeat': {
      const { min, max } = matchLengthBounds(pattern.body);
      return { min: min * pattern.min, max: max === 0 || pattern.max === 0 ? 0 : max * pattern.max };
    }
  }
}

/** Returns the groups that contain a backreference to themselves. Such a reference sees the group's previous match. */
export function groupsEnclosingBackreferences(pattern: Pattern): ReadonlySet<number> {
  const found = new Set<number>();
  const walk = (part: Pattern, open: readonly number[]): void => {
    if (part.kind === 'reference' && open.includes(part.index)) found.add(part.index);
    else if (part.kind === 'sequence') for (const inner of part.parts) walk(inner, open);
    else if (part.kind === 'choice') for (const branch of part.branches) walk(branch, open);
    else if (part.kind === 'capture') walk(part.body, [...open, part.index]);
    else if (part.kind === 'repeat' || part.kind === 'atomic' || part.kind === 'look') walk(part.body, open);
  };
  walk(pattern, []);
  return found;
}

/** Returns whether the pattern can match only at the start of the string. */
export function isAnchored(pattern: Pattern): boolean {
  switch (pattern.kind) {
    case 'position':
      return pattern.at === 'text start';
    case 'sequence':
      return isAnchored(pattern.parts[0] as Pattern);
    case 'capture':
    case 'atomic':
      return isAnchored(pattern.body);
    case 'choice':
      return pattern.branches.every(isAnchored);
    default:
      return false;
  }
}
