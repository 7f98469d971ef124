/**
 * Finds and classifies the subexpressions that may have caused a difference. This applies to shrunk statements only. If
 * the servers already differ on a subexpression alone, then an excuse has to fit the innermost such subexpression.
 */

import { differences } from '../answers.ts';
import type { Subexpression } from '../evidence.ts';
import type { Case, Excuse } from './excuse.ts';

type Family = 'integer' | 'fraction' | 'year' | 'bit' | 'string' | 'binary' | 'date' | 'time' | 'json' | 'null';

const FAMILIES: readonly (readonly [RegExp, Family])[] = [
  [/^\w*INT\b/, 'integer'],
  [/^(DECIMAL|DOUBLE|FLOAT)/, 'fraction'],
  [/^YEAR/, 'year'],
  [/^BIT/, 'bit'],
  [/^(VARBINARY|BINARY|BLOB)/, 'binary'],
  [/^(DATE|TIMESTAMP)/, 'date'],
  [/^TIME/, 'time'],
  [/^JSON/, 'json'],
  [/^NULL/, 'null'],
];

function familyOf({ type }: Subexpression): Family {
  return FAMILIES.find(([pattern]) => pattern.test(type))?.[1] ?? 'string';
}

export function is(...families: readonly Family[]): (operand: Subexpression | undefined) => boolean {
  return (operand) => operand !== undefined && families.includes(familyOf(operand));
}

export function valuesOf({ ours, theirs }: Subexpression): readonly string[] {
  return [...ours.rows, ...theirs.rows].flatMap(([value]) => value ?? []);
}

export const DATE = /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])( \d\d:\d\d:\d\d(\.\d+)?)?$/;
export const TIME = /^-?\d{2,3}:\d\d:\d\d(\.\d+)?$/;

/** Returns true if the operand has a value that is neither of the temporal family nor a valid string for it. */
export function isForeignTo(family: 'date' | 'time', operand: Subexpression): boolean {
  if (is(family, 'null')(operand)) return false;
  return !is('string')(operand) || valuesOf(operand).some((value) => !(family === 'date' ? DATE : TIME).test(value));
}

function differs({ ours, theirs }: Subexpression, inValues: boolean): boolean {
  return differences(ours, theirs, true).some(({ aspect }) => !inValues || aspect === 'rows' || aspect === 'error');
}

/** Returns the subexpressions that may be the cause of the difference. */
export function suspects({ subexpressions, isShrunk, aspect }: Case): readonly Subexpression[] {
  if (!isShrunk) return [];
  // A warning about a subexpression may be the error of a write, unless another one already differs in its error.
  const isOwnError = aspect === 'error' && subexpressions.some(({ ours, theirs }) => ours.error !== theirs.error);
  const inValues = aspect === 'rows' || aspect === 'outcome' || isOwnError;
  const hasDifference = (one: Subexpression): boolean => differs(one, inValues);
  const hasOneBelow = ({ operands }: Subexpression): boolean =>
    operands.some((one) => hasDifference(one) || hasOneBelow(one));
  const innermost = subexpressions.filter((one) => hasDifference(one) && !hasOneBelow(one));
  return innermost.length > 0 ? innermost : subexpressions;
}

export function excuse(kind: string, fits: (suspect: Subexpression, found: Case) => boolean): Excuse {
  return { kind, holds: (found) => suspects(found).some((suspect) => fits(suspect, found)) };
}

/** Operators and functions that bring their operands to a common type. */
export const COMPARING = /[<>=] (\?|A(NY|LL) )| IN \(|BETWEEN|^(GREATEST|LEAST|NULLIF)\(|^CASE \? WHEN/;
export const CHOOSING = /^(IF|IFNULL|COALESCE|NULLIF|ELT|GREATEST|LEAST)\(|^CASE /;

/** Returns the operands of which IF and similar functions return one. */
export function choicesOf({ shape, operands }: Subexpression): readonly Subexpression[] {
  return CHOOSING.test(shape) ? operands.slice(/^(IF\(|CASE WHEN)/.test(shape) ? 1 : 0) : [];
}

export function mixes(operands: readonly Subexpression[], family: 'date' | 'time'): boolean {
  return operands.some(is(family)) && operands.some((operand) => isForeignTo(family, operand));
}

/** Returns true if the suspect or one of its operands fits. */
export function atOrBelow(suspect: Subexpression, fits: (one: Subexpression) => boolean): boolean {
  return fits(suspect) || suspect.operands.some(fits);
}
