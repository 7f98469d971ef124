/** Converts stored rows to the JavaScript objects of the change stream. */

import type { Key } from '../base/index.ts';
import { isReplicated } from '../binlog/index.ts';
import { handleOfRecordKey, RowDecoder, type TableInfo, type TimeZone } from '../engine/index.ts';
import { type JsValueConverter, jsValueConverter } from './values.ts';

/** Caches readers by TableInfo, which is a new object after every schema change. */
const readers = new WeakMap<TableInfo, RowReader>();

export function readerOf(table: TableInfo, zone: TimeZone): RowReader {
  let reader = readers.get(table);
  if (reader === undefined || reader.zone !== zone) {
    reader = new RowReader(table, zone);
    readers.set(table, reader);
  }
  return reader;
}

class RowReader {
  readonly zone: TimeZone;
  readonly #decoder: RowDecoder;
  readonly #columns: readonly { readonly name: string; readonly toValue: JsValueConverter }[];

  constructor(table: TableInfo, zone: TimeZone) {
    this.zone = zone;
    const columns = table.columns.filter(isReplicated);
    this.#decoder = new RowDecoder(table, columns);
    this.#columns = columns.map(({ name, type }) => ({ name, toValue: jsValueConverter(type, zone) }));
  }

  read(key: Key, row: Uint8Array): Record<string, unknown> {
    const values = this.#decoder.decode(handleOfRecordKey(key), row, this.zone);
    return Object.fromEntries(
      this.#columns.map(({ name, toValue }, i) => {
        const value = values[i] ?? null;
        return [name, value === null ? null : toValue(value)];
      }),
    );
  }
}
