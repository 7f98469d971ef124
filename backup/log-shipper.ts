/**
 * Continuous binlog backup for point-in-time recovery: uploads the binlog to a backup target as it is written.
 *
 * One gateway that can reach the target holds a lease and uploads; another takes over when the lease expires. Files
 * keep their names and byte offsets, so uploading a chunk twice is harmless.
 */

import {
  composeTs,
  type Env,
  type KvPair,
  type Logger,
  messageOf,
  PeriodicTask,
  physicalMsOf,
  reportIfBug,
} from '../base/index.ts';
import { LogCopy, logName, logNumber, MAGIC } from '../binlog/index.ts';
import {
  type BinaryLog,
  binlogStartKey,
  decodeBinlogStart,
  type LogBackupStatus,
  type LogPosition,
  persistedSettingKeyRanges,
  type SqlLayer,
  scanAll,
} from '../sql/index.ts';
import { type Storage, TransactionError } from '../tikv-lite/index.ts';
import { lacksBackupSinceFork, markAbandonedLogs, NEEDS_NEW_BACKUP } from './forked-logs.ts';
import { createMarker, manifestsIn, readMarker } from './layout.ts';
import {
  acquireShipperLease,
  type LogBackupTask,
  readCredentialUrl,
  readLogBackupTask,
  readShipperRecord,
  writeLogBackupTask,
} from './log-record.ts';
import { openTarget } from './open-target.ts';
import { withoutTemporaryCredentials } from './s3/s3-location.ts';
import {
  addSettings,
  logFolder,
  readSettings,
  readUploadProgress,
  type SettingsFile,
  type SettingsSnapshot,
  writeUploadProgress,
} from './shipped-log.ts';
import { BackupError, type BackupTarget } from './target.ts';

export interface LogShipperOptions {
  readonly env: Env;
  readonly logger: Logger;
  readonly storage: Storage;
  readonly binlog: BinaryLog;
  readonly sql: SqlLayer;
}

const POLL_MS = 1000;
/** The interval for renewing the lease, and for updating the progress file in the target while the binlog is idle. */
const LEASE_RENEW_MS = 5000;
/**
 * Settings changed longer ago than this are recorded as changed at this age, because older versions may have been
 * garbage collected.
 */
const MAX_SETTINGS_HISTORY_MS = 300_000;
/** A warning is logged after this many consecutive failures. */
const FAILURES_BEFORE_WARNING = 3;

/** The upload of one binlog to one target. */
class LogUpload {
  readonly order: LogBackupTask;
  readonly target: BackupTarget;
  /** Identifies the binlog. RESET BINARY LOGS starts a new one. */
  readonly start: string;
  readonly copy: LogCopy;
  #position: LogPosition;
  reachedMs: number;
  behindBytes = 0;
  /** See `lacksBackupSinceFork`. Undefined until it is known. */
  lacksBackup: boolean | undefined;
  readonly #options: LogShipperOptions;
  #lastSavedProgress = '';
  #progressSavedAtMs = 0;
  #settingsFileEnd: number;
  #lastSettingsText: string;
  #settingsTimeMs: number;
  /** The error that ended the binlog stream. */
  failure: unknown;
  readonly #uploadEnded: Promise<void>;

  private constructor(
    options: LogShipperOptions,
    { order, target, start, reachedMs }: Pick<LogUpload, 'order' | 'target' | 'start' | 'reachedMs'>,
    place: LogPosition,
    { all, end }: SettingsFile,
  ) {
    this.#options = options;
    this.order = order;
    this.target = target;
    this.start = start;
    this.#position = place;
    this.reachedMs = reachedMs;
    this.#lastSettingsText = settingsText(all.at(-1)?.pairs);
    this.#settingsFileEnd = end;
    this.#settingsTimeMs = all.at(-1)?.atMs ?? order.sinceMs;
    this.copy = new LogCopy({
      write: (file, position, bytes) => target.extend(`${logFolder(start)}/${file}`, position, bytes),
    });
    const request = { ...place, gtids: undefined, waits: true, checksum: 'CRC32', heartbeatMs: 0 } as const;
    this.#uploadEnded = options.binlog.dump(request, this.copy).then(
      () => {
        this.failure ??= new BackupError('the binary log stream ended unexpectedly');
      },
      (error: unknown) => {
        this.failure ??= error;
      },
    );
  }

  /** Throws BackupError, or SqlError if the binlog is unavailable. */
  static async begin(options: LogShipperOptions, order: LogBackupTask, target: BackupTarget): Promise<LogUpload> {
    const { storage, binlog } = options;
    // Start at the time of the BACKUP LOGS statement: a backup begun just after it may still be running, and has no
    // manifest with its position yet.
    const since = await binlog.status(composeTs(order.sinceMs, 0));
    const record = await storage.getLatest(binlogStartKey);
    if (since.file === '' || record === undefined) throw new BackupError('the binary log has not started yet');
    const log = decodeBinlogStart(record);
    const start = log.after;
    await markAbandonedLogs(target, log);
    // The files before a fork belong to the folder of the abandoned binlog.
    const file = (logNumber(since.file) ?? 0) < log.firstFile ? logName(log.firstFile) : since.file;
    const names = new Set((await binlog.files()).map(({ name }) => name));
    const shipped = await readUploadProgress(target, start);
    const settings = await readSettings(target, start);
    const parts = { order, target, start, reachedMs: shipped?.reachedMs ?? order.sinceMs };
    if (shipped !== undefined && names.has(shipped.file)) return new LogUpload(options, parts, shipped, settings);
    // Upload whole files, starting early enough to include the position of the newest whole backup.
    const copies = (await manifestsIn(target)).filter(({ log }) => log?.start === start && names.has(log.file));
    const newest = copies.findLast(({ scope }) => scope === undefined) ?? copies.at(-1);
    const [first = file] = [newest?.log?.file ?? file, file].sort();
    return new LogUpload(options, parts, { file: first, position: MAGIC.length }, settings);
  }

  get uploadedPosition(): LogPosition {
    return this.copy.writtenPosition.file === '' ? this.#position : this.copy.writtenPosition;
  }

  /** Uploads the events received so far and records the progress in the target. */
  async uploadPendingEvents(): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    const { storage, binlog, env, sql } = this.#options;
    const ts = await storage.currentTs();
    // A new observation includes a period of clock skew that has only just begun.
    await sql.context.clockHistory.observe();
    const skewedPeriods = await sql.context.clockHistory.periods();
    const end = await binlog.status();
    if (end.file === '') return;
    const record = await storage.getLatest(binlogStartKey);
    if (record === undefined || decodeBinlogStart(record).after !== this.start)
      throw new BackupError('the binary log was reset: take a new backup with BACKUP DATABASE');
    await this.copy.flush();
    await this.#backUpSettings(physicalMsOf(ts));
    const { uploadedPosition: place } = this;
    const isAtEnd = place.file > end.file || (place.file === end.file && place.position >= end.position);
    const reachedMs = isAtEnd ? physicalMsOf(ts) : this.reachedMs;
    this.behindBytes = isAtEnd ? 0 : await this.#bytesBehind(place);
    const nowMs = env.clock.monotonicMs();
    const text = `${place.file}:${place.position} ${JSON.stringify(skewedPeriods)}`;
    if (text !== this.#lastSavedProgress || nowMs - this.#progressSavedAtMs >= LEASE_RENEW_MS) {
      if (this.lacksBackup !== false)
        this.lacksBackup = await lacksBackupSinceFork(this.target, decodeBinlogStart(record));
      await writeUploadProgress(this.target, this.start, {
        ...place,
        reachedMs,
        ...(skewedPeriods.length > 0 && { skewedPeriods }),
      });
      [this.#lastSavedProgress, this.#progressSavedAtMs] = [text, nowMs];
      // Report progress only after it is durable, because an operator may rely on it to delete the cluster.
      this.reachedMs = reachedMs;
    }
  }

  /** Makes the next round record its progress even if the binlog is idle. */
  forceProgressSave(): void {
    this.#progressSavedAtMs = Number.NEGATIVE_INFINITY;
  }

  async #bytesBehind({ file, position }: LogPosition): Promise<number> {
    const files = await this.#options.binlog.files();
    const bytes = files.filter(({ name }) => name >= file).reduce((sum, each) => sum + each.bytes, 0);
    return Math.max(0, bytes - position);
  }

  /** Records the changes of persisted global variables with their times, because the binlog does not contain them. */
  async #backUpSettings(ms: number): Promise<void> {
    const sinceMs = Math.max(this.#settingsTimeMs, ms - MAX_SETTINGS_HISTORY_MS);
    // The first entry records the initial values.
    if (this.#settingsFileEnd === 0)
      await this.#appendSettingsChanges(sinceMs - 1, { atMs: sinceMs, pairs: await this.#settingsAt(sinceMs) });
    await this.#appendSettingsChanges(sinceMs, { atMs: ms, pairs: await this.#settingsAt(ms) });
    this.#settingsTimeMs = ms;
  }

  /**
   * Finds the millisecond of each change between `sinceMs` and `to` by binary search, and appends it to the settings
   * file.
   */
  async #appendSettingsChanges(sinceMs: number, to: SettingsSnapshot): Promise<void> {
    if (settingsText(to.pairs) === this.#lastSettingsText) return;
    if (to.atMs - sinceMs > 1) {
      const atMs = Math.floor((sinceMs + to.atMs) / 2);
      await this.#appendSettingsChanges(sinceMs, { atMs, pairs: await this.#settingsAt(atMs) });
      return this.#appendSettingsChanges(atMs, to);
    }
    this.#settingsFileEnd = await addSettings(this.target, this.start, this.#settingsFileEnd, to);
    this.#lastSettingsText = settingsText(to.pairs);
  }

  async #settingsAt(ms: number): Promise<readonly KvPair[]> {
    const snapshot = this.#options.storage.snapshot(composeTs(ms, 0));
    const pairs: KvPair[] = [];
    for (const range of persistedSettingKeyRanges) pairs.push(...(await scanAll(snapshot, range)));
    return pairs;
  }

  async close(): Promise<void> {
    this.copy.disconnect();
    await this.#uploadEnded;
    await this.copy.flush().catch(reportIfBug);
  }
}

function settingsText(pairs: readonly KvPair[] = []): string {
  return pairs.map(({ key, value }) => `${key}=${Buffer.from(value).toString('latin1')}`).join('\n');
}

export class LogShipper {
  readonly #options: LogShipperOptions;
  readonly #pollTask: PeriodicTask;
  #activeUpload: LogUpload | undefined;
  #statusMessage = '';
  /** The last status before the upload failed. */
  #statusBeforeFailure: LogBackupStatus | undefined;
  /** The number of consecutive failures. */
  #failures = 0;
  #leaseRenewedAtMs = Number.NEGATIVE_INFINITY;
  /** A URL with temporary credentials is never stored. The gateway that received it uses it for that order, until they expire. */
  #temporaryAccess: { readonly sinceMs: number; readonly url: string } | undefined;

  constructor(options: LogShipperOptions) {
    this.#options = options;
    this.#pollTask = new PeriodicTask({ timers: options.env.timers, intervalMs: POLL_MS, round: () => this.#poll() });
    this.#pollTask.start();
  }

  async close(): Promise<void> {
    this.#pollTask.close();
    await this.#pollTask.untilIdle();
    this.#activeUpload?.forceProgressSave();
    await this.#activeUpload?.uploadPendingEvents().catch(reportIfBug);
    await this.#stopShipping();
  }

  /** Starts the binlog backup. Throws BackupError if the URL is not a usable target. */
  async begin(url: string, keyFile: string | undefined): Promise<void> {
    const { env, storage } = this.#options;
    const target = await openTarget(env, url, keyFile);
    const { id } = await createMarker(target, env.random);
    const order = { target: target.url, targetId: id, keyFile, sinceMs: physicalMsOf(await storage.currentTs()) };
    const stored = withoutTemporaryCredentials(url);
    this.#temporaryAccess = stored === url ? undefined : { sinceMs: order.sinceMs, url };
    await writeLogBackupTask(storage, order, stored.includes('?') ? stored : undefined);
  }

  async end(): Promise<void> {
    await writeLogBackupTask(this.#options.storage, undefined);
  }

  /** The status of this gateway's upload, or undefined if it is not the uploader. */
  get localStatus(): LogBackupStatus | undefined {
    if (this.#activeUpload === undefined)
      return this.#statusBeforeFailure && this.#withCurrentLag(this.#statusBeforeFailure);
    const { order, uploadedPosition: place, reachedMs, behindBytes, lacksBackup } = this.#activeUpload;
    const { file, position } = place;
    const message = this.#statusMessage || (lacksBackup === true ? NEEDS_NEW_BACKUP : '');
    return this.#withCurrentLag({ ...this.#initialStatus(order), file, position, reachedMs, behindBytes, message });
  }

  #withCurrentLag(status: LogBackupStatus): LogBackupStatus {
    const lagMs = this.#options.sql.context.clockHistory.skew.nowMs() - status.reachedMs;
    return { ...status, lagSeconds: Math.max(0, Math.round(lagMs / 1000)) };
  }

  /** Returns the status of the binlog backup, whichever gateway uploads. */
  async status(): Promise<LogBackupStatus | undefined> {
    const { storage } = this.#options;
    const order = await readLogBackupTask(storage);
    if (order === undefined) return undefined;
    this.#activeUpload?.forceProgressSave();
    const known = this.localStatus ?? (await readShipperRecord(storage))?.status;
    return this.#withCurrentLag(known?.target === order.target ? known : this.#initialStatus(order));
  }

  #initialStatus({ target, sinceMs }: LogBackupTask): LogBackupStatus {
    const state = this.#statusMessage === '' ? 'shipping' : 'failing';
    const nothing = { file: '', position: 0, behindBytes: 0, lagSeconds: 0 };
    return { target, state, ...nothing, reachedMs: sinceMs, message: this.#statusMessage };
  }

  async #poll(): Promise<void> {
    const { storage, logger } = this.#options;
    try {
      const order = await readLogBackupTask(storage);
      // A repeated BACKUP LOGS for the same target may carry new credentials.
      const current = this.#activeUpload?.order;
      if (current !== undefined && (current.targetId !== order?.targetId || current.sinceMs !== order.sinceMs))
        await this.#stopShipping();
      if (this.#statusBeforeFailure?.target !== order?.target) this.#statusBeforeFailure = undefined;
      if (order === undefined) return;
      if (!(await this.#mayShip(order))) return await this.#stopShipping();
      this.#statusBeforeFailure ??= this.#activeUpload === undefined ? this.#initialStatus(order) : undefined;
      this.#activeUpload ??= await LogUpload.begin(this.#options, order, await this.#open(order));
      await this.#activeUpload.uploadPendingEvents();
      this.#statusMessage = '';
      this.#statusBeforeFailure = undefined;
      this.#failures = 0;
    } catch (error) {
      const message = messageOf(error);
      // The cluster is unreachable, so the current uploader keeps its role.
      if (error instanceof TransactionError) return;
      // A reset of the binlog or a failover of the binlog server resolves by the next round, so a single failure is not
      // logged.
      if (++this.#failures === FAILURES_BEFORE_WARNING)
        logger.warn({ err: error }, 'binlog backup upload keeps failing; will retry');
      this.#statusMessage = message;
      const last = this.localStatus;
      this.#statusBeforeFailure = last && { ...last, state: 'failing', message };
      if (this.#activeUpload?.failure !== undefined || error instanceof BackupError) await this.#stopShipping();
    }
  }

  /** Returns whether this gateway holds the uploader's lease, and acquires or renews it when that is due. */
  async #mayShip(order: LogBackupTask): Promise<boolean> {
    const { storage, env } = this.#options;
    const nowMs = env.clock.monotonicMs();
    if (this.#activeUpload !== undefined && nowMs - this.#leaseRenewedAtMs < LEASE_RENEW_MS) return true;
    if (this.#activeUpload === undefined && !(await this.#canReachTarget(order))) return false;
    if (!(await acquireShipperLease(storage, this.#options.sql.catalog.leases, this.localStatus))) return false;
    this.#leaseRenewedAtMs = nowMs;
    return true;
  }

  async #canReachTarget(order: LogBackupTask): Promise<boolean> {
    const mark = await readMarker(await this.#open(order));
    if (mark?.id === order.targetId) return true;
    this.#statusMessage = `${order.target} on this server is not the target that BACKUP LOGS was started with`;
    return false;
  }

  async #open({ target, sinceMs, keyFile }: LogBackupTask): Promise<BackupTarget> {
    const { storage, env } = this.#options;
    if (this.#temporaryAccess?.sinceMs === sinceMs) return openTarget(env, this.#temporaryAccess.url, keyFile);
    return openTarget(env, (await readCredentialUrl(storage)) ?? target, keyFile);
  }

  async #stopShipping(): Promise<void> {
    const shipping = this.#activeUpload;
    this.#activeUpload = undefined;
    await shipping?.close();
  }
}
