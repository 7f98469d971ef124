/**
 * Deletes the state of the tables and events that a schema change removes. A table is also removed when it gets another
 * id or database, as in TRUNCATE, a copying ALTER TABLE or a RENAME. An object that the same change puts back keeps its state.
 *
 * Rows and statistics outlive the change, because older snapshots read them. `discarded-ranges.ts` and the statistics
 * manager delete them later.
 */

import type { Key } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import type { IdAllocator } from './id-allocator.ts';
import { eventLastDueKey, eventLeaseKey, idAllocatorKeys, tableKey } from './meta-keys.ts';

export class RemovedObjects {
  /** The removed tables, by the key of their definition. */
  readonly #tables = new Map<Key, TableInfo>();
  readonly #eventIds = new Set<number>();

  removeTable(table: TableInfo): void {
    if (table.view === undefined) this.#tables.set(tableKey(table.databaseId, table.id), table);
  }

  keepTable({ databaseId, id }: TableInfo): void {
    this.#tables.delete(tableKey(databaseId, id));
  }

  removeEvent(id: number): void {
    this.#eventIds.add(id);
  }

  keepEvent(id: number): void {
    this.#eventIds.delete(id);
  }

  /** Must be called after the last edit, because edits read the counters that they carry over. */
  deleteStoredState(transaction: Transaction): void {
    for (const key of this.#counterKeys()) transaction.delete(key);
    for (const id of this.#eventIds)
      for (const key of [eventLastDueKey(id), eventLeaseKey(id)]) transaction.delete(key);
  }

  /** Must be called after the commit. */
  dropCachedState(ids: IdAllocator): void {
    for (const key of this.#counterKeys()) ids.dropCachedRange(key);
  }

  #counterKeys(): readonly Key[] {
    return [...this.#tables.values()].flatMap(idAllocatorKeys);
  }
}
