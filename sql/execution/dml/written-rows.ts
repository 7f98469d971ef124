/**
 * Collects the rows that a statement wrote to a new table, in write order. The binlog needs this because it would
 * otherwise log a new table's rows in key order.
 */

import type { Key } from '../../../base/index.ts';
import { recordRange, type TableInfo } from '../../../engine/index.ts';
import type { StatementOrder, Transaction } from '../../../tikv-lite/index.ts';
import {
  binlogMetadataRangeOf,
  decodeBinlogMetadata,
  metadataPositionOfKey,
} from '../../schema/catalog/binlog-records.ts';

export interface WrittenRow {
  readonly order: StatementOrder;
  readonly key: Key;
  /** Undefined if the row was deleted again. */
  readonly value: Uint8Array | undefined;
}

/** The size limit, because the rows are stored a second time with the DDL. Larger tables are logged in key order. */
const MAX_WRITTEN_ROWS_BYTES = 16 << 20;
const ROW_OVERHEAD_BYTES = 128;

export class WrittenRows {
  readonly #table: TableInfo;
  /** Undefined once the rows are too large. */
  #rows: WrittenRow[] | undefined = [];
  #bytes = 0;
  #isByKey = true;

  constructor(table: TableInfo) {
    this.#table = table;
  }

  /** Undefined if key order equals write order, or if the rows are too large. */
  get rows(): readonly WrittenRow[] | undefined {
    return this.#isByKey ? undefined : this.#rows;
  }

  /** Adds the writes of the next transaction. If there are several, each must only insert rows. */
  add(transaction: Transaction): void {
    if (this.#rows === undefined) return;
    const earlierRows = this.#rows.length;
    for (const [key, { value, order = 0 }] of transaction.writes?.(recordRange(this.#table.id)) ?? [])
      if (!this.#add({ order: earlierRows + order, key, value: value ?? undefined })) return;
    for (const [key, { value }] of transaction.writes?.(binlogMetadataRangeOf(transaction.startTs)) ?? []) {
      const note = value === null ? undefined : decodeBinlogMetadata(key, value);
      if (note?.kind !== 'image') continue;
      this.#isByKey = false;
      if (!this.#add({ order: metadataPositionOfKey(key)?.order ?? 0, key: note.key, value: note.value })) return;
    }
  }

  /** Returns false if the rows have become too large. */
  #add(row: WrittenRow): boolean {
    const last = this.#rows?.at(-1);
    this.#isByKey &&= row.value !== undefined && row.order > (last?.order ?? 0) && row.key > (last?.key ?? '');
    this.#bytes += ROW_OVERHEAD_BYTES + row.key.length + (row.value?.length ?? 0);
    if (this.#bytes > MAX_WRITTEN_ROWS_BYTES) this.#rows = undefined;
    return this.#rows?.push(row) !== undefined;
  }
}
