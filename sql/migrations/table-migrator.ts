/**
 * Runs the migrations that copy tables. It takes one table at a time, whenever an outdated one appears in the schema: when
 * a server starts, and after RESTORE or FLASHBACK. A table for which a statement waits is copied at once, beside that one.
 *
 * Every gateway of a cluster has a migrator. The locks of DDL give a table to one of them.
 */

import {
  type Env,
  type IndexId,
  type Logger,
  memoized,
  PeriodicTask,
  pause,
  reportIfBug,
  type TimerHandle,
  withResource,
  withTimeout,
} from '../../base/index.ts';
import { SqlError, sqlErrors, type TableInfo } from '../../engine/index.ts';
import { TransactionError } from '../../tikv-lite/index.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import type { DdlJob } from '../schema/catalog/ddl-job.ts';
import { JobOwnershipLostError, type JobRecorder } from '../schema/catalog/job-recorder.ts';
import type { TableMigrations } from '../schema/catalog/outdated-tables.ts';
import { tablesOf } from '../schema/catalog/versions/databases.ts';
import { SchemaIndex } from '../schema/catalog/versions/schema-index.ts';
import type { ClientSession } from '../session/dispatch/client-session.ts';
import { openInternalSession, resultOf } from '../session/dispatch/internal-session.ts';
import type { SqlSessionFactory } from '../session/dispatch/session-factory.ts';
import { transactionFailure } from '../session/state/transaction-errors.ts';
import { migrationsOf } from './migrations.ts';
import { rebuildTable, resumeRebuild, type TableRebuild } from './table-rebuild.ts';

const MAX_CONCURRENT_COPIES = 4;
const SLOT_POLL_MS = 25;
const RETRY_MS = 60_000;
const PROGRESS_LOG_MS = 10_000;
const SMALL_MIGRATION_MS = 5000;
const MAX_REPORTED_TABLES = 20;

const TABLES_TO_REPAIR = new SchemaIndex(tablesOf, (table) => (needsRepair(table) ? [0] : []));

export interface TableToRepair {
  readonly database: string;
  readonly table: string;
  /** The indexes that were unique or primary keys until they met duplicates. */
  readonly suspendedKeys: readonly string[];
  readonly hasLostPartitions: boolean;
}

export interface MigrationStatus {
  /** The number of tables that are not migrated yet. */
  readonly tablesLeft: number;
  /** The rows that the running copies of this server have written. */
  readonly rowsCopied: number;
  /** The error number of the last failed copy, while its table is left. */
  readonly errno?: number | undefined;
  /** The first 20 at most. */
  readonly tablesToRepair: readonly TableToRepair[];
}

export class TableMigrator implements TableMigrations {
  readonly #env: Env;
  readonly #catalog: Catalog;
  readonly #sessions: SqlSessionFactory;
  readonly #logger: Logger | undefined;
  /** The migrations that this server runs or waits for, by table id. */
  readonly #requests = new Map<number, Promise<void>>();
  /** The sessions of the copies, each with its current job. */
  readonly #copies = new Map<ClientSession, JobRecorder | undefined>();
  #slotsInUse = 0;
  #failure: { readonly tableId: number; readonly errno: number } | undefined;
  #retryTimer: TimerHandle | undefined;
  #round: Promise<void> | undefined;
  #isClosed = false;

  constructor(env: Env, catalog: Catalog, sessions: SqlSessionFactory, logger: Logger | undefined) {
    this.#env = env;
    this.#catalog = catalog;
    this.#sessions = sessions;
    this.#logger = logger;
    catalog.outdated.migrations = this;
  }

  start(): void {
    this.#catalog.listeners.add(({ added, removed }) => {
      // A failed copy also changes the definition, and must not make the gateways retry at once.
      const isNew = ({ id }: TableInfo): boolean => !removed.some(({ info }) => info.id === id);
      if (added.some(({ info }) => info.oldFormat !== undefined && isNew(info))) this.#wake();
    });
    if (this.#catalog.outdated.tables.size > 0) this.#wake();
  }

  /**
   * Waits until no table is left, but only for a few seconds. Clients of a small database then never meet a migration,
   * which like any table copy fails the transactions that span it.
   */
  async waitIfSmall(): Promise<void> {
    if (this.#round !== undefined) await withTimeout(this.#env.timers, SMALL_MIGRATION_MS, this.#round);
  }

  get status(): MigrationStatus {
    const { tables } = this.#catalog.outdated;
    const toRepair = this.#catalog.snapshot().index(TABLES_TO_REPAIR).get(0) ?? [];
    return {
      tablesLeft: tables.size,
      rowsCopied: [...this.#copies.values()].reduce((sum, recorder) => sum + (recorder?.job?.rowCount ?? 0), 0),
      errno: this.#failure && tables.has(this.#failure.tableId) ? this.#failure.errno : undefined,
      tablesToRepair: toRepair.slice(0, MAX_REPORTED_TABLES).map(({ database, info }) => repairOf(database, info)),
    };
  }

  async migrate(tableId: number, withDuplicates?: IndexId): Promise<void> {
    if (withDuplicates !== undefined) return this.#migrateInTurn(tableId, withDuplicates);
    return memoized(this.#requests, tableId, () =>
      this.#migrateInTurn(tableId).finally(() => this.#requests.delete(tableId)),
    );
  }

  /** Continues the copy of a server that has stopped. Rejects with SqlError. */
  resume(job: DdlJob): Promise<void> {
    return this.#copy(job.tableId, (rebuild) => resumeRebuild(rebuild, job));
  }

  /** A running copy keeps its progress, so that another server or the next start can resume it. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#catalog.isClosing = true;
    this.#retryTimer?.cancel();
    for (const session of this.#copies.keys()) session.kill('connection');
    await Promise.allSettled([this.#round, ...this.#requests.values()]);
  }

  #wake(): void {
    if (this.#isClosed || this.#round !== undefined) return;
    this.#retryTimer?.cancel();
    this.#round = this.#migrateAll().finally(() => {
      this.#round = undefined;
      if (!this.#isClosed && this.#catalog.outdated.tables.size > 0)
        this.#retryTimer = this.#env.timers.after(RETRY_MS, () => this.#wake());
    });
  }

  /** Tries each table once, including those that appear meanwhile. */
  async #migrateAll(): Promise<void> {
    const { tables } = this.#catalog.outdated;
    const tried = new Set<number>();
    const progress = new PeriodicTask({
      timers: this.#env.timers,
      intervalMs: PROGRESS_LOG_MS,
      round: async () => {
        const { tablesLeft, rowsCopied } = this.status;
        this.#logger?.warn({ tablesLeft, rowsCopied }, 'still migrating tables of an earlier release');
      },
    });
    // The default log level shows only warnings.
    this.#logger?.warn({ tables: tables.size }, 'migrating tables of an earlier release; writes to them wait');
    progress.start();
    // The iterator of a Map also visits the entries that are added later.
    for (const id of tables.keys()) {
      if (this.#isClosed) break;
      if (tried.has(id)) continue;
      tried.add(id);
      await this.migrate(id).catch(reportIfBug);
    }
    progress.close();
    if (tables.size === 0) this.#logger?.warn('all tables are migrated');
  }

  async #migrateInTurn(tableId: number, withDuplicates?: IndexId): Promise<void> {
    const stopIfClosed = (): void => {
      if (this.#isClosed) throw sqlErrors.queryInterrupted();
    };
    for (;;) {
      stopIfClosed();
      const table = this.#catalog.snapshot().tableById(tableId);
      if (table === undefined) return;
      if (table.job !== undefined || this.#slotsInUse >= MAX_CONCURRENT_COPIES) {
        await pause(this.#env.timers, SLOT_POLL_MS);
        continue;
      }
      const keys = table.indexes.filter(({ id }) => id === withDuplicates).map(({ name }) => `${table.name}.${name}`);
      this.#slotsInUse++;
      try {
        await this.#copy(tableId, (rebuild) => rebuildTable(rebuild, keys));
      } finally {
        this.#slotsInUse--;
      }
      // Otherwise, another gateway has taken the job over.
      if (!this.#catalog.outdated.tables.has(tableId)) return;
    }
  }

  async #copy(tableId: number, run: (rebuild: TableRebuild) => Promise<TableInfo | undefined>): Promise<void> {
    const schema = this.#catalog.snapshot();
    const before = schema.tableById(tableId);
    if (before === undefined) return;
    const database = schema.databaseOf(before)?.info.name ?? '';
    const fields = { table: `${database}.${before.name}`, migrations: migrationsOf(before) };
    await withResource(openInternalSession(this.#sessions), async (client) => {
      this.#copies.set(client, undefined);
      try {
        if (this.#isClosed) throw sqlErrors.queryInterrupted();
        await resultOf(client, "SET time_zone = '+00:00', lock_wait_timeout = 31536000");
        const after = await run({
          session: client.session,
          tableId,
          onAttempt: (job) => this.#copies.set(client, job),
        });
        if (after === undefined) return;
        this.#logger?.info({ ...fields, rows: this.#copies.get(client)?.job?.rowCount }, 'migrated a table');
        if (needsRepair(after))
          this.#logger?.warn(
            repairOf(database, after),
            'a migrated table has all its rows, but needs a repair; see health',
          );
      } catch (cause) {
        if (cause instanceof JobOwnershipLostError) return;
        const error = cause instanceof TransactionError ? transactionFailure(cause, false).error : cause;
        if (this.#isClosed || !(error instanceof SqlError)) throw error;
        this.#failure = { tableId, errno: error.errno };
        // The message may quote data.
        this.#logger?.warn({ ...fields, errno: error.errno }, 'failed to migrate a table; will retry');
        throw error;
      } finally {
        this.#copies.delete(client);
      }
    });
  }
}

function needsRepair({ indexes, hasLostPartitions }: TableInfo): boolean {
  return hasLostPartitions === true || indexes.some(({ suspended }) => suspended !== undefined);
}

function repairOf(database: string, { name, indexes, hasLostPartitions }: TableInfo): TableToRepair {
  const suspendedKeys = indexes.filter(({ suspended }) => suspended !== undefined).map((index) => index.name);
  return { database, table: name, suspendedKeys, hasLostPartitions: hasLostPartitions === true };
}
