/**
 * Computes the set of characters that a match of a regular expression can begin with, so that a search can skip most
 * start positions.
 */

import { caseVariants } from './case-folding.ts';
import { isLineEnd } from './matchers.ts';
import type { Pattern } from './syntax.ts';

export const ASCII_SIZE = 128;

export interface FirstCharacters {
  /** Holds 1 for each ASCII character that can begin a match. */
  readonly ascii: Uint8Array;
  /** Whether some non-ASCII character may begin a match. */
  readonly others: boolean;
  /** Whether the pattern can match the empty string, in which case the following pattern counts too. */
  readonly nullable: boolean;
}

const EMPTY_FIRST_SET: FirstCharacters = { ascii: new Uint8Array(ASCII_SIZE), others: false, nullable: true };
const FULL_FIRST_SET: FirstCharacters = { ascii: new Uint8Array(ASCII_SIZE).fill(1), others: true, nullable: true };

function asciiLookupTable(test: (code: number) => boolean): Uint8Array {
  return Uint8Array.from({ length: ASCII_SIZE }, (_, code) => (test(code) ? 1 : 0));
}

function unionOfFirstSets(left: FirstCharacters, right: FirstCharacters, nullable: boolean): FirstCharacters {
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
        return { ascii: asciiLookupTable((code) => code === first), others: first >= ASCII_SIZE, nullable: false };
      const variants = caseVariants(first) ?? [first];
      return { ascii: asciiLookupTable((code) => variants.includes(code)), others: true, nullable: false };
    }
    case 'set':
      return { ascii: asciiLookupTable((code) => pattern.set.has(code)), others: true, nullable: false };
    case 'any': {
      const { everything, lineEnds } = pattern;
      return {
        ascii: asciiLookupTable((code) => everything || !isLineEnd(code, lineEnds)),
        others: true,
        nullable: false,
      };
    }
    case 'newline':
      return { ascii: asciiLookupTable((code) => isLineEnd(code, 'all')), others: true, nullable: false };
    case 'cluster':
    case 'reference':
      return FULL_FIRST_SET;
    case 'empty':
    case 'position':
    case 'look':
      return EMPTY_FIRST_SET;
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
        .reduce((left, right) => unionOfFirstSets(left, right, left.nullable || right.nullable));
    case 'sequence':
      return firstSetOfSequence(pattern.parts);
  }
}

/** Returns the first characters of a sequence. */
export function firstSetOfSequence(parts: readonly Pattern[]): FirstCharacters {
  let first = EMPTY_FIRST_SET;
  for (const part of parts) {
    const next = firstCharacters(part);
    first = unionOfFirstSets(first, next, next.nullable);
    if (!next.nullable) break;
  }
  return first;
}
