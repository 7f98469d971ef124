/** Known differences of operators and functions for certain types of operands. */

import { findTimeZone, MICROS_PER_DAY } from '../../../engine/index.ts';
import { decoded, differences } from '../answers.ts';
import { NAMED_ZONES } from '../conditions.ts';
import type { Subexpression } from '../evidence.ts';
import type { Excuse } from './excuse.ts';
import {
  atOrBelow,
  CHOOSING,
  COMPARING,
  choicesOf,
  DATE,
  excuse,
  is,
  isForeignTo,
  mixes,
  TIME,
  valuesOf,
} from './suspects.ts';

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

function convertsYear({ shape, operands }: Subexpression): boolean {
  const isNoYear = (one: Subexpression): boolean =>
    !is('year', 'null')(one) && !valuesOf(one).every((value) => /^(19|20)\d\d$/.test(value));
  return (
    operands.some(is('year')) && (/ AS (DATE|TIME)/.test(shape) || (COMPARING.test(shape) && operands.some(isNoYear)))
  );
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
  excuse(
    'repeated-hour-in-extreme',
    ({ shape, operands: [operand] }, { aspect }) =>
      aspect === 'rows' &&
      /^(MIN|MAX)\(/.test(shape) &&
      operand?.type.startsWith('TIMESTAMP') === true &&
      new Set(valuesOf(operand).filter(isRepeatedTime)).size > 1,
  ),
  excuse(
    'member-beside-json',
    ({ shape, operands }) =>
      /^\? (NOT )?IN \(\?/.test(shape) &&
      is('integer', 'fraction')(operands[0]) &&
      operands.some(is('json')) &&
      operands.some(({ type }) => /^(ENUM|SET)/.test(type)),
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
    'json-beside-string',
    ({ shape, operands }, { sql }) =>
      (/BETWEEN|^(GREATEST|LEAST)\(/.test(shape) ||
        (shape === '? = ?' && /JOIN |\(SELECT /.test(sql) && !operands.some((one) => one.isConstant))) &&
      operands.some(is('json')) &&
      !operands.some(is('integer', 'fraction', 'year')),
  ),
  excuse(
    'json-non-number-in-join',
    ({ shape, operands }, { sql }) =>
      /^\? (= |(NOT )?IN \(SELECT)/.test(shape) &&
      /JOIN |\(SELECT /.test(sql) &&
      operands.some((one) => is('integer', 'fraction', 'year')(one) && !one.isConstant) &&
      operands.some((one) => is('json')(one) && valuesOf(one).some((value) => !/^"?-?[\d.]+"?$/.test(value))),
  ),
  excuse(
    'year-column-conversion',
    // The condition of a subquery may differ only where it uses an index.
    (suspect) => convertsYear(suspect) || (suspect.shape.startsWith('(SELECT ') && suspect.operands.some(convertsYear)),
  ),
  excuse(
    'bit-column',
    ({ shape, operands }) =>
      operands.some(is('bit')) && (CHOOSING.test(shape) || /^JSON_| AS (JSON|CHAR|BINARY|DATE|TIME)/.test(shape)),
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
      operands.some((one) => one.sql.includes('(SELECT') && valuesOf(one).length === 0),
  ),
  excuse(
    'group-concat-of-null-subquery',
    ({ shape, operands }, { ours }) =>
      shape.startsWith('GROUP_CONCAT(') &&
      ours.endsWith('NULL') &&
      operands.some((one) => one.sql.includes('(SELECT') && valuesOf(one).length === 0),
  ),
  excuse(
    'union-of-character-sets',
    (suspect, { sql, tables, aspect, ours, theirs, rows }) =>
      sql.includes(' UNION ') &&
      (aspect === 'error'
        ? ours === 'no error' && /^12(67|71) .*'UNION'/.test(theirs)
        : aspect === 'rows' &&
          is('binary')(suspect) &&
          /latin1|utf16/.test(sql + tables) &&
          /[^ -~]/.test([rows?.ours, rows?.theirs].join())),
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
          valuesOf(one).length === 0 ||
          (shape.startsWith('UNIX_TIMESTAMP') && is('string')(one)),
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
          (value) => value.startsWith('0000-00-00') || (value === '0' && /^(EXTRACT|DATE_FORMAT)\(/.test(shape)),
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
      /^(HEX|BIN|OCT|MAKETIME|SEC_TO_TIME|CHAR|BIT_\w+|ADDDATE|SUBDATE)\(|^~|[&|^]|<<|>>/.test(shape) &&
      operands.some((one) => is('fraction')(one) && valuesOf(one).some((value) => Math.abs(Number(value)) >= 9.2e18)),
  ),
  excuse(
    'fraction-beyond-bigint-as-digits',
    ({ shape, operands: [, digits] }) =>
      /^(ROUND|TRUNCATE)\(/.test(shape) &&
      digits?.type.startsWith('FLOAT') === true &&
      valuesOf(digits).some((value) => Number(value) >= 9.2e18),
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
