/** Collects the results of the console's statements as text, up to fixed limits. */

import { type Batch, type Datum, takeCodePoints } from '../../engine/index.ts';
import {
  type ClientSession,
  type OkResult,
  type ResultColumn,
  type ResultWriter,
  shellFormatterOf,
} from '../../sql/index.ts';
import type { ResultSet } from '../reports/api.ts';
import { cutText } from '../reports/lists.ts';

export const MAX_RESULT_ROWS = 1000;
const MAX_RESULTS = 20;
const MAX_VALUE_CHARACTERS = 4096;
/** The limit for all values of one request. An empty value counts as one character. */
const MAX_TOTAL_CHARACTERS = 2 << 20;

type ResultCharset = ReturnType<ClientSession['resultCharset']>;
type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

function formatter(column: ResultColumn, charset: ResultCharset): (value: NonNullable<Datum>) => string {
  const text = shellFormatterOf(column, charset);
  // A value is shortened first, because it may have a gigabyte. One more character remains, so that the cut is marked.
  const startOf = (value: NonNullable<Datum>): NonNullable<Datum> => {
    if (column.type.class === 'string') return takeCodePoints(value as string, MAX_VALUE_CHARACTERS + 1);
    const isBytes = value instanceof Uint8Array && column.type.class === 'bytes' && column.type.vector === undefined;
    return isBytes ? value.subarray(0, MAX_VALUE_CHARACTERS) : value;
  };
  return (value) => cutText(text(startOf(value)), MAX_VALUE_CHARACTERS);
}

/** Rows beyond the limits are discarded. The statement still runs to its end, so its effects are complete. */
export class BoundedResults implements ResultWriter {
  readonly results: ResultSet[] = [];
  omittedResults = 0;
  #current: (Mutable<ResultSet> & { rows: (string | null)[][] }) | undefined;
  #formatters: readonly ReturnType<typeof formatter>[] = [];
  #totalCharacters = 0;
  readonly #charset: () => ResultCharset;

  constructor(charset: () => ResultCharset) {
    this.#charset = charset;
  }

  ok({ affectedRows, warnings }: OkResult): void {
    this.#add({ columns: [], rows: [], affectedRows, warnings, isTruncated: false });
  }

  columns(columns: readonly ResultColumn[]): void {
    const described = columns.map(({ name, type }) => ({
      name,
      isNumber: ['int', 'real', 'decimal'].includes(type.class),
    }));
    this.#formatters = columns.map((column) => formatter(column, this.#charset()));
    this.#current = { columns: described, rows: [], affectedRows: 0, warnings: 0, isTruncated: false };
  }

  rows(batch: Batch): void {
    const result = this.#current;
    for (let row = 0; result !== undefined && row < batch.length; row++) {
      result.isTruncated = result.rows.length >= MAX_RESULT_ROWS || this.#totalCharacters >= MAX_TOTAL_CHARACTERS;
      if (result.isTruncated) return;
      const values = this.#formatters.map((format, at) => {
        const value = batch.columns[at]?.values[row] ?? null;
        return value === null ? null : format(value);
      });
      for (const value of values) this.#totalCharacters += 1 + (value?.length ?? 0);
      result.rows.push(values);
    }
  }

  /** A result that ends with an error instead is never shown. */
  end(warnings: number): void {
    if (this.#current !== undefined) this.#add({ ...this.#current, warnings });
    this.#current = undefined;
  }

  /** The last result is always kept, because it is usually the one that a script is run for. */
  #add(result: ResultSet): void {
    if (this.results.length >= MAX_RESULTS) {
      this.results.pop();
      this.omittedResults++;
    }
    this.results.push(result);
  }
}
