/** The tables that still have keys of an earlier release (`old-table-formats.ts`), and the wait for their migration. */

import type { Clock } from '../../../base/index.ts';
import { type IndexId, pause, type Timers } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { LockWaitOptions } from '../../coordination/locks/server-locks.ts';
import type { ChangedObjects, InDatabase } from './versions/databases.ts';

const POLL_MS = 25;

export interface TableMigrations {
  /**
   * Migrates the table ahead of the others. With `withDuplicates`, it also copies a current table, so that this key accepts
   * replicated duplicates. Rejects with SqlError.
   */
  migrate(tableId: number, withDuplicates?: IndexId): Promise<void>;
}

export class OutdatedTables {
  /** It is set before any statement runs. */
  migrations: TableMigrations | undefined;
  readonly #tables = new Map<number, InDatabase<TableInfo>>();
  readonly #clock: Clock;
  readonly #timers: Timers;

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** The tables of the latest schema, by id. */
  get tables(): ReadonlyMap<number, InDatabase<TableInfo>> {
    return this.#tables;
  }

  follow({ removed, added }: ChangedObjects<TableInfo>): void {
    for (const { info } of removed) this.#tables.delete(info.id);
    for (const table of added) if (table.info.oldFormat !== undefined) this.#tables.set(table.info.id, table);
  }

  /**
   * Returns undefined if none of the tables is outdated. The caller must hold no lock on them, and they have other ids
   * after the wait. Rejects with error 1205, or with the error of the migration.
   */
  untilMigrated(tableIds: Iterable<number>, wait: LockWaitOptions): Promise<void> | undefined {
    const ids = [...tableIds].filter((id) => this.#tables.has(id));
    return ids.length === 0 ? undefined : this.#wait(ids, wait);
  }

  async #wait(ids: readonly number[], { timeoutMs, checkInterrupted, waitsFor }: LockWaitOptions): Promise<void> {
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    const failures: unknown[] = [];
    for (const id of ids) void this.migrations?.migrate(id).catch((error: unknown) => failures.push(error));
    waitsFor('Waiting for table migration');
    try {
      while (ids.some((id) => this.#tables.has(id))) {
        checkInterrupted?.();
        if (failures.length > 0) throw failures[0];
        if (this.#clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
        await pause(this.#timers, POLL_MS);
      }
    } finally {
      waitsFor(undefined);
    }
  }
}
