/** The offsets of a time zone for generated loops. They are cached for each day that is not near a transition. */

import { MICROS_PER_DAY, MICROS_PER_SECOND, type TimeZone } from '../../../../engine/index.ts';
import { DAY_SECONDS } from './calendar.ts';

/** The cache covers the days from 1970 to 2059. Other times ask the zone. */
const CACHED_DAYS = 1 << 15;
/** Other entries of the cache are an offset plus a day, which is positive. */
const [UNKNOWN, NEAR_TRANSITION] = [0, -1];

const offsetsByZone = new WeakMap<TimeZone, ZoneOffsets>();

/** The arguments of all methods are whole seconds since the epoch, or NaN. */
export class ZoneOffsets {
  readonly #zone: TimeZone;
  readonly #cachedOffsetsByDay = new Int32Array(CACHED_DAYS);

  static of(zone: TimeZone): ZoneOffsets {
    const offsets = offsetsByZone.get(zone) ?? new ZoneOffsets(zone);
    offsetsByZone.set(zone, offsets);
    return offsets;
  }

  private constructor(zone: TimeZone) {
    this.#zone = zone;
  }

  /** Returns the seconds to add to an instant to get its local time. */
  atInstant(seconds: number): number {
    const entry = this.#entryAt(seconds);
    if (entry > 0) return entry - DAY_SECONDS;
    return Number.isNaN(seconds) ? 0 : this.#zone.offsetSecondsAt(seconds * MICROS_PER_SECOND);
  }

  /** Returns the seconds to subtract from a local time to get its first instant. */
  atLocalTime(seconds: number): number {
    const entry = this.#entryAt(seconds);
    if (entry > 0) return entry - DAY_SECONDS;
    return Number.isNaN(seconds)
      ? 0
      : seconds - this.#zone.toUtcMicros(seconds * MICROS_PER_SECOND) / MICROS_PER_SECOND;
  }

  /** Returns whether the local time of an instant has occurred before. */
  isRepeatedLocalTime(seconds: number): boolean {
    return this.#entryAt(seconds) < 0 && seconds > 0 && this.#zone.repeatSecondsAt(seconds * MICROS_PER_SECOND) > 0;
  }

  #entryAt(seconds: number): number {
    if (!(seconds >= 0 && seconds < CACHED_DAYS * DAY_SECONDS)) return NEAR_TRANSITION;
    const day = (seconds / DAY_SECONDS) | 0;
    if (this.#cachedOffsetsByDay[day] === UNKNOWN) this.#cacheDayOffset(day);
    return this.#cachedOffsetsByDay[day]!;
  }

  /** The neighbouring days are included, so that an entry holds for both the UTC day and the local one. */
  #cacheDayOffset(day: number): void {
    const offset = this.#zone.offsetSecondsAt((day - 1) * MICROS_PER_DAY);
    const isSteady = offset === this.#zone.offsetSecondsAt((day + 2) * MICROS_PER_DAY);
    this.#cachedOffsetsByDay[day] = isSteady ? offset + DAY_SECONDS : NEAR_TRANSITION;
  }
}
