/**
 * Deletes the state of the tables and events that a schema change removes. A table is also removed when it gets another
 * id, as in TRUNCATE or a copying ALTER TABLE. An object that the same change puts back keeps its state.
 *
 * Rows and statistics outlive the change, because older snapshots read them. `discarded-ranges.ts` and the statistics
 * manager delete them later.
 */

import type { Key } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { counterKeys, idAllocatorKeys } from '../../coordination/ids/stored-counter.ts';
import { eventLastDueKey, eventLeaseKey } from '../../metadata/meta-keys.ts';

export class RemovedObjects {
  /** The removed tables, by the key of their counter. */
  readonly #tables = new Map<Key, TableInfo>();
  readonly #eventIds = new Set<number>();

  removeTable(table: TableInfo): void {
    if (table.view === undefined) this.#tables.set(counterKeys(table).rowId, table);
  }

  keepTable(table: TableInfo): void {
    this.#tables.delete(counterKeys(table).rowId);
  }

  removeEvent(id: number): void {
    this.#eventIds.add(id);
  }

  keepEvent(id: number): void {
    this.#eventIds.delete(id);
  }

  /** Must be called after the last edit, because edits read the counters that they carry over. */
  deleteStoredState(transaction: Transaction): void {
    for (const key of [...this.#tables.values()].flatMap(idAllocatorKeys)) transaction.delete(key);
    for (const id of this.#eventIds)
      for (const key of [eventLastDueKey(id), eventLeaseKey(id)]) transaction.delete(key);
  }
}
