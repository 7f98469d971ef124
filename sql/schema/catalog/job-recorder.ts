/**
 * Writes the DDL job record of a statement along with each of its schema changes. If the statement needs only one
 * change, the job is already finished when the record first appears.
 */

import { sqlErrors } from '../../../engine/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { isSameLease } from '../../coordination/membership/job-lease.ts';
import { encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { endedJobKey, runningJobKey } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import type { QueryMetadataRecord } from './binlog-records.ts';
import { type BinlogRewrite, type DdlJob, hasEnded, type JobState } from './ddl-job.ts';
import { beginReplicatedStep, finishReplicatedStep } from './replica-progress.ts';
import type { EditedSchema } from './schema-history.ts';

/** The fields of a job that are known before it starts. */
export type Statement = Pick<
  DdlJob,
  'type' | 'query' | 'session' | 'createMs' | 'owner' | 'connectionId' | 'replicated'
>;

/** The fields of a job that a schema change or a progress report updates. */
export type JobProgress = Partial<Pick<DdlJob, 'state' | 'schemaState' | 'rowCount' | 'error' | 'work'>>;

/** A change of the schema that is about to commit. `SchemaEdit` describes the members. */
interface PendingChange extends EditedSchema {
  readonly transaction: Transaction;
  allocateId(): number;
}

export class JobRecorder {
  readonly #statement: Statement;
  #job: DdlJob | undefined;
  #uncommittedJob: DdlJob | undefined;
  #ownJobId: number | undefined;
  /** The running job's record, as the current attempt of a schema change has read it. */
  #storedJob: DdlJob | undefined;
  #binlogRewrite: BinlogRewrite | undefined;
  #progress: JobProgress = { state: 'synced', schemaState: 'public' };

  constructor(statement: Statement) {
    this.#statement = statement;
  }

  get query(): string {
    return this.#statement.query;
  }

  /**
   * Sets what the binlog contains instead of the statement's text. Call it before the change that makes the job public.
   */
  setBinlogRewrite(logged: BinlogRewrite | undefined): void {
    this.#binlogRewrite = logged;
  }

  get binlogRewrite(): BinlogRewrite | undefined {
    return this.#binlogRewrite;
  }

  /** The binlog record for a statement that changed nothing, or undefined if there is nothing to log. */
  get text(): QueryMetadataRecord | undefined {
    const { query, session: variables, connectionId } = this.#statement;
    const text = this.#binlogRewrite === undefined ? query : this.#binlogRewrite.statements[0];
    if (text === undefined || this.#binlogRewrite?.hasRows === true) return undefined;
    const { database } = variables;
    return { kind: 'query', text, database: database == null ? undefined : String(database), variables, connectionId };
  }

  /** Returns a recorder for a follow-up statement of this one. */
  forFollowUp(statement: Pick<Statement, 'type' | 'query'>): JobRecorder {
    return new JobRecorder({ ...this.#statement, replicated: undefined, ...statement });
  }

  /** The job as last committed. */
  get job(): DdlJob | undefined {
    return this.#job;
  }

  /** Continues an orphaned job. This server must already be its owner. */
  adoptOrphanedJob(job: DdlJob): void {
    this.#job = job;
    const { state, schemaState, rowCount, work } = job;
    this.#progress = { state, schemaState, rowCount, work };
  }

  /**
   * Returns the job id, so that the first change can store it in the schema. Call it once per attempt of the change.
   */
  ensureJobId(schema: { allocateId(): number }): number {
    if (this.#job !== undefined) return this.#job.id;
    this.#ownJobId = schema.allocateId();
    return this.#ownJobId;
  }

  /** Sets the progress that the next schema change will record. */
  setProgress(progress: JobProgress): void {
    this.#progress = { ...this.#progress, ...progress };
  }

  /**
   * Begins each attempt of a schema change. Throws JobOwnershipLostError if another server has taken the job over, so that
   * an edit never sees the schema that the other server has left.
   */
  async checkOwnership(transaction: Transaction): Promise<void> {
    const known = this.#job;
    this.#storedJob = known === undefined || hasEnded(known) ? undefined : await readOwnedJob(transaction, known);
  }

  /**
   * Writes the job record in the transaction of a schema change and returns the job id. It may be repeated until
   * `markCommitted` is called. Throws 8214 if the job was cancelled.
   */
  async write(schema: PendingChange, version: number, nowMs: number): Promise<number> {
    const { transaction, snapshot } = schema;
    const known = this.#job;
    const state = this.#progress.state ?? 'synced';
    if (this.#storedJob !== undefined) refuseIfCancelled(this.#storedJob, state);
    const id = known?.id ?? this.#ownJobId ?? schema.allocateId();
    const { work, ...progress } = this.#progress;
    const job: DdlJob = {
      ...(known ?? { ...this.#statement, id, ...jobTargetOf(schema), versionBefore: snapshot.version, rowCount: 0 }),
      ...progress,
      logged: this.#binlogRewrite,
      state,
      schemaState: this.#progress.schemaState ?? 'public',
      versionAfter: version,
      startMs: known?.startMs ?? nowMs,
      endMs: hasEnded({ state }) ? nowMs : 0,
      work: hasEnded({ state }) ? undefined : work,
    };
    this.#uncommittedJob = job;
    await storeJob(transaction, job, known);
    return id;
  }

  markCommitted(): void {
    this.#job = this.#uncommittedJob;
  }

  /** Persists the progress of a running job. Throws 8214 if the job was cancelled. */
  async persistProgress(storage: Storage, progress: JobProgress): Promise<void> {
    this.setProgress(progress);
    const known = this.#job;
    if (known === undefined) return;
    const next: DdlJob = { ...known, ...this.#progress };
    const job = hasEnded(next) ? { ...next, work: undefined } : next;
    await inTransaction(storage, async (transaction) => {
      refuseIfCancelled(await readOwnedJob(transaction, known), job.state);
      await storeJob(transaction, job, known);
    });
    this.#job = job;
  }
}

/** Thrown when this server no longer owns the job. Another server has resumed or finished it, or will do so. */
export class JobOwnershipLostError extends Error {
  override readonly name = 'JobOwnershipLostError';
}

/** Rethrows the error. `JobOwnershipLostError` becomes a SQL error that says the outcome is unknown. */
export function rethrowMappingJobLost(error: unknown): never {
  if (!(error instanceof JobOwnershipLostError)) throw error;
  throw sqlErrors.errorDuringCommit(149, `${error.message}: see ADMIN SHOW DDL JOBS`);
}

/** A replicated job starts only while its applier owns the channel, and moves the channel's position as it succeeds. */
async function storeJob(transaction: Transaction, job: DdlJob, before: DdlJob | undefined): Promise<void> {
  if (job.replicated !== undefined && before === undefined) await beginReplicatedStep(transaction, job.replicated);
  if (job.replicated !== undefined && job.state === 'synced') await finishReplicatedStep(transaction, job.replicated);
  putJob(transaction, job, before);
}

async function readOwnedJob(transaction: Transaction, job: DdlJob): Promise<DdlJob> {
  const current = await readRecord<DdlJob>(transaction, runningJobKey(job.id));
  if (current === undefined || !isSameLease(current, job))
    throw new JobOwnershipLostError(`job ${job.id} is no longer owned by this server`);
  return current;
}

function refuseIfCancelled(current: DdlJob, next: JobState): void {
  const goesBack = next === 'rollingback' || next === 'rollback done' || next === 'cancelled';
  if (current.state === 'cancelling' && !goesBack) throw sqlErrors.cancelledDdlJob();
}

/** Writes a job record. Running and finished jobs are stored in different key ranges. */
export function putJob(transaction: Transaction, job: DdlJob, before: DdlJob | undefined): void {
  const key = hasEnded(job) ? endedJobKey(job.id) : runningJobKey(job.id);
  if (before !== undefined && hasEnded(before) !== hasEnded(job)) {
    transaction.delete(hasEnded(before) ? endedJobKey(job.id) : runningJobKey(job.id));
  }
  transaction.put(key, encodeRecord(job));
}

/** Returns the object that the job changes: its database, or else its first table. A renamed table has its new name. */
function jobTargetOf(schema: PendingChange): Pick<DdlJob, 'databaseId' | 'database' | 'tableId' | 'table'> {
  const { databases, tables } = schema.touched;
  const edited = schema.edited();
  const [databaseId = 0] = databases.keys();
  if (databases.size > 0) {
    const database = edited.databaseOf({ databaseId })?.info ?? databases.get(databaseId);
    return { databaseId, database: database?.name ?? '', tableId: 0, table: '' };
  }
  const [firstId = 0] = tables.keys();
  const [written] = schema.writtenTables();
  const tableId = written?.id ?? firstId;
  const table = written ?? tables.get(tableId)?.before;
  const owner = table && edited.databaseOf(table)?.info;
  return { databaseId: table?.databaseId ?? 0, database: owner?.name ?? '', tableId, table: table?.name ?? '' };
}
