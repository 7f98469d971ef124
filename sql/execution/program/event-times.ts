/** Computes when a scheduled event is due. Times are Unix seconds, and months follow the event's time zone. */

import { MICROS_PER_SECOND, type TimeZone } from '../../../engine/index.ts';
import type { EventInfo } from '../../statement/program-info.ts';

const SECONDS_PER_UNIT: Readonly<Record<string, number>> = {
  WEEK: 604_800,
  DAY: 86_400,
  HOUR: 3600,
  MINUTE: 60,
  SECOND: 1,
};
const MONTHS_PER_UNIT: Readonly<Record<string, number>> = { YEAR: 12, QUARTER: 3, MONTH: 1 };

interface Interval {
  readonly months: number;
  readonly seconds: number;
}

/**
 * Parses an interval. '1:30' MINUTE_SECOND is 1 minute and 30 seconds. If parts are missing, they are the larger units.
 */
export function intervalOf({ amount, unit }: NonNullable<EventInfo['every']>): Interval {
  const units = unit === 'YEAR_MONTH' ? ['YEAR', 'MONTH'] : compoundUnitParts(unit);
  const numbers = (amount.match(/\d+/g) ?? ['0']).map(Number).slice(-units.length);
  const named = units.slice(units.length - numbers.length);
  let [months, seconds] = [0, 0];
  for (const [i, name] of named.entries()) {
    const count = numbers[i] ?? 0;
    months += count * (MONTHS_PER_UNIT[name] ?? 0);
    seconds += count * (SECONDS_PER_UNIT[name] ?? 0);
  }
  return { months, seconds };
}

const TIME_UNIT_ORDER = ['DAY', 'HOUR', 'MINUTE', 'SECOND', 'MICROSECOND'];

function compoundUnitParts(unit: string): readonly string[] {
  const [first = unit, last = first] = unit.split('_');
  const from = TIME_UNIT_ORDER.indexOf(first);
  return from < 0 || last === first ? [first] : TIME_UNIT_ORDER.slice(from, TIME_UNIT_ORDER.indexOf(last) + 1);
}

function addMonthsInZone(start: number, months: number, zone: TimeZone): number {
  const startMicros = start * MICROS_PER_SECOND;
  const local = new Date((startMicros + zone.offsetSecondsAt(startMicros) * MICROS_PER_SECOND) / 1000);
  const month = local.getUTCMonth() + months;
  const lastDay = new Date(Date.UTC(local.getUTCFullYear(), month + 1, 0)).getUTCDate();
  const day = Math.min(local.getUTCDate(), lastDay);
  const time = (local.getTime() % 86_400_000) + (local.getTime() < 0 ? 86_400_000 : 0);
  return Math.floor(zone.toUtcMicros((Date.UTC(local.getUTCFullYear(), month, day) + time) * 1000) / MICROS_PER_SECOND);
}

/** Returns the latest due time up to `now`, if there is one. */
export function dueAt(event: EventInfo, now: number, zone: TimeZone): number | undefined {
  const { at, every, starts = 0, ends } = event;
  if (event.status !== 'ENABLED') return undefined;
  if (every === undefined) return at !== undefined && at <= now ? at : undefined;
  if (starts > now) return undefined;
  const until = ends === undefined ? now : Math.min(now, ends);
  const { months, seconds } = intervalOf(every);
  let due = starts;
  if (months > 0) due = addMonthsInZone(starts, elapsedMonths(starts, until, months, zone), zone);
  else if (seconds > 0) due = starts + Math.floor((until - starts) / seconds) * seconds;
  return due <= until ? due : undefined;
}

/** Returns the largest multiple of `step` months that fits between the two times. */
function elapsedMonths(starts: number, until: number, step: number, zone: TimeZone): number {
  let months = step * Math.max(0, Math.floor((until - starts) / (31 * 86_400) / step));
  while (addMonthsInZone(starts, months + step, zone) <= until) months += step;
  return months;
}

/** Returns the first due time after `now`, or the end of the schedule if that is earlier. */
export function nextDueOrEnd(event: EventInfo, now: number, zone: TimeZone): number {
  const { at, every, starts = 0, ends = Number.POSITIVE_INFINITY } = event;
  if (every === undefined) return at ?? ends;
  if (starts > now) return starts;
  const { months, seconds } = intervalOf(every);
  const next =
    months > 0
      ? addMonthsInZone(starts, elapsedMonths(starts, now, months, zone) + months, zone)
      : starts + (Math.floor((now - starts) / seconds) + 1) * seconds;
  // An interval of less than a second, or one beyond the calendar, gives NaN.
  return next < ends ? next : ends;
}

/** Returns whether the event will never be due again. */
export function hasScheduleEnded({ at, ends, every }: EventInfo, now: number): boolean {
  return every === undefined ? at !== undefined && at <= now : ends !== undefined && ends <= now;
}
