/** The `tidb_ttl_*` variables, which control row expiry. As in TiDB, SET GLOBAL persists them. */

import { type Datum, sqlErrors } from '../../../engine/index.ts';
import { requireVariable } from './variable-definition.ts';
import type { GlobalVariables } from './variable-store.ts';

export const TTL_WINDOW_START = 'tidb_ttl_job_schedule_window_start_time';
export const TTL_WINDOW_END = 'tidb_ttl_job_schedule_window_end_time';
const TIME_OF_DAY = /^([01]?\d|2[0-3]):([0-5]\d)(?: ([+-])(0\d|1[0-4]):?([0-5]\d))?$/;
const DAY_MINUTES = 24 * 60;

export function isTtlVariable(name: string): boolean {
  return name.startsWith('tidb_ttl_');
}

/** Formats an offset from UTC as `+02:00`. */
export function offsetText(seconds: number): string {
  const minutes = Math.floor(Math.abs(seconds) / 60);
  const digits = [Math.floor(minutes / 60), minutes % 60].map((part) => String(part).padStart(2, '0'));
  return `${seconds < 0 ? '-' : '+'}${digits.join(':')}`;
}

/** Returns a bound of the window as '23:59 +0000'. A time without an offset gets `offsetSeconds`. Throws 1231. */
export function windowBoundValue(name: string, given: Datum, offsetSeconds: number): string {
  const text = String(given ?? 'NULL');
  const [match, hours = '', minutes, sign, zoneHours, zoneMinutes] = TIME_OF_DAY.exec(text) ?? [];
  if (match === undefined) throw sqlErrors.wrongValueForVariable(name, text);
  const offset = sign === undefined ? offsetText(offsetSeconds).replace(':', '') : `${sign}${zoneHours}${zoneMinutes}`;
  return `${hours.padStart(2, '0')}:${minutes} ${offset}`;
}

/** Both bounds are inclusive, and the window may span midnight. */
export function isInTtlWindow(globals: GlobalVariables, nowMs: number): boolean {
  const start = utcMinutes(globals, TTL_WINDOW_START);
  const sinceStart = (minutes: number): number => (((minutes - start) % DAY_MINUTES) + DAY_MINUTES) % DAY_MINUTES;
  return sinceStart(Math.floor(nowMs / 60_000)) <= sinceStart(utcMinutes(globals, TTL_WINDOW_END));
}

function utcMinutes(globals: GlobalVariables, name: string): number {
  const text = String(globals.get(requireVariable(name)));
  const [, hours, minutes, sign, zoneHours = 0, zoneMinutes = 0] = TIME_OF_DAY.exec(text) ?? [];
  const offset = (Number(zoneHours) * 60 + Number(zoneMinutes)) * (sign === '-' ? -1 : 1);
  return Number(hours) * 60 + Number(minutes) - offset;
}
