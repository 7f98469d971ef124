/**
 * Computes the set of characters that a match of a regular expression can begin with, so that a search can skip most
 * start positions.
 */

import { caseVariants } from './case-folding.ts';
import { isLineEnd } from './matchers.ts';
import type { Pattern } from './syntax.ts';

export const ASCII = 128;

export interface FirstCharacters {
  /** Holds 1 for each ASCII character that can begin a match. */
  readonly ascii: Uint8Array;
  /** Whether some non-ASCII character may begin a match. */
  readonly others: boolean;
  /** Whether the pattern can match the empty string, in which case the following pattern counts too. */
  readonly nullable: boolean;
}

const NOTHING: FirstCharacters = { ascii: new Uint8Array(ASCII), others: false, nullable: true };
const ANYTHING: FirstCharacters = { ascii: new Uint8Array(ASCII).fill(1), others: true, nullable: true };

function asciiWhere(test: (code: number) => boolean): Uint8Array {
  return Uint8Array.from({ length: ASCII }, (_, code) => (test(code) ? 1 : 0));
}

function merged(left: FirstCharacters, right: FirstCharacters, nullable: boolean): FirstCharacters {
  return {
    ascii: left.ascii.map((one, i) => one | (right.ascii[i] as number)),
    others: left.others || right.others,
    nullable,
  };
}

export function firstCharacters(pattern: Pattern): FirstCharacters {
  switch (pattern.kind) {
    case 'text': {
      const first = pattern.text.codePointAt(0) as number;
      if (!pattern.ignoreCase)
        return { ascii: asciiWhere((code) => code === first), others: first >= ASCII, nullable: false };
      const variants = caseVariants(first) ?? [first];
      return { ascii: asciiWhere((code) => variants.includes(code)), others: true, nullable: false };
    }
    case 'set':
      return { ascii: asciiWhere((code) => pattern.set.has(code)), others: true, nullable: false };
    case 'any': {
      const { everything, lineEnds } = pattern;
      return { ascii: asciiWhere((code) => everything || !isLineEnd(code, lineEnds)), others: true, nullable: false };
    }
    case 'newline':
      return { ascii: asciiWhere((code) => isLineEnd(code, 'all')), others: true, nullable: false };
    case 'cluster':
    case 'reference':
      return ANYTHING;
    case 'empty':
    case 'position':
    case 'look':
      return NOTHING;
    case 'capture':
    case 'atomic':
      return firstCharacters(pattern.body);
    case 'repeat': {
      const first = firstCharacters(pattern.body);
      return { ...first, nullable: first.nullable || pattern.min === 0 };
    }
    case 'choice':
      return pattern.branches
        .map(firstCharacters)
        .reduce((left, right) => merged(left, right, left.nullable || right.nullable));
    case 'sequence':
      return firstOfAll(pattern.parts);
  }
}

/** Returns the first characters of a sequence. */
export function firstOfAll(parts: readonly Pattern[]): FirstCharacters {
  let first = NOTHING;
  for (const part of parts) {
    const next = firstCharacters(part);
    first = merged(first, next, next.nullable);
    if (!next.nullable) break;
  }
  return first;
}
