/** Interprets the numbers of a sheet. A date, a time or a code with leading zeros is stored as a number, and only its format tells. */

import type { Cell } from '../reading.ts';

export type NumberFormat =
  | { readonly kind: 'number' | 'date' | 'time' }
  | { readonly kind: 'padded'; readonly digits: number };

const DAY_MS = 86_400_000;
/** The serial numbers of 1970-01-01 in the two date systems. */
const UNIX_EPOCH = { 1900: 25_569, 1904: 24_107 };
/** The 1900 system counts a February 29, 1900, which did not exist. */
const FALSE_LEAP_DAY = 60;
const LAST_DAY_MS = Date.UTC(10_000, 0, 1);

/** `code` is undefined for a built-in format (ECMA-376, part 1, 18.8.30). */
export function numberFormat(id: number, code: string | undefined): NumberFormat {
  if (code === undefined) {
    const within = (first: number, last: number): boolean => id >= first && id <= last;
    if (within(18, 21) || within(32, 33) || within(45, 47)) return { kind: 'time' };
    return { kind: within(14, 22) || within(27, 36) || within(50, 58) ? 'date' : 'number' };
  }
  if (/^00+$/.test(code)) return { kind: 'padded', digits: code.length };
  const symbols = code.replace(/"[^"]*"|[\\_*].|\[(?![hms]+\])[^[\]]*\]|general/gi, '');
  if (/[dy]/i.test(symbols)) return { kind: 'date' };
  if (/[hs]|\[m/i.test(symbols)) return { kind: 'time' };
  return { kind: /m/i.test(symbols) ? 'date' : 'number' };
}

export function numberCell(value: number, format: NumberFormat | undefined, system: 1900 | 1904): Cell {
  // Excel keeps times to the millisecond.
  const milliseconds = Math.round(value * DAY_MS);
  if (format?.kind === 'time' && value >= 0) {
    const hours = String(Math.floor(milliseconds / 3_600_000)).padStart(2, '0');
    return hours + new Date(milliseconds % 3_600_000).toISOString().slice(13, 23).replace('.000', '');
  }
  if (
    format?.kind === 'date' &&
    value >= 0 &&
    !(system === 1900 && (value < 1 || Math.floor(value) === FALSE_LEAP_DAY))
  ) {
    const epochMs = milliseconds - (UNIX_EPOCH[system] - (system === 1900 && value < FALSE_LEAP_DAY ? 1 : 0)) * DAY_MS;
    if (epochMs < LAST_DAY_MS) return isoCell(new Date(epochMs).toISOString());
  }
  if (format?.kind === 'padded' && Number.isSafeInteger(value) && value >= 0)
    return String(value).padStart(format.digits, '0');
  return { kind: 'number', text: String(value) };
}

/** Returns an ISO 8601 date of a sheet, which has no time zone, without the parts that are zero. */
export function isoCell(text: string): string {
  return text
    .replace(/(\.0+)?Z?$/, '')
    .replace(/T00:00:00$/, '')
    .replace('T', ' ');
}
