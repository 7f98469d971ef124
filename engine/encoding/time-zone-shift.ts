/**
 * Converts between instants and the local times of a zone. Rows and keys store a TIMESTAMP in UTC, and statements see it
 * in the session time zone.
 *
 * Invariant: converting an instant to local time and back returns the same instant, also in a period that repeats
 * because the clocks were set back. See `DateTime.repeatSeconds`.
 */

import { DateTime, MICROS_PER_DAY, MICROS_PER_SECOND } from '../types/date-time.ts';
import type { TimeZone } from '../types/time-zone.ts';

/** Returns the local time at an instant, or undefined outside the years 0 to 9999. */
export function localTimeAt(utcMicros: number, zone: TimeZone): DateTime | undefined {
  const local = DateTime.fromEpochMicros(utcMicros + zone.offsetSecondsAt(utcMicros) * MICROS_PER_SECOND);
  return local?.withRepeatSeconds(zone.repeatSecondsAt(utcMicros));
}

/**
 * Converts a time that was written with an offset to the zone. The fraction is carried separately, because a double
 * cannot hold the microseconds of distant years.
 */
export function fromUtcOffsetToZone(value: DateTime, offsetSeconds: number, zone: TimeZone): DateTime | undefined {
  const local = localTimeAt(value.truncateTo(0).toEpochMicros() - offsetSeconds * MICROS_PER_SECOND, zone);
  return local && new DateTime(local.date, local.micros + value.microsecond, local.repeatSeconds);
}

/** Returns the microseconds since the epoch. The local time must not have a zero part. */
export function instantOf(local: DateTime, zone: TimeZone): number {
  const micros = local.toEpochMicros();
  return (local.repeatSeconds > 0 ? laterAmbiguousInstant(micros, zone) : undefined) ?? zone.toUtcMicros(micros);
}

function laterAmbiguousInstant(localMicros: number, zone: TimeZone): number | undefined {
  const instant = localMicros - zone.offsetSecondsAt(localMicros + MICROS_PER_DAY) * MICROS_PER_SECOND;
  return zone.repeatSecondsAt(instant) > 0 ? instant : undefined;
}

/** Returns undefined unless the local time occurs twice. */
export function laterAmbiguousTime(local: DateTime, zone: TimeZone): DateTime | undefined {
  const instant = local.hasZeroPart ? undefined : laterAmbiguousInstant(local.toEpochMicros(), zone);
  return instant === undefined ? undefined : local.withRepeatSeconds(zone.repeatSecondsAt(instant));
}

/** Returns whether the local time never occurs, because the clocks were set forward over it. */
export function isInDstGap(local: DateTime, zone: TimeZone): boolean {
  if (zone.isFixed || local.hasZeroPart) return false;
  const micros = local.truncateTo(0).toEpochMicros();
  const instant = zone.toUtcMicros(micros);
  return instant + zone.offsetSecondsAt(instant) * MICROS_PER_SECOND !== micros;
}

export function timestampToUtc(local: DateTime, zone: TimeZone): DateTime {
  if (local.hasZeroPart) return local;
  return DateTime.fromEpochMicros(instantOf(local, zone)) ?? local;
}

export function timestampFromUtc(utc: DateTime, zone: TimeZone): DateTime {
  if (utc.hasZeroPart || (zone.isFixed && zone.offsetSecondsAt(0) === 0)) return utc;
  return localTimeAt(utc.toEpochMicros(), zone) ?? utc;
}
