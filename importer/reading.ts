/** The types that the readers of all formats share. */

import type { RandomAccessFile } from '../base/index.ts';
import type { ImportOptions, ImportResult } from './api.ts';

/** A problem with the file or the options. The message is meant for the user. */
export class ImportError extends Error {
  override readonly name = 'ImportError';
  readonly code = 'SHOAL_IMPORT';
  /** The line of the file, or the row of the sheet. */
  readonly line: number | undefined;

  constructor(message: string, line?: number) {
    super(line === undefined ? message : `line ${line}: ${message}`);
    this.line = line;
  }
}

/** An object gives the type of one column. */
export type OptionValue = string | number | boolean | Readonly<Record<string, string>>;

export interface Settings extends ImportOptions {
  /** Spells an option for a message, as a flag or as a property. */
  option(name: keyof ImportOptions, value?: OptionValue): string;
}

export interface ImportInputFile {
  /** The file's name without its directory. It is empty for data without a name. */
  readonly name: string;
  readonly file: RandomAccessFile;
}

export interface ColumnNameAndType {
  readonly name: string;
  readonly type: string;
}

export interface TableColumn extends ColumnNameAndType {
  readonly isInvisible: boolean;
  readonly isGenerated: boolean;
}

/** One pass over the file. The readers record here what they find. */
export interface ReadContext extends ImportInputFile {
  readonly settings: Settings;
  /** The columns of the table, if rows are added to one that exists. */
  readonly existing: readonly TableColumn[] | undefined;
  readonly notes: Set<string>;
  readonly detected: { -readonly [Key in 'encoding' | 'separator' | 'header' | 'sheet']?: ImportResult[Key] & {} };
  /** The column names, with '' for a column that has none. JSON records add names as they are read. */
  readonly names: string[];
  /** The part of the file that has been read, from 0 to 1. */
  share: number;
}

/**
 * A value whose type the file states. A number is in JSON's notation, and `json` is the text of an object or an array. A `string` of JSON
 * may hold a date, because JSON has no type for dates. A workbook has one, so its `text` is only text.
 */
export interface TypedCell {
  readonly kind: 'number' | 'string' | 'text' | 'json';
  readonly text: string;
}

/** The fields that mean NULL, unless they are quoted or the user names others. */
export const DEFAULT_NULLS: readonly string[] = ['', '\\N'];

/** A plain string is text whose type must be inferred. */
export type Cell = string | TypedCell | null;

export interface Row {
  /** The line on which the row starts. */
  readonly line: number;
  /** Missing cells are NULL. */
  readonly cells: (Cell | undefined)[];
  /** Whether each field of a CSV row is quoted. It is undefined if the row has no quote character. */
  readonly quoted?: readonly boolean[] | undefined;
}

export type Batches = AsyncGenerator<readonly Row[], void>;

export function textOf(cell: Cell | undefined): string {
  return typeof cell === 'string' ? cell : (cell?.text ?? '');
}

/** Returns whether a cell is in a person's notation, which may have thousands separators or a word for a missing value. */
export function isFreeText(cell: NonNullable<Cell>): boolean {
  return typeof cell === 'string' || cell.kind === 'text';
}

/** Quotes a value for a message. It is shortened, and control characters are escaped. */
export function quoteForMessage(text: string): string {
  const quoted = JSON.stringify(text.length > 60 ? `${text.slice(0, 60)}…` : text);
  return quoted.replace(/[\x7f-\x9f]/g, (control) => `\\u00${control.charCodeAt(0).toString(16)}`);
}

/** Counts the line ends from `from` up to `to`. */
export function countLines(text: string, from = 0, to = text.length, lineEnd = '\n'): number {
  const part = text.slice(from, to);
  let count = 0;
  for (let at = part.indexOf(lineEnd); at >= 0; at = part.indexOf(lineEnd, at + 1)) count++;
  return count;
}

export function findColumnByName<Column extends { readonly name: string }>(
  columns: readonly Column[],
  name: string,
): Column | undefined {
  return columns.find((column) => column.name.toLowerCase() === name.toLowerCase());
}

export function newReadContext(
  { name, file, existing }: ImportInputFile & Partial<Pick<ReadContext, 'existing'>>,
  settings: Settings,
): ReadContext {
  return { name, file, settings, existing, notes: new Set(), detected: {}, names: [], share: 0 };
}
