/** Conversion factors for sizes and durations. */

export const MEGABYTE = 1 << 20;
export const MICROS_PER_MS = 1000;
export const SECOND_MS = 1000;
export const MINUTE_MS = 60 * SECOND_MS;
export const DAY_MS = 24 * 60 * MINUTE_MS;
