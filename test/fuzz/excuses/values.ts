/** Known differences in how a value is written. Every value of every row has to be the same once that is set aside. */

import { decoded, isSameValue, type Row, sortedRows } from '../answers.ts';
import type { Case, Excuse } from './excuse.ts';

function areSameRows({ rows }: Case, normalize: (value: string) => string): boolean {
  if (rows === undefined || rows.ours.length !== rows.theirs.length) return false;
  const normalized = (all: readonly Row[]): readonly Row[] => {
    const mapped = all.map((row) => row.map((value) => (value === null ? null : normalize(value))));
    return rows.isOrdered ? mapped : sortedRows(mapped);
  };
  const theirs = normalized(rows.theirs);
  return normalized(rows.ours).every((row, i) => row.every((value, at) => isSameValue(value, theirs[i]?.[at] ?? null)));
}

function involves({ subexpressions, isShrunk }: Case, type: RegExp): boolean {
  return isShrunk && subexpressions.some((subexpression) => type.test(subexpression.type));
}

/** Returns true if the statement turns a value into a string or JSON, or merges it with one of another type. */
function converts({ sql, subexpressions }: Case): boolean {
  const isConversion = subexpressions.some(
    ({ type, operands }) =>
      operands.length > 0 &&
      (/^(VARCHAR|VARBINARY|JSON)/.test(type) || new Set(operands.map((operand) => operand.type)).size > 1),
  );
  return isConversion || / UNION |^(INSERT|REPLACE|UPDATE) /.test(sql);
}

export const VALUE_EXCUSES: readonly Excuse[] = [
  {
    kind: 'year-zero',
    holds: (found) => involves(found, /^YEAR/) && areSameRows(found, (value) => value.replace(/\b0000\b/g, '0')),
  },
  {
    kind: 'float-digits',
    holds: (found) =>
      involves(found, /^FLOAT/) &&
      areSameRows(found, (value) =>
        value.replace(/\d+(\.\d+)?(e[+-]?\d+)?/g, (number) => Number(number).toPrecision(6)),
      ),
  },
  {
    kind: 'trailing-zeros',
    holds: (found) =>
      involves(found, /^(DECIMAL|DOUBLE)/) &&
      converts(found) &&
      areSameRows(found, (value) =>
        value.replace(/(?<!:\d\d)(?:(\.\d*[1-9])0+|\.0+)\b/g, '$1').replace(/(?<![\d:])-(?=0(?![\d.:]))/g, ''),
      ),
  },
  {
    kind: 'zero-fraction-of-second',
    holds: (found) =>
      found.isShrunk &&
      found.subexpressions.some(({ operands }) => operands.some(({ type }) => /CHAR|TEXT|^NULL/.test(type))) &&
      areSameRows(found, (value) => value.replace(/(:\d\d)(?:(\.\d*[1-9])0+|\.0+)\b/g, '$1$2')),
  },
  {
    kind: 'unconverted-date',
    holds: (found) =>
      found.sql.includes('CONVERT_TZ(') &&
      involves(found, /^DATE$/) &&
      areSameRows(found, (value) => value.replace(' 00:00:00', '')),
  },
  {
    kind: 'choice-among-equal-strings',
    holds: (found) =>
      found.isShrunk &&
      /\b(MIN\(|MAX\(|GROUP_CONCAT\(DISTINCT )/.test(found.sql) &&
      areSameRows(found, (value) =>
        decoded(value)
          .normalize('NFD')
          .replace(/\p{M}| +(?=,|$)/gu, '')
          .toUpperCase(),
      ),
  },
  {
    kind: 'binary-type-in-json',
    holds: (found) => areSameRows(found, (value) => value.replace(/base64:type\d+:/g, 'base64:')),
  },
];
