/**
 * The inverses of monotonic functions. Given a range of results, each returns a range that contains every argument with
 * such a result. All of these functions return NULL for NULL.
 */

import {
  type CallExpression,
  DATE_SUM_SIGNS,
  DateTime,
  type Datum,
  Decimal,
  EPOCH_DAY_NUMBER,
  type Expression,
  MICROS_PER_SECOND,
  simpleInterval,
  type TimeZone,
} from '../../../../engine/index.ts';
import {
  DAY,
  epochSecondsOf,
  fromEpochSeconds,
  mapEnds,
  OPEN,
  positionOf,
  shiftedByZone,
  toEpochSeconds,
  type ValueRange,
  widened,
  withEndsWithin,
} from './value-range.ts';

/** A call in which only one argument depends on the row. */
export interface UnaryCall extends CallExpression {
  readonly variable: Expression;
  /** The values of the arguments, with undefined for the variable one. */
  readonly constants: readonly (Datum | undefined)[];
  readonly zone: TimeZone;
}

type Inverse = (results: ValueRange, call: UnaryCall) => ValueRange | undefined;

/** Up to this magnitude, the rounding errors of doubles are far below 1. */
export const MAX_MAGNITUDE = 1e14;
const AVERAGE_MONTH = 2_629_746;
/** Any number of calendar months differs from as many average ones by less than this. */
const MONTH_MARGIN = 12 * DAY;
const MAX_ZONE_DIFFERENCE = 28 * 3600;

/** Returns undefined if the function is not known to be monotonic in its variable argument. */
export function argumentRange(results: ValueRange, call: UnaryCall): ValueRange | undefined {
  const { type } = call.variable;
  const inverses = type.class === 'datetime' ? OF_TIMES : isNumeric(call.variable) ? OF_NUMBERS : {};
  const range = inverses[call.name]?.(results, call);
  return range && withEndsWithin(mapEnds(range, Math.floor), -MAX_MAGNITUDE, MAX_MAGNITUDE);
}

export function isNumeric({ type }: Expression): boolean {
  return ['int', 'decimal', 'real'].includes(type.class) && type.name !== 'bit';
}

export function numberOf(value: Datum | undefined): number | undefined {
  const number = value instanceof Decimal ? value.toNumber() : value;
  return typeof number === 'number' && Math.abs(number) <= MAX_MAGNITUDE ? number : undefined;
}

/** The factor may be negative, but not zero. */
function linear({ low, high }: ValueRange, factor: number, addend = 0): ValueRange {
  const ends = [low * factor + addend, high * factor + addend];
  return { low: Math.min(...ends), high: Math.max(...ends) };
}

/** Converts a range of periods to the range of their parts. `startOf` returns the first part of a period. */
function wholePeriods(periods: ValueRange, startOf: (period: number) => number): ValueRange {
  return mapEnds(periods, startOf, (high) => startOf(high + 1) - 1);
}

/* ------------------------------------------------------------------ numbers */

const arithmetic: Inverse = (results, { name, type, constants }) => {
  const isFirst = constants[0] === undefined;
  const constant = numberOf(constants[isFirst ? 1 : 0]);
  if (constant === undefined) return undefined;
  // The margin covers the fraction of the result and its rounding.
  const range = type.class === 'int' ? results : widened(results, 2);
  if (name === '+') return linear(range, 1, -constant);
  if (name === '-') return linear(range, isFirst ? 1 : -1, constant);
  if (constant === 0 || (name !== '*' && !isFirst)) return undefined;
  if (name === 'div' && Number.isInteger(constant) && constant > 0)
    return wholePeriods(
      { ...range, low: range.low > 0 ? range.low : range.low - 1 },
      (quotient) => quotient * constant,
    );
  return widened(linear(widened(range, name === 'div' ? 1 : 0), name === '*' ? 1 / constant : constant), 1);
};

const rounding: Inverse = (results, { constants }) =>
  constants.length === 1 || (numberOf(constants[1]) ?? -1) >= 0 ? widened(results, 1) : undefined;

const numericCast: Inverse = (results, { type }) =>
  type.class === 'decimal' || type.name === 'double' ? widened(results, 1) : undefined;

const OF_NUMBERS: Readonly<Record<string, Inverse>> = {
  ...Object.fromEntries(['+', '-', '*', '/', 'div'].map((name) => [name, arithmetic])),
  ...Object.fromEntries(['floor', 'ceil', 'ceiling', 'round', 'truncate'].map((name) => [name, rounding])),
  'unary -': (results) => widened(linear(results, -1), 1),
  cast: numericCast,
  'to decimal': numericCast,
  from_unixtime: (results, { zone }) => widened(shiftedByZone(toEpochSeconds(results), zone, 'to UTC'), 1),
};

/* ------------------------------------------------------------------ dates and times */

const date: Inverse = (results) =>
  mapEnds(
    results,
    (low) => Math.ceil(low / DAY) * DAY,
    (high) => (Math.floor(high / DAY) + 1) * DAY - 1,
  );

const year: Inverse = (results) => wholePeriods(results, (number) => positionOf(DateTime.of(number, 0, 0)));

/** Splits a number such as 202412 into its year and its last two digits, which are limited to `most`. */
function splitYear(number: number, most: number): readonly [number, number] {
  return [Math.floor(number / 100), Math.min(number % 100, most)];
}

function withFourDigitYears(results: ValueRange): ValueRange {
  return withEndsWithin(results, 1000_00, 9000_00);
}

const yearMonth: Inverse = (results) =>
  wholePeriods(withFourDigitYears(results), (number) => positionOf(DateTime.of(...splitYear(number, 13), 0)));

/** In every mode, the first week starts less than a week from January 1. */
const yearWeek: Inverse = (results, { variable }) => {
  const seconds = wholePeriods(withFourDigitYears(results), (number) => {
    const [own, week] = splitYear(number, 53);
    return epochSecondsOf(DateTime.of(own, 1, 1)) + Math.max(week - 1, 0) * 7 * DAY;
  });
  return fromEpochSeconds(widened(seconds, 10 * DAY), variable.type);
};

const temporalCast: Inverse = (results, call) => {
  if (call.type.name === 'date') return date(results, call);
  return call.type.name === 'datetime' && call.type.scale >= call.variable.type.scale ? results : undefined;
};

/** Returns the length of a unit in seconds, and the most by which a multiple of it can be wrong. */
function lengthOf(unit: Datum | undefined): { readonly seconds: number; readonly margin: number } {
  const { months, days, micros } = simpleInterval(String(unit).toLowerCase(), 1);
  return {
    seconds: months * AVERAGE_MONTH + days * DAY + micros / MICROS_PER_SECOND,
    margin: months > 0 ? MONTH_MARGIN : 0,
  };
}

const dateSum: Inverse = (results, { name, constants, variable }) => {
  const amount = numberOf(constants[1]);
  if (amount === undefined) return undefined;
  const { seconds, margin } = lengthOf(constants[2]);
  const shift = DATE_SUM_SIGNS[name]! * amount * seconds;
  const range = linear(toEpochSeconds(results), 1, -shift);
  return fromEpochSeconds(widened(range, Number.isInteger(shift) ? margin : 2), variable.type);
};

const dayDifference: Inverse = (results, { constants: [later, earlier], variable }) => {
  const other = later ?? earlier;
  if (!(other instanceof DateTime)) return undefined;
  const days = linear(results, later === undefined ? 1 : -1, other.dayNumber - EPOCH_DAY_NUMBER);
  return fromEpochSeconds(
    wholePeriods(days, (day) => day * DAY),
    variable.type,
  );
};

const timestampDifference: Inverse = (results, { constants: [unit, from, to], variable }) => {
  const other = from ?? to;
  if (!(other instanceof DateTime)) return undefined;
  const { seconds, margin } = lengthOf(unit);
  const range = linear(widened(results, 1), to === undefined ? seconds : -seconds, epochSecondsOf(other));
  return fromEpochSeconds(widened(range, margin + 2), variable.type);
};

/** The result is 0 for every date with a zero part, and for those outside the range of Unix time. */
const unixTimestamp: Inverse = ({ low, high }, { variable, zone }) => {
  if (low <= 0 && (variable.kind !== 'column' || variable.type.name !== 'timestamp')) return undefined;
  return fromEpochSeconds(shiftedByZone({ low: low > 0 ? low : -OPEN, high }, zone, 'to local'), variable.type);
};

const OF_EXTRACTED_UNITS: Readonly<Record<string, Inverse>> = { year, year_month: yearMonth };

const OF_TIMES: Readonly<Record<string, Inverse>> = {
  ...Object.fromEntries(Object.keys(DATE_SUM_SIGNS).map((name) => [name, dateSum])),
  date,
  year,
  yearweek: yearWeek,
  extract: (results, call) => OF_EXTRACTED_UNITS[String(call.constants[0])]?.(results, call),
  // In the order of dates, each month has 32 days.
  last_day: (results) => widened(results, 32 * DAY),
  cast: temporalCast,
  'cast as': temporalCast,
  to_days: (results, { variable }) =>
    fromEpochSeconds(
      wholePeriods(results, (day) => (day - EPOCH_DAY_NUMBER) * DAY),
      variable.type,
    ),
  to_seconds: (results, { variable }) => fromEpochSeconds(linear(results, 1, -EPOCH_DAY_NUMBER * DAY), variable.type),
  datediff: dayDifference,
  timestampdiff: timestampDifference,
  unix_timestamp: unixTimestamp,
  convert_tz: (results, { variable }) =>
    fromEpochSeconds(widened(toEpochSeconds(results), MAX_ZONE_DIFFERENCE), variable.type),
};

const SORTABLE_FORMAT = /^%Y(?:[-/]?%m(?:[-/]?%d)?)?/;

/** If the format starts with the year, or with more of the date in that order, returns the times that start like `text`. */
export function formattedPeriod(format: string, text: string): ValueRange | undefined {
  const pattern = SORTABLE_FORMAT.exec(format)?.[0]
    .replace('%Y', '(\\d{4})')
    .replace('%m', '(0\\d|1[0-2])')
    .replace('%d', '([0-2]\\d|3[01])');
  const [own, month, day] =
    (pattern === undefined ? undefined : new RegExp(`^${pattern}`).exec(text))?.slice(1).map(Number) ?? [];
  if (own === undefined) return undefined;
  return {
    low: positionOf(DateTime.of(own, month ?? 0, day ?? 0)),
    high: positionOf(DateTime.of(own, month ?? 12, day ?? 31, 23, 59, 59)),
  };
}
