/**
 * Cleans up after a process that crashed during a blocking ALTER TABLE. A crash can leave an index that writers
 * maintain but that was never backfilled, or a new copy of the table that never replaced the original. A running ALTER
 * TABLE holds an exclusive lock on the table (`Catalog.withExclusiveTableLocks`). So once the cleanup has that lock, any such index
 * or copy must be abandoned.
 */

import { type KeyRange, PeriodicTask, reportIfBug, type TableId, type Timers } from '../../../base/index.ts';
import { type TableInfo, tableRange } from '../../../engine/index.ts';
import type { TableWait } from '../../coordination/locks/metadata-locks.ts';
import { SchemaLeaseError } from '../../coordination/membership/registration.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { unfinishedCopyKey, unfinishedTableCopiesRange } from '../../metadata/meta-keys.ts';
import { scanLatest } from '../../metadata/range-scans.ts';
import type { Catalog, SchemaEdit } from './catalog.ts';
import { destroyImmediately } from './discarded-ranges.ts';
import { tablesOf } from './versions/databases.ts';
import { SchemaIndex } from './versions/schema-index.ts';

const CLEANUP_INTERVAL_MS = 60_000;
/** If the table's lock is not available within this time, it is retried in the next round. */
const LOCK_WAIT_MS = 1_000;

interface TableCopyJson {
  /** The id of the shadow table. */
  readonly id: TableId;
  /** The id of the source table. */
  readonly of: number;
}

/**
 * Registers shadow tables before their first row is written. `place` takes an id for each. The ids are valid only once the
 * change has committed, because it is rerun if another one takes them first.
 */
export function beginTableCopies<Placed>(
  schema: SchemaEdit,
  of: number,
  place: (nextId: () => number) => Placed,
): { readonly placed: Placed; readonly ids: readonly number[] } {
  const ids: number[] = [];
  const placed = place(() => {
    const id = schema.reserveId() as TableId;
    schema.transaction.put(unfinishedCopyKey(id), encodeRecord<TableCopyJson>({ id, of }));
    ids.push(id);
    return id;
  });
  return { placed, ids };
}

/**
 * Unregisters those of the shadow tables that are still registered, and returns their ids. Both the change that publishes
 * a copy and the one that discards it call this, so only one of them gets the copy.
 */
async function endTableCopies({ transaction }: SchemaEdit, ids: readonly number[]): Promise<readonly number[]> {
  const records = await transaction.batchGet(ids.map(unfinishedCopyKey));
  for (const key of records.keys()) transaction.delete(key);
  return ids.filter((id) => records.has(unfinishedCopyKey(id)));
}

/** Unregisters the shadow tables that a change publishes. `ids` come from `beginTableCopies`. Throws SchemaLeaseError. */
export async function claimTableCopies(schema: SchemaEdit, ids: readonly number[]): Promise<void> {
  if ((await endTableCopies(schema, ids)).length < ids.length)
    throw new SchemaLeaseError('schema-changed', 'another gateway has discarded the rows of the new table');
}

const UNFINISHED_TABLES = new SchemaIndex(tablesOf, (table) => (hasUnfinishedIndex(table) ? [table.id] : []));

export class UnfinishedChanges {
  readonly #catalog: Catalog;
  readonly #cleanupTask: PeriodicTask;

  constructor(catalog: Catalog, timers: Timers) {
    this.#catalog = catalog;
    this.#cleanupTask = new PeriodicTask({ timers, intervalMs: CLEANUP_INTERVAL_MS, round: () => this.collect() });
  }

  start(): void {
    this.#cleanupTask.startNow();
  }

  /**
   * Runs `fill`, which makes copies that belong to no existing table. It registers them under `owner`, an id without a
   * table, whose lock shows that this process is alive. The copies that it has not claimed when it returns are discarded.
   */
  async withNewCopies<T>(wait: TableWait, fill: (owner: number) => Promise<T>): Promise<T> {
    const owner = await this.#catalog.changeSchema((schema) => schema.reserveId());
    return this.#catalog.withExclusiveTableLocks([owner], wait, async () => {
      try {
        return await fill(owner);
      } finally {
        // This is safe after a commit of unknown outcome, which ends the copies if it succeeds. If it fails, a later round
        // does it.
        await this.cleanUpTable(owner).catch(reportIfBug);
      }
    });
  }

  /** Cleans up after all interrupted changes, including imports. */
  async collect(): Promise<void> {
    await this.#catalog.hiddenTables.collect();
    const ids = new Set([
      ...Array.from(this.#catalog.snapshot().index(UNFINISHED_TABLES).keys(), Number),
      ...(await this.#copiedTableIds()),
    ]);
    for (const id of ids) {
      if (this.#cleanupTask.isClosed) return;
      await this.#catalog.withExclusiveTableLocks([id], { timeoutMs: LOCK_WAIT_MS }, () => this.cleanUpTable(id));
    }
  }

  /** Returns whether the table has leftovers. A running blocking change looks the same. */
  async needsCleanup(tableId: number): Promise<boolean> {
    const table = this.#catalog.snapshot().tableById(tableId);
    return (table !== undefined && hasUnfinishedIndex(table)) || (await this.#copiedTableIds()).includes(tableId);
  }

  /** Cleans up one table. The caller must hold it exclusively. */
  async cleanUpTable(tableId: number): Promise<void> {
    if (!(await this.needsCleanup(tableId))) return;
    const copies = (await this.#readUnfinishedCopies()).filter((copy) => copy.of === tableId);
    const ids = copies.map(({ id }) => id);
    await this.#catalog.changeSchema(async (schema) => {
      for (const id of await endTableCopies(schema, ids)) schema.discardRange(rangeOf(id));
      dropUnfinishedIndexes(schema, tableId);
    });
  }

  /**
   * Deletes the shadow tables of a change that has failed. `ids` come from `beginTableCopies`. If the commit that swaps them in
   * has begun, it may have succeeded or may still arrive. Deleting their records settles that, because the swap does so too.
   */
  async abandonCopies(ids: readonly number[], { mayBeSwapped }: { readonly mayBeSwapped: boolean }): Promise<void> {
    // Where it is safe, the rows go first, because the change may have failed on a full disk.
    const areDestroyed = !mayBeSwapped && (await destroyImmediately(this.#catalog.storage, ids.map(rangeOf)));
    await this.#catalog.changeSchema(async (schema) => {
      for (const id of await endTableCopies(schema, ids)) if (!areDestroyed) schema.discardRange(rangeOf(id));
    });
  }

  async #copiedTableIds(): Promise<readonly number[]> {
    return (await this.#readUnfinishedCopies()).map((copy) => copy.of);
  }

  async #readUnfinishedCopies(): Promise<readonly TableCopyJson[]> {
    return (await scanLatest(this.#catalog.storage, unfinishedTableCopiesRange)).map(({ value }) =>
      decodeRecord<TableCopyJson>(value),
    );
  }

  async close(): Promise<void> {
    this.#cleanupTask.close();
    await this.#cleanupTask.untilIdle();
  }
}

function rangeOf(id: number): KeyRange {
  return tableRange(id as TableId);
}

function hasUnfinishedIndex(table: TableInfo): boolean {
  return table.job === undefined && table.indexes.some(({ state }) => state !== 'public');
}

function dropUnfinishedIndexes(schema: SchemaEdit, tableId: number): void {
  const table = schema.snapshot.tableById(tableId);
  const database = table && schema.snapshot.databaseOf(table);
  if (table?.id !== tableId || database === undefined || !hasUnfinishedIndex(table)) return;
  schema.putTable(database.info, { ...table, indexes: table.indexes.filter(({ state }) => state === 'public') });
  for (const index of table.indexes) if (index.state !== 'public') schema.discardIndex(table, index);
}
