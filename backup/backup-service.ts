/**
 * Runs BACKUP and RESTORE for the SQL layer, one job at a time on each server.
 */

import {
  DAY_MS,
  defined,
  type Env,
  type Logger,
  messageOf,
  physicalMsOf,
  Task,
  type Ts,
  withCleanup,
  withResource,
} from '../base/index.ts';
import { PdError } from '../pd/index.ts';
import {
  type BackupOptions,
  type BackupRecord,
  type BackupSchedule,
  type Backups,
  disableTtl,
  type LogBackupOptions,
  type LogBackupStatus,
  NO_CLIENT,
  type ObjectRestoreOptions,
  openInternalSession,
  type PurgeOptions,
  RESTORE_LOCK,
  type RestorablePeriod,
  type RestoreOptions,
  resultOf,
  type SqlLayer,
  serverUuid,
  type TargetOptions,
} from '../sql/index.ts';
import { TransactionError } from '../tikv-lite/index.ts';
import { DamagedBackupError } from './copied-file.ts';
import { historyOf, readHistory, wholeBackupsOf, withoutBackup } from './history.ts';
import { type Job, JobHistory } from './job-history.ts';
import { createMarker, type Manifest, requireMarker } from './layout.ts';
import { readLogBackupTask, writeLastBackupMs } from './log-record.ts';
import { LogShipper } from './log-shipper.ts';
import { openTarget, refuseForeignEndpoint } from './open-target.ts';
import { restoreObjects } from './partial/restore-objects.ts';
import type { ScratchOptions } from './partial/scratch-server.ts';
import { periodsOf } from './periods.ts';
import { adoptGtids, replayLog } from './replay.ts';
import { type RestoreDestination, type RestoreJob, requireEmpty, restoreSnapshot } from './restore.ts';
import { requireNoRestore, whilePinned } from './restore-pins.ts';
import { planRestore, type RestorePlan } from './restore-plan.ts';
import { deleteExpired, findExpired } from './retention.ts';
import { RetentionClock } from './retention-clock.ts';
import type { Scope } from './scope.ts';
import { uploadedUpToWallTime } from './shipped-log.ts';
import { type BackupSource, takeBackup } from './take-backup.ts';
import { BackupError, type BackupTarget } from './target.ts';
import { timeText } from './time-text.ts';
import type { JobControl } from './worker-pool.ts';
import { claimTarget, readRestoredFrom, recordRestore } from './writer-claim.ts';

export interface BackupServiceOptions
  extends Pick<BackupSource, 'storage' | 'cluster' | 'binlog' | 'garbage' | 'version' | 'maxFileBytes'> {
  readonly env: Env;
  readonly logger: Logger;
  /** Where a point-in-time restore of single databases or tables replays the binlog. */
  readonly scratch: ScratchOptions;
  /** See `Claimant.dataDirectory`. */
  readonly dataDirectory?: string | undefined;
}

const CONCURRENCY = 4;
const COMPRESSION_LEVEL = 1;

type BackupJobBody = (target: BackupTarget, job: Job) => Promise<Pick<Manifest, 'ts' | 'bytes'>>;
type RestoreBody = (job: RestoreJob, plan: RestorePlan) => Promise<void>;

interface RestoreRun {
  readonly options: RestoreOptions;
  readonly scope: Scope;
  readonly target: BackupTarget;
  readonly job: Job;
}

function jobControlOf(options: BackupOptions | RestoreOptions, job: Job): JobControl {
  return {
    concurrency: options.concurrency ?? CONCURRENCY,
    checkInterrupted: () => options.checkInterrupted(),
    progress: (bytes, share) => job.update({ bytes, progress: share }),
  };
}

/** Converts PD and transaction errors to BackupError, because they are expected failures and not bugs. */
function toBackupError(error: unknown): unknown {
  const isExpected = error instanceof PdError || error instanceof TransactionError;
  return isExpected ? new BackupError(`a request to the cluster failed: ${error.message}`) : error;
}

export class BackupService implements Backups {
  readonly #options: BackupServiceOptions;
  readonly #retentionClock: RetentionClock;
  #history: JobHistory | undefined;
  #sql: SqlLayer | undefined;
  #binlogShipper: LogShipper | undefined;

  constructor(options: BackupServiceOptions) {
    this.#options = options;
    this.#retentionClock = new RetentionClock(options.env.clock, options.storage);
  }

  /** Connects the service to the SQL layer, which is created after it. No statement runs before this call. */
  attachSqlLayer(sql: SqlLayer): void {
    this.#sql = sql;
    const { binlog } = this.#options;
    const retentionClock = this.#retentionClock;
    this.#binlogShipper = binlog && new LogShipper({ ...this.#options, binlog, sql, retentionClock, backups: this });
    this.#history = new JobHistory(sql);
  }

  get #jobs(): JobHistory {
    return defined(this.#history, 'the SQL layer is attached');
  }

  get lastBackupMs(): number | undefined {
    return Math.max(this.#jobs.lastBackupMs ?? 0, this.shipped?.lastBackupMs ?? 0) || undefined;
  }

  jobs(): Promise<readonly BackupRecord[]> {
    return this.#jobs.list().catch((error: unknown) => Promise.reject(toBackupError(error)));
  }

  get unsharedJobs(): readonly BackupRecord[] {
    return this.#history?.unshared ?? [];
  }

  get hasLastBackupFailed(): boolean {
    return this.#jobs.hasLastBackupFailed;
  }

  async recordFailure(request: Pick<BackupOptions, 'target' | 'connectionId'>, message: string): Promise<void> {
    const job = this.#jobs.begin({ ...request, kind: 'backup' });
    await this.#jobs.end(job, { state: 'Failed', message });
  }

  backUp(options: BackupOptions): Promise<BackupRecord> {
    return this.#runJob('backup', options, async (target, job) => {
      const { env, storage } = this.#options;
      const compressionLevel = options.compressionLevel ?? COMPRESSION_LEVEL;
      const task = await readLogBackupTask(storage);
      await createMarker(target, env.random, task?.target === target.url ? task.targetId : undefined);
      await this.#claim(target, options);
      const lock = await target.lock();
      try {
        await this.#leaveDamagedLogFile(target);
        const source = {
          ...this.#context,
          systemTimeZone: this.#context.sql.context.systemTimeZone.name,
          serverUuid: await serverUuid(storage, env.random),
          restoredFrom: (await readRestoredFrom(storage))?.serverUuid,
        };
        const taken = await takeBackup(source, target, {
          lock,
          scope: options.objects,
          sinceMs: options.sinceMs,
          compressionLevel,
          ...jobControlOf(options, job),
          maxBytesPerSecond: options.maxBytesPerSecond ?? Number.POSITIVE_INFINITY,
        });
        if (options.objects === undefined) await writeLastBackupMs(storage, taken.timeMs);
        return { ts: taken.ts, bytes: taken.addedBytes };
      } finally {
        await lock.release();
      }
    });
  }

  async #claim(target: BackupTarget, options: Pick<BackupOptions, 'takesOver' | 'checkInterrupted'>): Promise<void> {
    const isContinuous = (await readLogBackupTask(this.#options.storage))?.target === target.url;
    const isEmpty = this.#context.sql.catalog.snapshot().databases.size === 0;
    await claimTarget(this.#options, target, { ...options, isContinuous, isEmpty });
  }

  /** The current binlog file may have lost its header in the target, so the new chain begins in another. */
  async #leaveDamagedLogFile({ url }: BackupTarget): Promise<void> {
    const status = await this.logStatus();
    if (status?.target !== url || status.gap !== 'missing') return;
    await withResource(openInternalSession(this.#context.sql.sessions), (session) =>
      resultOf(session, 'FLUSH BINARY LOGS'),
    );
  }

  async periods({ target: url, keyFile, checkInterrupted }: TargetOptions): Promise<readonly RestorablePeriod[]> {
    const target = await openTarget(this.#options.env, url, keyFile);
    await requireMarker(target);
    const found: RestorablePeriod[] = [];
    const pace = this.#paceOf(checkInterrupted);
    for (const server of (await readHistory(target)).servers)
      for (const { fromMs, untilMs, backups, gap } of await periodsOf(target, server, { isThorough: false, pace }))
        found.push({ serverUuid: server.serverUuid, fromMs, untilMs, backupCount: backups.length, gap: gap?.reason });
    return found;
  }

  #paceOf(checkInterrupted: () => void): () => Promise<void> | undefined {
    const task = new Task(this.#options.env, { priority: 'low' });
    return () => {
      checkInterrupted();
      return task.yieldIfDue();
    };
  }

  async hasBackupOlderThan({ target: url, keyFile }: TargetOptions, ageMs: number): Promise<boolean> {
    const { env, storage } = this.#options;
    const history = await readHistory(await openTarget(env, url, keyFile));
    const [oldest] = wholeBackupsOf(historyOf(history, await serverUuid(storage, env.random)));
    return oldest !== undefined && oldest.timeMs < physicalMsOf(await storage.currentTs()) - ageMs;
  }

  async purge({
    target: url,
    keyFile,
    retentionMs,
    isDryRun,
    checkInterrupted,
    confirm,
  }: PurgeOptions): Promise<readonly string[]> {
    const { env, storage } = this.#options;
    const target = await openTarget(env, url, keyFile);
    await requireMarker(target);
    if (!isDryRun) await this.#claim(target, { checkInterrupted });
    const cutoffMs = (await this.#retentionClock.nowMs(retentionMs)) - retentionMs;
    const lock = isDryRun ? undefined : await target.lock();
    try {
      const items = await findExpired(target, await serverUuid(storage, env.random), cutoffMs);
      const check = async (): Promise<void> => {
        checkInterrupted();
        await confirm?.();
        await lock?.confirm();
        await requireNoRestore(target, this.#context.clock.nowMs());
      };
      if (!isDryRun) await deleteExpired(target, items, check);
      return items.map(({ name }) => name);
    } finally {
      await lock?.release();
    }
  }

  restore(options: RestoreOptions): Promise<BackupRecord> {
    return this.#runRestore(options, undefined, (job) => this.#restoreAll(job));
  }

  restoreObjects(options: ObjectRestoreOptions): Promise<BackupRecord> {
    return this.#runRestore(options, options.objects, (job, plan) =>
      restoreObjects(job, plan, options, this.#options.scratch),
    );
  }

  get #context(): RestoreDestination & BackupServiceOptions & Env {
    const sql = this.#sql as SqlLayer;
    return { ...this.#options, ...this.#options.env, clock: sql.context.env.clock, sql };
  }

  #runRestore(options: RestoreOptions, scope: Scope, restore: RestoreBody): Promise<BackupRecord> {
    const place = this.#context;
    return this.#runJob('restore', options, (target, job) =>
      withResource(place.sql.sessions.openInternal(RESTORE_LOCK.connectionId, NO_CLIENT), async (session) => {
        // The lock is cluster-wide, because a concurrent restore on another gateway would delete the rows that this one
        // writes.
        const [row] = await resultOf(session, `SELECT GET_LOCK('${RESTORE_LOCK.name}', 0) AS isOurs`);
        if (Number(row?.['isOurs']) !== 1)
          throw new BackupError('a restore is running on another server of the cluster: wait until it ends');
        await requireMarker(target);
        if (scope === undefined) await requireEmpty(place);
        return whilePinned({ ...place, clusterClock: place.clock }, target, () =>
          this.#planAndRestore({ options, scope, target, job }, restore),
        );
      }),
    );
  }

  /** If the data of a backup turns out to be damaged, an earlier one may reach the same moment through the binlog. */
  async #planAndRestore({ options, scope, target, job }: RestoreRun, restore: RestoreBody): Promise<Manifest> {
    const place = this.#context;
    const ownUuid = scope === undefined ? undefined : await serverUuid(place.storage, place.random);
    const request = { ...options, scope, ownUuid, pace: this.#paceOf(() => options.checkInterrupted()) };
    // All warnings of a restore go to the client and the log, and SHOW RESTORES keeps the first.
    let firstWarning = '';
    const warn = (message: string): void => {
      firstWarning ||= message;
      options.warn?.(message);
      place.logger.warn({ target: target.url }, message);
    };
    const report = (message: string): void => job.update({ message });
    const wantsEnd = options.until === 'end' || (options.until === undefined && options.backupMs === undefined);
    if (wantsEnd && (await this.#binlogShipper?.catchUp(target, () => options.checkInterrupted())) === false)
      warn('the binlog backup is failing, so the target may lack the latest commits');
    for (let history = await readHistory(target); ;) {
      report('checking the backup');
      const plan = await planRestore(target, history, request);
      const { manifest, log, warnings } = plan;
      report('');
      try {
        await restore({ ...place, ...jobControlOf(options, job), target, manifest, log, warn, report }, plan);
      } catch (error) {
        if (!(error instanceof DamagedBackupError)) throw error;
        history = withoutBackup(history, error.manifest, error.message);
        continue;
      }
      for (const message of warnings) warn(message);
      report(firstWarning);
      return manifest;
    }
  }

  async #restoreAll(job: RestoreJob): Promise<void> {
    const { sql, manifest, log, checkInterrupted, warn } = job;
    // The new cluster does not inherit timestamps that a clock jump had put ahead.
    const takenMs = physicalMsOf(BigInt(manifest.ts) as Ts);
    // A backup that was taken while the clock itself was ahead records no skew, but its binlog backup does later.
    const correctedMs = log === undefined ? takenMs : uploadedUpToWallTime({ ...log.to, reachedMs: takenMs });
    const copiedMs = Math.min(takenMs - (manifest.clockSkewMs ?? 0), correctedMs);
    const newestMs = Math.max(copiedMs, log === undefined ? 0 : uploadedUpToWallTime(log.to));
    await this.#advanceTimestampOracle(newestMs + 1, warn);
    const databases = await restoreSnapshot(job);
    await recordRestore(job.storage, job.target, manifest.serverUuid);
    const adopted = manifest.log?.gtids ?? '';
    if (this.#options.binlog !== undefined && adopted !== '') await adoptGtids(sql, adopted);
    if (log === undefined) return;
    job.report('replaying the binary log');
    await withCleanup(replayLog(sql, log, { checkInterrupted, warn, databases }), () => disableTtl(sql.catalog));
  }

  /**
   * Advances the timestamp oracle, so that all future commits are newer than the backup. A backup from the distant future
   * is still restored: a server that is lost while its clock is ahead has had no chance to record the skew.
   */
  async #advanceTimestampOracle(toMs: number, warn: (message: string) => void): Promise<void> {
    const { cluster, storage } = this.#options;
    try {
      await cluster.ask({ kind: 'raise-timestamps', toMs });
    } catch (error) {
      // PD refuses a time that is more than a day ahead, and the PD of TiKV goes by its clock alone.
      if (!(error instanceof PdError) || (error.kind !== 'invalid-value' && error.kind !== 'unsupported')) throw error;
      const aheadMs = toMs - physicalMsOf(await storage.currentTs());
      if (aheadMs <= 0) return;
      if (error.kind === 'unsupported' && aheadMs <= DAY_MS)
        throw new BackupError('the backup is newer than the current timestamp of PD: check the clock of PD');
      warn(
        `the backup is dated ${timeText(toMs)}, more than a day ahead of this server. Either the clock of the server that wrote it was wrong, or this one is. Check the clock, and take new backups into another target`,
      );
    }
  }

  async #runJob(
    kind: BackupRecord['kind'],
    { target: url, keyFile, connectionId }: BackupOptions | RestoreOptions,
    work: BackupJobBody,
  ): Promise<BackupRecord> {
    const jobs = this.#jobs;
    const job = jobs.begin({ kind, target: url, connectionId });
    try {
      const other = jobs.runningBefore(job);
      if (other !== undefined)
        throw new BackupError(
          `a ${other.kind} with ${other.target} is already running on this server: wait until it ends`,
        );
      const target = await openTarget(this.#options.env, url, keyFile);
      job.update({ target: target.url });
      await jobs.publish();
      const { ts, bytes } = await work(target, job);
      return await jobs.end(job, { state: 'Completed', progress: 1, ts: BigInt(ts), bytes });
    } catch (error) {
      const failure = toBackupError(error);
      await jobs.end(job, { state: 'Failed', message: messageOf(failure) });
      throw failure;
    }
  }

  refuseForeignEndpoint(target: string, isStored: boolean): void {
    refuseForeignEndpoint(this.#options.env, target, isStored);
  }

  shipLog(target: string, keyFile?: string, schedule?: BackupSchedule, options: LogBackupOptions = {}): Promise<void> {
    return this.#requireShipper().begin(target, keyFile, schedule, options);
  }

  stopLog(checkInterrupted?: () => void): Promise<boolean> {
    return this.#requireShipper().end(checkInterrupted);
  }

  async logStatus(): Promise<LogBackupStatus | undefined> {
    return this.#binlogShipper?.status();
  }

  /** The status of the binlog backup if this server uploads the binlog, and otherwise undefined. */
  get shipped(): LogBackupStatus | undefined {
    return this.#binlogShipper?.localStatus;
  }

  #requireShipper(): LogShipper {
    if (this.#binlogShipper === undefined)
      throw new BackupError('the binary log is disabled: start the server with --binlog on');
    return this.#binlogShipper;
  }

  async close(): Promise<void> {
    await this.#binlogShipper?.close();
    await this.#history?.close();
  }
}
