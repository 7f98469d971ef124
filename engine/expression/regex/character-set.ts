/**
 * The character classes of regular expressions, such as `[a-z]`, `\w` and `\p{L}`. Membership is computed once for each
 * character and cached.
 */

import { reportIfBug } from '../../../base/index.ts';
import { caseVariants } from './case-folding.ts';

export type Membership = (codePoint: number) => boolean;

const UNKNOWN = 0;
const MISSING = 1;
const MEMBER = 2;
const BASIC_PLANE = 0x10000;

export class CharacterSet {
  readonly #holds: Membership;
  readonly #known = new Uint8Array(256);
  #others: Uint8Array | undefined;

  constructor(holds: Membership) {
    this.#holds = holds;
  }

  has(codePoint: number): boolean {
    if (codePoint < 256) return this.#lookUp(this.#known, codePoint);
    if (codePoint >= BASIC_PLANE) return this.#holds(codePoint);
    this.#others ??= new Uint8Array(BASIC_PLANE);
    return this.#lookUp(this.#others, codePoint);
  }

  #lookUp(known: Uint8Array, codePoint: number): boolean {
    if (known[codePoint] === UNKNOWN) known[codePoint] = this.#holds(codePoint) ? MEMBER : MISSING;
    return known[codePoint] === MEMBER;
  }
}

/** Extends a set with the case variants of its members. */
export function ignoringCase(holds: Membership): Membership {
  return (codePoint) => holds(codePoint) || caseVariants(codePoint)?.some(holds) === true;
}

export function union(sets: readonly Membership[]): Membership {
  return sets.length === 1 ? (sets[0] as Membership) : (codePoint) => sets.some((holds) => holds(codePoint));
}

export function complement(holds: Membership): Membership {
  return (codePoint) => !holds(codePoint);
}

export function range(first: number, last: number): Membership {
  return (codePoint) => codePoint >= first && codePoint <= last;
}

function matching(pattern: RegExp): Membership {
  return (codePoint) => pattern.test(String.fromCodePoint(codePoint));
}

const WORD = /[\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\u200c\u200d]/u;

export const word = matching(WORD);
export const digit = matching(/\p{Nd}/u);
export const space = matching(/\p{White_Space}/u);
export const horizontalSpace = matching(/[\t\p{Zs}]/u);
export const verticalSpace = matching(/[\n\v\f\r\x85\u2028\u2029]/u);

/** The POSIX class names, as ICU defines them. */
const POSIX: Readonly<Record<string, RegExp>> = {
  alpha: /\p{Alphabetic}/u,
  lower: /\p{Lowercase}/u,
  upper: /\p{Uppercase}/u,
  digit: /\p{Nd}/u,
  alnum: /[\p{Alphabetic}\p{Nd}]/u,
  space: /\p{White_Space}/u,
  blank: /[\t\p{Zs}]/u,
  punct: /\p{P}/u,
  cntrl: /\p{Cc}/u,
  graph: /[^\p{White_Space}\p{Cc}\p{Cs}\p{Cn}]/u,
  print: /[^\p{Cc}\p{Cs}\p{Cn}\p{Zl}\p{Zp}]/u,
  xdigit: /[\p{Nd}\p{Hex_Digit}]/u,
  word: WORD,
  any: /[\s\S]/u,
  assigned: /\P{Cn}/u,
  ascii: /[\0-\x7f]/u,
};

/**
 * Looks up a Unicode property, ignoring case and separators: `L`, `upper`, `script=greek`. Returns undefined for an
 * unknown one.
 */
export function property(name: string): Membership | undefined {
  const posix = POSIX[name.toLowerCase()];
  if (posix !== undefined) return matching(posix);
  const [left = '', right] = name.split(/[=:]/).map(canonicalName);
  const upperCased = left.replace(/^[A-Za-z]+/, (start) => start.toUpperCase());
  const forms =
    right === undefined ? [left, `Script=${left}`, upperCased] : [`${left}=${right}`, `${propertyName(left)}=${right}`];
  for (const form of forms) {
    try {
      return matching(new RegExp(`\\p{${form}}`, 'u'));
    } catch (error) {
      // This spelling is not a Unicode property, so try the next.
      reportIfBug(error);
    }
  }
  return undefined;
}

function canonicalName(name: string): string {
  return name
    .trim()
    .split(/[\s_-]+/)
    .map((part) => part.charAt(0).toUpperCase() + part.slice(1).toLowerCase())
    .join('_');
}

function propertyName(name: string): string {
  const names: Readonly<Record<string, string>> = { Sc: 'Script', Scx: 'Script_Extensions', Gc: 'General_Category' };
  return names[name] ?? name;
}
