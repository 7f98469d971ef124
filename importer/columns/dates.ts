/** Parses dates and times as people write them. */

import { twoDigits } from '../../engine/index.ts';

export type DateOrder = 'dmy' | 'mdy' | 'ymd';

export interface ParsedDateCell {
  /** In MySQL's notation. */
  readonly text: string;
  readonly hasTime: boolean;
  readonly isMidnight: boolean;
  /** The decimals of the seconds, without trailing zeros. */
  readonly decimals: number;
  readonly hasOffset: boolean;
}

const MAX_DATE_TEXT_LENGTH = 48;
const MAX_FRACTION_DIGITS = 6;
const MONTHS = 'january february march april may june july august september october november december'.split(' ');
/** The forms that are already MySQL's notation. */
export const ISO = /^\d{4}-\d\d-\d\d(?: (?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d)?$/;
/** MySQL's dates with a year, month or day of zero. */
export const ZERO_DATE =
  /^(?=0000|.{5}00|.{8}00)\d{4}-(?:0\d|1[0-2])-(?:[0-2]\d|3[01])(?: ((?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d)(?:\.(\d{1,6}))?)?$/;
const NUMERIC_DATE_PATTERN = /^(\d{1,4})([-/.])(\d{1,2})\2(\d{1,4})(.*)$/;
const DAY_THEN_MONTH_NAME = /^(\d{1,2})\.?[ -]([a-z]{3,9})\.?[ -](\d{4})(.*)$/i;
const MONTH_NAME_THEN_DAY = /^([a-z]{3,9})\.? (\d{1,2}),? (\d{4})(.*)$/i;
const TIME_OF_DAY_PATTERN =
  /^(?:T|,? )(\d{1,2}):([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,9}))?)?(?:\s?([ap])m)? ?(Z|UTC|[+-](?:0\d|1[0-4])(?::?[0-5]\d)?)?$/i;
/** A time needs its seconds, because 12:30 may also be minutes and seconds, or a score. */
const TIME = /^-?(\d{1,3}):[0-5]\d:[0-5]\d(?:\.(\d{1,6}))?$/;
const MAX_TIME_HOURS = 838;

function isDate(year: number, month: number, day: number): boolean {
  if (year < 1 || month < 1 || month > 12 || day < 1) return false;
  const isLeap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
  return day <= (month === 2 ? (isLeap ? 29 : 28) : [4, 6, 9, 11].includes(month) ? 30 : 31);
}

/** Returns whether the text starts with three numbers whose order is not evident from a four-digit year in front. */
export function dependsOnDateOrder(text: string): boolean {
  return /^\d{1,2}[-/.]\d/.test(text);
}

/** Returns year, month, day and the remaining text. */
function dateParts(
  text: string,
  order: DateOrder,
  isOrderGiven: boolean,
): readonly [string, number, string, string] | undefined {
  const numeric = NUMERIC_DATE_PATTERN.exec(text);
  if (numeric === null) {
    const [, first = '', second = '', year = '', rest = ''] =
      DAY_THEN_MONTH_NAME.exec(text) ?? MONTH_NAME_THEN_DAY.exec(text) ?? [];
    const [day, name] = /^\d/.test(first) ? [first, second] : [second, first];
    return year === ''
      ? undefined
      : [year, MONTHS.findIndex((month) => month.startsWith(name.toLowerCase())) + 1, day, rest];
  }
  const [, first = '', separator, second = '', third = '', rest = ''] = numeric;
  if (first.length === 4) return third.length > 2 ? undefined : [first, Number(second), third, rest];
  // No country writes the month first with dots.
  if (separator === '.' && order === 'mdy' && !isOrderGiven) return undefined;
  const [year, month, day] =
    order === 'ymd' ? [first, second, third] : order === 'dmy' ? [third, second, first] : [third, first, second];
  if (day.length > 2 || month.length > 2) return undefined;
  if (year.length === 4) return [year, Number(month), day, rest];
  // A two-digit year is read as in MySQL, but only on request, because 1.2.10 may be a version.
  return year.length === 2 && isOrderGiven ? [(year < '70' ? '20' : '19') + year, Number(month), day, rest] : undefined;
}

export function parseDateTime(text: string, order: DateOrder, isOrderGiven: boolean): ParsedDateCell | undefined {
  if (ISO.test(text)) {
    if (!isDate(Number(text.slice(0, 4)), Number(text.slice(5, 7)), Number(text.slice(8, 10)))) return undefined;
    const hasTime = text.length > 10;
    return { text, hasTime, isMidnight: !hasTime || text.endsWith('00:00:00'), decimals: 0, hasOffset: false };
  }
  const parts = text.length > MAX_DATE_TEXT_LENGTH ? undefined : dateParts(text, order, isOrderGiven);
  if (parts === undefined) return undefined;
  const [year, month, day, rest] = parts;
  if (!isDate(Number(year), month, Number(day))) return undefined;
  const date = `${year}-${twoDigits(month)}-${day.padStart(2, '0')}`;
  return rest === ''
    ? { text: date, hasTime: false, isMidnight: true, decimals: 0, hasOffset: false }
    : withTimeOfDay(date, rest);
}

function withTimeOfDay(date: string, clock: string): ParsedDateCell | undefined {
  const match = TIME_OF_DAY_PATTERN.exec(clock);
  if (match === null) return undefined;
  const [, hours, minutes, seconds = '00', written = '', half, zone] = match;
  const fraction = written.replace(/0+$/, '');
  if (Number(hours) > (half === undefined ? 23 : 12) || fraction.length > MAX_FRACTION_DIGITS) return undefined;
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
  const time = `${twoDigits(hour)}:${minutes}:${seconds}${fraction === '' ? '' : '.'}${fraction}${zone === undefined ? '' : offsetOf(zone)}`;
  return {
    text: `${date} ${time}`,
    hasTime: true,
    isMidnight: time === '00:00:00',
    decimals: fraction.length,
    hasOffset: zone !== undefined,
  };
}

function offsetOf(zone: string): string {
  const digits = zone.replace(/\D/g, '').padEnd(4, '0');
  return `${zone.startsWith('-') && digits !== '0000' ? '-' : '+'}${digits.slice(0, 2)}:${digits.slice(2)}`;
}

/** Returns the decimals of a time's seconds, or undefined if the text is no time. */
export function timeDecimals(text: string): number | undefined {
  const match = TIME.exec(text);
  if (match === null || Number(match[1]) > MAX_TIME_HOURS) return undefined;
  const decimals = (match[2] ?? '').replace(/0+$/, '').length;
  return decimals > 0 && text.includes(`${MAX_TIME_HOURS}:59:59`) ? undefined : decimals;
}
