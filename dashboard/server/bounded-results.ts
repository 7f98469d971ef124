/** Collects the results of the console's statements as text, up to fixed limits. */

import { detachString } from '../../base/index.ts';
import { type Batch, type Datum, type FieldType, valueFormatterOf } from '../../engine/index.ts';
import type { OkResult, ResultColumn, ResultWriter } from '../../sql/index.ts';
import type { ResultSet } from '../reports/api.ts';

export const MAX_RESULT_ROWS = 1000;
const MAX_RESULTS = 20;
const MAX_VALUE_CHARACTERS = 4096;
/** The limit for all values of one request. An empty value counts as one character. */
const MAX_TOTAL_CHARACTERS = 2 << 20;

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

function formatter(type: FieldType): (value: NonNullable<Datum>) => string {
  const text = valueFormatterOf(type);
  return (value) => {
    const isBinary = value instanceof Uint8Array && type.vector === undefined && type.charset.name === 'binary';
    const shown = isBinary ? `0x${Buffer.from(value.subarray(0, MAX_VALUE_CHARACTERS)).toString('hex')}` : text(value);
    return shown.length > MAX_VALUE_CHARACTERS ? `${detachString(shown.slice(0, MAX_VALUE_CHARACTERS))}…` : shown;
  };
}

/** Rows beyond the limits are discarded. The statement still runs to its end, so its effects are complete. */
export class BoundedResults implements ResultWriter {
  readonly results: ResultSet[] = [];
  omittedResults = 0;
  #current: (Mutable<ResultSet> & { rows: (string | null)[][] }) | undefined;
  #formatters: readonly ReturnType<typeof formatter>[] = [];
  #totalCharacters = 0;

  ok({ affectedRows, warnings }: OkResult): void {
    this.#add({ columns: [], rows: [], affectedRows, warnings, isTruncated: false });
  }

  columns(columns: readonly ResultColumn[]): void {
    const described = columns.map(({ name, type }) => ({
      name,
      isNumber: ['int', 'real', 'decimal'].includes(type.class),
    }));
    this.#formatters = columns.map(({ type }) => formatter(type));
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
