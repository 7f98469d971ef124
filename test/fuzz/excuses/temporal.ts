/** Explicit forms of expressions over dates and times. */

import { localLiteral, NAMED_ZONES } from '../conditions.ts';
import type { Subexpression } from '../evidence.ts';
import type { AnalyzedStatement, Excuse } from './excuse.ts';
import {
  argumentsOf,
  choicesOf,
  comparedOf,
  familyOf,
  hasType,
  hasValue,
  hasZeroDate,
  is,
  isNumber,
  isTemporal,
  reaches,
  rewriting,
  TIME,
  valuesOf,
  wrapOperands,
} from './subexpressions.ts';

const isTimestamp = hasType(/^TIMESTAMP/);
const DATE_AND_MORE = '^[0-9]+-[0-9]+-[0-9]+ ';
const LIKE_DATE = '^[0-9]{2,4}[-/.][0-9]{1,2}[-/.][0-9]';
const READS_TEMPORAL =
  / AS (DATE|TIME)|^\w*(YEAR|MONTH|DAY|WEEK|QUARTER|HOUR|MINUTE|SECOND|DATE|TIME|EXTRACT|CONVERT_TZ)\w*\(| INTERVAL /;
const isBeyondSigned = (one: Subexpression): boolean => is('integer')(one) && reaches(2 ** 63)(one);
const hasDateAndMore = (one: Subexpression): boolean => is('string')(one) && hasValue(new RegExp(DATE_AND_MORE))(one);
const isJsonDate = (one: Subexpression): boolean => is('json')(one) && hasValue(/^"\d{4}-\d\d-\d\d/)(one);
const isJsonString = (one: Subexpression): boolean => is('json')(one) && hasValue(/^"[\d -]/)(one);
const hasBareDate = hasValue(/^\d{4}-\d\d-\d\d$/);

const withoutDate = (text: string): string =>
  `IF(${text} REGEXP '${DATE_AND_MORE}', DATE_FORMAT(${text}, '%T.%f'), ${text})`;

function withMidnight(text: string, operand: Subexpression): string {
  if (is('date')(operand)) return `CAST(${text} AS DATETIME)`;
  return `CONCAT(${text}, IF(${text} LIKE '____-__-__', ' 00:00:00', ''))`;
}

function fractionDigitsOf(one: Subexpression): number {
  return /\.(\d+)$/.exec(valuesOf(one)[0] ?? '')?.[1]?.length ?? 0;
}

const hasFractionDigits = (one: Subexpression): boolean => isTemporal(one) && fractionDigitsOf(one) > 0;
const asDecimal = (text: string, one: Subexpression): string =>
  `CAST(${text} AS DECIMAL(20, ${fractionDigitsOf(one)}))`;

/** Returns the type that CAST needs to keep a date or time as it is. */
export function castTypeOf(one: Subexpression): string {
  return one.type === 'DATE' ? 'DATE' : `${is('time')(one) ? 'TIME' : 'DATETIME'}(${fractionDigitsOf(one)})`;
}

/** Returns the operands that a function converts to a TIME. */
function timeOperandsOf({ shape, operands }: Subexpression): readonly Subexpression[] {
  if (/^(ADDTIME|SUBTIME|TIMESTAMP)\(/.test(shape)) return operands.slice(1);
  return /^(EXTRACT\()?(HOUR|MINUTE|(MICRO)?SECOND)\b|^TIME(_\w+)?\(| AS TIME\b/.test(shape) ? operands : [];
}

/** Returns the position of the operand to which an interval is added, or -1. */
function startOfSum({ shape, operands }: Subexpression): number {
  if (/^TIMESTAMPADD\(.*\?\)$/.test(shape)) return operands.length - 1;
  return /^(DATE_ADD|DATE_SUB|ADDDATE|SUBDATE)\(|^\? [+-] INTERVAL /.test(shape) ? 0 : -1;
}

export function mixesTemporal(operands: readonly Subexpression[]): boolean {
  const typed = operands.filter((one) => !is('null')(one));
  return typed.some(isTemporal) && new Set(typed.map(familyOf)).size > 1;
}

const asDateText = (text: string): string =>
  `IF(${text} IS NULL, NULL, IFNULL(DATE_FORMAT(${text}, '%Y-%m-%d %T.%f'), '0000-00-00 00:00:00.000000'))`;

/** The operands are brought to one of the types among them. */
function commonTypeForms(one: Subexpression): readonly string[] {
  const operands = [...comparedOf(one), ...choicesOf(one)];
  const all = (wrap: (text: string, operand: Subexpression) => string): string =>
    wrapOperands(one, (operand) => operands.includes(operand), wrap);
  const asDate = (type: string, zero: string): string =>
    all((text) => `IF(${text} IS NULL, NULL, IFNULL(CONCAT(CAST(${text} AS ${type})), '${zero}'))`);
  const areAll = (pattern: RegExp): boolean =>
    operands.every((operand) => isTemporal(operand) || valuesOf(operand).every((value) => pattern.test(value)));
  const hasTimeOfDay = operands.some(hasType(/^(DATETIME|TIME)/));
  return [
    ...(operands.some(is('date')) ? [asDate('DATETIME(6)', '0000-00-00 00:00:00.000000')] : []),
    ...(operands.some(is('date')) && !hasTimeOfDay ? [asDate('DATE', '0000-00-00')] : []),
    ...(operands.some(is('time')) && areAll(TIME) ? [all((text) => `CAST(${text} AS TIME(6))`)] : []),
    ...(operands.some(is('time')) ? [all((text) => `IFNULL(CONCAT(CAST(${text} AS TIME(6))), ${text})`)] : []),
    ...(operands.some(is('time')) ? [wrapOperands(one, hasDateAndMore, withoutDate)] : []),
    ...(operands.some(isNumber) ? [all((text) => `(${text} + 0)`)] : []),
    all((text) => `CONCAT(${text})`),
    // Unlike CAST, this keeps a date with a zero month or day.
    ...(operands.some(is('date')) && operands.some(isNumber) ? [all(asDateText)] : []),
  ];
}

/** MySQL's time zone tables end with the year 2037, so it keeps the offset of this instant. */
const END_OF_ZONE_TABLES = Date.parse('2038-01-01T00:00Z') / 1000;
const END_OF_UNIX_TIME = Date.parse('3001-01-19T00:00Z') / 1000;

function secondsOf(dateTime: string): number {
  return Date.parse(`${dateTime.length === 10 ? `${dateTime} 00:00` : dateTime}Z`.replace(' ', 'T')) / 1000;
}

/** Returns the SQL for the seconds by which the zone's clocks are ahead of MySQL's, for each value of the operand. */
function lateShift(operand: Subexpression, zone: string): string {
  const offsetAt = (seconds: number): number => secondsOf(localLiteral(seconds, zone).slice(1, -1)) - seconds;
  const shifts = valuesOf(operand).flatMap((value) => {
    const seconds = Math.floor(isNumber(operand) ? Number(value) : secondsOf(value));
    if (!(seconds > END_OF_ZONE_TABLES && seconds < END_OF_UNIX_TIME)) return [];
    return ` WHEN '${value}' THEN ${offsetAt(seconds) - offsetAt(END_OF_ZONE_TABLES)}`;
  });
  return shifts.length === 0 ? '' : `CASE CONCAT(${operand.sql})${shifts.join('')} ELSE 0 END`;
}

function lateZoneForms(one: Subexpression, zone: string): readonly string[] {
  const [operand] = one.operands;
  if (operand === undefined) return [];
  if (one.shape.startsWith('UNIX_TIMESTAMP(')) {
    const shift = lateShift(operand, zone);
    return shift === '' ? [] : [`(${one.template} - ${shift})`];
  }
  // The generator passes FROM_UNIXTIME a number of days.
  const rows = valuesOf(operand).map((days) => [(Number(days) * 86_400).toFixed(0)]);
  const seconds = { ...operand, sql: `FLOOR(${argumentsOf(one)[0]})`, theirs: { ...operand.theirs, rows } };
  const shift = lateShift(seconds, zone);
  return shift === '' ? [] : [`(${one.template} + INTERVAL ${shift} SECOND)`];
}

const asInstant = (text: string): string => `UNIX_TIMESTAMP(${text})`;

function instantForms(one: Subexpression): readonly string[] {
  const { shape, template, operands } = one;
  const [first] = operands;
  const onInstants = wrapOperands(one, isTimestamp, asInstant);
  if (/^M(IN|AX)\(/.test(shape) && isTimestamp(first))
    return [`IF(${onInstants} = 0, ${template}, FROM_UNIXTIME(${onInstants}))`];
  if (/^(GREATEST|LEAST)\(\?, \?\)$/.test(shape) && operands.every(isTimestamp))
    return [`CASE ${onInstants} WHEN ${asInstant('{0}')} THEN {0} WHEN ${asInstant('{1}')} THEN {1} END`];
  if (shape === 'NULLIF(?, ?)' && operands.every(isTimestamp))
    return [`IF(${asInstant('{0}')} = ${asInstant('{1}')}, NULL, {0})`];
  if (shape === 'UNIX_TIMESTAMP(?)' && first !== undefined && choicesOf(first).some(isTimestamp)) {
    const choice = wrapOperands(first, (operand) => choicesOf(first).includes(operand), asInstant);
    return [choice.replace(/\{(\d+)\}/g, (_, at: string) => first.operands[Number(at)]!.sql)];
  }
  if (shape.startsWith('COUNT(DISTINCT ') && operands.some(isTimestamp)) return [onInstants];
  return isNumber(one) && comparedOf(one).filter(isTimestamp).length > 1 ? [onInstants] : [];
}

function instantStatements({ roots, subexpressions, rewrite }: AnalyzedStatement): readonly string[] {
  const choices = roots.filter(({ expression }) => choicesOf(expression).some(isTimestamp));
  // In UTC no hour repeats, and an instant that is copied from column to column stays the same.
  if (choices.some(({ clause }) => clause === 'values')) return [withHint(rewrite(), "SET_VAR(time_zone = '+00:00')")];
  const forms = new Map([
    ...subexpressions.flatMap((one) => instantForms(one).map((form) => [one, form] as const)),
    ...choices
      .filter(({ clause }) => clause === 'order')
      .map(({ expression }) => [expression, wrapOperands(expression, is('date'), asInstant)] as const),
  ]);
  // A column of a derived table has lost its instant in MySQL.
  return forms.size === 0 ? [] : [rewrite(forms).replace(/\(SELECT \* FROM (r\d)\)/g, '$1')];
}

/** In the zone SYSTEM, MySQL reads a repeated time with the offset that the zone had when the server started. */
function inNamedZone({
  conditions: { timeZone, effectiveZone },
  subexpressions,
  rewrite,
}: AnalyzedStatement): readonly string[] {
  const isRelevant = timeZone === 'SYSTEM' && NAMED_ZONES.includes(effectiveZone) && subexpressions.some(is('date'));
  return isRelevant ? [withHint(rewrite(), `SET_VAR(time_zone = '${effectiveZone}')`)] : [];
}

/** Adds an optimizer hint to a statement. */
export function withHint(sql: string, hint: string): string {
  return sql.replace(/^\w+/, `$& /*+ ${hint} */`);
}

export const TEMPORAL_EXCUSES: readonly Excuse[] = [
  rewriting(
    'date-string-as-time',
    ({ shape, operands }) => /^(ADDTIME|SUBTIME|TIMEDIFF|TIME)\(/.test(shape) && operands.some(hasBareDate),
    (one) => wrapOperands(one, hasBareDate, withMidnight),
  ),
  rewriting(
    'date-string-as-time',
    ({ shape, operands }) => shape.startsWith('TIMEDIFF(') && operands.some(is('date')) && operands.some(isNumber),
    (one) =>
      [0, 6].map((digits) =>
        wrapOperands(
          one,
          (operand) => isNumber(operand) || operand.type === 'DATE',
          (text) => `CAST(${text} AS DATETIME(${digits}))`,
        ),
      ),
  ),
  rewriting(
    'date-string-as-time',
    ({ shape, operands: [start] }) =>
      /^(ADDTIME|SUBTIME|TIMEDIFF)\(/.test(shape) && is('string')(start) && hasValue(new RegExp(LIKE_DATE))(start),
    ({ template }) => template.replace('{0}', `IF({0} REGEXP '${LIKE_DATE}', DATE_FORMAT({0}, '%Y-%m-%d %T.%f'), {0})`),
  ),
  rewriting(
    'date-as-added-time',
    ({ shape, operands: [, amount] }) =>
      /^(ADDTIME|SUBTIME|TIMESTAMP)\(/.test(shape) && hasValue(/^\d{4}-\d\d-\d\d|^\d{11}/)(amount),
    ({ template }) => [0, 3, 6].map((digits) => template.replace('{1}', `CAST({1} AS TIME(${digits}))`)),
  ),
  rewriting(
    'temporal-beside-other-type',
    // NULLIF has to become IF first, which keeps the type of its result.
    (one) => !one.template.startsWith('NULLIF(') && (mixesTemporal(comparedOf(one)) || mixesTemporal(choicesOf(one))),
    commonTypeForms,
  ),
  rewriting(
    'year-column-conversion',
    (one) => one.operands.some(is('year')) && (READS_TEMPORAL.test(one.shape) || comparedOf(one).length > 0),
    (one) =>
      (comparedOf(one).length > 0
        ? [(text: string) => `(${text} + 0)`]
        : [
            (text: string) => `CONCAT(LPAD(${text}, 4, '0'), '-01-01')`,
            (text: string) => `CONCAT(LPAD(${text}, 4, '0'), '-01-01 00:00:00')`,
            (text: string) => `CAST(CONCAT(LPAD(${text}, 4, '0'), '-01-01') AS DATETIME)`,
            (text: string) => `IF(${text} IS NULL, NULL, TIME'00:00:00')`,
          ]
      ).map((wrap) => wrapOperands(one, is('year'), wrap)),
  ),
  {
    kind: 'repeated-hour',
    forms: instantForms,
    statements: (statement) => [...instantStatements(statement), ...inNamedZone(statement)],
  },
  rewriting(
    'daylight-saving-after-2037',
    ({ shape }) => /^(FROM_UNIXTIME|UNIX_TIMESTAMP)\(/.test(shape),
    (one, { conditions }) => lateZoneForms(one, conditions.effectiveZone),
  ),
  rewriting(
    'unsigned-interval',
    ({ shape, operands }) =>
      /INTERVAL \? |^(ADDDATE|SUBDATE|TIMESTAMPADD)\(/.test(shape) && operands.filter(isNumber).some(reaches(2 ** 53)),
    (one) =>
      wrapOperands(
        one,
        isNumber,
        (text) => `IF(${text} < -${10 ** 14}, -${10 ** 18}, IF(${text} > ${10 ** 14}, ${10 ** 18}, ${text}))`,
      ),
  ),
  rewriting(
    'number-beyond-bigint',
    (one) => (isTemporal(one) || READS_TEMPORAL.test(one.shape)) && one.operands.some(isBeyondSigned),
    (one) => wrapOperands(one, isBeyondSigned, (text) => `CAST(${text} AS DECIMAL(20))`),
  ),
  rewriting(
    'extreme-of-year-cast',
    ({ shape, operands }) =>
      /^M(IN|AX)\(|^\(SELECT /.test(shape) && operands.some((one) => one.shape === 'CAST(? AS YEAR)'),
    (one) => wrapOperands(one, is('year'), (text) => `CAST(${text} AS UNSIGNED)`),
  ),
  rewriting(
    'invalid-offset-as-time',
    (one) => timeOperandsOf(one).some(hasDateAndMore),
    (one) =>
      wrapOperands(one, (operand) => timeOperandsOf(one).includes(operand) && hasDateAndMore(operand), withoutDate),
  ),
  rewriting(
    'json-date-as-time',
    (one) => timeOperandsOf(one).some(isJsonDate),
    (one) =>
      wrapOperands(
        one,
        (operand) => timeOperandsOf(one).includes(operand) && isJsonDate(operand),
        (text) =>
          `IF(JSON_TYPE(${text}) LIKE 'DATE%', CAST(TIME(CAST(${text} AS DATETIME(6))) AS JSON), CAST(${text} AS JSON))`,
      ),
  ),
  rewriting(
    'json-date-as-time',
    ({ shape, operands }) => /^(ADDTIME|SUBTIME|TIMEDIFF)\(/.test(shape) && operands.some(isJsonDate),
    (one) =>
      wrapOperands(
        one,
        (operand) => isJsonDate(operand) && !timeOperandsOf(one).includes(operand),
        (text) => `CONCAT(IF(JSON_TYPE(${text}) LIKE 'DATE%', CAST(${text} AS DATETIME(6)), JSON_UNQUOTE(${text})))`,
      ),
  ),
  rewriting(
    'json-date-as-time',
    (one) => timeOperandsOf(one).some(isJsonString),
    (one) =>
      wrapOperands(
        one,
        (operand) => timeOperandsOf(one).includes(operand) && isJsonString(operand),
        (text) => `IF(JSON_TYPE(${text}) IN ('STRING', 'TIME'), JSON_UNQUOTE(${text}), NULL)`,
      ),
  ),
  rewriting(
    'negated-temporal',
    ({ shape, operands }) => shape === '-?' && operands.every(isTemporal),
    () => '(0 - ({0}))',
  ),
  rewriting(
    'rounded-quotient',
    ({ shape, operands }) => /^(\? \/ \?$|AVG\()/.test(shape) && operands.some(hasFractionDigits),
    (one) => wrapOperands(one, hasFractionDigits, asDecimal),
  ),
  rewriting(
    'copied-value',
    ({ shape, operands }) => shape === 'SUM(DISTINCT ?)' && operands.some(hasFractionDigits),
    (one) => wrapOperands(one, hasFractionDigits, asDecimal),
  ),
  rewriting(
    'year-zero-in-sum',
    ({ shape, operands: [start] }) =>
      /^(ADDTIME|SUBTIME|TIMESTAMP)\(\?, /.test(shape) && hasValue(/^000[01]-(?!00)/)(start),
    (one) => {
      const [name] = one.shape.split('(');
      // The calendar repeats after 400 years.
      const later = `${name}(({0}) + INTERVAL 400 YEAR, {1})`;
      return `IFNULL(${one.template}, IF(${later} LIKE '0400-%', INSERT(${later}, 1, 4, '0000'), NULL))`;
    },
  ),
  rewriting(
    'year-zero-in-sum',
    (one) => {
      const start = one.operands[startOfSum(one)];
      return (
        hasValue(is('year')(start) ? /^0+$/ : /^000[01]-(?!00)/)(start) || (start !== undefined && hasZeroDate(one))
      );
    },
    (one) => {
      const { template, operands } = one;
      const [start, place] = [operands[startOfSum(one)], `{${startOfSum(one)}}`];
      const date = is('year')(start) ? `CONCAT(LPAD(${place}, 4, '0'), '-01-01 00:00:00')` : `(${place})`;
      const [sum, later] = [date, `(${date} + INTERVAL 400 YEAR)`].map((text) => `(${template.replace(place, text)})`);
      // The year 0 has no leap day, so its first day corresponds to January 2 of the year 400.
      const firstDay = /^(ADD|SUB)DATE\(| (DAY|WEEK)\b/.test(one.shape) ? '0400-01-02' : '0400-01-01';
      const overflows = `CONCAT(${later}) < '${firstDay}' THEN ${date} - INTERVAL 10000 YEAR`;
      const inYearZero = `${later} LIKE '0400-%' THEN INSERT(${later}, 1, 4, '0000')`;
      const text = `(CASE WHEN ${overflows} WHEN ${inYearZero} ELSE ${sum} END)`;
      return is('date')(start) ? [`CAST(${text} AS ${castTypeOf(one)})`, text] : text;
    },
  ),
  rewriting(
    'rounded-time-constant',
    (one) =>
      isNumber(one) &&
      comparedOf(one).every(is('time')) &&
      comparedOf(one).some((time) => time.isConstant && hasValue(/\.\d*[1-9]/)(time)),
    (one) => wrapOperands(one, is('time'), (text) => `(${text} + 0)`),
  ),
  rewriting(
    'end-of-year-9999',
    (one) => isNumber(one) && one.operands.some(hasValue(/^9999-12-31 23:59:59\.[5-9]/)),
    (one) => wrapOperands(one, is('date'), (text) => `LEAST(${text}, TIMESTAMP'9999-12-31 23:59:59')`),
  ),
];
