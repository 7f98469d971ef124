/** Date and time arithmetic: DATE_ADD, DATE_SUB, TIMESTAMPDIFF, TIMEDIFF, ADDTIME, PERIOD_ADD and related functions. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { type DateTime, MICROS_PER_DAY, MICROS_PER_SECOND } from '../../types/date-time.ts';
import { lenientDatesIn, parseDateTime } from '../../types/date-time-parse.ts';
import { canonicalInt, type Datum, type Int, type NonNullDatum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import { clampTime, timeText } from '../../types/time-value.ts';
import { converter } from '../cast/cast.ts';
import { resolveCast } from '../cast/explicit-cast.ts';
import {
  castNode,
  castTo,
  fractionalSecondsPrecision,
  numericSecondsPrecision,
  withCurrentDate,
} from '../cast/implicit-cast.ts';
import { dateTextOfJson, temporalTextOfJson } from '../cast/operand-cast.ts';
import { datetimeConverter, isYearColumn, textToDateTime, textToTime } from '../cast/temporal-cast.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import { vectorizeBinary } from '../compiled-node.ts';
import { type FunctionDefinition, immutableBinary, type ResolveOptions } from '../definition.ts';
import { reportDataError, reportTruncated } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type CallExpression, callOf, constantText, type Expression } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import {
  bigintType,
  dateType,
  datetimeType,
  decimalType,
  stringType,
  textConstant,
  timeType,
  widestIntegerType,
  withNullable,
} from '../result-types.ts';
import { scalar } from '../scalar.ts';
import {
  addInterval,
  compositeInterval,
  hasMicroseconds,
  type Interval,
  isCompositeUnit,
  isDateUnit,
  secondsInterval,
  simpleInterval,
} from '../temporal/interval.ts';
import { isNumeric, isTemporal } from './type-groups.ts';

/** The functions that add an interval to a date, or subtract one. */
export const DATE_ADD_SIGNS: Readonly<Record<string, 1 | -1>> = { date_add: 1, adddate: 1, date_sub: -1, subdate: -1 };

function unitOf(expression: Expression | undefined): string {
  return constantText(expression, 'day').toLowerCase();
}

function castIntervalAmount(amount: Expression, unit: string, options: ResolveOptions): Expression {
  if (isCompositeUnit(unit)) return castTo(amount, 'text', options.collationConnection);
  return castTo(amount, unit === 'second' ? 'decimal' : 'int', options.collationConnection);
}

/** Returns the fractional seconds precision of a temporal value plus an interval. */
function dateAddScale(value: Expression, amount: Expression, unit: string): number {
  const own = value.type.class === 'datetime' || value.type.class === 'time' ? value.type.scale : 0;
  if (hasMicroseconds(unit)) return 6;
  return unit === 'second' ? Math.max(own, numericSecondsPrecision(amount)) : own;
}

function dateAddResultType(value: Expression, amount: Expression, unit: string, options: ResolveOptions): FieldType {
  const scale = dateAddScale(value, amount, unit);
  if (value.type.class === 'datetime') {
    return value.type.name === 'date' && isDateUnit(unit) ? dateType() : datetimeType(scale);
  }
  if (value.type.class === 'time') {
    return isDateUnit(unit) || unit.startsWith('day') ? datetimeType(scale) : timeType(scale);
  }
  return stringType(29, options.collationConnection);
}

/** Converts an operand of DATE_ADD that has no temporal type to a string of `type`. Numbers and bytes stay as they are. */
function castDateOperand(value: Expression, type: FieldType): Expression {
  if (value.type.class === 'bytes') return value;
  // The number 128 is January 28, 2000, and its text is another date.
  if (isNumeric(value.type.class) && !isYearColumn(value.type)) return value;
  if (value.type.class === 'json') return dateTextOfJson(value, type);
  const date = isYearColumn(value.type) ? castNode(value, datetimeType(0)) : withCurrentDate(value);
  return castTo(date, 'text', type.collation);
}

/** Defines DATE_ADD(value, INTERVAL amount unit) or DATE_SUB. The unit is passed as a constant last argument. */
function defineDateAdd(name: string, sign: 1 | -1): FunctionDefinition {
  return {
    name,
    minArgs: 2,
    maxArgs: 3,
    traits: IMMUTABLE,
    resolve: (args, options) => {
      const [value, amount, unitArgument] = args as [Expression, Expression, Expression | undefined];
      const unit = unitOf(unitArgument);
      const type = withNullable(dateAddResultType(value, amount, unit, options), true);
      const operand =
        type.class === 'string'
          ? castDateOperand(value, type)
          : castTo(value, type.class as 'datetime' | 'time', options.collationConnection);
      const unitConstant = textConstant(unit, options.collationConnection);
      return callOf(name, [operand, castIntervalAmount(amount, unit, options), unitConstant], type);
    },
    compile: (call, args) => {
      const body = dateAddEvaluator(call, sign);
      return vectorizeBinary({ type: call.type, pure: true }, args[0]!, args[1]!, body);
    },
  };
}

function dateAddEvaluator(
  call: CallExpression,
  sign: 1 | -1,
): (context: EvaluationContext, value: Datum, amount: Datum) => Datum {
  const unit = unitOf(call.args[2]);
  const intervalOf = (amount: Datum): Interval | undefined => {
    if (isCompositeUnit(unit)) return compositeInterval(unit, amount as string);
    if (unit === 'second') return secondsInterval(amount as Decimal);
    return simpleInterval(unit, amount as number | bigint);
  };
  const add = (context: EvaluationContext, value: DateTime, interval: Interval): DateTime | null => {
    const sum = addInterval(value, interval, sign);
    if (sum !== undefined) return sum;
    if (!value.hasZeroPart) reportDataError(context, sqlErrors.datetimeFunctionOverflow('datetime'));
    return null;
  };
  switch (call.type.class) {
    case 'datetime':
      return (context, value, amount) => {
        const interval = intervalOf(amount);
        return interval === undefined ? null : add(context, value as DateTime, interval);
      };
    case 'time':
      return (context, value, amount) => {
        const interval = intervalOf(amount);
        if (interval === undefined) return null;
        const sum = (value as number) + sign * (interval.days * MICROS_PER_DAY + interval.micros);
        if (clampTime(sum) === sum) return sum;
        reportDataError(context, sqlErrors.datetimeFunctionOverflow('time'));
        return null;
      };
    default: {
      const { type } = call.args[0]!;
      const print = valueFormatterOf(type);
      const ofNumber = isNumeric(type.class) ? datetimeConverter(type, datetimeType(6)) : undefined;
      return (context, operand, amount) => {
        const interval = intervalOf(amount);
        if (interval === undefined || operand === null) return null;
        const value = ofNumber ? operand : print(operand);
        const parsed = ofNumber
          ? (ofNumber(context, value) as DateTime | null)
          : textToDateTime(context, value as string);
        if (parsed?.hasZeroPart) reportDataError(context, sqlErrors.incorrectTemporal('datetime', print(operand)));
        const sum = parsed && add(context, parsed, interval);
        if (sum === null) return null;
        return isDateUnit(unit) && isDateOnly(context, value) ? sum.toDateString() : dateTimeText(sum);
      };
    }
  }
}

/** The smallest number that has a time of day, which is 2000-01-01 00:00:00. */
const FIRST_NUMBER_WITH_TIME = 101_000_000;

/** Returns true if a string or number that is a valid date has no time of day. */
function isDateOnly({ sqlMode }: EvaluationContext, value: NonNullDatum): boolean {
  if (typeof value === 'string') return parseDateTime(value, lenientDatesIn(sqlMode))?.hasTime === false;
  return (value instanceof Decimal ? value.toNumber() : Number(value)) < FIRST_NUMBER_WITH_TIME;
}

/** Returns null if the sum is out of range, with a warning, or if the date has zero parts. */
export function plusTime(context: EvaluationContext, value: DateTime, micros: number): DateTime | null {
  const sum = value.plus(0, micros);
  if (sum === undefined && !value.hasZeroPart) reportDataError(context, sqlErrors.datetimeFunctionOverflow('add_time'));
  return sum ?? null;
}

/** Formats a datetime with six fraction digits, or with none if the fraction is zero. */
function dateTimeText(value: DateTime): string {
  return value.toString(value.microsecond === 0 ? 0 : 6);
}

function dayDifference(left: DateTime, right: DateTime): number | null {
  return left.hasZeroPart || right.hasZeroPart ? null : left.dayNumber - right.dayNumber;
}

/** Returns the whole months between two datetimes, rounded towards zero. */
function monthDifference(from: DateTime, to: DateTime): number {
  const isForward = from.compare(to) <= 0;
  const [start, end] = isForward ? [from, to] : [to, from];
  let months = (end.year - start.year) * 12 + end.month - start.month;
  if (end.day < start.day || (end.day === start.day && end.micros < start.micros)) months--;
  return isForward ? months : 0 - months;
}

/** TIMESTAMPDIFF(unit, from, to). The unit is passed as a constant first argument. */
const timestampDiff = scalar({
  name: 'timestampdiff',
  traits: IMMUTABLE,
  args: ['any', 'datetime', 'datetime'],
  result: ({ args }) => {
    const { months, days, micros } = simpleInterval(unitOf(args[0]), 1);
    // A composite unit such as DAY_HOUR has no length.
    if (months + days + micros === 0) throw sqlErrors.wrongArguments('timestampdiff');
    return bigintType(false, 21);
  },
  bind: (call) => {
    const unit = simpleInterval(unitOf(call.args[0]), 1);
    const unitMicros = BigInt(unit.days * MICROS_PER_DAY + unit.micros);
    return (_context, _unit, from, to) => {
      if (from.hasZeroPart || to.hasZeroPart) return null;
      if (unit.months > 0) return Math.trunc(monthDifference(from, to) / unit.months) + 0;
      const days = to.dayNumber - from.dayNumber;
      const micros = BigInt(days) * BigInt(MICROS_PER_DAY) + BigInt(to.micros - from.micros);
      return canonicalInt(micros / unitMicros);
    };
  },
});

/** TIMESTAMPADD(unit, amount, value) is DATE_ADD with its arguments reordered. */
const timestampAdd: FunctionDefinition = {
  ...defineDateAdd('date_add', 1),
  name: 'timestampadd',
  minArgs: 3,
  resolve: ([unit, amount, value], options) => defineDateAdd('date_add', 1).resolve([value!, amount!, unit!], options),
};

/** Reads an argument of TIMEDIFF or ADDTIME as a datetime or a time. For a string, its format decides. */
function temporalOf(context: EvaluationContext, value: Datum): DateTime | number | null {
  if (value instanceof Decimal) return temporalOfNumber(context, value);
  if (typeof value !== 'string') return value as DateTime | number;
  return (STARTS_WITH_DATE.test(value) ? textToDateTime : textToTime)(context, value);
}

/** Matches a date with separators, or one that only the time after it tells from a time, as in 20200101100000. */
const STARTS_WITH_DATE = /^\s*(\d{2,4}[-/.]\d{1,2}[-/.]\d|\d{12}|\d{6,8}T\d|\d+:\d+:\d+ +\d)/;

function temporalArgument(arg: Expression, options: ResolveOptions): Expression {
  const { class: typeClass } = arg.type;
  if (typeClass === 'datetime' || typeClass === 'time') return arg;
  if (typeClass === 'string' || typeClass === 'bytes') return castTo(arg, 'text', options.collationConnection);
  if (typeClass === 'json') return temporalTextOfJson(arg, stringType(29, options.collationConnection));
  const mayHaveDate = isNumeric(typeClass) && (typeClass === 'real' || arg.type.length >= MIN_DATETIME_NUMBER_DIGITS);
  return castTo(arg, mayHaveDate ? 'decimal' : 'time', options.collationConnection);
}

/** A number with this many digits has a date and a time, such as 10101000000 for the first second of 2001. */
const MIN_DATETIME_NUMBER_DIGITS = 11;
const DUMMY_DECIMAL_COLUMN: Expression = { kind: 'column', index: 0, type: decimalType(65, 6), name: '' };
const numberToTime = converter(DUMMY_DECIMAL_COLUMN, timeType(6));
const numberToDateTime = converter(DUMMY_DECIMAL_COLUMN, datetimeType(6));

function temporalOfNumber(context: EvaluationContext, value: Decimal): DateTime | number | null {
  const hasDate = value.toNumber() >= 10 ** (MIN_DATETIME_NUMBER_DIGITS - 1);
  return (hasDate ? numberToDateTime : numberToTime)(context, value) as DateTime | number | null;
}

const timeDiff = immutableBinary('timediff', {
  resolve: (args, options) => {
    const hasDate = args.some(({ type }) => type.class === 'datetime');
    const operands = args.map((arg) =>
      hasDate && isNumeric(arg.type.class)
        ? resolveCast(arg, datetimeType(fractionalSecondsPrecision(arg)))
        : temporalArgument(arg, options),
    );
    return callOf('timediff', operands, timeType(Math.max(...args.map(fractionalSecondsPrecision))));
  },
  bind: (call) => (context, x: Datum, y: Datum) => {
    const left = temporalOf(context, x);
    const right = temporalOf(context, y);
    if (left === null || right === null) return null;
    if (typeof left === 'number' && typeof right === 'number')
      return clampToTimeRange(context, left - right, call.type.scale);
    if (typeof left === 'number' || typeof right === 'number') return null;
    const micros = (left.dayNumber - right.dayNumber) * MICROS_PER_DAY + left.micros - right.micros;
    return clampToTimeRange(context, micros, call.type.scale);
  },
});

/** The warning shows `fsp` digits of the fraction. */
function clampToTimeRange(context: EvaluationContext, micros: number, fsp: number): number {
  const value = clampTime(micros);
  if (value !== micros) reportTruncated(context, 'time', timeText(micros, fsp));
  return value;
}

/** ADDTIME and SUBTIME. */
function defineAddTime(name: string, sign: 1 | -1): FunctionDefinition {
  return immutableBinary(name, {
    resolve: ([value, amount], options) => {
      const operand = temporalArgument(value, options);
      const scale = Math.max(fractionalSecondsPrecision(value), fractionalSecondsPrecision(amount));
      const temporalType = operand.type.class === 'time' ? timeType(scale) : datetimeType(scale);
      const type = isTemporal(value.type.class) ? temporalType : stringType(29, options.collationConnection);
      return callOf(name, [operand, castTo(amount, 'time', options.collationConnection)], type);
    },
    bind: (call) => (context, x: Datum, micros: number) => {
      const value = temporalOf(context, x);
      if (value === null) return null;
      const sum =
        typeof value === 'number'
          ? clampToTimeRange(context, value + sign * micros, 0)
          : plusTime(context, value, sign * micros);
      if (sum === null || call.type.class !== 'string') return sum;
      if (typeof sum !== 'number') return dateTimeText(sum);
      return timeText(sum, sum % MICROS_PER_SECOND === 0 ? 0 : 6);
    },
  });
}

function monthsOfPeriod(period: number): number {
  const year = Math.floor(period / 100);
  const full = year < 100 ? year + (year < 70 ? 2000 : 1900) : year;
  return full * 12 + (period % 100) - 1;
}

function checkedPeriod(name: string, period: Int): number {
  const value = Number(period);
  if (value < 0 || value % 100 === 0 || value % 100 > 12) throw sqlErrors.wrongArguments(name);
  return monthsOfPeriod(value);
}

export const dateArithmeticFunctions: readonly FunctionDefinition[] = [
  ...Object.entries(DATE_ADD_SIGNS).map(([name, sign]) => defineDateAdd(name, sign)),
  timestampAdd,
  timestampDiff,
  scalar({
    name: 'datediff',
    traits: IMMUTABLE,
    args: ['datetime', 'datetime'],
    result: bigintType(false, 9),
    evaluate: (_context, left, right) => dayDifference(left, right),
  }),
  timeDiff,
  defineAddTime('addtime', 1),
  defineAddTime('subtime', -1),
  scalar({
    name: 'period_add',
    traits: IMMUTABLE,
    args: ['int', 'int'],
    result: widestIntegerType(),
    evaluate: (_context, period, months) => {
      if (period === 0) return 0;
      // A period before the year 0 wraps around as an unsigned 64-bit number.
      const total = BigInt.asUintN(64, BigInt(checkedPeriod('period_add', period)) + BigInt(months));
      if (total === 0n) return 0;
      const year = total / 12n;
      const century = year >= 100n ? 0n : year < 70n ? 2000n : 1900n;
      return canonicalInt(BigInt.asIntN(64, (year + century) * 100n + (total % 12n) + 1n));
    },
  }),
  scalar({
    name: 'period_diff',
    traits: IMMUTABLE,
    args: ['int', 'int'],
    result: widestIntegerType(),
    evaluate: (_context, left, right) => checkedPeriod('period_diff', left) - checkedPeriod('period_diff', right),
  }),
];
