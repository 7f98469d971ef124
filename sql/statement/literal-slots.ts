/**
 * The contract between the plan cache and the binder for the literals that were extracted from a statement's text. The
 * binder reports what its plan assumes about each literal, and the cache reuses the plan for literals that agree in that.
 */

import { type Datum, Decimal } from '../../engine/index.ts';
import { LITERAL_KIND } from '../../parser/index.ts';

/** What a plan assumes about a literal. A lower number assumes more. */
export const LITERAL_USE = {
  /** Its text. The literal is a constant of the plan, or was never bound. */
  constant: 0,
  /** Its exact type, which shows in the result's metadata. */
  typed: 1,
  /** Its kind, the scale of a decimal, and the size classes below. */
  operand: 2,
  /** Like `operand`, but the slot may also be the padding of an IN list. */
  listItem: 3,
  /**
   * It is stored in a column, by a conversion that is chosen for each value, so it only matters whether it is a float. A
   * placeholder with this use may be NULL, and a string or a decimal of any length.
   */
  assigned: 4,
} as const;

export type LiteralUse = (typeof LITERAL_USE)[keyof typeof LITERAL_USE];

export interface LiteralSlots {
  /** Returns whether the server has seen the statement with another literal in this slot. */
  hasVaried(slot: number): boolean;
  /** Returns whether the slot is padding, which the plan should read as a further item of the list before it. */
  isPadding(slot: number): boolean;
}

const SHORT_STRING_CHARACTERS = 1_024;
const LONG_STRING_CHARACTERS = 65_535;
const SMALL_DECIMAL_DIGITS = 10;

/** Returns the length in the type of a string operand. */
export function operandLength(value: string): number {
  return value.length <= SHORT_STRING_CHARACTERS ? SHORT_STRING_CHARACTERS : LONG_STRING_CHARACTERS;
}

/** Returns the digits before the point in the type of a decimal operand. */
export function operandDigits(value: Decimal): number {
  return Math.max(value.integerDigits, SMALL_DECIMAL_DIGITS);
}

const SURROGATE = /[\ud800-\udbff]/;

/** Counts characters. A surrogate pair counts as one. */
export function characterCount(text: string): number {
  let count = text.length;
  if (!SURROGATE.test(text)) return count;
  for (let i = 1; i < text.length; i++) {
    if (text.charCodeAt(i) >>> 10 === 0x37 && text.charCodeAt(i - 1) >>> 10 === 0x36) count--;
  }
  return count;
}

const KINDS = 8;
const SCALES = 128;

/** Returns a number that is equal for two literals if a plan with this use of one, other than a constant, holds for the other. */
export function literalClass(use: LiteralUse, kind: number, value: Datum): number {
  if (use === LITERAL_USE.assigned) return kind === LITERAL_KIND.float ? 1 : 0;
  const isExact = use === LITERAL_USE.typed;
  if (typeof value === 'string') return kind + KINDS * (isExact ? characterCount(value) : operandLength(value));
  if (value instanceof Decimal)
    return kind + KINDS * (value.scale + SCALES * (isExact ? value.integerDigits : operandDigits(value)));
  return isExact && kind !== LITERAL_KIND.float ? kind + KINDS * String(value).length : kind;
}
