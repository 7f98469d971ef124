/**
 * Converts the operands of a comparison between different types (MySQL manual, "Type Conversion in Expression
 * Evaluation").
 *
 * When a column is compared with a literal, a parameter or another value that is constant during the execution, that
 * value is converted to the column's type, so that an index can be used. If the column could not store the value, as
 * with 1.5 for an integer column, the value still compares correctly with < and >, but is equal to no row.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { DateTime, MICROS_PER_DAY, MICROS_PER_HOUR, MICROS_PER_SECOND } from '../../types/date-time.ts';
import { dateTimeFromNumber, LENIENT_DATES, lenientDatesIn, parseDateTime } from '../../types/date-time-parse.ts';
import { canonicalInt, type Datum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { Json, JsonTemporal } from '../../types/json.ts';
import { parseTime, timeFromNumber, timeText } from '../../types/time-value.ts';
import { coercibilityOf } from '../collation-aggregation.ts';
import { nodeFromRowFunction } from '../compiled-node.ts';
import type { FunctionDefinition, ResolveOptions } from '../definition.ts';
import { reportDataError, reportTruncated } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { callOf, type Expression, type ParameterExpression } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { isTextual } from '../functions/type-groups.ts';
import { jsonGroupKey } from '../json/group-key-json.ts';
import {
  bigintType,
  bytesType,
  datetimeType,
  decimalType,
  doubleType,
  timeType,
  UNKNOWN_LENGTH,
  withNullable,
} from '../result-types.ts';
import { type Converter, castDefinition, converter } from './cast.ts';
import { conversionNode } from './implicit-cast.ts';
import { decimalOfText, parseRealWithoutWarning, realOfText } from './number-text.ts';
import {
  parseSessionTime,
  splitSecondsFraction,
  statementDateTime,
  temporalOf,
  textToDateTime,
} from './temporal-cast.ts';
import { valueFormatterOf } from './text-of.ts';

/** Returns whether the expression has the same value for every row of one execution. */
export function isRuntimeConstant(expression: Expression): boolean {
  if (expression.kind === 'call') return expression.args.length > 0 && expression.args.every(isRuntimeConstant);
  return expression.kind !== 'column';
}

/** Returns whether the expression is a `?` placeholder, which takes the type of the other operand. */
export function isPlaceholder(
  expression: Expression,
): expression is ParameterExpression & { readonly origin: 'marker' } {
  return expression.kind === 'parameter' && expression.origin === 'marker';
}

const VARIABLE_COERCIBILITY = 2;

/** Returns whether the expression is a user variable, or a variable of a stored program. Both keep their own type. */
export function isVariable(expression: Expression): boolean {
  if (expression.kind === 'parameter') return expression.origin === 'variable';
  if (expression.kind === 'call') return expression.name === '@';
  return expression.kind === 'constant' && expression.coercibility === VARIABLE_COERCIBILITY;
}

/**
 * Returns whether a comparison converts the expression to the type of the column beside it. A variable and the result of
 * a subquery are data, and compare as columns do.
 */
export function isConvertibleOperand(expression: Expression): boolean {
  if (isVariable(expression) || (expression.kind === 'parameter' && expression.origin === 'subquery')) return false;
  if (expression.kind === 'call') return expression.args.length > 0 && expression.args.every(isConvertibleOperand);
  return expression.kind !== 'column';
}

/**
 * Returns whether `expression` is a BIGINT or wide DECIMAL whose adjacent values a comparison as doubles could not
 * distinguish.
 */
export function exceedsDoublePrecision(expression: Expression, beside: Expression): boolean {
  const { type } = expression;
  if (expression.kind !== 'column' && !isPlaceholder(beside)) return false;
  if (type.name === 'bigint') return !isOutOfRange(beside, type);
  return type.class === 'decimal' && type.length > 15;
}

/** An integer string outside the BIGINT range is compared as a double after all. */
function isOutOfRange(expression: Expression, { unsigned }: FieldType): boolean {
  if (expression.kind !== 'constant' || typeof expression.value !== 'string') return false;
  const digits = /^\s*([+-]?\d{1,100})\s*$/.exec(expression.value)?.[1];
  if (digits === undefined) return false;
  const value = BigInt(digits);
  return (unsigned ? BigInt.asUintN(64, value) : BigInt.asIntN(64, value)) !== value;
}

/** Adds a warning to a literal that is compared with a TIME column as a string, because it is no time. */
export function reportingInvalidTime(operand: Expression): Expression {
  if (operand.kind !== 'constant' || operand.value === null) return operand;
  const text = valueFormatterOf(operand.type)(operand.value);
  if (text.trim() === '' || parseTime(text)?.truncated === false) return operand;
  return {
    ...conversionNode('invalid time', operand, operand.type),
    coercibility: coercibilityOf(operand),
  } as Expression;
}

/** Converts a string that is compared with a BIGINT or DECIMAL, keeping all of its digits. */
export function castToExactNumber(expression: Expression): Expression {
  return conversionNode('exact number', expression, decimalType(65, 30));
}

/**
 * Returns whether a BIGINT column is compared with a floating-point constant. That comparison is exact, because beyond
 * 2^53 several integers convert to the same double.
 */
export function isBigintBesideDouble(column: Expression, beside: Expression): boolean {
  const isBigint = column.kind === 'column' && column.type.name === 'bigint';
  return isBigint && beside.type.class === 'real' && isRuntimeConstant(beside) && !hasSubquery(beside);
}

export function hasSubquery(expression: Expression): boolean {
  if (expression.kind === 'call') return expression.args.some(hasSubquery);
  return expression.kind === 'parameter' && expression.origin === 'subquery';
}

/** Converts a double to a decimal that has the same position among the integers. */
export function castForIntegerComparison(expression: Expression): Expression {
  return conversionNode('exact double', expression, decimalType(22, 1));
}

/** Converts a number or string that is compared with a YEAR column, so that 98 means 1998. */
export function castForYearComparison(expression: Expression): Expression {
  return conversionNode('fixed year', expression, bigintType());
}

/** Converts a YEAR column that is compared with a date. As in MySQL, 2018 becomes 2018-00-00. */
export function yearAsDate(expression: Expression): Expression {
  return conversionNode('year as date', expression, datetimeType(0));
}

/** Converts a literal that is compared with a DATE or DATETIME. An invalid date raises error 1525. */
export function castLiteralToDate(expression: Expression, beside: FieldType): Expression {
  return conversionNode(`${beside.name} literal`, expression, datetimeType(6));
}

/**
 * Converts any other string that is compared with a DATE or DATETIME. An invalid date becomes the zero date. In a
 * statement, the zero date itself is invalid under NO_ZERO_DATE.
 */
export function castForDateComparison(expression: Expression, beside: FieldType, options: ResolveOptions): Expression {
  const name = `${options.isInStatement?.() === true ? 'checked' : 'compared'} ${beside.name === 'date' ? 'date' : 'datetime'}`;
  return conversionNode(name, expression, datetimeType(6));
}

const BEFORE_ALL_DATES = new DateTime(-1, 0);

/**
 * Converts a string or number that is bound to a placeholder. Like a stored date, it may be zero or have zero parts in any
 * sql_mode. In a 'limit', every month has 31 days. An invalid date is NULL, or, if 'null-safe', equal to no date.
 */
export function castBoundDate(expression: Expression, type: FieldType, use: BoundDateUse): Expression {
  return callOf(`bound date ${use}`, [expression], withNullable(type, true));
}

const BOUND_DATE_USES = ['value', 'limit', 'null-safe'] as const;
type BoundDateUse = (typeof BOUND_DATE_USES)[number];

function defineBoundDateCast(use: BoundDateUse): FunctionDefinition {
  return castDefinition(`bound date ${use}`, ({ args, type }): Converter => {
    if (!isTextual(args[0]!.type.class)) {
      const ofNumber = converter(args[0]!, type);
      return (context, value) => (Number(value) === 0 ? DateTime.zero : ofNumber(context, value));
    }
    const text = valueFormatterOf(args[0]!.type);
    return (context, value) => {
      const { allowInvalidDates, timeTruncateFractional: cutsFraction } = context.sqlMode;
      const invalidDates = use !== 'value' || allowInvalidDates;
      const date = textToDateTime(context, text(value), {
        zeroDate: true,
        zeroInDate: true,
        invalidDates,
        cutsFraction,
      });
      if (date === null) return use === 'null-safe' ? BEFORE_ALL_DATES : null;
      return type.name === 'date' ? date.dateOnly() : date;
    };
  });
}

/**
 * Converts a fixed number that is compared with a DATE or DATETIME. A number that is not a valid date keeps its numeric
 * order among the dates.
 */
export function castNumberToDate(expression: Expression, beside: FieldType): Expression {
  return conversionNode(beside.name === 'date' ? 'date number' : 'datetime number', expression, datetimeType(6));
}

/** Like `castNumberToDate`, for a comparison with a TIME. */
export function castNumberToTime(expression: Expression): Expression {
  return conversionNode('time number', expression, timeType(6));
}

/** Converts a fixed string that is compared with a TIME. */
export function castForTimeComparison(expression: Expression): Expression {
  return conversionNode('fixed time', expression, timeType(6));
}

/** Returns a sort key that is the same for equal JSON values, and differs for all others. */
export function jsonEqualityKey(expression: Expression): Expression {
  return callOf('json equality key', [expression], withNullable(bytesType(UNKNOWN_LENGTH), true));
}

/** Returns the date in a JSON value as a string of `type`, without quotes. It has a time only if the JSON value has one. */
export function dateTextOfJson(expression: Expression, type: FieldType): Expression {
  return callOf('date text of json', [expression], withNullable(type, true));
}

/** Like `dateTextOfJson`, for a value that may also be a time. */
export function temporalTextOfJson(expression: Expression, type: FieldType): Expression {
  return callOf('temporal text of json', [expression], withNullable(type, true));
}

/**
 * Returns `date` as a string, or `text` if the date is NULL or zero. In a numeric context the date is used as a number (see
 * `castTo`).
 */
export function dateStringWithFallback(date: Expression, text: Expression): Expression {
  return { ...text, kind: 'call', name: 'date or text', args: [date, text] };
}

function defineStringCast(name: string, body: (context: EvaluationContext, text: string) => Datum) {
  return castDefinition(name, (call): Converter => {
    const text = valueFormatterOf(call.args[0]!.type);
    return (context, value) => body(context, text(value));
  });
}

const PLAIN_NUMBER = /^\s*[+-]?(?:\d{1,65}(?:\.\d{0,30})?|\.\d{1,30})\s*$/;

const exactNumberFunction = defineStringCast('exact number', (context, text) => {
  return PLAIN_NUMBER.test(text) ? decimalOfText(context, text) : Decimal.fromDouble(realOfText(context, text));
});

/** It exceeds every BIGINT UNSIGNED. */
const ABOVE_ALL_INTEGERS = 2 ** 65;

const exactDoubleCast = castDefinition(
  'exact double',
  (): Converter => (_context, value) => {
    const number = Math.max(-ABOVE_ALL_INTEGERS, Math.min(value as number, ABOVE_ALL_INTEGERS));
    if (!Number.isInteger(number))
      return Decimal.parse(`${number < 0 ? '-' : ''}${Math.trunc(Math.abs(number))}.5`) ?? null;
    return Decimal.fromInt(canonicalInt(BigInt(number)));
  },
);

/** Returns the number at the start of a string such as '2020-01-01', if a YEAR column can store it. */
function leadingYearOf(text: string): number | undefined {
  const number = /^\s*\.?\d/.test(text) ? parseRealWithoutWarning(text) : -1;
  return (number >= 0 && number < 100) || (number >= 1901 && number <= 2155) ? number : undefined;
}

const yearComparisonCast = castDefinition('fixed year', (call): Converter => {
  const { type } = call.args[0]!;
  const toDouble = converter(call.args[0]!, doubleType());
  const text = isTextual(type.class) ? valueFormatterOf(type) : undefined;
  return (context, value) => {
    if (type.class === 'datetime') return (value as DateTime).year;
    if (text !== undefined && /^\s*0{1,3}\s*$/.test(text(value))) return 2000;
    const number = (text && leadingYearOf(text(value))) ?? (toDouble(context, value) as number);
    if (number < 0) return -1;
    // As when it is stored in the column, a DOUBLE is truncated, and other numbers are rounded.
    const year = Math.min(type.class === 'real' ? Math.trunc(number) : Math.round(number), 9999) + 0;
    if (year === 0 || year > 99) return year;
    return year + (year < 70 ? 2000 : 1900);
  };
});

function defineStringToDateCast(name: string, otherwise: (context: EvaluationContext, text: string) => Datum) {
  const acceptsZero = name.startsWith('compared');
  return defineStringCast(name, (context, text) => {
    const lenient = { ...lenientDatesIn(context.sqlMode), cutsFraction: context.sqlMode.timeTruncateFractional };
    const { noZeroDate, noZeroInDate } = context.sqlMode;
    const rules = { ...lenient, zeroDate: acceptsZero || !noZeroDate, zeroInDate: !noZeroInDate };
    return parseDateTime(text, rules) === undefined ? otherwise(context, text) : textToDateTime(context, text, lenient);
  });
}

/** Returns the fraction of a date or time number in microseconds. */
function fractionMicros({ sqlMode }: EvaluationContext, number: number, whole: number): number {
  const micros = (number - whole) * MICROS_PER_SECOND;
  // A double is inexact, so a value just below a whole microsecond counts as that microsecond.
  return sqlMode.timeTruncateFractional ? Math.trunc(micros + Math.sign(micros) / 20) : Math.round(micros);
}

/**
 * Every month may have 31 days here, so that 20200231 can end a range. Under NO_ZERO_IN_DATE, a number such as 100000
 * is not read as 2010-00-00.
 */
export function comparedDateOf({ sqlMode }: EvaluationContext, number: number): DateTime | undefined {
  return dateTimeFromNumber(number, { zeroDate: true, zeroInDate: !sqlMode.noZeroInDate, invalidDates: true })?.value;
}

/** Sorts between the zero date and all other dates, which is where small numbers belong. */
const AFTER_ZERO_DATE = new DateTime(0, 1);

/**
 * Maps a number that is not a valid date to a value with the same position in the order. The last date is 99991231, or
 * 99991231235959 with a time.
 */
function comparableDateOfNumber(number: number, isDate: boolean): DateTime {
  if (number < 0) return BEFORE_ALL_DATES;
  const days = Math.min(isDate ? number : number / 1_000_000, 99_991_231);
  if (days < 10_101) return AFTER_ZERO_DATE;
  const [year, month, day] = [Math.floor(days / 10_000), Math.floor(days / 100) % 100, Math.floor(days) % 100];
  // Hour 24 makes the value sort after that whole day without being equal to any date.
  return new DateTime(DateTime.of(year, Math.min(month, 12), Math.min(day, 31)).date, MICROS_PER_DAY);
}

/**
 * Converts a decimal exactly, because a double cannot hold a date, a time and six fraction digits. Returns undefined
 * for an invalid date.
 */
function exactDateTime(context: EvaluationContext, value: Decimal): DateTime | undefined {
  const { whole, micros } = splitSecondsFraction(context, value);
  const date = whole === 0 ? undefined : comparedDateOf(context, whole);
  return date === undefined || micros === 0 ? date : date.plus(0, micros);
}

function defineNumberToDateCast(name: string, isDate: boolean): FunctionDefinition {
  return castDefinition(name, (call): Converter => {
    const toReal = converter(call.args[0]!, doubleType());
    const isExact = call.args[0]!.type.class === 'decimal';
    return (context, value) => {
      const exact = isExact ? exactDateTime(context, value as Decimal) : undefined;
      if (exact !== undefined) return isDate ? exact.dateOnly() : exact;
      const number = toReal(context, value) as number;
      if (number === 0) return DateTime.zero;
      const whole = Math.trunc(number);
      const date = comparedDateOf(context, whole) ?? comparableDateOfNumber(number, isDate);
      return number === whole ? date : date.withMicros(date.micros + fractionMicros(context, number, whole));
    };
  });
}

/** Maps an invalid hhmmss number to its position in the order: 99 has too many seconds, and sorts just after 59. */
function comparableTimeOfNumber(number: number): number {
  const digits = Math.abs(number);
  const [hours, minutes] = [Math.floor(digits / 10_000), Math.floor(digits / 100) % 100];
  const seconds = minutes > 59 ? 59 : Math.min(digits % 100, 59);
  const micros = (hours * 3600 + Math.min(minutes, 59) * 60 + Math.floor(seconds)) * MICROS_PER_SECOND;
  return Math.sign(number) * Math.min(micros + MICROS_PER_SECOND - 0.5, ABOVE_MAX_TIME_MICROS);
}

/** Greater than every TIME value. Its negation is less than all of them. */
const ABOVE_MAX_TIME_MICROS = 839 * MICROS_PER_HOUR;

const utf8 = new TextEncoder();

export const operandCastFunctions: readonly FunctionDefinition[] = [
  {
    name: 'date or text',
    minArgs: 2,
    maxArgs: 2,
    traits: IMMUTABLE,
    resolve: ([date, text]) => dateStringWithFallback(date!, text!),
    compile: (call, [date, text]) => {
      const print = converter(call.args[0]!, call.type);
      return nodeFromRowFunction({ type: call.type, pure: true }, [date!, text!], (row, context) => {
        const value = date!.row(row, context);
        return value === null || (value as DateTime).isZero ? text!.row(row, context) : print(context, value);
      });
    },
  },
  defineStringCast('number of date', (_context, text) => Decimal.parse(text.replace(/(?!^-)[^\d.]/g, '')) ?? null),
  castDefinition('json equality key', () => (_context, value) => utf8.encode(jsonGroupKey((value as Json).root))),
  castDefinition('date text of json', (call): Converter => {
    const toDateTime = converter(call.args[0]!, datetimeType(6));
    return (context, value) => {
      const { root } = value as Json;
      if (typeof root === 'string' && parseDateTime(root, LENIENT_DATES) !== undefined) return root;
      const date = toDateTime(context, value) as DateTime | null;
      if (date === null) return null;
      return (root as JsonTemporal).kind === 'date' ? date.toDateString() : date.toString(6);
    };
  }),
  castDefinition('temporal text of json', (call): Converter => {
    const toTime = converter(call.args[0]!, timeType(6));
    return (context, value) => {
      const { root } = value as Json;
      if (typeof root === 'string' && parseTime(root) !== undefined) return root;
      const date = temporalOf(value as Json)?.value;
      if (date instanceof DateTime) return date.toString(6);
      const time = toTime(context, value) as number | null;
      return time === null ? null : timeText(time, 6);
    };
  }),
  defineStringCast('with date of today', (context, text) => {
    const time = /^-?\d+:/.test(text) ? parseTime(text) : undefined;
    if (time === undefined) return text;
    return statementDateTime(context).dateOnly().plus(0, time.value)?.toString(6) ?? null;
  }),
  ...BOUND_DATE_USES.map(defineBoundDateCast),
  exactNumberFunction,
  exactDoubleCast,
  yearComparisonCast,
  castDefinition('year as date', (): Converter => (_context, year) => DateTime.of(year as number, 0, 0)),
  defineNumberToDateCast('date number', true),
  defineNumberToDateCast('datetime number', false),
  castDefinition('time number', (call): Converter => {
    const toReal = converter(call.args[0]!, doubleType());
    return (context, value) => {
      const number = toReal(context, value) as number;
      const whole = Math.trunc(number);
      const time = timeFromNumber(whole);
      if (time === undefined || time.outOfRange) return comparableTimeOfNumber(number);
      return time.value + fractionMicros(context, number, whole);
    };
  }),
  ...['compared', 'checked'].flatMap((kind) => [
    defineStringToDateCast(`${kind} date`, (context, text) => {
      reportTruncated(context, 'date', text);
      return DateTime.zero;
    }),
    defineStringToDateCast(`${kind} datetime`, (context, text) => {
      reportDataError(context, sqlErrors.incorrectTemporal('datetime', text));
      return DateTime.zero;
    }),
  ]),
  ...['date', 'datetime', 'timestamp'].map((name) =>
    defineStringToDateCast(`${name} literal`, (_context, text) => {
      throw sqlErrors.wrongValue(name.toUpperCase(), text);
    }),
  ),
  castDefinition('invalid time', (call): Converter => {
    const print = valueFormatterOf(call.type);
    return (context, value) => {
      reportTruncated(context, 'time', print(value));
      return value;
    };
  }),
  // An invalid time compares as a string would, so letters sort after digits.
  castDefinition('fixed time', (call): Converter => {
    const { type } = call.args[0]!;
    const print = valueFormatterOf(type);
    return (context, value) => {
      const text = print(value);
      const parsed = parseSessionTime(context, text);
      if (parsed?.truncated !== false && text.trim() !== '') reportTruncated(context, 'time', text);
      if (parsed !== undefined) return parsed.value;
      if (type.collation.compare(text, '-') <= 0) return -ABOVE_MAX_TIME_MICROS;
      return type.collation.compare(text, '0') < 0 ? -0.5 : ABOVE_MAX_TIME_MICROS;
    };
  }),
];
