/**
 * Continuous binlog backup for point-in-time recovery: uploads the binlog to a backup target as it is written.
 *
 * One gateway that can reach the target holds a lease and uploads; another takes over when the lease expires. Files
 * keep their names and byte offsets, so uploading a chunk twice is harmless. The same gateway renews the cluster's claim on
 * the target, watches the chain, and runs the schedule.
 */

import {
  DAY_MS,
  type Logger,
  MINUTE_MS,
  messageOf,
  PeriodicTask,
  pause,
  physicalMsOf,
  reportIfBug,
} from '../base/index.ts';
import type { BackupSchedule, Backups, LogBackupOptions, LogBackupStatus } from '../sql/index.ts';
import { TransactionError } from '../tikv-lite/index.ts';
import { ChainMonitor } from './chain-monitor.ts';
import { createMarker, readMarker } from './layout.ts';
import {
  acquireShipperLease,
  deleteLogBackupTask,
  type LogBackupTask,
  readCredentialUrl,
  readLastBackupMs,
  readLogBackupTask,
  readShipperRecord,
  type ShipperRecord,
  secondTargetError,
  withProgressOf,
  writeLogBackupTask,
} from './log-record.ts';
import { BinlogResetError, LEASE_RENEW_MS, LogUpload, type LogUploadOptions } from './log-upload.ts';
import { openTarget } from './open-target.ts';
import type { RetentionClock } from './retention-clock.ts';
import { isS3, s3LocationOf, withoutTemporaryCredentials } from './s3/s3-location.ts';
import { ScheduledBackups } from './scheduled-backups.ts';
import { BackupError, type BackupTarget } from './target.ts';
import { type Claimant, claimTarget, OtherWriterError } from './writer-claim.ts';

export interface LogShipperOptions extends LogUploadOptions, Claimant {
  readonly retentionClock: RetentionClock;
  readonly logger: Logger;
  readonly backups: Pick<Backups, 'backUp' | 'purge'>;
}

const POLL_MS = 1000;
/** STOP BACKUP LOGS gives up if the upload makes no progress for this long. */
const DRAIN_STALL_MS = 30_000;
const DRAIN_POLL_MS = 100;
/** A warning is logged after this many consecutive failures. */
const FAILURES_BEFORE_WARNING = 3;

export class LogShipper {
  readonly #options: LogShipperOptions;
  readonly #pollTask: PeriodicTask;
  #activeUpload: LogUpload | undefined;
  #scheduledBackups: ScheduledBackups | undefined;
  #monitor: ChainMonitor | undefined;
  #statusMessage = '';
  /** Whether the last failure was that the target has another writer. */
  #isRefused = false;
  /** The parts of the status that health depends on, as they were last stored. */
  #publishedHealth = '';
  #claimedAtMs = Number.NEGATIVE_INFINITY;
  #retentionClockReadAtMs = Number.NEGATIVE_INFINITY;
  /** The last status before the upload failed. */
  #statusBeforeFailure: LogBackupStatus | undefined;
  /** The status in the lease when this gateway last wrote it. */
  #storedStatus: LogBackupStatus | undefined;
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
  async begin(
    url: string,
    keyFile: string | undefined,
    wanted: BackupSchedule | undefined,
    options: LogBackupOptions,
  ): Promise<void> {
    const { env, storage, binlog } = this.#options;
    const target = await openTarget(env, url, keyFile);
    const previous = await readLogBackupTask(storage);
    await this.#refuseSecondTarget(previous, target, url);
    const { id } = await createMarker(target, env.random, previous?.targetId);
    await claimTarget(this.#options, target, { ...options, isContinuous: true });
    const continued = previous?.targetId === id ? previous : undefined;
    const keptFrom = continued === undefined ? binlog.written.file : undefined;
    const sinceMs = physicalMsOf(await storage.currentTs());
    const schedule = wanted === undefined ? previous?.schedule : { ...wanted, sinceMs };
    const order = { target: target.url, targetId: id, keyFile, sinceMs, schedule };
    const stored = withoutTemporaryCredentials(url);
    const access = stored.includes('?') ? stored : undefined;
    this.#temporaryAccess = stored === url ? undefined : { sinceMs, url };
    await writeLogBackupTask(storage, order, { access, keptFrom, replaces: previous });
    [this.#statusMessage, this.#isRefused, this.#statusBeforeFailure] = ['', false, undefined];
  }

  /** A cluster has one binlog backup, so another target would silently end the present one and its schedule. */
  async #refuseSecondTarget(present: LogBackupTask | undefined, target: BackupTarget, url: string): Promise<void> {
    if (present === undefined) return;
    const { variables } = this.#options.env.host;
    const endpointOf = (each: string): string | undefined =>
      isS3(each) ? s3LocationOf(each, variables).endpoint : undefined;
    const isSame =
      present.target === target.url &&
      (endpointOf(url) === endpointOf(await this.#urlOf(present)) ||
        (await readMarker(target))?.id === present.targetId);
    if (!isSame) throw secondTargetError(present);
  }

  /** If the binlog is backed up to `target`, waits for the upload of all earlier commits. Returns false if that fails. */
  async catchUp(target: BackupTarget, checkInterrupted: () => void): Promise<boolean> {
    const task = await readLogBackupTask(this.#options.storage);
    return task === undefined || task.targetId !== (await readMarker(target))?.id || this.#drain(checkInterrupted);
  }

  /** See `Backups.stopLog`. */
  async end(checkInterrupted?: () => void): Promise<boolean> {
    const isComplete = await this.#drain(checkInterrupted);
    await deleteLogBackupTask(this.#options.storage);
    return isComplete;
  }

  async #drain(checkInterrupted: (() => void) | undefined): Promise<boolean> {
    const { storage, env } = this.#options;
    const untilMs = physicalMsOf(await storage.currentTs());
    for (let [position, stalledMs] = [0, 0]; stalledMs < DRAIN_STALL_MS; stalledMs += DRAIN_POLL_MS) {
      const status = await this.status();
      if (status === undefined || (status.file !== '' && status.reachedMs > untilMs)) return true;
      if (status.state === 'failing') break;
      if (status.position !== position) [position, stalledMs] = [status.position, 0];
      checkInterrupted?.();
      this.#pollTask.wake();
      await pause(env.timers, DRAIN_POLL_MS);
    }
    return false;
  }

  /** The status of this gateway's upload, or undefined if it is not the uploader. */
  get localStatus(): LogBackupStatus | undefined {
    if (this.#activeUpload === undefined)
      return this.#statusBeforeFailure && this.#withCurrentLag(this.#statusBeforeFailure);
    const { order, uploadedPosition: place, reachedMs, behindBytes } = this.#activeUpload;
    const { file, position } = place;
    const { nextBackupMs, failure } = this.#scheduledBackups ?? {};
    const { gap, untilMs, lastBackupMs } = this.#monitor?.state ?? {};
    const broken = gap && `${gap.reason}; later commits cannot be restored until you take a new backup`;
    const message = this.#statusMessage || [broken, failure?.message].filter((text) => text !== undefined).join('; ');
    return this.#withCurrentLag({
      ...this.#initialStatus(order),
      lastBackupMs,
      nextBackupMs,
      gap: gap?.kind,
      restorableMs: gap === undefined && untilMs !== undefined ? Math.max(untilMs, reachedMs) : untilMs,
      isRetentionFailing: failure?.step === 'retention',
      file,
      position,
      reachedMs: reachedMs || order.sinceMs,
      behindBytes,
      message,
    });
  }

  #withCurrentLag(known: LogBackupStatus): LogBackupStatus {
    const status = withProgressOf(this.#storedStatus, known);
    const lagMs = this.#options.sql.context.clockHistory.skew.nowMs() - status.reachedMs;
    return { ...status, lagSeconds: Math.max(0, Math.round(lagMs / 1000)) };
  }

  /** Returns the status of the binlog backup, whichever gateway uploads. */
  async status(): Promise<LogBackupStatus | undefined> {
    const { storage } = this.#options;
    const order = await readLogBackupTask(storage);
    if (order === undefined) return undefined;
    this.#activeUpload?.forceProgressSave();
    const stored = await readShipperRecord(storage);
    const known = this.#isOtherUploader(stored) ? stored?.status : (this.localStatus ?? stored?.status);
    const status = known?.target === order.target ? known : this.#initialStatus(order);
    return this.#withCurrentLag({ ...status, schedule: order.schedule });
  }

  #isOtherUploader(record: ShipperRecord | undefined): boolean {
    const { catalog, context } = this.#options.sql;
    const isHeld = (record?.untilMs ?? 0) > context.clockHistory.skew.nowMs();
    return catalog.isShared && isHeld && record?.owner !== catalog.leases.owner;
  }

  #initialStatus({ target, sinceMs }: LogBackupTask): LogBackupStatus {
    const state = this.#statusMessage === '' ? 'shipping' : 'failing';
    const nothing = { file: '', position: 0, behindBytes: 0, lagSeconds: 0 };
    return { target, state, ...nothing, reachedMs: sinceMs, message: this.#statusMessage, isRefused: this.#isRefused };
  }

  async #poll(): Promise<void> {
    const { storage, logger } = this.#options;
    try {
      const order = await readLogBackupTask(storage);
      // A repeated BACKUP LOGS for the same target may carry new credentials.
      const current = this.#activeUpload?.order;
      const isReplaced =
        current !== undefined && (current.targetId !== order?.targetId || current.sinceMs !== order.sinceMs);
      if (isReplaced) await this.#stopShipping();
      if (this.#statusBeforeFailure?.target !== order?.target) this.#statusBeforeFailure = undefined;
      if (order === undefined) return;
      // The failure of this gateway is over once another one has taken over.
      if (this.#statusBeforeFailure !== undefined && this.#isOtherUploader(await readShipperRecord(storage)))
        this.#statusBeforeFailure = undefined;
      if (!(await this.#mayShip(order))) return await this.#stopShipping();
      this.#statusBeforeFailure ??= this.#activeUpload === undefined ? this.#initialStatus(order) : undefined;
      const target = this.#activeUpload?.target ?? (await this.#open(order));
      await this.#renewClaim(target);
      this.#activeUpload ??= await LogUpload.begin(this.#options, order, target);
      await this.#activeUpload.uploadPendingEvents();
      await this.#pollChain(this.#activeUpload);
      this.#statusMessage = '';
      this.#isRefused = false;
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
      this.#isRefused = error instanceof OtherWriterError;
      const last = this.localStatus;
      this.#statusBeforeFailure = last && { ...last, state: 'failing', message, isRefused: this.#isRefused };
      if (this.#activeUpload?.failure !== undefined || error instanceof BackupError) await this.#stopShipping();
      if (error instanceof BinlogResetError) this.#pollTask.wake();
    }
  }

  async #renewClaim(target: BackupTarget): Promise<void> {
    const { clock } = this.#options.env;
    if (this.#activeUpload !== undefined && clock.monotonicMs() - this.#claimedAtMs < LEASE_RENEW_MS) return;
    const checkInterrupted = (): void => {
      if (this.#pollTask.isClosed) throw new BackupError('the server is shutting down');
    };
    await claimTarget(this.#options, target, { isContinuous: true, checkInterrupted });
    this.#claimedAtMs = clock.monotonicMs();
  }

  async #pollChain(upload: LogUpload): Promise<void> {
    const { backups, logger, storage, env, retentionClock } = this.#options;
    const { order, target, gaps } = upload;
    const { schedule, keyFile } = order;
    const { clock } = env;
    const monitor = (this.#monitor ??= new ChainMonitor({ clock, logger, target, serverUuid: gaps.serverUuid }));
    const areRecordsLost = monitor.state?.areRecordsLost === true;
    if (areRecordsLost) upload.forceGapsSave();
    const lastUnlogged = gaps.unlogged.at(-1);
    // Once the chain is broken, further unlogged commits change nothing.
    const unlogged = monitor.state?.gap === undefined || areRecordsLost ? gaps.version : 0;
    monitor.poll(`${await readLastBackupMs(storage)} ${unlogged} ${upload.reachedMs > 0}`);
    if (clock.monotonicMs() - this.#retentionClockReadAtMs >= MINUTE_MS) {
      await retentionClock.nowMs(schedule?.retentionMs ?? DAY_MS);
      this.#retentionClockReadAtMs = clock.monotonicMs();
    }
    if (schedule === undefined) return;
    const access = { target: await this.#urlOf(order), keyFile };
    this.#scheduledBackups ??= new ScheduledBackups({
      backups,
      clock,
      logger,
      schedule,
      monitor,
      target,
      access,
      serverUuid: gaps.serverUuid,
      isCurrent: async () => (await readLogBackupTask(storage))?.sinceMs === order.sinceMs,
    });
    this.#scheduledBackups.poll(physicalMsOf(await storage.currentTs()), lastUnlogged?.last);
  }

  /** Returns whether this gateway holds the uploader's lease, and acquires or renews it when that is due. */
  async #mayShip(order: LogBackupTask): Promise<boolean> {
    const { storage, env } = this.#options;
    const nowMs = env.clock.monotonicMs();
    const { state, gap, isRetentionFailing } = this.localStatus ?? {};
    const health = `${state} ${gap} ${isRetentionFailing}`;
    const isDue = nowMs - this.#leaseRenewedAtMs >= LEASE_RENEW_MS || health !== this.#publishedHealth;
    if (this.#activeUpload !== undefined && !isDue) return true;
    if (this.#activeUpload === undefined && !(await this.#canReachTarget(order))) return false;
    const record = await acquireShipperLease(storage, this.#options.sql.catalog.leases, this.localStatus);
    if (record === undefined) return false;
    this.#storedStatus = record.status;
    [this.#leaseRenewedAtMs, this.#publishedHealth] = [nowMs, health];
    return true;
  }

  async #canReachTarget(order: LogBackupTask): Promise<boolean> {
    const target = await this.#open(order);
    const found = await readMarker(target);
    // The claim decides whether a target that has lost its marker is the right one.
    if (found?.id === '') await claimTarget(this.#options, target, { isContinuous: true });
    const mark = found?.id === '' ? await createMarker(target, this.#options.env.random, order.targetId) : found;
    if (mark?.id === order.targetId) return true;
    this.#statusMessage = `${order.target} on this server is not the target that BACKUP LOGS was started with`;
    return false;
  }

  async #urlOf({ target, sinceMs }: LogBackupTask): Promise<string> {
    if (this.#temporaryAccess?.sinceMs === sinceMs) return this.#temporaryAccess.url;
    return (await readCredentialUrl(this.#options.storage)) ?? target;
  }

  async #open(order: LogBackupTask): Promise<BackupTarget> {
    return openTarget(this.#options.env, await this.#urlOf(order), order.keyFile);
  }

  async #stopShipping(): Promise<void> {
    const shipping = this.#activeUpload;
    this.#activeUpload = undefined;
    await shipping?.close();
    await this.#scheduledBackups?.close();
    this.#scheduledBackups = undefined;
    await this.#monitor?.close();
    this.#monitor = undefined;
  }
}
