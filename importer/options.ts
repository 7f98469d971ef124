/** Validates the options of an import, which may come from untyped code. */

import type { ImportOptions } from './api.ts';
import { MAX_SKIPPED_TRAILING_ROWS } from './limits.ts';
import { ImportError, type Settings } from './reading.ts';

type OptionValidator = readonly [expected: string, accepts: (value: unknown) => boolean];

const isName = (value: unknown): value is string => typeof value === 'string' && value !== '';
const STRING_VALIDATOR: OptionValidator = ['a string that is not empty', isName];
const BOOLEAN_VALIDATOR: OptionValidator = ['true or false', (value) => typeof value === 'boolean'];
const STRING_LIST_VALIDATOR: OptionValidator = [
  'an array of strings',
  (value) => Array.isArray(value) && value.every((item) => typeof item === 'string'),
];

function oneOf(...choices: readonly string[]): OptionValidator {
  return [`one of ${choices.join(', ')}`, (value) => choices.includes(value as string)];
}

function boundedCountValidator(limit: number): OptionValidator {
  return [
    `a whole number from 0 to ${limit}`,
    (value) => Number.isInteger(value) && Number(value) >= 0 && Number(value) <= limit,
  ];
}

const OPTION_VALIDATORS: Readonly<Record<keyof ImportOptions, OptionValidator>> = {
  table: STRING_VALIDATOR,
  database: STRING_VALIDATOR,
  append: BOOLEAN_VALIDATOR,
  primaryKey: STRING_LIST_VALIDATOR,
  types: [
    'an SQL type for each column',
    (value) => typeof value === 'object' && value !== null && Object.values(value).every(isName),
  ],
  format: oneOf('csv', 'tsv', 'json', 'jsonl', 'xlsx', 'parquet'),
  encoding: STRING_VALIDATOR,
  separator: ['text without quotes or line ends', (value) => isName(value) && !/["\r\n\ufeff]/.test(value)],
  quote: ['one character, or none', (value) => isName(value) && (value.length === 1 || value === 'none')],
  header: BOOLEAN_VALIDATOR,
  skip: boundedCountValidator(2 ** 31),
  skipFirst: boundedCountValidator(2 ** 31),
  skipLast: boundedCountValidator(MAX_SKIPPED_TRAILING_ROWS),
  null: STRING_LIST_VALIDATOR,
  nullOutOfRange: BOOLEAN_VALIDATOR,
  dateOrder: oneOf('dmy', 'mdy', 'ymd'),
  decimal: oneOf('point', 'comma'),
  keepSpaces: BOOLEAN_VALIDATOR,
  allowShortRows: BOOLEAN_VALIDATOR,
  sheet: STRING_VALIDATOR,
  records: STRING_VALIDATOR,
  dryRun: BOOLEAN_VALIDATOR,
  signal: ['an AbortSignal', (value) => typeof (value as Partial<AbortSignal> | null)?.throwIfAborted === 'function'],
  onProgress: ['a function', (value) => typeof value === 'function'],
};

export const OPTION_NAMES = Object.keys(OPTION_VALIDATORS) as readonly (keyof ImportOptions)[];

const TABULAR_FORMATS = ['csv', 'tsv', 'xlsx'];
const TYPE_INFERRED_FORMATS = [...TABULAR_FORMATS, 'json', 'jsonl'];
/** The formats for the options that do not apply to all. */
const FORMATS_BY_OPTION: Readonly<Partial<Record<keyof ImportOptions, readonly string[]>>> = {
  encoding: ['csv', 'tsv', 'json', 'jsonl'],
  separator: ['csv', 'tsv'],
  quote: ['csv', 'tsv'],
  header: TABULAR_FORMATS,
  skip: TABULAR_FORMATS,
  skipFirst: TABULAR_FORMATS,
  skipLast: TABULAR_FORMATS,
  null: TYPE_INFERRED_FORMATS,
  nullOutOfRange: ['parquet'],
  dateOrder: TYPE_INFERRED_FORMATS,
  decimal: TABULAR_FORMATS,
  sheet: ['xlsx'],
  records: ['json'],
};

export function settingsOf(options: ImportOptions, option: Settings['option']): Settings {
  for (const [name, value] of Object.entries(options) as [keyof ImportOptions, unknown][]) {
    const [expected, accepts] = OPTION_VALIDATORS[name];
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
  for (const [name, formats] of Object.entries(FORMATS_BY_OPTION) as [keyof ImportOptions, readonly string[]][]) {
    if (settings[name] !== undefined && !formats.includes(format))
      throw new ImportError(`${settings.option(name)} does not apply to a file of the format ${format}`);
  }
}
