/** A ResultWriter that converts a statement's result rows to JavaScript objects or arrays. */

import { type Batch, declaredName, type TimeZone } from '../engine/index.ts';
import type { OkResult, ResultColumn, ResultWriter } from '../sql/index.ts';
import type { Field, Result, ResultSet } from './api.ts';
import { type JsValueConverter, jsValueConverter } from './values.ts';

export class RowsWriter implements ResultWriter {
  readonly #zone: () => TimeZone;
  readonly #rowMode: 'object' | 'array';
  #fields: readonly Field[] = [];
  #valueConverters: readonly JsValueConverter[] = [];
  #rows: unknown[] = [];
  readonly #resultSets: ResultSet<unknown>[] = [];
  #ok: OkResult | undefined;

  constructor(zone: () => TimeZone, rowMode: 'object' | 'array') {
    this.#zone = zone;
    this.#rowMode = rowMode;
  }

  ok(result: OkResult): void {
    this.#ok = result;
  }

  columns(columns: readonly ResultColumn[]): void {
    this.#fields = columns.map(fieldOf);
    const zone = this.#zone();
    this.#valueConverters = columns.map(({ type }) => jsValueConverter(type, zone));
    this.#rows = [];
    this.#resultSets.push({ rows: this.#rows, fields: this.#fields });
  }

  rows(batch: Batch): void {
    for (let row = 0; row < batch.length; row++) {
      this.#rows.push(this.#rowMode === 'array' ? this.#arrayAt(batch, row) : this.#objectAt(batch, row));
    }
  }

  #arrayAt(batch: Batch, row: number): unknown[] {
    return this.#fields.map((_, column) => this.#valueAt(batch, row, column));
  }

  #objectAt(batch: Batch, row: number): Record<string, unknown> {
    const fields = this.#fields;
    const object: Record<string, unknown> = {};
    for (let i = 0; i < fields.length; i++)
      setOwnProperty(object, (fields[i] as Field).name, this.#valueAt(batch, row, i));
    return object;
  }

  #valueAt(batch: Batch, row: number, column: number): unknown {
    const value = batch.columns[column]?.values[row] ?? null;
    return value === null ? null : this.#valueConverters[column]?.(value);
  }

  end(_warnings: number, _moreResults: boolean, written?: OkResult): void {
    if (written !== undefined) this.ok(written);
  }

  result<Row>(): Result<Row> {
    const { affectedRows = 0, lastInsertId = 0 } = this.#ok ?? {};
    const result = { rows: this.#rows as Row[], fields: this.#fields, affectedRows, insertId: lastInsertId };
    return this.#resultSets.length > 1 ? { ...result, resultSets: this.#resultSets as ResultSet<Row>[] } : result;
  }
}

export function fieldOf({ name, table, type }: Pick<ResultColumn, 'name' | 'table' | 'type'>): Field {
  return { name, table, type: declaredName(type), nullable: type.nullable };
}

/** Sets a property, even if the column is named `__proto__`. */
function setOwnProperty(object: Record<string, unknown>, name: string, value: unknown): void {
  if (name !== '__proto__') object[name] = value;
  else Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true });
}
