/**
 * Runs an online DDL job through the steps of `job-steps.ts`. Each step is durable before the next begins, so any
 * gateway can resume an orphaned job. A job that fails or is cancelled is rolled back completely.
 */

import { reportIfBug, type TableId } from '../../../base/index.ts';
import { type SchemaState, SqlError, STRING_KEY_FORMAT, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import { type Catalog, NO_JOB, type SchemaEdit, TableIsChanging } from '../../schema/catalog/catalog.ts';
import type { DdlJob, JobWork } from '../../schema/catalog/ddl-job.ts';
import { JobOwnershipLostError, type JobRecorder } from '../../schema/catalog/job-recorder.ts';
import { undoJob } from '../../schema/catalog/job-rollback.ts';
import { encodeTable, isSameTable } from '../../schema/catalog/meta-json.ts';
import { lockTimeoutMs } from '../executor/table-guard.ts';
import type { DdlContext } from './ddl-context.ts';
import { statesBeforeBackfill } from './job-steps.ts';

/** How often a running job persists its progress and checks for cancellation. */
const PROGRESS_REPORT_INTERVAL_MS = 500;

/** The steps that differ between the kinds of online change. */
export interface OnlineChange {
  /** The work as it was last recorded, or that of a new job. */
  readonly work: JobWork;
  /** Returns the table definition for `state`, without the job id. */
  during(state: SchemaState): TableInfo;
  /** Backfills the data and returns the number of rows processed. It calls `report` periodically. */
  fill(
    report: (progress: { readonly rowCount: number; readonly work: JobWork }) => Promise<void>,
    steps: JobSteps,
  ): Promise<number>;
  /** Commits the final schema change through `change`, which also finishes the job. */
  publish(change: (edit: (schema: SchemaEdit) => void | Promise<void>) => Promise<void>): Promise<void>;
}

/** The means for a change that needs further states after its backfill. */
export interface JobSteps {
  /** Commits another intermediate definition of the table. */
  define(definition: (schema: SchemaEdit) => TableInfo): Promise<void>;
  /** Resolves when no transaction can commit a write to the tables that it made under an older schema. */
  waitForOldWriters(tableIds: readonly TableId[]): Promise<void>;
}

export interface OnlineContext extends DdlContext {
  readonly job: JobRecorder;
}

export class OnlineJob {
  readonly #context: OnlineContext;
  readonly #catalog: Catalog;
  readonly #database: string;
  readonly #originalTable: TableInfo;
  readonly #change: OnlineChange;
  #lastProgressReportMs = 0;

  /** `before` is the table definition from before the job. */
  constructor(context: OnlineContext, database: string, before: TableInfo, change: OnlineChange) {
    this.#context = context;
    this.#catalog = context.catalog;
    this.#database = database;
    this.#originalTable = before;
    this.#change = change;
  }

  /** Returns the number of rows processed. */
  async run(): Promise<number> {
    const { job } = this.#context;
    const { work } = this.#change;
    const reached = job.job?.schemaState ?? 'none';
    // Without a saved position, the backfill restarts from the beginning.
    const earlierRows = work.position === undefined ? 0 : (job.job?.rowCount ?? 0);
    job.setProgress({ state: 'running', work });
    // The previous owner may have crashed after a step but before older writers had finished.
    if (reached !== 'none') await this.#waitForSchemaSync();
    try {
      for (const state of statesBeforeBackfill(work.kind, reached)) await this.#enterSchemaState(state);
      const rowCount = await this.#backfill(earlierRows);
      await this.#change.publish((edit) => {
        job.setProgress({ state: 'synced', schemaState: 'public', rowCount });
        return this.#catalog.changeSchema(edit, job);
      });
      return rowCount;
    } catch (error) {
      if (!(error instanceof JobOwnershipLostError) && !this.#catalog.isClosing) await this.#rollBack(error);
      throw error;
    }
  }

  async #rollBack(cause: unknown): Promise<void> {
    const { job } = this.#context;
    if (job.job === undefined) return;
    try {
      await rollBackJob(this.#catalog, job, cause);
    } catch (error) {
      reportIfBug(error);
      // Another gateway may resume the abandoned job and complete it, so the client must not be told that it failed.
      this.#catalog.abandoned.add(job.job.id);
      throw new JobOwnershipLostError(`job ${job.job.id} could not be rolled back (${toJobError(cause).message})`);
    }
  }

  async #enterSchemaState(state: SchemaState): Promise<void> {
    this.#context.job.setProgress({ schemaState: state });
    await this.#define(() => this.#change.during(state));
    await this.#waitForSchemaSync();
  }

  async #define(definition: (schema: SchemaEdit) => TableInfo): Promise<void> {
    const { job } = this.#context;
    await this.#catalog.changeSchema(async (schema) => {
      const current = schema.table(this.#database, this.#originalTable.name);
      if (current === undefined) throw sqlErrors.noSuchTable(this.#database, this.#originalTable.name);
      if (job.job === undefined) {
        if (!isSameTable(current, this.#originalTable)) throw new TableIsChanging(NO_JOB);
        await this.#catalog.checkTableUnlocked(schema, current.id, this.#context.statement.ownLocks?.name);
      }
      const info = schema.databases().get(this.#database)?.info;
      if (info !== undefined) schema.putTable(info, { ...definition(schema), job: job.ensureJobId(schema) });
    }, job);
  }

  async #waitForOldWriters(tableIds: readonly TableId[]): Promise<void> {
    const { metadataLocks } = this.#catalog.locks;
    const own = this.#context.statement.ownLocks?.name;
    // A transaction that begins later may be waiting for this job, so unrelated DDL must not make it an old writer.
    const { version } = this.#catalog.snapshot();
    for (const tableId of new Set(tableIds)) {
      await this.#waitForSchemaSync(tableId, version);
      // The transactions of a session under LOCK TABLES take no metadata locks of their own.
      const held = metadataLocks.tableLocksOn([tableId], own);
      await this.#waitFor(tableId, version, async (keepWaiting) => {
        while (metadataLocks.tableLocksOn([tableId], own).some((name) => held.includes(name)))
          await this.#catalog.waitForJobEnd(NO_JOB, keepWaiting);
      });
    }
  }

  #waitForSchemaSync(tableId = this.#originalTable.id, version = this.#catalog.snapshot().version): Promise<void> {
    return this.#waitFor(tableId, version, (keepWaiting) =>
      this.#catalog.untilOldWritersEnd(tableId, keepWaiting, version),
    );
  }

  #waitFor(
    tableId: TableId,
    awaitsBefore: number,
    wait: (keepWaiting: () => Promise<void> | undefined) => Promise<void>,
  ): Promise<void> {
    const { statement } = this.#context;
    const startMs = this.#nowMs();
    this.#lastProgressReportMs = startMs;
    const timeoutMs = lockTimeoutMs(statement);
    const ended = wait(() => {
      statement.evaluation.checkInterrupted();
      if (this.#nowMs() - startMs > timeoutMs) throw sqlErrors.lockWaitTimeout();
      return this.#reportIfDue({});
    });
    return statement.usage.trackLockWait([{ tableId, type: 'EXCLUSIVE', awaitsBefore }], ended);
  }

  async #backfill(earlierRows: number): Promise<number> {
    await this.#context.job.persistProgress(this.#catalog.storage, { schemaState: 'write-reorganization' });
    this.#lastProgressReportMs = this.#nowMs();
    const rows = await this.#change.fill(
      async ({ work, rowCount }) => this.#reportIfDue({ work, rowCount: earlierRows + rowCount }),
      { define: (definition) => this.#define(definition), waitForOldWriters: (ids) => this.#waitForOldWriters(ids) },
    );
    return earlierRows + rows;
  }

  #reportIfDue(progress: Partial<Pick<DdlJob, 'work' | 'rowCount'>>): Promise<void> | undefined {
    if (this.#nowMs() - this.#lastProgressReportMs < PROGRESS_REPORT_INTERVAL_MS) return undefined;
    this.#lastProgressReportMs = this.#nowMs();
    return this.#context.job.persistProgress(this.#catalog.storage, progress);
  }

  #nowMs(): number {
    return this.#catalog.clock.monotonicMs();
  }
}

export function newJobWork(kind: JobWork['kind'], before: TableInfo): JobWork {
  return { kind, before: JSON.parse(encodeTable(before).toString()) as unknown, keyFormat: STRING_KEY_FORMAT };
}

/** Converts a failure to the form stored in the job record. */
export function toJobError(cause: unknown): { readonly errno: number; readonly message: string } {
  const { errno, message } = cause instanceof SqlError ? cause : sqlErrors.unknownError(String(cause));
  return { errno, message };
}

/** Rolls back a job, whichever gateway started it. Its data is deleted later. */
export async function rollBackJob(catalog: Catalog, note: JobRecorder, cause: unknown): Promise<void> {
  const { job } = note;
  if (job === undefined) return;
  note.setProgress({ state: 'rollback done', schemaState: 'none', error: toJobError(cause) });
  await catalog.changeSchema((schema) => {
    const hasJob = (table: TableInfo): boolean => table.job === job.id;
    const database = [...schema.databases().values()].find(({ tables }) => [...tables.values()].some(hasJob));
    const current = [...(database?.tables.values() ?? [])].find(hasJob);
    if (database === undefined || current === undefined || job.work === undefined) return;
    undoJob(schema, job, { database: database.info, current });
  }, note);
  // The table was dropped or never had the job, so only the job record is updated.
  if (note.job?.state !== 'rollback done') await note.persistProgress(catalog.storage, {});
}
