/**
 * Parses and formats TIME values, following MySQL's str_to_time and number_to_time. A value is a number of microseconds
 * between −838:59:59 and 838:59:59.
 */

import {
  type DateTime,
  MICROS_PER_DAY,
  MICROS_PER_HOUR,
  MICROS_PER_MINUTE,
  MICROS_PER_SECOND,
  timeOfDayText,
} from './date-time.ts';
import { dateTimeFromNumber, LENIENT_DATES, parseDateTime } from './date-time-parse.ts';

/** 838:59:59. */
export const MAX_TIME_MICROS = 838 * MICROS_PER_HOUR + 59 * MICROS_PER_MINUTE + 59 * MICROS_PER_SECOND;

export interface ParsedTime {
  /** The value, clamped to the range of TIME. */
  readonly value: number;
  /** Whether characters followed the value. */
  readonly truncated: boolean;
  /** Whether the value was clamped. */
  readonly outOfRange: boolean;
  /** Whether a date other than the zero date preceded the time. */
  readonly hasDate?: boolean;
}

/** `hh:mm:ss` and `fsp` digits of fraction, with a sign. */
export function timeText(micros: number, fsp = 0): string {
  return micros < 0 ? `-${timeOfDayText(-micros, fsp)}` : timeOfDayText(micros, fsp);
}

export function clampTime(micros: number): number {
  return Math.max(-MAX_TIME_MICROS, Math.min(MAX_TIME_MICROS, micros));
}

/** Returns the number hhmmss without the fraction, which is the value of a TIME in a numeric context. */
export function timeToNumber(micros: number): number {
  const seconds = Math.floor(Math.abs(micros) / MICROS_PER_SECOND);
  const value = Math.floor(seconds / 3600) * 10_000 + (Math.floor(seconds / 60) % 60) * 100 + (seconds % 60);
  return micros < 0 ? 0 - value : value;
}

/**
 * Returns undefined if the string is not a time. With `cutsFraction`, digits beyond microseconds are truncated instead
 * of rounded.
 */
export function parseTime(text: string, cutsFraction = false): ParsedTime | undefined {
  const trimmed = text.trim();
  const negative = trimmed.startsWith('-');
  const body = (negative ? trimmed.slice(1) : trimmed).trimStart();
  if (isHashLike(body)) return undefined;
  // A full datetime has a space between its halves or no separators at all; otherwise it reads as a time.
  if (body.length >= 12 && !negative && /^\d{11,}(\.|$)|\s/.test(body)) {
    const full = parseDateTime(body, { ...LENIENT_DATES, cutsFraction });
    if (full?.hasTime === true) {
      return timeOfDay(full.value, full.truncated);
    }
    // The year must not be read as minutes and seconds.
    if (DATE_AND_MORE.test(body)) return full && timeOfDay(full.value, true);
  }
  return parseTimeFields(body, negative, cutsFraction);
}

const DATE_AND_MORE = /^\d{4}-\d\d?-\d\d?\s/;

/** Returns the time of a date and time. */
export function timeOfDay(value: DateTime, truncated = false): ParsedTime {
  return { value: value.micros, truncated, outOfRange: false, hasDate: !value.dateOnly().isZero };
}

/** Returns true if MySQL reads the string as a date with a time, whether or not it is a valid one. */
export function hasDateTimeForm(text: string): boolean {
  return isHashLike(text) || (text.length >= 12 && (/^\d{11,}(\.|$)/.test(text) || DATE_AND_MORE.test(text)));
}

/** A long string in which a letter follows the first digits, such as a hash, is not a time. */
function isHashLike(text: string): boolean {
  return /^\d{1,6}[a-su-z]/i.test(text) && Buffer.byteLength(text) >= 12;
}

/** A field above this value makes the string invalid. */
const MAX_FIELD_VALUE = 2 ** 32 - 1;

/** Parses `[days ]hh[:mm[:ss]]` or `hhmmss`, with an optional fraction. */
function parseTimeFields(body: string, negative: boolean, cutsFraction: boolean): ParsedTime | undefined {
  const match =
    /^(?:(\d+)\s+)?(\d+)\s*:(\d+)(?::(\d+))?(?:\.(\d*))?/.exec(body) ??
    /^(\d+)\s+(?=..)(\d+)()()(?:\.(\d*))?/.exec(body) ??
    /^()()()(\d+)(?:\.(\d*))?/.exec(body) ??
    /^()()()()\.(\d+)/.exec(body);
  if (match === null) return undefined;
  const [whole, days = '', hours = '', minutes = '', seconds = '', fraction = ''] = match;
  // A number with an exponent is not a time.
  if (/^e[+-]?\d/i.test(body.slice(whole.length))) return undefined;
  const compact = hours === '';
  const number = Number(seconds);
  if (Math.max(Number(days), Number(hours), number) > MAX_FIELD_VALUE) return undefined;
  const clock = compact
    ? [0, Math.floor(number / 10_000), Math.floor(number / 100) % 100, number % 100]
    : [Number(days), Number(hours), Number(minutes), number];
  const [day, hour, minute, second] = clock as [number, number, number, number];
  if (minute > 59 || second > 59) return undefined;
  const magnitude =
    day * MICROS_PER_DAY +
    hour * MICROS_PER_HOUR +
    minute * MICROS_PER_MINUTE +
    second * MICROS_PER_SECOND +
    fractionMicros(cutsFraction ? fraction.slice(0, 6) : fraction);
  return clampedParsedTime(negative ? 0 - magnitude : magnitude, whole.length < body.length);
}

function clampedParsedTime(micros: number, truncated: boolean): ParsedTime {
  const value = clampTime(micros);
  return { value, truncated, outOfRange: value !== micros };
}

/** Converts fraction digits to microseconds, rounding half up at the seventh digit. */
export function fractionMicros(digits: string): number {
  if (digits === '') return 0;
  const micros = Number(digits.slice(0, 6).padEnd(6, '0'));
  return digits.charCodeAt(6) >= 53 ? micros + 1 : micros;
}

/** Parses the number hhmmss, or YYYYMMDDhhmmss without its date. Returns undefined if it is not a valid time. */
export function timeFromNumber(value: number): ParsedTime | undefined {
  const magnitude = Math.abs(value);
  if (magnitude > 8_385_959) {
    if (value >= 10_000_000_000) {
      const full = dateTimeFromNumber(value, { ...LENIENT_DATES, zeroInDate: false });
      if (full !== undefined) return timeOfDay(full.value);
    }
    return { value: value < 0 ? -MAX_TIME_MICROS : MAX_TIME_MICROS, truncated: false, outOfRange: true };
  }
  const whole = Math.floor(magnitude);
  const [hour, minute, second] = [Math.floor(whole / 10_000), Math.floor(whole / 100) % 100, whole % 100];
  if (minute > 59 || second > 59) return undefined;
  const micros = hour * MICROS_PER_HOUR + minute * MICROS_PER_MINUTE + second * MICROS_PER_SECOND;
  return clampedParsedTime(value < 0 ? 0 - micros : micros, false);
}
