/** Numbers as MySQL's locales write them. */

import { numberSamples } from './data/number-marks.ts';

export interface NumberMarks {
  readonly point: string;
  /** Between groups of digits; empty where there are none. */
  readonly separator: string;
  /** The places between the digits of an integer where the separator stands. */
  readonly places: RegExp;
}

const THOUSANDS = /\B(?=(\d{3})+$)/g;
const LAKHS = /\B(?=(\d{2})*\d{3}$)/g;

function marksOf(sample: string): NumberMarks {
  const integer = sample.slice(0, -2);
  const separator = /\D/.exec(integer)?.[0] ?? '';
  return { point: sample.slice(-2, -1), separator, places: /^\d\d\D/.test(integer) ? LAKHS : THOUSANDS };
}

const byLocale = new Map(
  numberSamples.flatMap(([locales, sample]) =>
    locales.split(' ').map((locale) => [locale.toLowerCase(), marksOf(sample)] as const),
  ),
);

export const ENGLISH_MARKS: NumberMarks = { point: '.', separator: ',', places: THOUSANDS };

/** Undefined for a locale that MySQL does not know. */
export function numberMarksIn(locale: string): NumberMarks | undefined {
  return byLocale.get(locale.toLowerCase());
}

/** `digits`: a decimal number with a point, if any. */
export function withMarks(digits: string, { point, separator, places }: NumberMarks): string {
  const [integer = '', fraction] = digits.split('.');
  const grouped = integer.replace(places, separator);
  return fraction === undefined ? grouped : `${grouped}${point}${fraction}`;
}
