/** Known differences where MySQL converts a value in another way than it does in similar statements. */

import type { Subexpression } from '../evidence.ts';
import { type Excuse, messagesIn } from './excuse.ts';
import { atOrBelow, COMPARING, choicesOf, excuse, is, valuesOf } from './suspects.ts';

const isNumber = is('integer', 'fraction', 'year');

function hasValue(pattern: RegExp): (one: Subexpression) => boolean {
  return (one) => valuesOf(one).some((value) => pattern.test(value));
}

function reaches(limit: number): (one: Subexpression) => boolean {
  return (one) => valuesOf(one).some((value) => Math.abs(Number(value)) >= limit);
}

export const CONVERSION_EXCUSES: readonly Excuse[] = [
  excuse(
    'null-in-list',
    ({ shape, operands }) =>
      / IN \(\?/.test(shape) &&
      operands.some(is('null')) &&
      ((operands.some(is('time')) && operands.some(is('string'))) ||
        (operands.some(reaches(2 ** 63)) && operands.some(hasValue(/^-/)))),
  ),
  {
    kind: 'grouped-bit-column',
    holds: ({ sql, tables, aspect, isShrunk }) =>
      isShrunk &&
      (aspect === 'rows' || aspect === 'columns') &&
      tables.includes(` ${/ GROUP BY \w+\.(\S+)/.exec(sql)?.[1]} BIT(`),
  },
  excuse(
    'elt-as-number',
    (suspect) =>
      isNumber(suspect) &&
      suspect.operands.some(
        (one) =>
          one.shape.startsWith('ELT(') && one.operands.slice(1).some(({ type }) => /^(ENUM|SET|DATE|TIME)/.test(type)),
      ),
  ),
  excuse(
    'chosen-json-as-number',
    (suspect, { ours, theirs }) =>
      (isNumber(suspect) || /\b3156 /.test(ours + theirs)) &&
      atOrBelow(suspect, (one) => choicesOf(one).some(is('json'))),
  ),
  excuse(
    'extreme-inside-hash',
    ({ shape, operands }) => shape.startsWith('SHA2(') && operands.some((one) => /^(LEAST|GREATEST)\(/.test(one.shape)),
  ),
  excuse(
    'overflow-of-sum',
    ({ shape, operands }, { ours, theirs }) =>
      /^(SUM|AVG|STD|VAR_SAMP)\(/.test(shape) &&
      operands.some(reaches(1e150)) &&
      [ours, theirs].some((error) => error.startsWith('1690 DOUBLE ')),
  ),
  excuse(
    'daylight-saving-after-2037',
    (suspect, { aspect }) =>
      aspect === 'rows' &&
      /^(FROM_UNIXTIME|UNIX_TIMESTAMP)\(/.test(suspect.shape) &&
      atOrBelow(suspect, hasValue(/^(203[89]|20[4-9]\d|2[1-9]\d\d|3000)-/)),
  ),
  excuse(
    'utf16-bytes-in-json',
    (suspect, { tables }) =>
      is('json')(suspect) &&
      tables.includes('COLLATE utf16_') &&
      suspect.theirs.rows.some(([value]) => value?.includes('\\u0000') === true),
  ),
  excuse(
    'end-of-year-9999',
    (suspect) => isNumber(suspect) && suspect.operands.some(hasValue(/^9999-12-31 23:59:59\.[5-9]/)),
  ),
  excuse(
    'bigint-beside-double',
    ({ shape, operands }) =>
      COMPARING.test(shape) &&
      operands.some((one) => one.type.startsWith('BIGINT') && reaches(2 ** 53)(one)) &&
      operands.some((one) => /^(DOUBLE|FLOAT)/.test(one.type) && reaches(2 ** 53)(one)),
  ),
  {
    kind: 'negated-temporal',
    holds: ({ aspect, theirs, isShrunk, subexpressions }) =>
      isShrunk &&
      aspect === 'columns' &&
      theirs.endsWith(': floating-point') &&
      subexpressions.some(
        ({ shape, operands }) => shape === '-?' && operands.some((one) => atOrBelow(one, is('date', 'time'))),
      ),
  },
  excuse(
    'extreme-of-year-cast',
    ({ sql }, { ours }) =>
      /^1690 BIGINT UNSIGNED .* - m(in|ax)\(|^1690 BIGINT UNSIGNED .*'\(m(in|ax)\(.* - /.test(ours) &&
      sql.includes(' AS YEAR)'),
  ),
  {
    kind: 'member-number-in-utf16',
    holds: ({ sql, tables, aspect, ours, theirs }) => {
      if (sql.startsWith('SELECT ') || !/COLLATE[ =]utf16_/.test(tables)) return false;
      if (aspect === 'rows') {
        const others = theirs.split(', ');
        const isLostMember = (value: string, i: number): boolean =>
          others[i] === "''" && /^'(a|b|Zebra|[xyz,]+)'$/.test(value);
        return (
          / (ENUM|SET)\(/.test(sql + tables) &&
          ours.split(', ').every((value, i) => value === others[i] || isLostMember(value, i))
        );
      }
      return [ours, theirs].flatMap(messagesIn).some((message) => {
        const column = /^1265 Data truncated for column '(.+?)'/.exec(message)?.[1];
        return ['ENUM', 'SET'].some((type) => (sql + tables).includes(` ${column} ${type}(`));
      });
    },
  },
  excuse(
    'member-as-json-in-order',
    ({ shape, operands: [operand] }, { sql, theirs }) =>
      shape === 'CAST(? AS JSON)' &&
      /^(ENUM|SET)/.test(operand?.type ?? '') &&
      sql.includes(' ORDER BY (') &&
      theirs.startsWith('3141 '),
  ),
];
