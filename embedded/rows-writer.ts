/** A ResultWriter that converts a statement's result rows to JavaScript objects. */

import type { Batch, TimeZone } from '../engine/index.ts';
import type { OkResult, ResultColumn, ResultWriter } from '../sql/index.ts';
import type { Result } from './api.ts';
import { type ToValue, valueFunction } from './values.ts';

export class RowsWriter implements ResultWriter {
  readonly #zone: TimeZone;
  #names: readonly string[] = [];
  #values: readonly ToValue[] = [];
  #rows: Record<string, unknown>[] = [];
  #ok: OkResult | undefined;

  constructor(zone: TimeZone) {
    this.#zone = zone;
  }

  ok(result: OkResult): void {
    this.#ok = result;
  }

  columns(columns: readonly ResultColumn[]): void {
    this.#names = columns.map(({ name }) => name);
    this.#values = columns.map(({ type }) => valueFunction(type, this.#zone));
    this.#rows = [];
  }

  rows(batch: Batch): void {
    const names = this.#names;
    for (let row = 0; row < batch.length; row++) {
      const object: Record<string, unknown> = {};
      for (let i = 0; i < names.length; i++) {
        const value = batch.columns[i]?.values[row] ?? null;
        set(object, names[i] as string, value === null ? null : this.#values[i]?.(value));
      }
      this.#rows.push(object);
    }
  }

  end(): void {}

  result<Row>(): Result<Row> {
    const { affectedRows = 0, lastInsertId = 0 } = this.#ok ?? {};
    return { rows: this.#rows as Row[], affectedRows, insertId: lastInsertId };
  }
}

/** Sets a property, even if the column is named `__proto__`. */
function set(object: Record<string, unknown>, name: string, value: unknown): void {
  if (name !== '__proto__') object[name] = value;
  else Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true });
}
