/** The output formats of result sets. Each turns batches of rows into text, so a result never has to fit in memory. */

import type { Format } from './format-names.ts';
import { TableDrawing, type TableOptions, type TextRow } from './table-text.ts';
import { escapeControlCharacters, paddingOf, widthOf } from './text-width.ts';

export interface Column {
  readonly name: string;
  readonly kind: 'number' | 'json' | 'text';
}

export interface FormatOptions extends TableOptions {
  /** Leaves the values of `tsv` unescaped. */
  readonly isRaw: boolean;
}

/** Formats one result set. `rows` is never called with an empty batch. */
export interface ResultFormatter {
  rows(rows: readonly TextRow[]): string;
  end(): string;
}

type FormatterFactory = (columns: readonly Column[], options: FormatOptions) => ResultFormatter;

/** A format with one line for each row, after a header that even an empty result has. */
export function lineFormatter(header: string, lineOf: (row: TextRow) => string): ResultFormatter {
  let pending = header;
  const start = (): string => {
    const text = pending;
    pending = '';
    return text;
  };
  return { rows: (rows) => start() + rows.map(lineOf).join(''), end: start };
}

function namesOf(columns: readonly Column[]): string[] {
  return columns.map(({ name }) => name);
}

const table: FormatterFactory = (columns, options) =>
  new TableDrawing({ names: namesOf(columns), isNumber: columns.map(({ kind }) => kind === 'number') }, options);

const vertical: FormatterFactory = (columns, { hasHeader }) => {
  const names = columns.map(({ name }) => escapeControlCharacters(name));
  const width = Math.max(...names.map(widthOf));
  const labels = names.map((name) => (hasHeader ? `${paddingOf(name, width)}${name}: ` : ''));
  const stars = '*'.repeat(27);
  let count = 0;
  return lineFormatter('', (row) => {
    const lines = row.map((value, column) => `${labels[column]}${escapeControlCharacters(value ?? 'NULL', '\n\t')}\n`);
    return `${stars} ${++count}. row ${stars}\n${lines.join('')}`;
  });
};

const TSV_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\t': '\\t', '\0': '\\0', '\\': '\\\\' };

const tsv: FormatterFactory = (columns, { hasHeader, isRaw }) => {
  const field = (value: string): string => (isRaw ? value : value.replace(/[\n\t\0\\]/g, (it) => TSV_ESCAPES[it]!));
  const line = (row: TextRow): string => `${row.map((value) => field(value ?? 'NULL')).join('\t')}\n`;
  return lineFormatter(hasHeader ? line(namesOf(columns)) : '', line);
};

/** NULL is an empty field, and the empty string is a pair of quotes. Quotes also keep readers from trimming spaces. */
const csv: FormatterFactory = (columns, { hasHeader }) => {
  const field = (value: string): string =>
    /^$|^ | $|[",\r\n]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value;
  const line = (row: TextRow): string => `${row.map((value) => (value === null ? '' : field(value))).join(',')}\n`;
  return lineFormatter(hasHeader ? line(namesOf(columns)) : '', line);
};

const JSON_NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?$/i;

/** Numbers keep all their digits. A name that occurs again gets a suffix, because parsers keep only one of equal keys. */
function jsonObjects(columns: readonly Column[]): (row: TextRow) => string {
  const [all, used] = [new Set(namesOf(columns)), new Set<string>()];
  const keys = columns.map(({ name }) => {
    let key = name;
    for (let count = 2; used.has(key) || (key !== name && all.has(key)); count++) key = `${name}_${count}`;
    used.add(key);
    return JSON.stringify(key);
  });
  const member = (value: string | null, column: number): string => {
    const { kind } = columns[column]!;
    const isJson = value !== null && (kind === 'json' || (kind === 'number' && JSON_NUMBER.test(value)));
    return `${keys[column]}:${isJson ? value : JSON.stringify(value)}`;
  };
  return (row) => `{${row.map(member).join(',')}}`;
}

const json: FormatterFactory = (columns) => {
  const objectOf = jsonObjects(columns);
  let count = 0;
  return {
    rows: (rows) => rows.map((row) => `${count++ === 0 ? '[' : ','}\n  ${objectOf(row)}`).join(''),
    end: () => (count === 0 ? '[]\n' : '\n]\n'),
  };
};

const jsonl: FormatterFactory = (columns) => {
  const objectOf = jsonObjects(columns);
  return lineFormatter('', (row) => `${objectOf(row)}\n`);
};

/** An underscore inside a word does not start emphasis, and so needs no escape. */
const MARKDOWN_SYNTAX = /[\\|`*<[~&]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu;

const markdown: FormatterFactory = (columns) => {
  const cell = (value: string): string =>
    escapeControlCharacters(value.replace(MARKDOWN_SYNTAX, '\\$&').replace(/\r?\n/g, '<br>'));
  const line = (row: TextRow): string => `| ${row.map((value) => cell(value ?? 'NULL')).join(' | ')} |\n`;
  const rule = line(columns.map(({ kind }) => (kind === 'number' ? '---:' : '---')));
  const lines = lineFormatter(line(namesOf(columns)) + rule, line);
  // Without an empty line, the next result would continue this table.
  return { rows: lines.rows, end: () => `${lines.end()}\n` };
};

export const FORMATTERS: Readonly<Record<Format, FormatterFactory>> = {
  table,
  vertical,
  tsv,
  csv,
  json,
  jsonl,
  markdown,
};
