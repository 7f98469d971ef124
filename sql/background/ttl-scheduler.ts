/**
 * Schedules row expiry (TTL). Every gateway runs a scheduler. A table's job belongs to the gateway that holds its
 * lease (`job-lease.ts`). Another gateway takes it over at its saved position when that has ended. A gateway works
 * on its jobs in turn, each for a short time slice, so that a large table does not delay the others.
 */

import { type Logger, PeriodicTask, pause, reportIfBug, Task } from '../../base/index.ts';
import { SqlError, stableTableId, type TableInfo } from '../../engine/index.ts';
import { isSameLease } from '../coordination/membership/job-lease.ts';
import { inTransaction } from '../metadata/metadata-transaction.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../schema/catalog/catalog-snapshot.ts';
import { isActive, isFractional, ttlOf } from '../schema/catalog/table-ttl.ts';
import { changedObjects, tablesOf } from '../schema/catalog/versions/databases.ts';
import type { ClientSession } from '../session/dispatch/client-session.ts';
import { openInternalSession } from '../session/dispatch/internal-session.ts';
import type { SqlSessionFactory } from '../session/dispatch/session-factory.ts';
import { readChannels } from '../session/replication/channels/channel-records.ts';
import { ReplicationFilter } from '../session/replication/channels/replication-filter.ts';
import type { CommonServices, ServerContext } from '../session/state/server-context.ts';
import { timeZoneOf } from '../session/variables/time-zone.ts';
import { isInTtlWindow } from '../session/variables/ttl-settings.ts';
import { requireVariable } from '../session/variables/variable-definition.ts';
import { RESTORE_LOCK } from '../statement/backups.ts';
import { deleteTtlStatus, putTtlJob, readTtlStatus, readTtlStatuses, type TtlJob } from './ttl-records.ts';
import { type ExpiringTable, expiringTable, jobMatchesTable, type RowBatch, TtlWorker } from './ttl-worker.ts';

const POLL_MS = 1000;
/** The progress of a job is saved after each slice. */
const JOB_TIME_SLICE_MS = 1000;
/** How soon a gateway looks again at a job that another one runs, that has failed, or that is paused. */
const RETRY_MS = 5000;
/** After so many consecutive lock conflicts, a job skips locked rows until a DELETE succeeds. The next job finds them again. */
const DELETE_ATTEMPTS = 3;
/** A lock wait timeout and a deadlock. */
const LOCK_CONFLICTS: ReadonlySet<number> = new Set([1205, 1213]);

/** Returns why the variables of this server forbid row expiry at the moment, or undefined if they allow it. */
function pauseReasonFromVariables({
  globals,
  env,
  settings,
}: Pick<ServerContext, 'globals' | 'env' | 'settings'>): string | undefined {
  if (!settings.areCurrent(0)) return 'the schema lease has expired';
  if (globals.number('tidb_ttl_job_enable') === 0) return 'tidb_ttl_job_enable is OFF';
  if (globals.number('read_only') === 1 || globals.number('super_read_only') === 1) return 'the server is read-only';
  return isInTtlWindow(globals, env.clock.nowMs()) ? undefined : 'outside the schedule window';
}

/** Returns a function that gives the reason why a table's rows do not expire at the moment, or undefined if they may. */
export async function readTtlPauses(
  server: CommonServices & Pick<ServerContext, 'settings' | 'userLocks'>,
  schema: CatalogSnapshot,
): Promise<(database: string, table: string) => string | undefined> {
  const reason = pauseReasonFromVariables(server);
  if (reason !== undefined) return () => reason;
  // A source's binlog, like the one that a restore replays, already contains the deletes of expired rows.
  const holder = await server.userLocks.holder(RESTORE_LOCK.name);
  if (holder === RESTORE_LOCK.connectionId) return () => 'a RESTORE is running';
  const { storage } = server;
  const channels = await readChannels(storage.snapshot(await storage.currentTs()));
  const filters = channels.map(({ channel }) => ({
    name: channel.name,
    filter: new ReplicationFilter(channel.filter),
  }));
  return (database, table) => {
    const found = filters.find(({ filter }) => filter.includesLocalTable(database, table));
    if (found !== undefined) return `the table is replicated by channel '${found.name}'`;
    return schema.isReadOnly(database) ? 'the database is read-only' : undefined;
  };
}

/** What this gateway remembers about a table, so that it reads the table's status only when a job may be due. */
interface TrackedTable {
  readonly table: ExpiringTable;
  nextCheckMs: number;
  failures: number;
  /** The last batch that could not be deleted. The job goes through it again, one row at a time. */
  failedBatch?: { readonly jobId: string; readonly end: string };
}

function isInFailedBatch({ failedBatch }: TrackedTable, job: TtlJob): boolean {
  return failedBatch?.jobId === job.id && job.position < failedBatch.end;
}

export class TtlScheduler {
  /** The totals of this process, for metrics. */
  readonly rows = { scanned: 0, deleted: 0, failed: 0 };
  readonly #server: ServerContext;
  readonly #catalog: Catalog;
  readonly #sessions: SqlSessionFactory;
  readonly #logger: Logger | undefined;
  readonly #pollTask: PeriodicTask;
  /** The schema that `#trackedTables` was built from. */
  #schema: CatalogSnapshot | undefined;
  /** The tables with an enabled TTL, by identity. */
  readonly #trackedTables = new Map<number, TrackedTable>();
  /** True if a table has left `#trackedTables`, so that its status record may be obsolete. */
  #hasUntrackedTables = false;
  #runningExpiryPass: Promise<void> | undefined;
  #session: ClientSession | undefined;
  #nextDeleteMs = 0;
  #lastPollMs = 0;

  constructor(server: ServerContext, catalog: Catalog, sessions: SqlSessionFactory, logger?: Logger) {
    this.#server = server;
    this.#catalog = catalog;
    this.#sessions = sessions;
    this.#logger = logger;
    this.#pollTask = new PeriodicTask({
      timers: server.env.timers,
      intervalMs: POLL_MS,
      round: () => this.poll(),
      failed: (err) => logger?.warn({ err }, 'failed to schedule row expiry jobs; will retry'),
    });
  }

  start(): void {
    this.#pollTask.start();
  }

  /** Stops the scheduler. A running job keeps its progress, so that another gateway or the next start resumes it. */
  async close(): Promise<void> {
    this.#pollTask.close();
    this.#session?.kill('query');
    await this.#runningExpiryPass?.catch(reportIfBug);
  }

  /** Gives each table whose job is due or running one time slice. Returns undefined if there is nothing to do. */
  poll(): Promise<void> | undefined {
    if (this.#runningExpiryPass !== undefined) return this.#runningExpiryPass;
    const due = this.#dueTables();
    if (due.length === 0 && !this.#hasUntrackedTables) return undefined;
    this.#runningExpiryPass = this.#runExpiryPass(due).finally(() => {
      this.#runningExpiryPass = undefined;
    });
    return this.#runningExpiryPass;
  }

  get #nowMs(): number {
    return this.#server.env.clock.nowMs();
  }

  #dueTables(): readonly TrackedTable[] {
    this.#refreshTrackedTables();
    if (this.#trackedTables.size === 0 || pauseReasonFromVariables(this.#server) !== undefined) return [];
    const nowMs = this.#nowMs;
    // After the clock was set back, the planned times are too late.
    if (nowMs < this.#lastPollMs) for (const tracked of this.#trackedTables.values()) tracked.nextCheckMs = 0;
    this.#lastPollMs = nowMs;
    const schema = this.#catalog.snapshot();
    return [...this.#trackedTables.values()].filter(
      ({ table, nextCheckMs }) => nextCheckMs <= nowMs && !schema.isReadOnly(table.database),
    );
  }

  #refreshTrackedTables(): void {
    const schema = this.#catalog.snapshot();
    if (schema === this.#schema) return;
    const { removed, added } = changedObjects(tablesOf, this.#schema?.databases, schema.databases);
    this.#schema = schema;
    const before = removed.map(({ info }) => stableTableId(info)).filter((id) => this.#trackedTables.has(id));
    for (const identity of before) this.#trackedTables.delete(identity);
    for (const { database, info } of added) {
      this.#warnOfFractionalInterval(database, info);
      const table = expiringTable(database, info);
      if (table !== undefined) this.#trackedTables.set(stableTableId(info), { table, nextCheckMs: 0, failures: 0 });
    }
    if (before.some((identity) => !this.#trackedTables.has(identity))) this.#hasUntrackedTables = true;
  }

  #warnOfFractionalInterval(database: string, info: TableInfo): void {
    const ttl = ttlOf(info);
    if (ttl?.isEnabled !== true || !isFractional(ttl)) return;
    // An earlier version may have left a running job, which must be cancelled.
    this.#hasUntrackedTables = true;
    this.#logger?.warn(
      { table: `${database}.${info.name}`, interval: ttl.interval },
      'the TTL interval is not a whole number; no rows expire until ALTER TABLE sets another',
    );
  }

  async #runExpiryPass(due: readonly TrackedTable[]): Promise<void> {
    if (this.#hasUntrackedTables) await this.#cleanUpUntrackedTables();
    if (due.length === 0) return;
    const whyPaused = await readTtlPauses(this.#server, this.#catalog.snapshot());
    for (const tracked of due) {
      if (this.#mustStop()) return;
      if (whyPaused(tracked.table.database, tracked.table.info.name) !== undefined) {
        tracked.nextCheckMs = this.#nowMs + RETRY_MS;
        continue;
      }
      const session = openInternalSession(this.#sessions);
      this.#session = session;
      try {
        await this.#processTable(tracked, new TtlWorker(this.#catalog, session, tracked.table));
      } catch (err) {
        tracked.nextCheckMs = this.#nowMs + RETRY_MS;
        const table = `${tracked.table.database}.${tracked.table.info.name}`;
        if (!this.#pollTask.isClosed) this.#logger?.warn({ table, err }, 'a row expiry job failed; it will be resumed');
      } finally {
        this.#session = undefined;
        await session.close();
      }
    }
  }

  #mustStop(): boolean {
    return this.#pollTask.isClosed || pauseReasonFromVariables(this.#server) !== undefined;
  }

  /** Cancels the jobs of tables that no longer expire, and deletes the status of those without a TTL. */
  async #cleanUpUntrackedTables(): Promise<void> {
    await inTransaction(this.#catalog.storage, async (transaction) => {
      const schema = await this.#catalog.reload();
      for (const status of await readTtlStatuses(transaction)) {
        const table = schema.tableByIdentity(status.identity);
        const ttl = table && ttlOf(table);
        if (status.current !== undefined && !isActive(ttl))
          await putTtlJob(transaction, status, { ...status.current, status: 'cancelled', updateMs: this.#nowMs });
        if (ttl === undefined) deleteTtlStatus(transaction, status.identity);
      }
    });
    this.#hasUntrackedTables = false;
  }

  async #processTable(tracked: TrackedTable, worker: TtlWorker): Promise<void> {
    const claimed = worker.isSchemaCurrent ? await this.#acquireJob(tracked, worker) : undefined;
    if (claimed === undefined) return;
    const job = await this.#runJobTimeSlice(tracked, worker, claimed);
    await inTransaction(this.#catalog.storage, async (transaction) => {
      const status = await readTtlStatus(transaction, stableTableId(tracked.table.info));
      if (status.current?.id === job.id && isSameLease(status.current, job))
        await putTtlJob(transaction, status, { ...job, updateMs: this.#nowMs });
    });
    if (job.status === 'running' && tracked.failures === 0) this.#pollTask.wake();
    if (job.status === 'running' || job.errorRows === 0) return;
    const fields = { table: `${job.database}.${job.table}`, rows: job.errorRows, errno: job.errno };
    this.#logger?.warn(fields, 'failed to delete expired rows; the next row expiry job tries again');
  }

  /** Returns the table's job if it is this gateway's to run. Otherwise it notes when to look again. */
  #acquireJob(tracked: TrackedTable, worker: TtlWorker): Promise<TtlJob | undefined> {
    const { table } = tracked;
    const { storage, leases } = this.#catalog;
    return inTransaction(storage, async (transaction) => {
      const status = await readTtlStatus(transaction, stableTableId(table.info));
      const { current, last } = status;
      if (current?.owner === leases.owner) return current;
      if (current === undefined) {
        const isRepeated = last?.status === 'finished' && jobMatchesTable({ ...last, tableId: table.info.id }, table);
        tracked.nextCheckMs = isRepeated ? last.startMs + table.ttl.jobIntervalMs : 0;
        if (tracked.nextCheckMs > this.#nowMs) return undefined;
      }
      const lease = await leases.acquire(transaction, current);
      if (lease === undefined) {
        tracked.nextCheckMs = this.#nowMs + Math.min(RETRY_MS, table.ttl.jobIntervalMs);
        return undefined;
      }
      const job = current ?? (await this.#newJob(table, worker, lease.epoch));
      const claimed = { ...job, ...lease, ownerAddress: this.#server.address };
      await putTtlJob(transaction, status, claimed);
      return claimed;
    });
  }

  async #newJob(table: ExpiringTable, worker: TtlWorker, id: string): Promise<Omit<TtlJob, 'owner' | 'ownerAddress'>> {
    const { globals, systemTimeZone } = this.#server;
    const { database, info, ttl } = table;
    const zone = timeZoneOf(String(globals.get(requireVariable('time_zone'))), systemTimeZone);
    return {
      id,
      tableId: info.id,
      database,
      table: info.name,
      columnId: ttl.columnId,
      interval: ttl.interval,
      ...(await worker.computeCutoff(zone)),
      startMs: this.#nowMs,
      updateMs: this.#nowMs,
      status: 'running',
      position: '',
      scannedRows: 0,
      expiredRows: 0,
      deletedRows: 0,
      errorRows: 0,
    };
  }

  /** Returns the job with its new progress. */
  async #runJobTimeSlice(tracked: TrackedTable, worker: TtlWorker, claimed: TtlJob): Promise<TtlJob> {
    if (!jobMatchesTable(claimed, tracked.table)) return { ...claimed, status: 'cancelled' };
    const { env, globals } = this.#server;
    const task = new Task(env, { priority: 'low' });
    const endMs = env.clock.monotonicMs() + JOB_TIME_SLICE_MS;
    let job = claimed;
    await worker.configure(String(globals.get(requireVariable('time_zone'))));
    for (;;) {
      const scanRows = globals.number('tidb_ttl_scan_batch_size');
      const isByRow = isInFailedBatch(tracked, job);
      const batches = await worker.scan(job, scanRows, isByRow ? 1 : globals.number('tidb_ttl_delete_batch_size'));
      if (batches.length === 0) return { ...job, status: 'finished' };
      for (const batch of batches) {
        if (batch.expired.length > 0) await this.#throttleDeletes();
        const next =
          this.#mustStop() || !worker.isSchemaCurrent
            ? undefined
            : await this.#processBatch(tracked, worker, job, batch);
        if (next === undefined) return job;
        job = next;
        if (env.clock.monotonicMs() >= endMs) return job;
        await task.yield();
        if (isByRow && !isInFailedBatch(tracked, job)) break;
      }
    }
  }

  /** Returns the job after the batch, or undefined if the batch has to be tried again. */
  async #processBatch(
    tracked: TrackedTable,
    worker: TtlWorker,
    job: TtlJob,
    batch: RowBatch,
  ): Promise<TtlJob | undefined> {
    const passed: TtlJob = {
      ...job,
      position: batch.end,
      scannedRows: job.scannedRows + batch.scannedRows,
      expiredRows: job.expiredRows + batch.expired.length,
    };
    this.rows.scanned += batch.scannedRows;
    if (batch.expired.length === 0) return passed;
    try {
      const deleted = await worker.delete(job, batch);
      if (deleted === undefined) return undefined;
      tracked.failures = 0;
      this.rows.deleted += deleted;
      return { ...passed, deletedRows: job.deletedRows + deleted };
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      if (this.#mustStop()) return undefined;
      if (batch.expired.length > 1) {
        tracked.failedBatch = { jobId: job.id, end: batch.end };
        return undefined;
      }
      if (LOCK_CONFLICTS.has(error.errno) && ++tracked.failures < DELETE_ATTEMPTS) return undefined;
      this.rows.failed += batch.expired.length;
      return { ...passed, errorRows: job.errorRows + batch.expired.length, errno: error.errno };
    }
  }

  /** Waits until tidb_ttl_delete_rate_limit admits another DELETE. */
  async #throttleDeletes(): Promise<void> {
    const { env, globals } = this.#server;
    const perSecond = globals.number('tidb_ttl_delete_rate_limit');
    if (perSecond === 0) return;
    const waitMs = this.#nextDeleteMs - env.clock.monotonicMs();
    if (waitMs > 0) await pause(env.timers, waitMs);
    this.#nextDeleteMs = env.clock.monotonicMs() + 1000 / perSecond;
  }
}
