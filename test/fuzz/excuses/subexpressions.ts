/** Classifies subexpressions, and builds their explicit forms. */

import type { Subexpression } from '../evidence.ts';
import type { Circumstances, Excuse } from './excuse.ts';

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

export function familyOf({ type }: Subexpression): Family {
  return FAMILIES.find(([pattern]) => pattern.test(type))?.[1] ?? 'string';
}

export type Test = (one: Subexpression | undefined) => boolean;

export function is(...families: readonly Family[]): Test {
  return (one) => one !== undefined && families.includes(familyOf(one));
}

export const isNumber = is('integer', 'fraction', 'year', 'bit');
export const isTemporal = is('date', 'time');
export const isText = is('string', 'binary');

export function hasType(pattern: RegExp): Test {
  return (one) => one !== undefined && pattern.test(one.type);
}

export const isMember = hasType(/^(ENUM|SET)/);

/** Returns MySQL's values, so that no prediction rests on what Shoal computed. Rows that fail have none. */
export function valuesOf({ theirs, singleRows = [] }: Subexpression): readonly string[] {
  const rows = theirs.error === undefined ? theirs.rows : singleRows.flatMap((row) => row.theirs.rows);
  return [...new Set(rows.flatMap(([value]) => value ?? []))];
}

/** Returns a literal with the bytes of a value. */
export const hex = (value: string): string => `X'${Buffer.from(value, 'latin1').toString('hex')}'`;

export function hasValue(pattern: RegExp): Test {
  return (one) => one !== undefined && valuesOf(one).some((value) => pattern.test(value));
}

export const hasZeroDate = hasValue(/^0000-00-00/);
export const hasZeroPart = hasValue(/^\d{4}-(00|\d\d-00)/);

export function hasNull({ theirs }: Subexpression): boolean {
  return theirs.rows.some(([value]) => value === null);
}

export function reaches(limit: number): Test {
  return (one) => one !== undefined && valuesOf(one).some((value) => Math.abs(Number(value)) >= limit);
}

export const DATE = /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])( \d\d:\d\d:\d\d(\.\d+)?)?$/;
export const TIME = /^-?\d{2,3}:[0-5]\d:[0-5]\d(\.\d+)?$/;

/** Operators and functions that bring their operands to a common type. */
export const COMPARING =
  /^\? (<=>|<>|[<>]=?|=|(NOT )?(IN|BETWEEN)) |^\(\?, \?\) |^(GREATEST|LEAST|NULLIF|STRCMP)\(|^CASE \? WHEN/;
export const AGGREGATE = /^(COUNT|SUM|AVG|MIN|MAX|BIT_(AND|OR|XOR)|STD|VAR_SAMP|GROUP_CONCAT)\(/;
export const CHOOSING = /^(IF|IFNULL|COALESCE|NULLIF|ELT|GREATEST|LEAST)\(|^CASE /;

/** Returns the operands of which IF and similar functions return one. */
export function choicesOf({ shape, operands }: Subexpression): readonly Subexpression[] {
  return CHOOSING.test(shape) ? operands.slice(/^(IF\(|CASE WHEN|ELT\(\?)/.test(shape) ? 1 : 0) : [];
}

/** Returns the operands that a comparison compares, without the condition of its subquery. */
export function comparedOf({ shape, operands }: Subexpression): readonly Subexpression[] {
  if (!COMPARING.test(shape)) return [];
  return /\(SELECT |^CASE /.test(shape) ? operands.slice(0, 2) : operands;
}

/** Returns the template with `wrap` applied to each operand that passes the test. */
export function wrapOperands(
  { template, operands }: Subexpression,
  test: (operand: Subexpression) => boolean,
  wrap: (text: string, operand: Subexpression) => string,
): string {
  return template.replace(/\{(\d+)\}/g, (text, at: string) => {
    const operand = operands[Number(at)]!;
    return test(operand) ? wrap(text, operand) : text;
  });
}

/** Returns the arguments in the template of a plain function call. */
export function argumentsOf({ template }: Subexpression): readonly string[] {
  return template.slice(template.indexOf('(') + 1, -1).split(', ');
}

/** Returns an excuse whose forms apply to the subexpressions that pass the test. */
export function rewriting(
  kind: string,
  test: (one: Subexpression, circumstances: Circumstances) => boolean,
  forms: (one: Subexpression, circumstances: Circumstances) => string | readonly string[],
): Excuse {
  return { kind, forms: (one, circumstances) => (test(one, circumstances) ? [forms(one, circumstances)].flat() : []) };
}
