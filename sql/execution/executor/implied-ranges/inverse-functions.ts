/**
 * The inverses of monotonic functions. Given a range of results, each returns a range that contains every argument with
 * such a result. All of these functions return NULL for NULL.
 */

import {
  type CallExpression,
  DATE_ADD_SIGNS,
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
  dateTimeToOrdinal,
  epochSecondsOf,
  fromEpochSeconds,
  INFINITE_BOUND,
  mapBounds,
  SECONDS_PER_DAY,
  shiftedByZone,
  toEpochSeconds,
  type ValueRange,
  widenRange,
  withBoundsWithin,
} from './value-range.ts';

/** A call in which only one argument depends on the row. */
export interface UnaryCall extends CallExpression {
  readonly variable: Expression;
  /** The values of the arguments, with undefined for the variable one. */
  readonly constants: readonly (Datum | undefined)[];
  readonly zone: TimeZone;
}

type RangeInverter = (results: ValueRange, call: UnaryCall) => ValueRange | undefined;

/** Up to this magnitude, the rounding errors of doubles are far below 1. */
export const MAX_INVERTIBLE_MAGNITUDE = 1e14;
const AVERAGE_MONTH_SECONDS = 2_629_746;
/** Any number of calendar months differs from as many average ones by less than this. */
const MONTH_MARGIN_SECONDS = 12 * SECONDS_PER_DAY;
const MAX_ZONE_DIFFERENCE = 28 * 3600;

/** Returns undefined if the function is not known to be monotonic in its variable argument. */
export function argumentRange(results: ValueRange, call: UnaryCall): ValueRange | undefined {
  const { type } = call.variable;
  const inverses = type.class === 'datetime' ? TEMPORAL_INVERSES : isNumeric(call.variable) ? NUMERIC_INVERSES : {};
  const range = inverses[call.name]?.(results, call);
  return range && withBoundsWithin(mapBounds(range, Math.floor), -MAX_INVERTIBLE_MAGNITUDE, MAX_INVERTIBLE_MAGNITUDE);
}

export function isNumeric({ type }: Expression): boolean {
  return ['int', 'decimal', 'real'].includes(type.class) && type.name !== 'bit';
}

export function numberOf(value: Datum | undefined): number | undefined {
  const number = value instanceof Decimal ? value.toNumber() : value;
  return typeof number === 'number' && Math.abs(number) <= MAX_INVERTIBLE_MAGNITUDE ? number : undefined;
}

/** The factor may be negative, but not zero. */
function scaleAndShiftRange({ low, high }: ValueRange, factor: number, addend = 0): ValueRange {
  const ends = [low * factor + addend, high * factor + addend];
  return { low: Math.min(...ends), high: Math.max(...ends) };
}

/** Converts a range of periods to the range of their parts. `startOf` returns the first part of a period. */
function expandPeriodRange(periods: ValueRange, startOf: (period: number) => number): ValueRange {
  return mapBounds(periods, startOf, (high) => startOf(high + 1) - 1);
}

/* ------------------------------------------------------------------ numbers */

const invertArithmetic: RangeInverter = (results, { name, type, constants }) => {
  const isFirst = constants[0] === undefined;
  const constant = numberOf(constants[isFirst ? 1 : 0]);
  if (constant === undefined) return undefined;
  // The margin covers the fraction of the result and its rounding.
  const range = type.class === 'int' ? results : widenRange(results, 2);
  if (name === '+') return scaleAndShiftRange(range, 1, -constant);
  if (name === '-') return scaleAndShiftRange(range, isFirst ? 1 : -1, constant);
  if (constant === 0 || (name !== '*' && !isFirst)) return undefined;
  if (name === 'div' && Number.isInteger(constant) && constant > 0)
    return expandPeriodRange(
      { ...range, low: range.low > 0 ? range.low : range.low - 1 },
      (quotient) => quotient * constant,
    );
  return widenRange(
    scaleAndShiftRange(widenRange(range, name === 'div' ? 1 : 0), name === '*' ? 1 / constant : constant),
    1,
  );
};

const invertRounding: RangeInverter = (results, { constants }) =>
  constants.length === 1 || (numberOf(constants[1]) ?? -1) >= 0 ? widenRange(results, 1) : undefined;

const invertNumericCast: RangeInverter = (results, { type }) =>
  type.class === 'decimal' || type.name === 'double' ? widenRange(results, 1) : undefined;

const NUMERIC_INVERSES: Readonly<Record<string, RangeInverter>> = {
  ...Object.fromEntries(['+', '-', '*', '/', 'div'].map((name) => [name, invertArithmetic])),
  ...Object.fromEntries(['floor', 'ceil', 'ceiling', 'round', 'truncate'].map((name) => [name, invertRounding])),
  'unary -': (results) => widenRange(scaleAndShiftRange(results, -1), 1),
  cast: invertNumericCast,
  'to decimal': invertNumericCast,
  from_unixtime: (results, { zone }) => widenRange(shiftedByZone(toEpochSeconds(results), zone, 'to UTC'), 1),
};

/* ------------------------------------------------------------------ dates and times */

const invertDate: RangeInverter = (results) =>
  mapBounds(
    results,
    (low) => Math.ceil(low / SECONDS_PER_DAY) * SECONDS_PER_DAY,
    (high) => (Math.floor(high / SECONDS_PER_DAY) + 1) * SECONDS_PER_DAY - 1,
  );

const invertYear: RangeInverter = (results) =>
  expandPeriodRange(results, (number) => dateTimeToOrdinal(DateTime.of(number, 0, 0)));

/** Splits a number such as 202412 into its year and its last two digits, which are limited to `most`. */
function splitYearAndPeriod(number: number, most: number): readonly [number, number] {
  return [Math.floor(number / 100), Math.min(number % 100, most)];
}

function withFourDigitYears(results: ValueRange): ValueRange {
  return withBoundsWithin(results, 1000_00, 9000_00);
}

const invertYearMonth: RangeInverter = (results) =>
  expandPeriodRange(withFourDigitYears(results), (number) =>
    dateTimeToOrdinal(DateTime.of(...splitYearAndPeriod(number, 13), 0)),
  );

/** In every mode, the first week starts less than a week from January 1. */
const invertYearWeek: RangeInverter = (results, { variable }) => {
  const seconds = expandPeriodRange(withFourDigitYears(results), (number) => {
    const [own, week] = splitYearAndPeriod(number, 53);
    return epochSecondsOf(DateTime.of(own, 1, 1)) + Math.max(week - 1, 0) * 7 * SECONDS_PER_DAY;
  });
  return fromEpochSeconds(widenRange(seconds, 10 * SECONDS_PER_DAY), variable.type);
};

const invertTemporalCast: RangeInverter = (results, call) => {
  if (call.type.name === 'date') return invertDate(results, call);
  return call.type.name === 'datetime' && call.type.scale >= call.variable.type.scale ? results : undefined;
};

/** Returns the length of a unit in seconds, and the most by which a multiple of it can be wrong. */
function intervalUnitLength(unit: Datum | undefined): { readonly seconds: number; readonly margin: number } {
  const { months, days, micros } = simpleInterval(String(unit).toLowerCase(), 1);
  return {
    seconds: months * AVERAGE_MONTH_SECONDS + days * SECONDS_PER_DAY + micros / MICROS_PER_SECOND,
    margin: months > 0 ? MONTH_MARGIN_SECONDS : 0,
  };
}

const invertDateAdd: RangeInverter = (results, { name, constants, variable }) => {
  const amount = numberOf(constants[1]);
  if (amount === undefined) return undefined;
  const { seconds, margin } = intervalUnitLength(constants[2]);
  const shift = DATE_ADD_SIGNS[name]! * amount * seconds;
  const range = scaleAndShiftRange(toEpochSeconds(results), 1, -shift);
  return fromEpochSeconds(widenRange(range, Number.isInteger(shift) ? margin : 2), variable.type);
};

const invertDateDiff: RangeInverter = (results, { constants: [later, earlier], variable }) => {
  const other = later ?? earlier;
  if (!(other instanceof DateTime)) return undefined;
  const days = scaleAndShiftRange(results, later === undefined ? 1 : -1, other.dayNumber - EPOCH_DAY_NUMBER);
  return fromEpochSeconds(
    expandPeriodRange(days, (day) => day * SECONDS_PER_DAY),
    variable.type,
  );
};

const invertTimestampDiff: RangeInverter = (results, { constants: [unit, from, to], variable }) => {
  const other = from ?? to;
  if (!(other instanceof DateTime)) return undefined;
  const { seconds, margin } = intervalUnitLength(unit);
  const range = scaleAndShiftRange(
    widenRange(results, 1),
    to === undefined ? seconds : -seconds,
    epochSecondsOf(other),
  );
  return fromEpochSeconds(widenRange(range, margin + 2), variable.type);
};

/** The result is 0 for every date with a zero part, and for those outside the range of Unix time. */
const invertUnixTimestamp: RangeInverter = ({ low, high }, { variable, zone }) => {
  if (low <= 0 && (variable.kind !== 'column' || variable.type.name !== 'timestamp')) return undefined;
  return fromEpochSeconds(
    shiftedByZone({ low: low > 0 ? low : -INFINITE_BOUND, high }, zone, 'to local'),
    variable.type,
  );
};

const EXTRACT_UNIT_INVERSES: Readonly<Record<string, RangeInverter>> = {
  year: invertYear,
  year_month: invertYearMonth,
};

const TEMPORAL_INVERSES: Readonly<Record<string, RangeInverter>> = {
  ...Object.fromEntries(Object.keys(DATE_ADD_SIGNS).map((name) => [name, invertDateAdd])),
  date: invertDate,
  year: invertYear,
  yearweek: invertYearWeek,
  extract: (results, call) => EXTRACT_UNIT_INVERSES[String(call.constants[0])]?.(results, call),
  // In the order of dates, each month has 32 days.
  last_day: (results) => widenRange(results, 32 * SECONDS_PER_DAY),
  cast: invertTemporalCast,
  'cast as': invertTemporalCast,
  to_days: (results, { variable }) =>
    fromEpochSeconds(
      expandPeriodRange(results, (day) => (day - EPOCH_DAY_NUMBER) * SECONDS_PER_DAY),
      variable.type,
    ),
  to_seconds: (results, { variable }) =>
    fromEpochSeconds(scaleAndShiftRange(results, 1, -EPOCH_DAY_NUMBER * SECONDS_PER_DAY), variable.type),
  datediff: invertDateDiff,
  timestampdiff: invertTimestampDiff,
  unix_timestamp: invertUnixTimestamp,
  convert_tz: (results, { variable }) =>
    fromEpochSeconds(widenRange(toEpochSeconds(results), MAX_ZONE_DIFFERENCE), variable.type),
};

const SORTABLE_FORMAT = /^%Y(?:[-/]?%m(?:[-/]?%d)?)?/;

/** If the format starts with the year, or with more of the date in that order, returns the times that start like `text`. */
export function rangeOfFormattedDate(format: string, text: string): ValueRange | undefined {
  const pattern = SORTABLE_FORMAT.exec(format)?.[0]
    .replace('%Y', '(\\d{4})')
    .replace('%m', '(0\\d|1[0-2])')
    .replace('%d', '([0-2]\\d|3[01])');
  const [own, month, day] =
    (pattern === undefined ? undefined : new RegExp(`^${pattern}`).exec(text))?.slice(1).map(Number) ?? [];
  if (own === undefined) return undefined;
  return {
    low: dateTimeToOrdinal(DateTime.of(own, month ?? 0, day ?? 0)),
    high: dateTimeToOrdinal(DateTime.of(own, month ?? 12, day ?? 31, 23, 59, 59)),
  };
}
