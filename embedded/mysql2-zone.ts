/** Translates a time zone into mysql2's option `timezone`, which takes only a fixed offset or the zone of the process. */

import type { TimeZone } from '../engine/index.ts';

const MONTH_MS = 30 * 24 * 3600 * 1000;

export interface Mysql2Zone {
  readonly timezone: string;
  /** False for a zone whose offset changes during the year, unless the process has the same one. */
  readonly isExact: boolean;
}

export function mysql2Zone(zone: TimeZone, nowMs: number): Mysql2Zone {
  const minutesAt = (ms: number): number => Math.round(zone.offsetSecondsAt(ms * 1000) / 60);
  const year = Array.from({ length: 13 }, (_, month) => Math.floor(nowMs) + (month - 6) * MONTH_MS);
  const minutes = minutesAt(Math.floor(nowMs));
  const isExact = year.every((ms) => minutesAt(ms) === minutes);
  if (!isExact && year.every((ms) => minutesAt(ms) === -new Date(ms).getTimezoneOffset()))
    return { timezone: 'local', isExact: true };
  if (minutes === 0) return { timezone: 'Z', isExact };
  const parts = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60].map((part) =>
    String(part).padStart(2, '0'),
  );
  return { timezone: `${minutes < 0 ? '-' : '+'}${parts.join(':')}`, isExact };
}
