/**
 * Keeps the backups and restores of this server in the cluster's history (`job-records.ts`). A job stays in memory until its
 * end is stored, which an outage or an unfinished upgrade postpones.
 */

import { isAbsolute } from 'node:path';
import { type Env, PeriodicTask, randomHex, reportIfBug, withTimeout } from '../base/index.ts';
import type { BackupRecord, SqlLayer } from '../sql/index.ts';
import { hasLastBackupFailed, jobIdOf, MAX_ENDED_JOBS, readJobs, type StoredJob, writeJobs } from './job-records.ts';
import { readLastBackupMs } from './log-record.ts';
import { withoutSecrets } from './secrets.ts';

const RENEW_MS = 1000;
/** How often the state of other servers' jobs is read for the metrics. */
const POLL_MS = 3000;
/** A statement waits this long for its job to be stored. After that, it is stored in the background. */
const SAVE_WAIT_MS = 5000;
const MAX_TEXT_CHARACTERS = 2048;

export type JobRequest = Pick<BackupRecord, 'kind' | 'target' | 'connectionId'>;
type JobChange = Partial<Pick<BackupRecord, 'target' | 'state' | 'progress' | 'bytes' | 'ts' | 'message'>>;

/** A job of this server. */
export class Job {
  readonly sequence: number;
  record: BackupRecord;
  readonly #clock: Env['clock'];
  /** As the user gave it, possibly with credentials. */
  readonly #url: string;
  /** These times are on the monotonic clock. */
  readonly #startMs: number;
  #endMs: number | undefined;
  #startTsoMs: number | undefined;

  constructor(clock: Env['clock'], sequence: number, server: string, { kind, target, connectionId }: JobRequest) {
    this.#clock = clock;
    this.sequence = sequence;
    this.#url = target;
    this.#startMs = clock.monotonicMs();
    const nothing = { target: '', progress: 0, bytes: 0, ts: 0n, finishedMs: undefined, message: '' };
    this.record = { ...nothing, kind, server, connectionId, state: 'Running', startedMs: clock.nowMs() };
    this.update({ target: isAbsolute(target) ? `local://${target}` : target });
  }

  update(change: JobChange): void {
    const record = { ...this.record, ...change };
    for (const name of ['target', 'message'] as const)
      if (name in change) record[name] = withoutSecrets(record[name], this.#url).slice(0, MAX_TEXT_CHARACTERS);
    if (record.state !== 'Running') [record.finishedMs, this.#endMs] = [this.#clock.nowMs(), this.#clock.monotonicMs()];
    this.record = record;
  }

  storedAt(tsoMs: number, owner: string): StoredJob {
    const nowMs = this.#clock.monotonicMs();
    const inTsoTime = (ms: number): number => tsoMs - Math.floor(nowMs - ms);
    const startTsoMs = (this.#startTsoMs ??= inTsoTime(this.#startMs));
    const { record, sequence } = this;
    return {
      ...record,
      ts: String(record.ts),
      owner,
      sequence,
      startTsoMs,
      updateTsoMs: inTsoTime(this.#endMs ?? nowMs),
    };
  }
}

export class JobHistory {
  readonly #env: Env;
  readonly #sql: SqlLayer;
  readonly #owner: string;
  readonly #task: PeriodicTask;
  /** Oldest first. */
  #unsaved: readonly Job[] = [];
  #startedCount = 0;
  #lastSave: Promise<void> = Promise.resolve();
  /** A single server ends the jobs of its earlier run at once. */
  #needsRecovery: boolean;
  #hasStoredFailure = false;
  /** The time of the cluster's newest whole backup. */
  lastBackupMs: number | undefined;

  constructor(sql: SqlLayer) {
    const { env } = sql.context;
    this.#env = env;
    this.#sql = sql;
    this.#owner = randomHex(env.random, 8);
    this.#needsRecovery = !sql.catalog.isShared;
    this.#task = new PeriodicTask({
      timers: env.timers,
      intervalMs: () => (this.#unsaved.length > 0 ? RENEW_MS : POLL_MS),
      round: () => this.#save(),
    });
    this.#task.startNow();
  }

  get #isShared(): boolean {
    return this.#sql.catalog.features.has('backup-jobs');
  }

  /** Returns the earlier job that this server is still running, if there is one. */
  runningBefore(job: Job): BackupRecord | undefined {
    return this.#unsaved.find(({ sequence, record }) => sequence < job.sequence && record.state === 'Running')?.record;
  }

  /** The caller must pass the job to `end`. */
  begin(request: JobRequest): Job {
    const job = new Job(this.#env.clock, this.#startedCount++, this.#sql.context.address, request);
    const dropped = this.#unsaved.filter(({ record }) => record.state !== 'Running').at(-MAX_ENDED_JOBS);
    this.#unsaved = [...this.#unsaved.filter((each) => each !== dropped), job];
    this.#task.wake(RENEW_MS);
    return job;
  }

  async end(job: Job, outcome: JobChange & { readonly state: 'Completed' | 'Failed' }): Promise<BackupRecord> {
    job.update(outcome);
    await this.publish();
    return job.record;
  }

  /** Makes the present state visible to other servers. It never rejects, and waits only for a limited time. */
  async publish(): Promise<void> {
    await withTimeout(this.#env.timers, SAVE_WAIT_MS, this.#save());
  }

  #save(): Promise<void> {
    this.#lastSave = this.#lastSave.then(() => this.#saveAndPoll()).catch(reportIfBug);
    return this.#lastSave;
  }

  async #saveAndPoll(): Promise<void> {
    const { storage } = this.#sql.catalog;
    const jobs = this.#unsaved;
    const ended = jobs.filter(({ record }) => record.state !== 'Running');
    const writes = this.#isShared && (jobs.length > 0 || this.#needsRecovery);
    if (writes) {
      const onlyOwner = this.#sql.catalog.isShared ? undefined : this.#owner;
      await writeJobs(storage, (tsoMs) => jobs.map((job) => job.storedAt(tsoMs, this.#owner)), onlyOwner);
      this.#needsRecovery = false;
    }
    this.#hasStoredFailure = (await hasLastBackupFailed(storage)) === true;
    if (writes) this.#unsaved = this.#unsaved.filter((job) => !ended.includes(job));
    this.lastBackupMs = await readLastBackupMs(storage);
  }

  /** Returns the jobs of the cluster, newest first. Throws TransactionError. */
  async list(): Promise<readonly BackupRecord[]> {
    if (this.#needsRecovery) await this.#lastSave;
    const own = new Map(this.#unsaved.map((job) => [jobIdOf({ owner: this.#owner, sequence: job.sequence }), job]));
    const stored = (await readJobs(this.#sql.catalog.storage)).map((job) => {
      const record = own.get(jobIdOf(job))?.record ?? { ...job, ts: BigInt(job.ts) };
      own.delete(jobIdOf(job));
      return record;
    });
    return [...[...own.values()].map(({ record }) => record).reverse(), ...stored];
  }

  /** The jobs that other servers cannot read, because an upgrade is unfinished. Newest first. */
  get unshared(): readonly BackupRecord[] {
    return this.#isShared ? [] : this.#unsaved.map(({ record }) => record).reverse();
  }

  get hasLastBackupFailed(): boolean {
    const own = this.#unsaved.findLast(({ record }) => record.kind === 'backup' && record.state !== 'Running');
    return own === undefined ? this.#hasStoredFailure : own.record.state === 'Failed';
  }

  async close(): Promise<void> {
    this.#task.close();
    await this.#lastSave;
  }
}
