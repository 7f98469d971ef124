/**
 * Known differences of operators and functions for certain types of operands. These excuses apply to shrunk statements only. If the servers
 * already differ on a subexpression alone, then the excuse has to fit the innermost such subexpression.
 */

import { findTimeZone, MICROS_PER_DAY } from '../../../engine/index.ts';
import { decoded, differences } from '../answers.ts';
import { NAMED_ZONES } from '../conditions.ts';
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

function is(...families: readonly Family[]): (operand: Subexpression | undefined) => boolean {
  return (operand) => operand !== undefined && families.includes(familyOf(operand));
}

function valuesOf({ ours, theirs }: Subexpression): readonly string[] {
  return [...ours.rows, ...theirs.rows].flatMap(([value]) => value ?? []);
}

const DATE = /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])( \d\d:\d\d:\d\d(\.\d+)?)?$/;
const TIME = /^-?\d{2,3}:\d\d:\d\d(\.\d+)?$/;

/** Returns true if the operand has a value that is neither of the temporal family nor a valid string for it. */
function isForeignTo(family: 'date' | 'time', operand: Subexpression): boolean {
  if (is(family, 'null')(operand)) return false;
  return !is('string')(operand) || valuesOf(operand).some((value) => !(family === 'date' ? DATE : TIME).test(value));
}

function differs({ ours, theirs }: Subexpression, inValues: boolean): boolean {
  return differences(ours, theirs, true).some(({ aspect }) => !inValues || aspect === 'rows' || aspect === 'error');
}

/** Returns the subexpressions that may be the cause of the difference. */
function suspects({ subexpressions, isShrunk, aspect }: Case): readonly Subexpression[] {
  if (!isShrunk) return [];
  const hasDifference = (one: Subexpression): boolean => differs(one, aspect === 'rows' || aspect === 'outcome');
  const hasOneBelow = ({ operands }: Subexpression): boolean =>
    operands.some((one) => hasDifference(one) || hasOneBelow(one));
  const innermost = subexpressions.filter((one) => hasDifference(one) && !hasOneBelow(one));
  return innermost.length > 0 ? innermost : subexpressions;
}

function excuse(kind: string, fits: (suspect: Subexpression, found: Case) => boolean): Excuse {
  return { kind, holds: (found) => suspects(found).some((suspect) => fits(suspect, found)) };
}

/** Operators and functions that bring their operands to a common type. */
const COMPARING = /[<>=] (\?|A(NY|LL) )| IN \(|BETWEEN|^(GREATEST|LEAST|NULLIF)\(|^CASE \? WHEN/;
const CHOOSING = /^(IF|IFNULL|COALESCE|NULLIF|ELT|GREATEST|LEAST)\(|^CASE /;

/** Returns the operands of which IF and similar functions return one. */
function choicesOf({ shape, operands }: Subexpression): readonly Subexpression[] {
  return CHOOSING.test(shape) ? operands.slice(/^(IF\(|CASE WHEN)/.test(shape) ? 1 : 0) : [];
}

function mixes(operands: readonly Subexpression[], family: 'date' | 'time'): boolean {
  return operands.some(is(family)) && operands.some((operand) => isForeignTo(family, operand));
}

/** Returns true if the suspect or one of its operands fits. */
function atOrBelow(suspect: Subexpression, fits: (one: Subexpression) => boolean): boolean {
  return fits(suspect) || suspect.operands.some(fits);
}

/** Returns true if the local time occurs twice in one of the fuzzer's time zones. */
function isRepeatedTime(value: string): boolean {
  if (!DATE.test(value)) return false;
  const localMicros = Date.parse(`${value.replace(' ', 'T')}Z`) * 1000;
  return NAMED_ZONES.some((name) => {
    const zone = findTimeZone(name)!;
    const laterOffsetSeconds = zone.offsetSecondsAt(localMicros + MICROS_PER_DAY);
    return zone.repeatSecondsAt(localMicros - laterOffsetSeconds * 1e6) > 0;
  });
}

export const OPERAND_EXCUSES: readonly Excuse[] = [
  excuse(
    'null-safe-equal-to-nullif',
    ({ shape, operands, ours, theirs }, { sql, aspect }) =>
      shape === '? <=> ?' &&
      aspect === 'rows' &&
      / (WHERE|ON|HAVING) /.test(sql) &&
      operands.some(is('null')) &&
      operands.some((one) => one.shape.startsWith('NULLIF(')) &&
      // MySQL agrees with Shoal once the comparison is in the select list.
      differences(ours, theirs, true).length === 0,
  ),
  excuse(
    'repeated-hour-in-choice',
    (suspect, { aspect }) =>
      aspect === 'outcome' &&
      choicesOf(suspect).some((one) => one.type.startsWith('TIMESTAMP') && valuesOf(one).some(isRepeatedTime)),
  ),
  excuse('date-string-as-time', ({ shape, operands }) => {
    const hasBareDate = operands.some(
      (one) => is('string')(one) && valuesOf(one).some((value) => /^\d{4}-\d\d-\d\d$/.test(value)),
    );
    const types = new Set(operands.map(({ type }) => type === 'DATE'));
    return (
      /^(ADDTIME|SUBTIME|TIMEDIFF|TIME)\(/.test(shape) &&
      (hasBareDate || (shape.startsWith('TIMEDIFF') && types.size > 1))
    );
  }),
  excuse('nullif-of-temporal', (suspect) =>
    atOrBelow(suspect, (one) => {
      const isReadAsTemporal =
        one !== suspect &&
        (is('date', 'time')(suspect) || valuesOf(one).some((value) => DATE.test(value) || TIME.test(value)));
      return one.shape.startsWith('NULLIF(') && (is('date', 'time')(one.operands[0]) || isReadAsTemporal);
    }),
  ),
  excuse(
    'row-in-with-fractions',
    ({ shape, operands }) =>
      shape.startsWith('(?, ?) IN') && operands.some(is('integer', 'year')) && operands.some(is('fraction', 'string')),
  ),
  excuse('temporal-beside-other-type', (suspect) => {
    const isMixed = (operands: readonly Subexpression[]): boolean => mixes(operands, 'date') || mixes(operands, 'time');
    // A choice between a temporal value and a string is a string, of which MySQL remembers where it came from.
    const isReadAgain = (one: Subexpression): boolean => is('string')(one) && choicesOf(one).some(is('date', 'time'));
    return (
      (COMPARING.test(suspect.shape) && isMixed(suspect.operands)) ||
      atOrBelow(suspect, (one) => isMixed(choicesOf(one))) ||
      suspect.operands.some(isReadAgain)
    );
  }),
  excuse(
    'long-time-in-json',
    (suspect) =>
      is('json')(suspect) &&
      suspect.operands.some(
        (one) => is('time')(one) && valuesOf(one).some((value) => Math.abs(Number.parseInt(value, 10)) >= 24),
      ),
  ),
  excuse(
    'invalid-string-as-time',
    ({ shape, operands: [operand] }) =>
      /^CAST\(\? AS (TIME|DATE)/.test(shape) &&
      operand !== undefined &&
      is('string', 'binary')(operand) &&
      isForeignTo('time', operand) &&
      isForeignTo('date', operand),
  ),
  excuse(
    'json-in-list',
    ({ shape, operands }, { theirs }) =>
      (/BETWEEN| IN \(\?|^(GREATEST|LEAST)\(/.test(shape) ||
        (COMPARING.test(shape) && theirs.startsWith('Warning 3156 '))) &&
      operands.some(is('json')),
  ),
  excuse(
    'year-column-conversion',
    ({ shape, operands }) =>
      operands.some(is('year')) &&
      (/ AS (DATE|TIME)/.test(shape) ||
        (COMPARING.test(shape) &&
          operands.some(
            (one) => !is('year', 'null')(one) && !valuesOf(one).every((value) => /^(19|20)\d\d$/.test(value)),
          ))),
  ),
  excuse(
    'bit-column',
    ({ shape, operands }) =>
      operands.some(is('bit')) && (CHOOSING.test(shape) || /^M(IN|AX)\(|^JSON_| AS (JSON|CHAR|BINARY)/.test(shape)),
  ),
  excuse(
    'year-beside-unsigned',
    (suspect, { aspect, theirs }) => aspect === 'columns' && is('year')(suspect) && theirs.endsWith(': decimal'),
  ),
  excuse(
    'dayname-as-number',
    ({ type, operands }) =>
      !/CHAR/.test(type) && operands.some((one) => one.shape.startsWith('DAYNAME(') && is('string')(one)),
  ),
  excuse(
    'metadata-functions',
    (suspect, { aspect, theirs }) =>
      atOrBelow(suspect, ({ shape }) => /^(CHARSET|COLLATION|GET_FORMAT)\(/.test(shape)) &&
      (aspect === 'rows'
        ? /'(binary|latin1|utf8mb[34])\w*'/.test(theirs)
        : /^12(53|67|70|71) .*(utf8mb3|latin1|operation)/.test(theirs)),
  ),
  excuse(
    'count-distinct-of-null-subquery',
    ({ shape, operands }) =>
      shape.startsWith('COUNT(DISTINCT') &&
      operands.some((one) => one.sql.startsWith('(SELECT') && valuesOf(one).length === 0),
  ),
  excuse(
    'group-concat-of-null-subquery',
    ({ shape, operands }, { ours }) =>
      shape.startsWith('GROUP_CONCAT(') &&
      ours === 'NULL' &&
      operands.some((one) => one.sql.startsWith('(SELECT') && valuesOf(one).length === 0),
  ),
  excuse(
    'union-of-character-sets',
    (suspect, { sql, tables, aspect, ours, theirs }) =>
      sql.includes(' UNION ') &&
      (aspect === 'error'
        ? ours === 'no error' && /^12(67|71) .*'UNION'/.test(theirs)
        : aspect === 'rows' &&
          is('binary')(suspect) &&
          /latin1|utf16/.test(sql + tables) &&
          /[^ -~]/.test(ours + theirs)),
  ),
  excuse(
    'quote-of-wide-null',
    // These are the four bytes of NULL, read as UTF-16.
    ({ shape, theirs }) => shape === 'QUOTE(?)' && theirs.rows.some(([value]) => decoded(value ?? '') === '乕䱌'),
  ),
  excuse(
    'unsigned-interval',
    ({ shape, operands }) =>
      /INTERVAL \? |^(ADDDATE|SUBDATE|TIMESTAMPADD)\(/.test(shape) &&
      operands.some((one) => is('integer')(one) && valuesOf(one).some((value) => Number(value) >= 2 ** 63)),
  ),
  excuse(
    'logarithm-of-null',
    ({ shape, operands: [, value] }, { theirs }) =>
      shape === 'LOG(?, ?)' &&
      /^(Warning )?3020 /.test(theirs) &&
      value?.theirs.rows.some(([one]) => one === null) === true,
  ),
  excuse(
    'type-of-constant',
    ({ isConstant, shape, operands }, { aspect, ours, theirs }) =>
      aspect === 'columns' &&
      isConstant &&
      operands.some(
        (one) =>
          valuesOf(one).some((value) => value.startsWith('-')) ||
          (shape.startsWith('UNIX_TIMESTAMP') && is('string', 'null')(one)),
      ) &&
      [ours, theirs].every((column) => /: (integer|decimal|floating-point)$/.test(column)),
  ),
  excuse(
    'json-valid',
    ({ shape, operands: [operand] }) =>
      shape.startsWith('JSON_VALID(') &&
      operand !== undefined &&
      (!/^(VARCHAR|CHAR|TEXT|JSON)/.test(operand.type) || valuesOf(operand).some((value) => value.includes('\0'))),
  ),
  excuse(
    'multibyte-positions',
    ({ shape, operands }) =>
      /^(LOCATE|INSTR|POSITION|INSERT)\(/.test(shape) &&
      operands.some((one) => valuesOf(one).some((value) => /[\x80-\xff]/.test(value))),
  ),
  excuse(
    'zero-date',
    ({ shape, operands }) =>
      operands.some((one) =>
        valuesOf(one).some(
          (value) => value.startsWith('0000-00-00') || (value === '0' && shape.startsWith('EXTRACT(')),
        ),
      ) && !/^\? [<>=]+ \?$/.test(shape),
  ),
  excuse(
    'non-text-bytes',
    ({ shape, operands }) =>
      !/^\? [<>=]+ \?$|^(HEX|LENGTH|CONCAT)\(/.test(shape) &&
      operands.some(
        (one) => is('binary')(one) && (/^(0x|b')/.test(one.sql) || valuesOf(one).some((value) => /[^ -~]/.test(value))),
      ),
  ),
  excuse(
    'condition-beside-json',
    ({ shape, operands }, { sql }) =>
      / (WHERE|ON) /.test(sql) &&
      COMPARING.test(shape) &&
      operands.some(is('json')) &&
      operands.some(
        (one) => one.isConstant && is('integer')(one) && valuesOf(one).every((value) => value === '0' || value === '1'),
      ),
  ),
  excuse(
    'binary-string-in-regexp',
    ({ shape, operands }, { ours, theirs }) =>
      shape.includes('REGEXP') &&
      operands.some(is('binary')) &&
      [ours, theirs].some((error) => error.startsWith('3995 ')),
  ),
  excuse(
    'enum-extreme-as-number',
    ({ shape, operands: [operand] }, { sql }) =>
      /^M(IN|AX)\(/.test(shape) &&
      /^(ENUM|SET)/.test(operand?.type ?? '') &&
      / HAVING |^SELECT M(IN|AX)\(\w+\.\S+\) FROM \w+ \w+$/.test(sql),
  ),
  excuse(
    'date-subquery-as-time',
    (suspect) =>
      (is('time')(suspect) || suspect.shape.startsWith('EXTRACT(')) &&
      suspect.operands.some((one) => one.type === 'DATE' && one.sql.startsWith('(SELECT')),
  ),
  excuse(
    'invalid-bytes-beside-string',
    ({ operands }, { ours, theirs }) =>
      ours === 'no error' && theirs.startsWith('3854 ') && operands.some(is('binary')) && operands.some(is('string')),
  ),
  excuse(
    'fraction-beyond-bigint',
    ({ shape, operands }) =>
      /^(HEX|BIN|OCT|MAKETIME|CHAR|BIT_\w+|ADDDATE|SUBDATE)\(|^~|[&|^]|<<|>>/.test(shape) &&
      operands.some((one) => is('fraction')(one) && valuesOf(one).some((value) => Math.abs(Number(value)) >= 9.2e18)),
  ),
  excuse('rounding-of-last-digit', ({ shape, operands: [operand], ours, theirs }) => {
    const number = (text: string | null | undefined): number => Number(text?.replace(/[,:]/g, ''));
    const areNear = ours.rows.every(
      ([value], i) => Math.abs(number(value) - number(theirs.rows[i]?.[0])) <= 1.5e-4 || value === theirs.rows[i]?.[0],
    );
    const isInexact = shape.startsWith('FORMAT(')
      ? /^(DOUBLE|FLOAT)/.test(operand?.type ?? '')
      : shape === 'SEC_TO_TIME(?)' && operand?.sql.includes(' / ') === true;
    return isInexact && areNear && differences(ours, theirs, true)[0]?.aspect === 'rows';
  }),
];
