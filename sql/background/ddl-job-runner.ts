/**
 * Resumes DDL jobs whose owner process has died. One server takes over each job in a transaction and re-executes its
 * statement with the original session settings. The statement then continues the job from its saved progress
 * (`ddl/online-job.ts`). A job that cannot be resumed is rolled back. The runner also deletes
 * the index entries that an interrupted removal of partitions has left.
 */

import type { Env, PeriodicTask } from '../../base/index.ts';
import { SqlError, sqlErrors } from '../../engine/index.ts';
import { quoteIdentifier } from '../../parser/index.ts';
import { LOST_NOTICE_MS, noticeTriggeredTask } from '../../tikv-lite/index.ts';
import { isSameLease } from '../coordination/membership/job-lease.ts';
import { rollBackJob } from '../execution/ddl/online-job.ts';
import { deleteAbandonedEntries } from '../execution/ddl/partitions/leftover-entries.ts';
import { encodeRecord, readRecord } from '../metadata/json-records.ts';
import { runningJobKey } from '../metadata/meta-keys.ts';
import { inTransaction } from '../metadata/metadata-transaction.ts';
import type { TableMigrator } from '../migrations/table-migrator.ts';
import { MIGRATION_JOB_TYPE } from '../migrations/table-rebuild.ts';
import { runWithValues } from '../protocol/mysql/bound-query.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import type { DdlJob } from '../schema/catalog/ddl-job.ts';
import { runningJobsOf } from '../schema/catalog/job-list.ts';
import { JobOwnershipLostError, JobRecorder } from '../schema/catalog/job-recorder.ts';
import { tableBeforeJob } from '../schema/catalog/job-rollback.ts';
import { hasWrittenCurrentKeys } from '../schema/catalog/old-table-formats.ts';
import type { ClientSession } from '../session/dispatch/client-session.ts';
import { openInternalSession, resultOf } from '../session/dispatch/internal-session.ts';
import type { SqlSessionFactory } from '../session/dispatch/session-factory.ts';
import { INTERNAL_CONNECTION_ID } from '../session/monitoring/process-list.ts';
import { CapturingWriter } from '../session/state/capture.ts';
import { REPLAY_SETTINGS } from '../statement/compatibility.ts';

const POLL_MS = 2_000;

export class DdlJobRunner {
  readonly #catalog: Catalog;
  readonly #sessions: SqlSessionFactory;
  readonly #migrator: TableMigrator;
  readonly #pollTask: PeriodicTask;
  #session: ClientSession | undefined;
  #hasSeenJobs = false;

  constructor(env: Env, catalog: Catalog, sessions: SqlSessionFactory, migrator: TableMigrator) {
    this.#migrator = migrator;
    this.#catalog = catalog;
    this.#sessions = sessions;
    this.#pollTask = noticeTriggeredTask({
      timers: env.timers,
      notices: catalog.storage.notices,
      topics: ['schema', 'gateways'],
      pollMs: POLL_MS,
      delayMs: POLL_MS,
      notifiedMs: () => (this.#hasSeenJobs ? POLL_MS : LOST_NOTICE_MS),
      round: () => this.#poll(),
    });
  }

  start(): void {
    this.#pollTask.startNow();
  }

  /** Stops the runner. A running job keeps its progress, so that another server or the next start can resume it. */
  async close(): Promise<void> {
    this.#pollTask.close();
    this.#catalog.isClosing = true;
    this.#session?.kill('query');
    await this.#pollTask.untilIdle();
  }

  async #poll(): Promise<void> {
    const jobs = await runningJobsOf(this.#catalog.storage);
    this.#hasSeenJobs = jobs.length > 0;
    for (const job of jobs) {
      if (this.#pollTask.isClosed) return;
      if (job.owner === this.#catalog.gatewayId && !this.#catalog.abandoned.has(job.id)) continue;
      const own = await this.#takeOver(job);
      if (own !== undefined) await this.#resumeOrRollBack(own);
    }
    const stopIfClosed = (): void => {
      if (this.#pollTask.isClosed) throw sqlErrors.cancelledDdlJob();
    };
    if (!this.#pollTask.isClosed && (await deleteAbandonedEntries(this.#catalog, stopIfClosed)))
      this.#hasSeenJobs = true;
  }

  /** Returns undefined if another server holds the job, or has taken it since it was `found`. */
  #takeOver(found: DdlJob): Promise<DdlJob | undefined> {
    const { storage, leases } = this.#catalog;
    return inTransaction(storage, async (transaction) => {
      const job = await readRecord<DdlJob>(transaction, runningJobKey(found.id));
      if (job === undefined || !isSameLease(job, found)) return undefined;
      const lease = await leases.acquire(transaction, job);
      if (lease === undefined) return undefined;
      const own = { ...job, ...lease, connectionId: INTERNAL_CONNECTION_ID };
      transaction.put(runningJobKey(job.id), encodeRecord(own));
      return own;
    });
  }

  async #resumeOrRollBack(job: DdlJob): Promise<void> {
    await this.#catalog.reload();
    let failure: unknown = sqlErrors.cancelledDdlJob();
    const isMigration = job.type === MIGRATION_JOB_TYPE;
    const isCurrent = job.work !== undefined && hasWrittenCurrentKeys(job.work, tableBeforeJob(job));
    if ((isMigration || isCurrent) && job.state === 'running') {
      this.#catalog.resumed.set(job.id, job);
      try {
        await (isMigration ? this.#migrator.resume(job) : this.#rerunJobStatement(job));
      } catch (error) {
        // The statement has rolled back its job, or failed before reaching it.
        if (!(error instanceof SqlError)) throw error;
        failure = error;
      }
      if (!this.#catalog.resumed.delete(job.id) || this.#catalog.isClosing) return;
    }
    const note = new JobRecorder(job);
    note.adoptOrphanedJob(job);
    await rollBackJob(this.#catalog, note, failure).catch((error: unknown) => {
      if (!(error instanceof JobOwnershipLostError)) throw error;
    });
  }

  async #rerunJobStatement({ session: variables, query }: DdlJob): Promise<void> {
    const session = openInternalSession(this.#sessions);
    this.#session = session;
    const run = (sql: string): Promise<unknown> => resultOf(session, sql);
    try {
      // The statement has already passed the compatibility checks in its original session.
      await run(`SET ${REPLAY_SETTINGS}`);
      // The statement text is stored as UTF-8, whatever the client's character set was.
      const { database, character_set_client: _, ...settings } = variables;
      for (const [name, value] of Object.entries(settings)) {
        if (typeof value === 'string') await runWithValues(session, `SET ${name} = ?`, [value], new CapturingWriter());
        else if (value !== null) await run(`SET ${name} = ${value}`);
      }
      if (typeof database === 'string') await run(`USE ${quoteIdentifier(database)}`);
      await run(query);
    } finally {
      this.#session = undefined;
      await session.close();
    }
  }
}
