/**
 * Collects the rows that one transaction wrote to a new table, in write order. The binlog needs this because it would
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

/** Returns undefined if key order equals write order, or if the rows are too large. */
export function writtenRows(transaction: Transaction, table: TableInfo): readonly WrittenRow[] | undefined {
  const rows: WrittenRow[] = [];
  let bytes = 0;
  let isByKey = true;
  let last: StatementOrder = 0;
  for (const [key, { value, order = 0 }] of transaction.writes?.(recordRange(table.id)) ?? []) {
    isByKey &&= order > last && value !== null;
    last = order;
    bytes += ROW_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
    if (bytes > MAX_WRITTEN_ROWS_BYTES) return undefined;
    rows.push({ order, key, value: value ?? undefined });
  }
  for (const [key, { value }] of transaction.writes?.(binlogMetadataRangeOf(transaction.startTs)) ?? []) {
    const note = value === null ? undefined : decodeBinlogMetadata(key, value);
    if (note?.kind !== 'image') continue;
    isByKey = false;
    bytes += ROW_OVERHEAD_BYTES + note.key.length + (note.value?.length ?? 0);
    if (bytes > MAX_WRITTEN_ROWS_BYTES) return undefined;
    rows.push({ order: metadataPositionOfKey(key)?.order ?? 0, key: note.key, value: note.value });
  }
  return isByKey ? undefined : rows;
}
