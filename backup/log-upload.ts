/** The upload of one binlog to one backup target. */

import { composeTs, type Env, type KvPair, physicalMsOf, reportIfBug } from '../base/index.ts';
import { LogCopy, logName, logNumber, MAGIC } from '../binlog/index.ts';
import {
  type BinaryLog,
  binlogStartKey,
  decodeBinlogStart,
  type LogPosition,
  persistedSettingKeyRanges,
  type SqlLayer,
  scanAll,
} from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { lacksBackupSinceFork, markAbandonedLogs } from './forked-logs.ts';
import { manifestsIn } from './layout.ts';
import { advanceBackupSlot, type LogBackupTask } from './log-record.ts';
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

export interface LogUploadOptions {
  readonly env: Env;
  readonly storage: Storage;
  readonly binlog: BinaryLog;
  readonly sql: SqlLayer;
}

/** The interval for renewing the lease, and for updating the progress file in the target while the binlog is idle. */
export const LEASE_RENEW_MS = 5000;
/**
 * Settings changed longer ago than this are recorded as changed at this age, because older versions may have been
 * garbage collected.
 */
const MAX_SETTINGS_HISTORY_MS = 300_000;

export class LogUpload {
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
  readonly #options: LogUploadOptions;
  #lastSavedProgress = '';
  #slotFile = '';
  #progressSavedAtMs = 0;
  #settingsFileEnd: number;
  #lastSettingsText: string;
  #settingsTimeMs: number;
  /** The error that ended the binlog stream. */
  failure: unknown;
  readonly #uploadEnded: Promise<void>;

  private constructor(
    options: LogUploadOptions,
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
  static async begin(options: LogUploadOptions, order: LogBackupTask, target: BackupTarget): Promise<LogUpload> {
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
      await this.#advanceSlot(place.file);
    }
  }

  async #advanceSlot(file: string): Promise<void> {
    const { storage, sql } = this.#options;
    if (file === this.#slotFile || !sql.catalog.features.has('managed-backups')) return;
    await advanceBackupSlot(storage, this.order, file);
    this.#slotFile = file;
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
