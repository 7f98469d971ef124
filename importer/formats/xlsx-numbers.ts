/** Interprets the numbers of a sheet. A date, a time or a code with leading zeros is stored as a number, and only its format tells. */

import type { Cell } from '../reading.ts';

/** One section of a format such as 00000-0000. */
interface ZeroPaddedFormat {
  /** The largest value to which the section applies. */
  readonly limit: number;
  /** The text before each digit. */
  readonly prefixes: readonly string[];
}

export type NumberFormat =
  | { readonly kind: 'number' | 'date' | 'time' | 'duration' }
  | { readonly kind: 'code'; readonly patterns: readonly ZeroPaddedFormat[] };

/** A larger number that is shown as a time of day is a date and time. A smaller one may be a sum of times, and fits the TIME type. */
const MAX_TIME_DAYS = 838 / 24;
const ELAPSED_TIME_FORMAT_ID = 46;
/** Excel's limit. */
const MAX_FORMAT_CHARACTERS = 255;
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
    if (id === ELAPSED_TIME_FORMAT_ID) return { kind: 'duration' };
    if (within(18, 21) || within(32, 33) || within(45, 47)) return { kind: 'time' };
    return { kind: within(14, 22) || within(27, 36) || within(50, 58) ? 'date' : 'number' };
  }
  const symbols = code.replace(/"[^"]*"|[\\_*].|\[(?![hms]+\])[^[\]]*\]|general/gi, '');
  if (/[dy]/i.test(symbols)) return { kind: 'date' };
  if (/\[[hms]/i.test(symbols)) return { kind: 'duration' };
  if (/[hs]/i.test(symbols)) return { kind: 'time' };
  if (/m/i.test(symbols)) return { kind: 'date' };
  const patterns = code.length > MAX_FORMAT_CHARACTERS ? [] : zeroPaddedFormats(code);
  return patterns.length === 0 ? { kind: 'number' } : { kind: 'code', patterns };
}

/** Returns the sections for positive numbers, if they pad an integer with zeros. Text after the last digit is a unit, and is left out. */
function zeroPaddedFormats(code: string): readonly ZeroPaddedFormat[] {
  const patterns: ZeroPaddedFormat[] = [];
  for (const section of code.split(';')) {
    const tokens = section.match(/"[^"]*"|\[[^\]]*\]|[\\_*]?./g) ?? [];
    if (!/^0[0#]+$/.test(tokens.filter((token) => /^[0#?.,%e]$/i.test(token)).join(''))) break;
    const prefixes = [''];
    for (const token of tokens) {
      if (token === '0' || token === '#') prefixes.push('');
      else if (!/^[[_*]/.test(token)) prefixes[prefixes.length - 1] += token.replace(/^\\|"/g, '');
    }
    const [, orEqual, bound] = /\[<(=?)(\d+)\]/.exec(section) ?? [];
    const limit = bound === undefined ? Number.POSITIVE_INFINITY : Number(bound) - (orEqual === '' ? 1 : 0);
    patterns.push({ limit, prefixes: prefixes.slice(0, -1) });
  }
  return patterns;
}

function zeroPaddedCell(value: number, { prefixes }: ZeroPaddedFormat): Cell {
  const digits = String(value).padStart(prefixes.length, '0');
  const extra = digits.length - prefixes.length;
  const text = prefixes.map((prefix, at) => prefix + digits.slice(at === 0 ? 0 : extra + at, extra + at + 1)).join('');
  return text === digits ? text : { kind: 'text', text };
}

export function numberCell(value: number, format: NumberFormat | undefined, system: 1900 | 1904): Cell {
  // Excel keeps times to the millisecond.
  const milliseconds = Math.round(value * DAY_MS);
  const kind = format?.kind === 'time' && value >= MAX_TIME_DAYS ? 'date' : format?.kind;
  if ((kind === 'time' || kind === 'duration') && value >= 0) {
    const hours = String(Math.floor(milliseconds / 3_600_000)).padStart(2, '0');
    return hours + new Date(milliseconds % 3_600_000).toISOString().slice(13, 23).replace('.000', '');
  }
  if (kind === 'date' && value >= 0 && !(system === 1900 && (value < 1 || Math.floor(value) === FALSE_LEAP_DAY))) {
    const epochMs = milliseconds - (UNIX_EPOCH[system] - (system === 1900 && value < FALSE_LEAP_DAY ? 1 : 0)) * DAY_MS;
    if (epochMs < LAST_DAY_MS) return isoDateCell(new Date(epochMs).toISOString());
  }
  const pattern = format?.kind === 'code' ? format.patterns.find(({ limit }) => value <= limit) : undefined;
  if (pattern !== undefined && Number.isSafeInteger(value) && value >= 0) return zeroPaddedCell(value, pattern);
  return { kind: 'number', text: String(value) };
}

/** Returns an ISO 8601 date of a sheet, which has no time zone, without the parts that are zero. */
export function isoDateCell(text: string): string {
  return text
    .replace(/(\.0+)?Z?$/, '')
    .replace(/T00:00:00$/, '')
    .replace('T', ' ');
}
