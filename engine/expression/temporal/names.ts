/** The names of months and days: in English for parsing, and in each of MySQL's locales for formatting. */

import { timeNames } from './data/time-names.ts';

export const MONTHS = [
  'January',
  'February',
  'March',
  'April',
  'May',
  'June',
  'July',
  'August',
  'September',
  'October',
  'November',
  'December',
] as const;

/** The week starts with Monday. */
export const DAYS = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'] as const;

/** The days start with Monday. */
export interface TimeNames {
  readonly months: readonly string[];
  readonly shortMonths: readonly string[];
  readonly days: readonly string[];
  readonly shortDays: readonly string[];
}

const namesByLocale = new Map<string, TimeNames>();

/** `locale` is a value of lc_time_names. */
export function timeNamesIn(locale = 'en_US'): TimeNames {
  let names = namesByLocale.get(locale);
  if (names === undefined) {
    const [, text = ''] = timeNames.find(([locales]) => locales.split(' ').includes(locale)) ?? timeNames[0] ?? [];
    const all = text.split('|');
    names = {
      months: all.slice(0, 12),
      shortMonths: all.slice(12, 24),
      days: all.slice(24, 31),
      shortDays: all.slice(31),
    };
    namesByLocale.set(locale, names);
  }
  return names;
}
