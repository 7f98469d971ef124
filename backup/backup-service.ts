/**
 * Runs BACKUP and RESTORE for the SQL layer, one job at a time on each server, and keeps a history of the recent jobs.
 */

import { type Env, type Logger, messageOf, physicalMsOf, type Ts, withCleanup, withResource } from '../base/index.ts';
import { PdError } from '../pd/index.ts';
import {
  type BackupOptions,
  type BackupRecord,
  type BackupSchedule,
  type Backups,
  disableTtl,
  type LogBackupStatus,
  NO_CLIENT,
  type ObjectRestoreOptions,
  type PurgeOptions,
  RESTORE_LOCK,
  type RestoreOptions,
  resultOf,
  type SqlLayer,
  serverUuid,
} from '../sql/index.ts';
import { TransactionError } from '../tikv-lite/index.ts';
import { createMarker, type Manifest, requireMarker } from './layout.ts';
import { LogShipper } from './log-shipper.ts';
import { openTarget, refuseForeignEndpoint } from './open-target.ts';
import { restoreObjects } from './partial/restore-objects.ts';
import type { ScratchOptions } from './partial/scratch-server.ts';
import { adoptGtids, binlogToReplay, chooseBackup, replayLog } from './replay.ts';
import { type RestoreDestination, type RestoreJob, requireEmpty, restoreSnapshot } from './restore.ts';
import { requireNoRestore, whilePinned } from './restore-pins.ts';
import { deleteExpired, findExpired } from './retention.ts';
import type { Scope } from './scope.ts';
import { uploadedUpToWallTime } from './shipped-log.ts';
import { type BackupSource, takeBackup } from './take-backup.ts';
import { BackupError, type BackupTarget } from './target.ts';
import type { JobControl } from './worker-pool.ts';

export interface BackupServiceOptions
  extends Pick<BackupSource, 'storage' | 'cluster' | 'binlog' | 'garbage' | 'version'> {
  readonly env: Env;
  readonly logger: Logger;
  /** Where a point-in-time restore of single databases or tables replays the binlog. */
  readonly scratch: ScratchOptions;
}

const CONCURRENCY = 4;
const COMPRESSION_LEVEL = 1;
const MAX_JOB_RECORDS = 100;

type Writable<T> = { -readonly [K in keyof T]: T[K] };

type BackupJobBody = (target: BackupTarget, record: Writable<BackupRecord>) => Promise<Manifest>;

function jobControlOf(options: BackupOptions | RestoreOptions, record: Writable<BackupRecord>): JobControl {
  return {
    concurrency: options.concurrency ?? CONCURRENCY,
    checkInterrupted: () => options.checkInterrupted(),
    progress: (bytes, share) => Object.assign(record, { bytes, progress: share }),
  };
}

/** Converts PD and transaction errors to BackupError, because they are expected failures and not bugs. */
function toBackupError(error: unknown): unknown {
  const isExpected = error instanceof PdError || error instanceof TransactionError;
  return isExpected ? new BackupError(`a request to the cluster failed: ${error.message}`) : error;
}

export class BackupService implements Backups {
  readonly #options: BackupServiceOptions;
  readonly #jobRecords: Writable<BackupRecord>[] = [];
  #sql: SqlLayer | undefined;
  #binlogShipper: LogShipper | undefined;

  constructor(options: BackupServiceOptions) {
    this.#options = options;
  }

  /** Connects the service to the SQL layer, which is created after it. No statement runs before this call. */
  attachSqlLayer(sql: SqlLayer): void {
    this.#sql = sql;
    const { binlog } = this.#options;
    this.#binlogShipper = binlog && new LogShipper({ ...this.#options, binlog, sql, backups: this });
  }

  get records(): readonly BackupRecord[] {
    return this.#jobRecords;
  }

  backUp(options: BackupOptions): Promise<BackupRecord> {
    return this.#runJob('backup', options, async (target, record) => {
      const { env, storage } = this.#options;
      const compressionLevel = await this.#compressionLevelOf(options);
      await createMarker(target, env.random);
      const lock = await target.lock();
      try {
        const source = {
          ...this.#context,
          systemTimeZone: this.#context.sql.context.systemTimeZone.name,
          serverUuid: await serverUuid(storage, env.random),
        };
        return await takeBackup(source, target, {
          scope: options.objects,
          sinceMs: options.sinceMs,
          compressionLevel,
          ...jobControlOf(options, record),
          maxBytesPerSecond: options.maxBytesPerSecond ?? Number.POSITIVE_INFINITY,
        });
      } finally {
        await lock.release();
      }
    });
  }

  async #compressionLevelOf({ compressionLevel }: BackupOptions): Promise<number> {
    if (await this.#context.sql.catalog.features.isActive('managed-backups'))
      return compressionLevel ?? COMPRESSION_LEVEL;
    if ((compressionLevel ?? 0) > 0)
      throw new BackupError('backups cannot be compressed before the upgrade is finished');
    return 0;
  }

  async purge({
    target: url,
    keyFile,
    retentionMs,
    isDryRun,
    checkInterrupted,
  }: PurgeOptions): Promise<readonly string[]> {
    const { env, storage } = this.#options;
    const target = await openTarget(env, url, keyFile);
    await requireMarker(target);
    // Either clock may be ahead.
    const cutoffMs = Math.min(env.clock.nowMs(), physicalMsOf(await storage.currentTs())) - retentionMs;
    const lock = isDryRun ? undefined : await target.lock();
    try {
      const items = await findExpired(target, await serverUuid(storage, env.random), cutoffMs);
      const check = (): Promise<void> => {
        checkInterrupted();
        return requireNoRestore(target, this.#context.clock.nowMs());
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
    return this.#runRestore(options, options.objects, (job) => restoreObjects(job, options, this.#options.scratch));
  }

  get #context(): RestoreDestination & BackupServiceOptions & Env {
    const sql = this.#sql as SqlLayer;
    return { ...this.#options, ...this.#options.env, clock: sql.context.env.clock, sql };
  }

  #runRestore(
    options: RestoreOptions,
    scope: Scope,
    restore: (job: RestoreJob) => Promise<void>,
  ): Promise<BackupRecord> {
    const place = this.#context;
    return this.#runJob('restore', options, (target, record) =>
      withResource(place.sql.sessions.openInternal(RESTORE_LOCK.connectionId, NO_CLIENT), async (session) => {
        // The lock is cluster-wide, because a concurrent restore on another gateway would delete the rows that this one
        // writes.
        const [row] = await resultOf(session, `SELECT GET_LOCK('${RESTORE_LOCK.name}', 0) AS isOurs`);
        if (Number(row?.['isOurs']) !== 1)
          throw new BackupError('a restore is running on another server of the cluster: wait until it ends');
        await requireMarker(target);
        return whilePinned({ ...place, clusterClock: place.clock }, target, async () => {
          const manifest = await chooseBackup(target, options, scope);
          const log = options.until && (await binlogToReplay(target, manifest, options.until));
          // All warnings of a restore go to the client and the log, and SHOW RESTORES keeps the first.
          let firstWarning = '';
          const warn = (message: string): void => {
            firstWarning ||= message;
            options.warn?.(message);
            place.logger.warn({ target: target.url }, message);
          };
          const report = (message: string): unknown => Object.assign(record, { message });
          await restore({ ...place, ...jobControlOf(options, record), target, manifest, log, warn, report });
          report(firstWarning);
          return manifest;
        });
      }),
    );
  }

  async #restoreAll(job: RestoreJob): Promise<void> {
    const { sql, manifest, log, checkInterrupted, warn } = job;
    await requireEmpty(job);
    // The new cluster does not inherit timestamps that a clock jump had put ahead.
    const copiedMs = physicalMsOf(BigInt(manifest.ts) as Ts) - (manifest.clockSkewMs ?? 0);
    await this.#advanceTimestampOracle(Math.max(copiedMs, log === undefined ? 0 : uploadedUpToWallTime(log.to)) + 1);
    await restoreSnapshot(job);
    const adopted = manifest.log?.gtids ?? '';
    if (this.#options.binlog !== undefined && adopted !== '') await adoptGtids(sql, adopted);
    if (log === undefined) return;
    job.report('replaying the binary log');
    await withCleanup(replayLog(sql, log, { checkInterrupted, warn }), () => disableTtl(sql.catalog));
  }

  /** Advances the timestamp oracle, so that all future commits are newer than the restored data. */
  async #advanceTimestampOracle(toMs: number): Promise<void> {
    const { cluster, storage } = this.#options;
    try {
      await cluster.ask({ kind: 'raise-timestamps', toMs });
    } catch (error) {
      if (!(error instanceof PdError) || error.kind !== 'unsupported') throw error;
      // A PD without this request derives timestamps from its clock alone.
      if (physicalMsOf(await storage.currentTs()) < toMs)
        throw new BackupError('the backup is newer than the current timestamp of PD: check the clock of PD');
    }
  }

  async #runJob(
    kind: BackupRecord['kind'],
    { target: url, keyFile, connectionId }: BackupOptions | RestoreOptions,
    work: BackupJobBody,
  ): Promise<BackupRecord> {
    const { env } = this.#options;
    const { clock } = env;
    const target = await openTarget(env, url, keyFile);
    const other = this.#jobRecords.find(({ state }) => state === 'Running');
    if (other !== undefined)
      throw new BackupError(
        `a ${other.kind} with ${other.target} is already running on this server: wait until it ends`,
      );
    const record: Writable<BackupRecord> = {
      kind,
      target: target.url,
      state: 'Running',
      progress: 0,
      bytes: 0,
      ts: 0n,
      startedMs: clock.nowMs(),
      finishedMs: undefined,
      connectionId,
      message: '',
    };
    this.#jobRecords.unshift(record);
    this.#jobRecords.splice(MAX_JOB_RECORDS);
    try {
      const { ts, bytes } = await work(target, record);
      return Object.assign(record, { state: 'Completed', progress: 1, ts: BigInt(ts), bytes });
    } catch (error) {
      const failure = toBackupError(error);
      Object.assign(record, { state: 'Failed', message: messageOf(failure) });
      throw failure;
    } finally {
      record.finishedMs = clock.nowMs();
    }
  }

  refuseForeignEndpoint(target: string, isStored: boolean): void {
    refuseForeignEndpoint(this.#options.env, target, isStored);
  }

  shipLog(target: string, keyFile?: string, schedule?: BackupSchedule): Promise<void> {
    return this.#requireShipper().begin(target, keyFile, schedule);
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
  }
}
