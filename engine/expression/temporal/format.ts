/** Formats dates and times with the specifiers of DATE_FORMAT and TIME_FORMAT. */

import { DateTime, fractionText, MICROS_PER_DAY, MICROS_PER_HOUR } from '../../types/date-time.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { timeNamesIn } from './names.ts';
import { weekFlags, weekOf, yearWeekFlags } from './week.ts';

type Locale = Pick<EvaluationContext, 'timeLocale'>;

export function twoDigits(value: number): string {
  return String(value).padStart(2, '0');
}

function ordinal(day: number): string {
  if (day >= 10 && day <= 19) return `${day}th`;
  return `${day}${['th', 'st', 'nd', 'rd'][day % 10] ?? 'th'}`;
}

function twelveHours(hour: number): number {
  return ((hour + 11) % 12) + 1;
}

function meridiem(hour: number): string {
  return hour % 24 >= 12 ? 'PM' : 'AM';
}

/** Returns the text for one format specifier, or undefined (NULL) if the value lacks that part. */
function formatSpecifier(code: string, value: DateTime, hours: number, context?: Locale): string | undefined {
  switch (code) {
    case 'a':
      return value.hasZeroPart ? undefined : timeNamesIn(context?.timeLocale).shortDays[value.weekday];
    case 'b':
      return timeNamesIn(context?.timeLocale).shortMonths[value.month - 1];
    case 'c':
      return String(value.month);
    case 'D':
      return ordinal(value.day);
    case 'd':
      return twoDigits(value.day);
    case 'e':
      return String(value.day);
    case 'f':
      return fractionText(value.microsecond, 6);
    case 'H':
      return twoDigits(hours);
    case 'h':
    case 'I':
      return twoDigits(twelveHours(hours % 24));
    case 'i':
      return twoDigits(value.minute);
    case 'j':
      return value.hasZeroPart ? undefined : String(value.dayOfYear).padStart(3, '0');
    case 'k':
      return String(hours);
    case 'l':
      return String(twelveHours(hours % 24));
    case 'M':
      return timeNamesIn(context?.timeLocale).months[value.month - 1];
    case 'm':
      return twoDigits(value.month);
    case 'p':
      return meridiem(hours);
    case 'r':
      return `${twoDigits(twelveHours(hours % 24))}:${twoDigits(value.minute)}:${twoDigits(value.second)} ${meridiem(hours)}`;
    case 'S':
    case 's':
      return twoDigits(value.second);
    case 'T':
      return `${twoDigits(hours)}:${twoDigits(value.minute)}:${twoDigits(value.second)}`;
    case 'W':
      return value.hasZeroPart ? undefined : timeNamesIn(context?.timeLocale).days[value.weekday];
    case 'w':
      return value.hasZeroPart ? undefined : String((value.weekday + 1) % 7);
    case 'Y':
      return String(value.year).padStart(4, '0');
    case 'y':
      return twoDigits(value.year % 100);
    default:
      return formatWeekSpecifier(code, value);
  }
}

function formatWeekSpecifier(code: string, value: DateTime): string | undefined {
  switch (code) {
    case 'U':
      return twoDigits(weekOf(value, weekFlags(0)).week);
    case 'u':
      return twoDigits(weekOf(value, weekFlags(1)).week);
    case 'V':
      return twoDigits(weekOf(value, yearWeekFlags(0)).week);
    case 'v':
      return twoDigits(weekOf(value, yearWeekFlags(1)).week);
    case 'X':
      return String(weekOf(value, yearWeekFlags(0)).year).padStart(4, '0');
    case 'x':
      return String(weekOf(value, yearWeekFlags(1)).year).padStart(4, '0');
    default:
      return code;
  }
}

function formatWith(format: string, part: (code: string) => string | undefined): string | null {
  let result = '';
  for (let i = 0; i < format.length; i++) {
    const character = format[i]!;
    if (character !== '%' || i + 1 === format.length) {
      result += character;
      continue;
    }
    const text = part(format[++i]!);
    if (text === undefined) return null;
    result += text;
  }
  return result;
}

/** Returns NULL if the format needs a day or month name that a zero date does not have. */
export function formatDateTime(value: DateTime, format: string, locale: Locale): string | null {
  return formatWith(format, (code) => formatSpecifier(code, value, value.hour, locale));
}

const TIME_SPECIFIERS = 'fHhIiklprSsT';

/** Hours may exceed 23. Date specifiers give zeros or NULL. */
export function formatTime(micros: number, format: string): string | null {
  const magnitude = Math.abs(micros);
  const hours = Math.floor(magnitude / MICROS_PER_HOUR);
  const value = new DateTime(0, magnitude % MICROS_PER_DAY);
  const text = formatWith(format, (code) => {
    if (TIME_SPECIFIERS.includes(code)) return formatSpecifier(code, value, hours);
    if ('cde'.includes(code)) return code === 'd' ? '00' : '0';
    if (code === 'm' || code === 'y') return '00';
    if (code === 'Y') return '0000';
    return /[a-zA-Z]/.test(code) ? undefined : code;
  });
  return text === null ? null : micros < 0 ? `-${text}` : text;
}
