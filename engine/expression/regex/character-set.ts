/**
 * The character classes of regular expressions, such as `[a-z]`, `\w` and `\p{L}`. Membership is computed once for each
 * character and cached.
 */

import { tryOr } from '../../../base/index.ts';
import { caseVariants } from './case-folding.ts';

export type Membership = (codePoint: number) => boolean;

const MEMBERSHIP_UNKNOWN = 0;
const NOT_MEMBER = 1;
const MEMBER = 2;
const BASIC_PLANE_SIZE = 0x10000;

export class CharacterSet {
  readonly #membershipTest: Membership;
  readonly #latin1Cache = new Uint8Array(256);
  #basicPlaneCache: Uint8Array | undefined;

  constructor(holds: Membership) {
    this.#membershipTest = holds;
  }

  has(codePoint: number): boolean {
    if (codePoint < 256) return this.#lookUp(this.#latin1Cache, codePoint);
    if (codePoint >= BASIC_PLANE_SIZE) return this.#membershipTest(codePoint);
    this.#basicPlaneCache ??= new Uint8Array(BASIC_PLANE_SIZE);
    return this.#lookUp(this.#basicPlaneCache, codePoint);
  }

  #lookUp(known: Uint8Array, codePoint: number): boolean {
    if (known[codePoint] === MEMBERSHIP_UNKNOWN)
      known[codePoint] = this.#membershipTest(codePoint) ? MEMBER : NOT_MEMBER;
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

function membershipFromRegExp(pattern: RegExp): Membership {
  return (codePoint) => pattern.test(String.fromCodePoint(codePoint));
}

const WORD = /[\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\u200c\u200d]/u;

export const word = membershipFromRegExp(WORD);
export const digit = membershipFromRegExp(/\p{Nd}/u);
export const space = membershipFromRegExp(/\p{White_Space}/u);
export const horizontalSpace = membershipFromRegExp(/[\t\p{Zs}]/u);
export const verticalSpace = membershipFromRegExp(/[\n\v\f\r\x85\u2028\u2029]/u);

/** The POSIX class names, as ICU defines them. */
const POSIX_CLASSES: Readonly<Record<string, RegExp>> = {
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
  const posix = POSIX_CLASSES[name.toLowerCase()];
  if (posix !== undefined) return membershipFromRegExp(posix);
  const [left = '', right] = name.split(/[=:]/).map(canonicalName);
  const upperCased = left.replace(/^[A-Za-z]+/, (start) => start.toUpperCase());
  const forms =
    right === undefined ? [left, `Script=${left}`, upperCased] : [`${left}=${right}`, `${propertyName(left)}=${right}`];
  for (const form of forms) {
    // If this spelling is not a Unicode property, try the next.
    const pattern = tryOr(undefined, () => new RegExp(`\\p{${form}}`, 'u'));
    if (pattern !== undefined) return membershipFromRegExp(pattern);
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
