/**
 * The rows of a table that one transaction has filled, in the order in which it wrote them: for the binlog, which reads a new table
 * by its key otherwise.
 */

import type { Key } from '../../base/index.ts';
import { recordRange, type TableInfo } from '../../engine/index.ts';
import type { StatementOrder, Transaction } from '../../tikv-lite/index.ts';
import { binlogNotesOf, decodeBinlogNote, placeOfBinlogNote } from '../catalog/binlog-records.ts';

export interface WrittenRow {
  readonly order: StatementOrder;
  readonly key: Key;
  /** Undefined: it went again. */
  readonly value: Uint8Array | undefined;
}

/** They are written once more, with the definition. Larger tables come by their key. */
const MAX_BYTES = 16 << 20;
const ROW_BYTES = 128;

/** Undefined where the key tells the same, or for too many. */
export function writtenRows(transaction: Transaction, table: TableInfo): readonly WrittenRow[] | undefined {
  const rows: WrittenRow[] = [];
  let bytes = 0;
  let isByKey = true;
  let last: StatementOrder = 0;
  for (const [key, { value, order = 0 }] of transaction.writes?.(recordRange(table.id)) ?? []) {
    isByKey &&= order > last && value !== null;
    last = order;
    bytes += ROW_BYTES + key.length + (value?.length ?? 0);
    if (bytes > MAX_BYTES) return undefined;
    rows.push({ order, key, value: value ?? undefined });
  }
  for (const [key, { value }] of transaction.writes?.(binlogNotesOf(transaction.startTs)) ?? []) {
    const note = value === null ? undefined : decodeBinlogNote(key, value);
    if (note?.kind !== 'image') continue;
    isByKey = false;
    bytes += ROW_BYTES + note.key.length + (note.value?.length ?? 0);
    if (bytes > MAX_BYTES) return undefined;
    rows.push({ order: placeOfBinlogNote(key)?.order ?? 0, key: note.key, value: note.value });
  }
  return isByKey ? undefined : rows;
}
