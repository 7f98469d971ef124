/** The names of months and days in each of MySQL's locales. */

import { timeNames } from './data/time-names.ts';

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
