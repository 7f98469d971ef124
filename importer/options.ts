/** Validates the options of an import, which may come from untyped code. */

import type { ImportOptions } from './api.ts';
import { MAX_SKIP_LAST } from './limits.ts';
import { ImportError, type Settings } from './reading.ts';

type Rule = readonly [expected: string, accepts: (value: unknown) => boolean];

const isName = (value: unknown): value is string => typeof value === 'string' && value !== '';
const TEXT: Rule = ['a string that is not empty', isName];
const FLAG: Rule = ['true or false', (value) => typeof value === 'boolean'];
const STRINGS: Rule = [
  'an array of strings',
  (value) => Array.isArray(value) && value.every((item) => typeof item === 'string'),
];

function oneOf(...choices: readonly string[]): Rule {
  return [`one of ${choices.join(', ')}`, (value) => choices.includes(value as string)];
}

function countUpTo(limit: number): Rule {
  return [
    `a whole number from 0 to ${limit}`,
    (value) => Number.isInteger(value) && Number(value) >= 0 && Number(value) <= limit,
  ];
}

const RULES: Readonly<Record<keyof ImportOptions, Rule>> = {
  table: TEXT,
  database: TEXT,
  append: FLAG,
  primaryKey: STRINGS,
  types: [
    'an SQL type for each column',
    (value) => typeof value === 'object' && value !== null && Object.values(value).every(isName),
  ],
  format: oneOf('csv', 'tsv', 'json', 'jsonl', 'xlsx', 'parquet'),
  encoding: TEXT,
  separator: ['text without quotes or line ends', (value) => isName(value) && !/["\r\n\ufeff]/.test(value)],
  quote: ['one character, or none', (value) => isName(value) && (value.length === 1 || value === 'none')],
  header: FLAG,
  skip: countUpTo(2 ** 31),
  skipFirst: countUpTo(2 ** 31),
  skipLast: countUpTo(MAX_SKIP_LAST),
  null: STRINGS,
  dateOrder: oneOf('dmy', 'mdy', 'ymd'),
  decimal: oneOf('point', 'comma'),
  keepSpaces: FLAG,
  allowShortRows: FLAG,
  sheet: TEXT,
  records: TEXT,
  dryRun: FLAG,
  signal: ['an AbortSignal', (value) => typeof (value as Partial<AbortSignal> | null)?.throwIfAborted === 'function'],
  onProgress: ['a function', (value) => typeof value === 'function'],
};

export const OPTION_NAMES = Object.keys(RULES) as readonly (keyof ImportOptions)[];

const TABULAR_FORMATS = ['csv', 'tsv', 'xlsx'];
const INFERRED = [...TABULAR_FORMATS, 'json', 'jsonl'];
/** The formats for the options that do not apply to all. */
const FORMATS: Readonly<Partial<Record<keyof ImportOptions, readonly string[]>>> = {
  encoding: ['csv', 'tsv', 'json', 'jsonl'],
  separator: ['csv', 'tsv'],
  quote: ['csv', 'tsv'],
  header: TABULAR_FORMATS,
  skip: TABULAR_FORMATS,
  skipFirst: TABULAR_FORMATS,
  skipLast: TABULAR_FORMATS,
  null: INFERRED,
  dateOrder: INFERRED,
  decimal: TABULAR_FORMATS,
  sheet: ['xlsx'],
  records: ['json'],
};

export function settingsOf(options: ImportOptions, option: Settings['option']): Settings {
  for (const [name, value] of Object.entries(options) as [keyof ImportOptions, unknown][]) {
    if (!Object.hasOwn(RULES, name))
      throw new ImportError(`there is no option ${name}; the options are ${OPTION_NAMES.join(', ')}`);
    const [expected, accepts] = RULES[name];
    if (value !== undefined && !accepts(value)) throw new ImportError(`${option(name)} must be ${expected}`);
  }
  const forNewTable = (['types', 'primaryKey'] as const).find((name) => options[name] !== undefined);
  if (options.append === true && forNewTable !== undefined)
    throw new ImportError(
      `${option(forNewTable)} describes a new table, and cannot be used with ${option('append', true)}`,
    );
  return { ...options, option };
}

export function checkOptionsApply(settings: Settings, format: string): void {
  for (const [name, formats] of Object.entries(FORMATS) as [keyof ImportOptions, readonly string[]][]) {
    if (settings[name] !== undefined && !formats.includes(format))
      throw new ImportError(`${settings.option(name)} does not apply to a file of the format ${format}`);
  }
}
