/** The decimal points and digit grouping of MySQL's locales, for FORMAT(). */

import { numberSamples } from './data/number-marks.ts';

export interface NumberSeparators {
  readonly point: string;
  /** The grouping separator, or '' if digits are not grouped. */
  readonly separator: string;
  /** Matches the positions in an integer where the separator goes. */
  readonly places: RegExp;
}

const THOUSANDS = /\B(?=(\d{3})+$)/g;
const INDIAN_GROUPING_PATTERN = /\B(?=(\d{2})*\d{3}$)/g;

function separatorsOf(sample: string): NumberSeparators {
  const integer = sample.slice(0, -2);
  const separator = /\D/.exec(integer)?.[0] ?? '';
  return {
    point: sample.slice(-2, -1),
    separator,
    places: /^\d\d\D/.test(integer) ? INDIAN_GROUPING_PATTERN : THOUSANDS,
  };
}

const byLocale = new Map(
  numberSamples.flatMap(([locales, sample]) =>
    locales.split(' ').map((locale) => [locale.toLowerCase(), separatorsOf(sample)] as const),
  ),
);

export const ENGLISH_SEPARATORS: NumberSeparators = { point: '.', separator: ',', places: THOUSANDS };

/** Returns undefined for a locale that MySQL does not have. */
export function numberSeparatorsIn(locale: string): NumberSeparators | undefined {
  return byLocale.get(locale.toLowerCase());
}

/** `digits` is a decimal number with an optional point. */
export function withSeparators(digits: string, { point, separator, places }: NumberSeparators): string {
  const [integer = '', fraction] = digits.split('.');
  const grouped = integer.replace(places, separator);
  return fraction === undefined ? grouped : `${grouped}${point}${fraction}`;
}
