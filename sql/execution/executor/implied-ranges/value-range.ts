/** Ranges of numbers and times, and their conversions between calendars and time zones. A conversion may widen a range. */

import { DateTime, daysInMonth, type FieldType, MICROS_PER_SECOND, type TimeZone } from '../../../../engine/index.ts';

/**
 * Inclusive bounds of the values after they are rounded down to integers. An open end is infinite. A date or time counts
 * as `DateTime.date` × 86,400 + its seconds, which also orders dates with zero parts and dates such as February 31.
 */
export interface ValueRange {
  readonly low: number;
  readonly high: number;
}

export const SECONDS_PER_DAY = 86_400;
export const INFINITE_BOUND = Number.POSITIVE_INFINITY;
const MAX_DAYS_IN_MONTH = 31;
/** Ranges are widened to avoid the edges of the calendar. */
const [FIRST_TIME, LAST_TIME] = [DateTime.of(1000, 1, 1), DateTime.of(9000, 1, 1)];

export function dateTimeToOrdinal({ date, micros }: DateTime): number {
  return date * SECONDS_PER_DAY + Math.floor(micros / MICROS_PER_SECOND);
}

export function ordinalToDateTime(position: number): DateTime {
  return new DateTime(Math.floor(position / SECONDS_PER_DAY), (position % SECONDS_PER_DAY) * MICROS_PER_SECOND);
}

export function epochSecondsOf(time: DateTime): number {
  return time.truncateTo(0).toEpochMicros() / MICROS_PER_SECOND;
}

/** Converts the ends that are not open. */
export function mapBounds({ low, high }: ValueRange, ofLow: (low: number) => number, ofHigh = ofLow): ValueRange {
  return { low: low === -INFINITE_BOUND ? low : ofLow(low), high: high === INFINITE_BOUND ? high : ofHigh(high) };
}

export function widenRange({ low, high }: ValueRange, margin: number): ValueRange {
  return { low: low - margin, high: high + margin };
}

/** Widens a range until each end is open or lies within the limits. */
export function withBoundsWithin({ low, high }: ValueRange, first: number, last: number): ValueRange {
  return {
    low: low >= first ? Math.min(low, last) : -INFINITE_BOUND,
    high: high <= last ? Math.max(high, first) : INFINITE_BOUND,
  };
}

export function withCalendarBounds(times: ValueRange): ValueRange {
  return withBoundsWithin(times, dateTimeToOrdinal(FIRST_TIME), dateTimeToOrdinal(LAST_TIME));
}

/** Returns the seconds since the epoch of the valid times in a range. */
export function toEpochSeconds(times: ValueRange): ValueRange {
  const nearestValid = (position: number, step: 1 | -1): number => {
    let time = ordinalToDateTime(position);
    while (time.epochDay === undefined)
      time = ordinalToDateTime((time.date + step) * SECONDS_PER_DAY + (step > 0 ? 0 : SECONDS_PER_DAY - 1));
    return epochSecondsOf(time);
  };
  return mapBounds(
    withCalendarBounds(times),
    (low) => nearestValid(low, 1),
    (high) => nearestValid(high, -1),
  );
}

/** Returns the values of a type whose seconds since the epoch are in a range. February 31 counts as a day in March. */
export function fromEpochSeconds(seconds: ValueRange, type: FieldType): ValueRange {
  const timeOf = (second: number): DateTime => DateTime.fromEpochMicros(Math.floor(second) * MICROS_PER_SECOND)!;
  const earliestSpelling = (time: DateTime): DateTime => {
    const day = daysInMonth(time.year, time.month - 1) + time.day;
    if (type.name === 'timestamp' || time.month === 1 || day > MAX_DAYS_IN_MONTH) return time;
    return DateTime.of(time.year, time.month - 1, day).withMicros(time.micros);
  };
  return mapBounds(
    withBoundsWithin(seconds, epochSecondsOf(FIRST_TIME), epochSecondsOf(LAST_TIME)),
    (low) => dateTimeToOrdinal(earliestSpelling(timeOf(low))),
    (high) => dateTimeToOrdinal(timeOf(high)),
  );
}

/** Converts seconds since the epoch. An end near a change of the clocks gets the offset that makes the range wider. */
export function shiftedByZone(seconds: ValueRange, zone: TimeZone, direction: 'to local' | 'to UTC'): ValueRange {
  const sign = direction === 'to local' ? 1 : -1;
  const candidates = (second: number): number[] =>
    [second - SECONDS_PER_DAY, second + SECONDS_PER_DAY].map(
      (near) => second + sign * zone.offsetSecondsAt(near * MICROS_PER_SECOND),
    );
  return mapBounds(
    withBoundsWithin(seconds, -SECONDS_PER_DAY, epochSecondsOf(LAST_TIME)),
    (low) => Math.min(...candidates(low)),
    (high) => Math.max(...candidates(high)),
  );
}
