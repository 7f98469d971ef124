/** Known differences in how a value is written. Every value of every row has to be the same once that is set aside. */

import { decoded, isSameValue, type Row, sortedRows } from '../answers.ts';
import { type Subexpression, withDescendants } from '../evidence.ts';
import type { Case, Excuse } from './excuse.ts';
import { hasType, hasValue, is, isText, valuesOf } from './subexpressions.ts';
import { mixesTemporal } from './temporal.ts';

type Normalize = (value: string) => string;

interface Notation {
  readonly kind: string;
  /** Returns the normalization for a column of this type that these subexpressions compute, if its notation can differ. */
  readonly normalizer: (parts: readonly Subexpression[], found: Case, type: string) => Normalize | undefined;
}

/** Returns the subexpressions that a column of the result, or of the changed table, may come from. */
export function partsOfColumn({ roots, subexpressions }: Case, columnsAfter: number): readonly Subexpression[] {
  if (roots === undefined) return subexpressions;
  return roots
    .filter((root) => root.clause === 'values' || (root.clause === 'select list' && root.columnsAfter === columnsAfter))
    .flatMap(({ expression }) => withDescendants(expression));
}

/** Returns true if a value becomes a string or JSON, or is merged with one of another type. */
function converts(parts: readonly Subexpression[], { sql }: Case): boolean {
  const isConversion = (one: Subexpression): boolean =>
    one.operands.length > 0 &&
    (isText(one) ||
      is('json')(one) ||
      (/^(IF|IFNULL|COALESCE|GREATEST|LEAST|LEAD)\(|^CASE /.test(one.shape) &&
        new Set(one.operands.map(({ type }) => type)).size > 1));
  return parts.some(isConversion) || / UNION |^(INSERT|REPLACE|UPDATE) /.test(sql);
}

/** The number of fraction digits in a computed string is unknown before it is evaluated. */
export function readsComputedTime({ shape, operands }: Subexpression): boolean {
  return (
    /^(UNIX_TIMESTAMP|TIMESTAMP|TIME|TIMEDIFF|ADDTIME|SUBTIME|CONVERT_TZ)\(/.test(shape) &&
    operands.some((operand) => is('null')(operand) || (isText(operand) && operand.operands.length > 0))
  );
}

const NUMBER = /\d+(\.\d+)?(e[+-]?\d+)?/g;
const sixDigits = (number: string): string => Math.abs(Number(number)).toPrecision(6);

/** The zeros of an IP address stay, as do those in a fraction of a second. */
function withoutTrailingZeros(value: string): string {
  return value
    .replace(/(\d+(?:\.\d+){3})|(?<!:\d\d)(?:(\.\d*[1-9])0+|\.0+)\b/g, '$1$2')
    .replace(/(?<![\d:])-(?=0(?![\d.:]))/g, '');
}

function foldString(text: string): string {
  return text
    .normalize('NFD')
    .replace(/\p{M}| +(?=,|$)/gu, '')
    .toUpperCase();
}

const NOTATIONS: readonly Notation[] = [
  {
    kind: 'year-zero',
    normalizer: (parts, { sql, tables }) =>
      parts.some(is('year')) || (sql.includes(' GROUP BY ') && tables.includes(' YEAR '))
        ? (value) => value.replace(/\b0000\b(?!-)/g, '0')
        : undefined,
  },
  {
    kind: 'float-digits',
    normalizer: (parts, _found, type) => {
      const floats = new Set(
        parts
          .filter(hasType(/^FLOAT/))
          .flatMap(valuesOf)
          .map(sixDigits),
      );
      if (floats.size === 0 || type.includes('INT')) return undefined;
      return (value) => value.replace(NUMBER, (number) => (floats.has(sixDigits(number)) ? sixDigits(number) : number));
    },
  },
  {
    kind: 'trailing-zeros',
    normalizer: (parts, found) =>
      parts.some(readsComputedTime) ||
      (parts.some((one) => is('fraction')(one) || (is('json')(one) && hasValue(/\.\d+0\b/)(one))) &&
        converts(parts, found))
        ? withoutTrailingZeros
        : undefined,
  },
  {
    kind: 'stored-negative-zero',
    normalizer: (_parts, { sql, rows }, type) =>
      /^(INSERT|REPLACE|UPDATE) /.test(sql) && /^(DOUBLE|FLOAT)/.test(type) && !rows?.ours.flat().includes('-0')
        ? (value) => value.replace(/^-0$/, '0')
        : undefined,
  },
  {
    kind: 'zero-fraction-of-second',
    normalizer: (parts) =>
      parts.some(({ operands }) => operands.some(is('string', 'binary', 'null')) || mixesTemporal(operands))
        ? (value) => value.replace(/(:\d\d)(?:(\.\d*[1-9])0+|\.0+)\b/g, '$1$2')
        : undefined,
  },
  {
    kind: 'negative-zero-time',
    normalizer: (parts) =>
      parts.some((one) => is('time')(one) && hasValue(/^-00:00:00(\.0+)?$/)(one))
        ? (value) => value.replace(/-(?=00:00:00(\.0+)?(?![.\d]))/g, '')
        : undefined,
  },
  {
    kind: 'long-time-in-json',
    normalizer: (parts) => {
      const times = parts.some(is('json')) ? parts.filter(is('time')).flatMap(valuesOf) : [];
      const long = times
        .flatMap((time) => /\d+:\d\d:\d\d/.exec(time) ?? [])
        .filter((time) => Number.parseInt(time, 10) >= 24);
      if (long.length === 0) return undefined;
      // MySQL keeps five bits of the hours, and may take the other bits for days.
      const withHours = (time: string, hoursOf: (hours: number) => number): string =>
        time.replace(/^\d+/, (hours) => String(hoursOf(Number(hours))).padStart(2, '0'));
      const shown = new Set(
        long.flatMap((time) => [
          time,
          withHours(time, (hours) => hours % 32),
          withHours(time, (hours) => (hours >> 5) * 24 + (hours % 32)),
        ]),
      );
      // One time may be shown like another, and all of its notations have the same last three bits.
      return (value) =>
        value.replace(/\d+:\d\d:\d\d/g, (time) => (shown.has(time) ? withHours(time, (hours) => hours % 8) : time));
    },
  },
  {
    kind: 'choice-among-equal-strings',
    normalizer: (parts, { tables }) => {
      // In these collations ß equals s, and not ss.
      const sharpS = /DATABASE \S+ COLLATE \w+_general_ci/.test(tables) ? 's' : 'ss';
      const fold = (value: string): string => foldString(decoded(value).replaceAll('ß', sharpS));
      const choosers = parts.filter(({ shape }) => /^(MIN\(|MAX\(|GROUP_CONCAT\(DISTINCT )/.test(shape));
      const strings = choosers.flatMap(({ operands }) => operands.filter(is('string')).flatMap(valuesOf));
      const isAmbiguous = new Set(strings.map(fold)).size < strings.length;
      return isAmbiguous ? fold : undefined;
    },
  },
  {
    kind: 'binary-type-in-json',
    normalizer: (parts) =>
      parts.some(is('json')) ? (value) => value.replace(/base64:type\d+:/g, 'base64:') : undefined,
  },
];

function areSameRows(found: Case, notations: readonly Notation[]): boolean {
  const { rows } = found;
  if (rows === undefined || rows.ours.length !== rows.theirs.length) return false;
  const normalizers = (rows.theirs[0] ?? []).map((_, i, { length }) => {
    const parts = partsOfColumn(found, length - 1 - i);
    return notations.flatMap(({ normalizer }) => normalizer(parts, found, found.answers?.theirs.types[i] ?? '') ?? []);
  });
  const normalized = (all: readonly Row[]): readonly Row[] => {
    const mapped = all.map((row) =>
      row.map((value, i) => (value === null ? null : (normalizers[i] ?? []).reduce((text, next) => next(text), value))),
    );
    return rows.isOrdered ? mapped : sortedRows(mapped);
  };
  const theirs = normalized(rows.theirs);
  const isSame = (own: string | null, other: string | null, at: number): boolean =>
    /INT|DECIMAL/.test(found.answers === undefined ? 'INT' : (found.answers.theirs.types[at] ?? ''))
      ? own === other
      : isSameValue(own, other);
  return normalized(rows.ours).every((row, i) => row.every((value, at) => isSame(value, theirs[i]?.[at] ?? null, at)));
}

/** Most differences are in no notation, which one comparison shows. */
const areInNotationOnly = new WeakMap<Case, boolean>();

function differsInNotation(found: Case, notations: readonly Notation[]): boolean {
  if (found.aspect !== 'rows') return false;
  if (!areInNotationOnly.has(found)) areInNotationOnly.set(found, areSameRows(found, NOTATIONS));
  return areInNotationOnly.get(found) === true && areSameRows(found, notations);
}

/** Where several notations differ at once, the difference counts as the last of them. */
export const VALUE_EXCUSES: readonly Excuse[] = NOTATIONS.map(({ kind }, i) => ({
  kind,
  holds: (found) => differsInNotation(found, NOTATIONS.slice(0, i + 1)),
}));
