/** INTERVAL values: an amount in one of MySQL's units, decomposed into months, days and microseconds. */

import {
  type DateTime,
  MICROS_PER_DAY,
  MICROS_PER_HOUR,
  MICROS_PER_MINUTE,
  MICROS_PER_SECOND,
} from '../../types/date-time.ts';
import { Decimal } from '../../types/decimal.ts';

export interface Interval {
  readonly months: number;
  readonly days: number;
  readonly micros: number;
}

const MONTHS_PER_UNIT: Readonly<Record<string, number>> = { month: 1, quarter: 3, year: 12 };
const DAYS_PER_UNIT: Readonly<Record<string, number>> = { day: 1, week: 7 };
const MICROS_PER_UNIT: Readonly<Record<string, number>> = {
  microsecond: 1,
  second: MICROS_PER_SECOND,
  minute: MICROS_PER_MINUTE,
  hour: MICROS_PER_HOUR,
};

/** The size of each field of a composite unit, largest first, in microseconds (in months for year_month). */
const COMPOSITE_UNITS: Readonly<Record<string, readonly number[]>> = {
  year_month: [12, 1],
  day_hour: [MICROS_PER_DAY, MICROS_PER_HOUR],
  day_minute: [MICROS_PER_DAY, MICROS_PER_HOUR, MICROS_PER_MINUTE],
  day_second: [MICROS_PER_DAY, MICROS_PER_HOUR, MICROS_PER_MINUTE, MICROS_PER_SECOND],
  day_microsecond: [MICROS_PER_DAY, MICROS_PER_HOUR, MICROS_PER_MINUTE, MICROS_PER_SECOND, 1],
  hour_minute: [MICROS_PER_HOUR, MICROS_PER_MINUTE],
  hour_second: [MICROS_PER_HOUR, MICROS_PER_MINUTE, MICROS_PER_SECOND],
  hour_microsecond: [MICROS_PER_HOUR, MICROS_PER_MINUTE, MICROS_PER_SECOND, 1],
  minute_second: [MICROS_PER_MINUTE, MICROS_PER_SECOND],
  minute_microsecond: [MICROS_PER_MINUTE, MICROS_PER_SECOND, 1],
  second_microsecond: [MICROS_PER_SECOND, 1],
};

export function isCompositeUnit(unit: string): boolean {
  return unit in COMPOSITE_UNITS;
}

/** Returns true for units that do not change the time of day. */
export function isDateUnit(unit: string): boolean {
  return unit in MONTHS_PER_UNIT || unit in DAYS_PER_UNIT || unit === 'year_month';
}

export function hasMicroseconds(unit: string): boolean {
  return unit.endsWith('microsecond');
}

/** Whole days are split off exactly, because a double holds the microseconds of only 285 years. */
function exactInterval(micros: bigint): Interval {
  const day = BigInt(MICROS_PER_DAY);
  return { months: 0, days: Number(micros / day), micros: Number(micros % day) };
}

/** Returns an interval of `amount` whole units. */
export function simpleInterval(unit: string, amount: number | bigint): Interval {
  if (unit in MONTHS_PER_UNIT) return { months: Number(amount) * MONTHS_PER_UNIT[unit]!, days: 0, micros: 0 };
  if (unit in DAYS_PER_UNIT) return { months: 0, days: Number(amount) * DAYS_PER_UNIT[unit]!, micros: 0 };
  const factor = MICROS_PER_UNIT[unit] ?? 0;
  const micros = Number(amount) * factor;
  return Number.isSafeInteger(micros) ? { months: 0, days: 0, micros } : exactInterval(BigInt(amount) * BigInt(factor));
}

/** Returns an interval of fractional seconds, truncated to microseconds. */
export function secondsInterval(amount: Decimal): Interval {
  return simpleInterval('microsecond', amount.mul(Decimal.fromInt(MICROS_PER_SECOND)).truncate(0).coefficient);
}

/** Parses a string like '1 2:03:04.5'. Missing fields are the leading ones. Returns undefined if there are too many. */
export function compositeInterval(unit: string, text: string): Interval | undefined {
  const factors = COMPOSITE_UNITS[unit]!;
  const numbers = text.match(/\d+/g) ?? [];
  if (numbers.length > factors.length) return undefined;
  const sign = /^\s*-/.test(text) ? -1n : 1n;
  const missing = factors.length - numbers.length;
  let total = 0n;
  numbers.forEach((digits, i) => {
    const factor = factors[missing + i]!;
    const isFraction = hasMicroseconds(unit) && missing + i === factors.length - 1;
    // A field beyond the safe integers puts every date out of range.
    const field = Math.min(Number(isFraction ? digits.padEnd(6, '0').slice(0, 6) : digits), Number.MAX_SAFE_INTEGER);
    total += sign * BigInt(factor) * BigInt(field);
  });
  return unit === 'year_month' ? { months: Number(total), days: 0, micros: 0 } : exactInterval(total);
}

/** Adds `sign` times the interval to `value`. Returns undefined if the result is out of range. */
export function addInterval(value: DateTime, interval: Interval, sign: 1 | -1): DateTime | undefined {
  if (interval.months !== 0) return value.plusMonths(sign * interval.months);
  const total = interval.days * sign;
  const micros = interval.micros * sign;
  if (!Number.isSafeInteger(total) || !Number.isFinite(micros)) return undefined;
  const extraDays = Math.floor(micros / MICROS_PER_DAY);
  return value.plus(total + extraDays, micros - extraDays * MICROS_PER_DAY);
}
