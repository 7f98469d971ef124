/**
 * Known differences in errors and warnings. A message that only Shoal has must be true: MySQL raises it too in other
 * words or for a subexpression, or it follows from the value of an operand.
 */

import { isAscii, isUtf8 } from 'node:buffer';
import { decoded } from '../answers.ts';
import { declaredType, type Subexpression, withDescendants } from '../evidence.ts';
import type { Case } from './excuse.ts';
import { DATA_ERRORS } from './plans.ts';
import {
  COMPARING,
  choicesOf,
  comparedOf,
  DATE,
  hasNull,
  hasValue,
  is,
  isNumber,
  isTemporal,
  isText,
  reaches,
  TIME,
  valuesOf,
} from './subexpressions.ts';
import {
  comparableValue,
  type FailedConversion,
  failedConversion,
  hasUtf16,
  isNumeric,
  messagesIn,
  messagesOf,
  numberOf,
  raises,
  raisesInFull,
  topicOf,
  withoutLevel,
  withoutNames,
} from './wording.ts';

export type Side = 'ours' | 'theirs';

/** A rule for one error or warning that only one server has. */
export interface MessageRule {
  readonly kind: string;
  readonly covers: (message: string, side: Side, found: Case) => boolean;
}

/** MySQL warns of deprecated syntax, and that it compares or tests JSON values in a way that may surprise. */
const ADVICE = /^(1287|1681|3986|4095|4096|1235 .*JSON\b.*) /;
const NO_DECIMAL = "1366 Incorrect DECIMAL value: '0' for column '' at row -1";

export function counterparts(side: Side, found: Case): readonly string[] {
  const other = side === 'ours' ? 'theirs' : 'ours';
  return found.answers === undefined
    ? messagesIn(found[other])
    : [...messagesIn(found[other]), ...messagesOf(found.answers[other])];
}

function isInvalid({ target, value }: FailedConversion): boolean {
  if (target === 'number') return !isNumeric(value) || Math.abs(Number(value)) >= 2 ** 63;
  return (target === 'date' && !DATE.test(value)) || (target === 'time' && !TIME.test(value));
}

function hasComparableValue(one: Subexpression, value: string): boolean {
  // MySQL shows six digits of a FLOAT.
  const isFloat = one.type.startsWith('FLOAT') && isNumeric(value);
  if (isFloat && valuesOf(one).some((own) => Number(own) === Number(Number(value).toPrecision(6)))) return true;
  const wanted = comparableValue(value);
  // A constant such as COLLATION(column) has its value also if the table is empty.
  const answers = [one, ...(one.singleRows ?? [])].map(({ theirs }) => ({ ...one, theirs }));
  return answers
    .flatMap(valuesOf)
    .map((own) => (is('json')(one) ? own.replace(/^"(.*)"$/, '$1') : own))
    .some((own) => comparableValue(decoded(own)) === wanted || comparableValue(`"${decoded(own)}"`) === wanted);
}

const STRING_FUNCTIONS =
  /^(\w*LENGTH|ASCII|ORD|INSTR|POSITION|FIND_IN_SET|STRCMP|CRC32|ISNULL|COUNT|REGEXP_\w+|JSON_\w+)\(| (LIKE|REGEXP|IS (NOT )?NULL)\b/;
const TEMPORAL_FUNCTIONS = /^\w*(YEAR|MONTH|DAY|WEEK|QUARTER|HOUR|MINUTE|SECOND|DATE|TIME|EXTRACT)\w*\(| INTERVAL /;

/** Returns true if the expression has a reason to convert an operand to the target. */
function convertsTo(target: string, one: Subexpression): boolean {
  const { shape, operands } = one;
  if (operands.some(reaches(2 ** 63)) && target === 'number') return true;
  if (target !== 'number')
    return isTemporal(one) || TEMPORAL_FUNCTIONS.test(shape) || (COMPARING.test(shape) && operands.some(isTemporal));
  // An operand that fails on both servers has no known type.
  if (COMPARING.test(shape)) return operands.some((operand) => !isText(operand) || operand.type === 'UNKNOWN');
  return isNumber(one)
    ? !STRING_FUNCTIONS.test(shape)
    : /^(IF\(|CASE WHEN|SEC_TO_TIME\(|(MAKE|ADD|SUB)DATE\(|MAKETIME\(|TIMESTAMPADD\(|FORMAT\(|SUBSTRING|LEFT\(|RIGHT\(|[LR]PAD\(|REPEAT\(|INSERT\()|INTERVAL \? /.test(
        shape,
      );
}

/** Returns true if the expression is a GROUP_CONCAT that has this value for some group. A message may cut its end. */
function concatenates({ shape, operands: [operand] }: Subexpression, value: string): boolean {
  if (operand === undefined || !shape.startsWith('GROUP_CONCAT(')) return false;
  const items = valuesOf(operand).map((item) => decoded(item).toLowerCase());
  return value
    .toLowerCase()
    .split(/[,-]/)
    .every((part) => part === '' || items.some((item) => item.includes(part)));
}

/** Returns true if an operand has the value, which is invalid for the type to which the operand is converted. */
function isTrueConversion(message: string, { sql, subexpressions, roots = [] }: Case): boolean {
  const conversion = failedConversion(message);
  const isFraction = /^1292 Truncated incorrect INTEGER value: '-?\d*\.\d+'$/.test(message);
  if (conversion === undefined || !(isInvalid(conversion) || isFraction)) return false;
  const { target, value } = conversion;
  if (target === 'number' && roots.some((root) => root.clause === 'condition' && concatenates(root.expression, value)))
    return true;
  const converted = subexpressions.filter((one) => convertsTo(target, one)).flatMap(({ operands }) => operands);
  // The second assignment of an UPDATE reads what the first has stored.
  const assigned = /^UPDATE (?:IGNORE )?(\S+) SET (\S+) = /.exec(sql)?.slice(1).join('.');
  const stored = converted.some((one) => one.sql === assigned) ? roots.slice(0, 1) : [];
  const tested = roots.filter(({ clause }) => clause === 'condition' && target === 'number');
  return [...converted, ...[...stored, ...tested].map(({ expression }) => expression)]
    .flatMap((one) => [one, ...(/^M(IN|AX)\(|^\(SELECT /.test(one.shape) ? one.operands : [])])
    .some((one) => hasComparableValue(one, value));
}

/** DIV warns about a quotient that is no BIGINT before it fails, and the statement may never need its result. */
function isOverflowingQuotient(message: string, { subexpressions }: Case): boolean {
  const quotient = /^1292 Truncated incorrect DECIMAL value: '(-?[\d.]+)'$/.exec(message)?.[1];
  const isQuotient = (value: number): boolean => Math.abs(value / Number(quotient) - 1) < 1e-4;
  return subexpressions.some(
    ({ shape, theirs, operands: [dividend, divisor] }) =>
      shape === '? DIV ?' &&
      theirs.error?.startsWith('1690 ') === true &&
      valuesOf(dividend!).some((a) => valuesOf(divisor!).some((b) => isQuotient(Number(a) / Number(b)))),
  );
}

/** Returns true if an operand is a JSON value that the message's type cannot hold, and is converted to that type. */
function isTrueJsonConversion(message: string, { subexpressions }: Case): boolean {
  const type = /^3156 Invalid JSON value for CAST to (\w+)/.exec(message)?.[1];
  const target = type === 'DATE' ? 'date' : 'number';
  const isInvalidJson = (one: Subexpression): boolean =>
    is('json')(one) && hasValue(target === 'date' ? /^(?!"-?\d)/ : /^([[{n]|"(?![\d.-]+"))/)(one);
  return (
    type !== undefined && subexpressions.some((one) => convertsTo(target, one) && one.operands.some(isInvalidJson))
  );
}

function isAboutCondition(column: string | undefined, { sql }: Case): boolean {
  return column !== undefined && / (?:WHERE|ON|HAVING) (?!DUPLICATE).*/s.exec(sql)?.[0].includes(`.${column}`) === true;
}

/** The largest DOUBLE is about 1.8e308, and variances square their operands. */
function overflowsSum({ shape, operands: [operand] }: Subexpression): boolean {
  if (operand === undefined || !/^(SUM|AVG|STD|VAR_SAMP)\(/.test(shape)) return false;
  return reaches(/^(SUM|AVG)/.test(shape) ? 1e306 : 1e150)(operand);
}

/** Returns true for the warning with which Shoal accepts what MySQL refuses with one of these errors. */
export function isRefusalAsWarning(line: string, refusals: readonly string[]): boolean {
  const message = withoutLevel(line);
  const reason = message.replace(
    /MySQL replicas cannot follow this statement: |; the string keeps its characters$/,
    '',
  );
  const isAlike = (error: string): boolean =>
    error === reason || [error, reason].every((one) => /^12(67|70|71) /.test(one));
  return reason !== message && refusals.some(isAlike);
}

/** MySQL stores zero without a message for a string with an exponent, or with a number beyond 32 bits that is no date. */
export function isSilentZeroTime(value: string): boolean {
  const numbers = /^ *-?([\d: ]+)/.exec(value)?.[1]?.split(/[: ]/) ?? [];
  return /^ *-?[\d:.]*e[+-]?\d/i.test(value) || numbers.some((number) => Number(number) >= 2 ** 32);
}

/** Returns true if Shoal cannot convert an operand to a character set that MySQL refuses to mix with it. */
function isUnconvertible(ours: string, theirs: string, subexpressions: readonly Subexpression[]): boolean {
  const [, text = '', charset] = /^3854 Cannot convert string '(.*?)(?:\.\.\.)?' from \w+ to (\w+)$/s.exec(ours) ?? [];
  const bytes = text.replace(/\\x(..)/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)));
  return (
    new RegExp(`^12(67|70) .*\\(${charset}_`).test(theirs) &&
    subexpressions.some((one) => valuesOf(one).some((value) => /[^ -~]/.test(value) && value.startsWith(bytes)))
  );
}

export const MESSAGE_RULES: readonly MessageRule[] = [
  {
    kind: 'advice-warnings',
    covers: (message, side, { aspect }) => aspect === 'warnings' && side === 'theirs' && ADVICE.test(message),
  },
  {
    kind: 'expression-in-message',
    covers: (message, side, found) =>
      counterparts(side, found).some((other) => other !== message && withoutNames(other) === withoutNames(message)),
  },
  {
    kind: 'value-in-message',
    covers: (message, side, found) => {
      const conversion = failedConversion(message);
      if (conversion === undefined) return false;
      const others = counterparts(side, found);
      if (others.some((other) => other !== message && topicOf(other) === topicOf(message))) return true;
      // Shoal prints a date with a zero month or day as it has parsed it.
      const isParsed = (text: string): boolean =>
        /^1292 Incorrect datetime value: '\d{4}-(00-\d\d|\d\d-00)[ \d:.]*'$/.test(text);
      const [all = [], other = []] = [found.ours, found.theirs].map((text) =>
        messagesIn(text).filter((one) => failedConversion(one)?.target === 'date'),
      );
      const own = all.filter((one) => !other.some((their) => topicOf(their) === topicOf(one)));
      if (conversion.target === 'date' && own.every(isParsed) && own.length > 0 && own.length <= other.length)
        return true;
      // MySQL prints a utf16 value up to its first zero byte, and overwrites a constant where it cuts it.
      const isGarbled = hasUtf16(found.tables) || conversion.value.includes('\\x00');
      return (
        side === 'theirs' && isGarbled && others.some((other) => failedConversion(other)?.target === conversion.target)
      );
    },
  },
  {
    kind: 'split-character-in-message',
    covers: (_message, _side, { sql, ours, theirs }) => {
      const [own, other] = [ours, theirs].map((error) => /^(1064 .*? near ')(.*)(' at line \d+)$/s.exec(error));
      if (!own || !other || own[1] !== other[1] || own[3] !== other[3]) return false;
      const [excerpt = '', longer = ''] = [own[2], other[2]];
      const isCutAlike = sql.includes('😀') || /^[^ -~]{1,3}$/.test(longer.slice(excerpt.length));
      return excerpt.length > 20 && longer.startsWith(excerpt) && isCutAlike;
    },
  },
  {
    kind: 'evaluation-order',
    covers: (message, side, { subexpressions, tables }) =>
      DATA_ERRORS.has(numberOf(message)) &&
      subexpressions
        .flatMap((one) => [one, ...(one.singleRows ?? [])])
        .some(
          ({ ours, theirs }) =>
            raises(theirs, message) &&
            (side === 'ours' || raises(ours, message) || raisesInFull(ours, message, tables)),
        ),
  },
  {
    kind: 'unreported-conversion',
    covers: (message, side, found) => {
      if (message === "1292 Truncated incorrect DECIMAL value: ''" && counterparts(side, found).includes(NO_DECIMAL))
        return true;
      if (side === 'ours' && message.startsWith('1105 Cast to signed converted '))
        return found.subexpressions.some((one) => isNumber(one) && one.operands.filter(isText).some(reaches(2 ** 63)));
      if (side === 'ours')
        return [isTrueConversion, isTrueJsonConversion, isOverflowingQuotient].some((test) => test(message, found));
      if (message === NO_DECIMAL) return found.subexpressions.some(({ operands }) => operands.some(isText));
      const conversion = failedConversion(message);
      // This is the zero date, or the largest DOUBLE without its exponent.
      if (/ value: '(0000-00-00[ 0:.]*|00:00:00|-?1\.797693134862315\d)'$/.test(message)) return true;
      const isZero = (one: Subexpression): boolean => isNumber(one) && valuesOf(one).some((own) => Number(own) === 0);
      const readsZero = (one: Subexpression): boolean => convertsTo('date', one) && one.operands.some(isZero);
      if (/^1292 Incorrect datetime value: '0(\.0+)?'$/.test(message) && found.subexpressions.some(readsZero))
        return true;
      // MySQL prints a value only up to its first zero byte, and a DOUBLE beyond all decimals up to its exponent.
      const isCut = (value: string): boolean =>
        value.startsWith(`${conversion?.value}\0`) ||
        (value.startsWith(`${conversion?.value}e`) && Math.abs(Number(value)) >= 1e81);
      if (conversion !== undefined && found.subexpressions.some((one) => valuesOf(one).some(isCut))) return true;
      // Every utf16 string begins with such a byte.
      const isCutToNothing = conversion?.value === '' && hasUtf16(found.tables);
      const extremes = found.subexpressions.filter((one) => isText(one) && /^M(IN|AX)\(/.test(one.shape));
      const values = extremes.flatMap(({ operands }) => operands.flatMap(valuesOf));
      if (isCutToNothing && values.some((value) => isTrueConversion(message.replace(/''$/, `'${value}'`), found)))
        return true;
      // Shoal has to report a conversion that it cannot avoid.
      const isAvoidable = (one: Subexpression): boolean =>
        one.operands.length > 1 || one.operands.some((operand) => !isText(operand) || operand.operands.length > 0);
      if (conversion === undefined || (!isInvalid(conversion) && !/^-?\d{17}/.test(conversion.value))) return false;
      const raising = found.subexpressions.filter(
        (one) => raises(one.theirs, message) && !one.operands.some(({ theirs }) => raises(theirs, message)),
      );
      return raising.length > 0 ? raising.every(isAvoidable) : isTrueConversion(message, found);
    },
  },
  {
    kind: 'exponent-as-time',
    covers: (message, side, { tables, sql, roots = [], rowsBefore = [] }) => {
      const [, quoted, column = ''] =
        /^(?:1264 Out of range value|1265 Data truncated|1292 Incorrect time value: '(.*)') for column '(.+)' at row \d+$/.exec(
          message,
        ) ?? [];
      const isAltered = new RegExp(`^ALTER .* ${column} TIME\\b`).test(sql);
      const stored = isAltered
        ? rowsBefore.flat()
        : roots.flatMap(({ clause, expression }) => (clause === 'values' ? valuesOf(expression) : []));
      return (
        side === 'ours' &&
        column !== '' &&
        (isAltered || /^TIME\b/.test(declaredType(tables, column) ?? '')) &&
        stored.some((value) => isSilentZeroTime(value ?? '') && (quoted ?? value) === value)
      );
    },
  },
  {
    kind: 'invalid-bytes-warning',
    covers: (message, side, { subexpressions }) => {
      const [, charset, digits = ''] = /^1300 Invalid (\w+) character string: '(\w+)'$/.exec(message) ?? [];
      const bytes = Buffer.from(digits, 'hex');
      const areInvalid = charset === 'ascii' ? !isAscii(bytes) : charset?.startsWith('utf8') === true && !isUtf8(bytes);
      // Shoal does not convert the operands after the one that decides a comparison.
      const skipped = subexpressions.flatMap((one) => comparedOf(one).slice(2));
      const values = (side === 'ours' ? subexpressions : skipped).filter(is('binary')).flatMap(valuesOf);
      // Shoal shows the first 32 bytes, and MySQL a few from the invalid one on.
      const shown = bytes.toString('latin1');
      const isShown = (value: string): boolean =>
        side === 'ours' ? value.slice(0, 32) === shown : value.includes(shown);
      return areInvalid && values.some(isShown);
    },
  },
  {
    kind: 'unused-operand',
    covers: (message, side, { subexpressions }) =>
      side === 'theirs' &&
      [1292, 1441, 3020, 3156].includes(numberOf(message)) &&
      // A NULL operand decides the result, so the others need not be converted.
      subexpressions.some(
        ({ operands, theirs, singleRows = [] }) =>
          operands.length > 1 &&
          ((raises(theirs, message) && operands.some(hasNull)) ||
            singleRows.some((row) => row.source.endsWith(' ON FALSE') && raises(row.theirs, message))),
      ),
  },
  {
    kind: 'index-lookup-warning',
    covers: (message, side, found) =>
      side === 'theirs' &&
      found.aspect === 'warnings' &&
      isAboutCondition(/^(?:1264|1265|1292|1366) .* for column '(.+?)' at row/s.exec(message)?.[1], found) &&
      (found.sql.startsWith('SELECT ') ||
        !found.sql.replace(/ WHERE .*/s, '').includes(` ${/ for column '(.+?)'/.exec(message)?.[1]} = `)),
  },
  {
    kind: 'json-as-number-warning',
    covers: (message, side, { subexpressions }) =>
      side === 'theirs' &&
      numberOf(message) === 3156 &&
      subexpressions.some(
        (one) =>
          (COMPARING.test(one.shape) && one.operands.some(is('json'))) ||
          (isText(one) && choicesOf(one).some(is('json'))),
      ),
  },
  {
    kind: 'zero-date-in-temporary-table',
    covers: (message, side, { sql }) =>
      side === 'theirs' &&
      /^1292 Incorrect date(time)? value: '0000-00-00.* for column/s.test(message) &&
      /^SELECT .* (UNION|ORDER BY|GROUP BY|OVER) /s.test(sql),
  },
  {
    kind: 'null-json-into-not-null',
    covers: (message, side, found) => {
      const asTheirs = (text: string): string =>
        text
          .replace(/^1048 Column ('.+') cannot be null$/, '1265 Data truncated for column $1')
          .replace(/ at row \d+$/, '');
      const column = /^1265 Data truncated for column '(.+)'$/.exec(asTheirs(message))?.[1];
      return (
        found.tables.includes(`${column} JSON NOT NULL`) &&
        counterparts(side, found).some((other) => asTheirs(other) === asTheirs(message))
      );
    },
  },
  {
    kind: 'unchecked-operand',
    covers: (message, side, { subexpressions, roots = [] }) =>
      side === 'ours' &&
      /^(1267|1270|3854) /.test(message) &&
      subexpressions.some(
        ({ theirs }) => raises(theirs, message) || isUnconvertible(message, theirs.error ?? '', subexpressions),
      ) &&
      roots.some(
        ({ clause, expression }) =>
          clause === 'condition' && withDescendants(expression).some(({ shape }) => shape.includes('(SELECT ')),
      ),
  },
  {
    kind: 'unconvertible-constant',
    covers: (_message, _side, { ours, theirs, subexpressions }) => isUnconvertible(ours, theirs, subexpressions),
  },
  {
    kind: 'unconvertible-constant',
    // MySQL converts the constant before it checks a COLLATE clause around it.
    covers: (_message, _side, { ours, theirs, subexpressions }) => {
      const [, collation, charset] = /^1253 COLLATION '(\w+)' is not valid for CHARACTER SET '(\w+)'$/.exec(ours) ?? [];
      const isRefused = ({ shape, operands: [operand] }: Subexpression): boolean =>
        shape === `? COLLATE ${collation}` && operand?.theirs.error === theirs;
      return new RegExp(`^3854 .* to ${charset}$`).test(theirs) && subexpressions.some(isRefused);
    },
  },
  {
    kind: 'overflow-of-sum',
    covers: (message, side, { subexpressions }) =>
      side === 'ours' && message.startsWith('1690 DOUBLE ') && subexpressions.some(overflowsSum),
  },
];
