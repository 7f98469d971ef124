/** The upload of one binlog to one backup target. */

import { composeTs, type Env, messageOf, physicalMsOf, reportIfBug } from '../base/index.ts';
import { EMPTY_PREFIX, LogCopy, logName, logNumber, MAGIC } from '../binlog/index.ts';
import {
  BINLOG_PREFIX_DIFFERS,
  type BinaryLog,
  binlogStartKey,
  decodeBinlogStart,
  type LogPosition,
  readUnloggedPeriods,
  type SqlLayer,
  serverUuid,
} from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { markAbandonedLogs } from './forked-logs.ts';
import { historyOf, readHistory } from './history.ts';
import { CHAINED_LOG_FORMAT } from './layout.ts';
import { readPrefixChecksum } from './log-events.ts';
import { advanceBackupSlot, type LogBackupTask } from './log-record.ts';
import { SettingsRecorder } from './settings-recorder.ts';
import {
  type LogGaps,
  logFolder,
  readLogGaps,
  readSettings,
  readUploadProgress,
  type SettingsFile,
  settingsName,
  writeLogGaps,
  writeUploadProgress,
} from './shipped-log.ts';
import { BackupError, type BackupTarget, UnreadableFileError } from './target.ts';

export interface LogUploadOptions {
  readonly env: Env;
  readonly storage: Storage;
  readonly binlog: BinaryLog;
  readonly sql: SqlLayer;
}

/** The interval for renewing the lease, and for updating the progress file in the target while the binlog is idle. */
export const LEASE_RENEW_MS = 5000;

/** Older interruptions are forgotten, which only makes their gaps begin at the last commit before them. */
const MAX_INTERRUPTIONS = 100;

const OTHER_COPY_TEXT =
  'differs from the copy in the target; run shoal ctl binlog check, and if the server has the right one, back up to a new target';

/** The upload has to begin again, with the new binlog. */
export class BinlogResetError extends BackupError {}

export class LogUpload {
  readonly order: LogBackupTask;
  readonly target: BackupTarget;
  /** Identifies the binlog. RESET BINARY LOGS starts a new one. */
  readonly start: string;
  readonly copy: LogCopy;
  #position: LogPosition;
  reachedMs: number;
  behindBytes = 0;
  gaps: LogGaps;
  /** Whether the target has the current `gaps`. */
  #areGapsSaved = false;
  readonly #options: LogUploadOptions;
  #lastSavedProgress = '';
  #slotFile = '';
  #progressSavedAtMs = 0;
  readonly #settings: SettingsRecorder;
  /** The error that ended the binlog stream. */
  failure: unknown;
  readonly #uploadEnded: Promise<void>;
  readonly #dumpAnswered: Promise<void>;

  private constructor(
    options: LogUploadOptions,
    { order, target, start, reachedMs, gaps }: Pick<LogUpload, 'order' | 'target' | 'start' | 'reachedMs' | 'gaps'>,
    { prefixChecksum, ...place }: LogPosition & { readonly prefixChecksum: number },
    settings: SettingsFile,
  ) {
    this.#options = options;
    this.order = order;
    this.target = target;
    this.start = start;
    this.gaps = gaps;
    this.#position = { file: place.file, position: place.position };
    this.reachedMs = reachedMs;
    this.#settings = new SettingsRecorder(options.storage, settings, order.sinceMs, (offset, line) =>
      target.append(settingsName(start), offset, [line]),
    );
    this.copy = new LogCopy({
      prefixChecksum,
      write: (file, position, bytes) => target.append(`${logFolder(start)}/${file}`, position, bytes),
    });
    const request = { ...this.#position, gtids: undefined, waits: true, checksum: 'CRC32', heartbeatMs: 0 } as const;
    this.#uploadEnded = options.binlog.dump({ ...request, prefixChecksum }, this.copy).then(
      () => {
        this.failure ??= new BackupError('the binary log stream ended unexpectedly');
      },
      (error: unknown) => {
        this.failure ??= messageOf(error).includes(BINLOG_PREFIX_DIFFERS)
          ? new BackupError(`${this.uploadedPosition.file} ${OTHER_COPY_TEXT}`)
          : error;
      },
    );
    this.#dumpAnswered = Promise.race([this.copy.accepted, this.#uploadEnded]);
  }

  /** Throws BackupError, or SqlError if the binlog is unavailable. */
  static async begin(options: LogUploadOptions, order: LogBackupTask, target: BackupTarget): Promise<LogUpload> {
    const { storage, binlog, env } = options;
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
    const shipped = await readUploadProgress(target, start).catch(UnreadableFileError.ignore);
    const stored = await readLogGaps(target, start).catch(UnreadableFileError.ignore);
    const settings = await openSettings(target, start);
    const continues = shipped !== undefined && names.has(shipped.file);
    const stop =
      shipped && !continues ? [{ file: shipped.file, position: shipped.position, reachedMs: shipped.reachedMs }] : [];
    const gaps: LogGaps = {
      format: CHAINED_LOG_FORMAT,
      version: Math.max(stored?.version ?? 0, shipped?.gaps ?? 0),
      serverUuid: await serverUuid(storage, env.random),
      unlogged: [],
      interruptions: [...(stored?.interruptions ?? []), ...stop].slice(-MAX_INTERRUPTIONS),
    };
    const parts = { order, target, start, gaps, reachedMs: shipped?.reachedMs ?? 0 };
    if (continues) {
      const name = `${logFolder(start)}/${shipped.file}`;
      const prefixChecksum = shipped.prefixChecksum ?? (await readPrefixChecksum(target, name, shipped.position));
      return new LogUpload(options, parts, { ...shipped, prefixChecksum }, settings);
    }
    // Upload whole files, starting early enough to include the position of the newest whole backup.
    const { backups } = historyOf(await readHistory(target, { sinceNewestOf: gaps.serverUuid }), gaps.serverUuid);
    const copies = backups.filter(({ log }) => log?.start === start && names.has(log.file));
    const newest = copies.findLast(({ scope }) => scope === undefined) ?? copies.at(-1);
    const [first = file] = [newest?.log?.file ?? file, file].sort();
    const place = { file: first, position: MAGIC.length, prefixChecksum: EMPTY_PREFIX.checksum };
    return new LogUpload(options, parts, place, settings);
  }

  get uploadedPosition(): LogPosition {
    return this.copy.writtenPosition.file === '' ? this.#position : this.copy.writtenPosition;
  }

  /** Uploads the events received so far and records the progress in the target. */
  async uploadPendingEvents(): Promise<void> {
    // The position in the target says nothing about a binlog that may still refuse to continue it.
    await this.#dumpAnswered;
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
      throw new BinlogResetError('the binary log was reset: take a new backup with BACKUP DATABASE');
    await this.copy.flush();
    await this.#settings.recordUntil(physicalMsOf(ts));
    const [place, prefixChecksum] = [this.uploadedPosition, this.copy.writtenChecksum];
    // The binlog has recorded every unlogged commit before `ts` and before `place` by now.
    await this.#saveGaps();
    const isAtEnd = place.file > end.file || (place.file === end.file && place.position >= end.position);
    const reachedMs = isAtEnd ? physicalMsOf(ts) : this.reachedMs;
    this.behindBytes = isAtEnd ? 0 : await this.#bytesBehind(place);
    const nowMs = env.clock.monotonicMs();
    const text = `${place.file}:${place.position} ${this.gaps.version} ${JSON.stringify(skewedPeriods)}`;
    if (text !== this.#lastSavedProgress || nowMs - this.#progressSavedAtMs >= LEASE_RENEW_MS) {
      await writeUploadProgress(this.target, this.start, {
        ...place,
        prefixChecksum,
        reachedMs,
        gaps: this.gaps.version,
        ...(skewedPeriods.length > 0 && { skewedPeriods }),
      });
      [this.#lastSavedProgress, this.#progressSavedAtMs] = [text, nowMs];
      // Report progress only after it is durable, because an operator may rely on it to delete the cluster.
      this.reachedMs = reachedMs;
      await this.#advanceSlot(place.file);
    }
  }

  async #saveGaps(): Promise<void> {
    const periods = await readUnloggedPeriods(this.#options.storage);
    const unlogged = periods.filter(({ last }) => BigInt(last) > BigInt(this.start));
    if (this.#areGapsSaved && unlogged.at(-1)?.last === this.gaps.unlogged.at(-1)?.last) return;
    const gaps = { ...this.gaps, version: this.gaps.version + 1, unlogged };
    await writeLogGaps(this.target, this.start, gaps);
    [this.gaps, this.#areGapsSaved] = [gaps, true];
  }

  /** Writes the record of the gaps again, in case the target has lost it. */
  forceGapsSave(): void {
    this.#areGapsSaved = false;
  }

  async #advanceSlot(file: string): Promise<void> {
    if (file === this.#slotFile) return;
    await advanceBackupSlot(this.#options.storage, this.order, file);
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

  async close(): Promise<void> {
    this.copy.disconnect();
    await this.#uploadEnded;
    await this.copy.flush().catch(reportIfBug);
  }
}

/** A damaged file is started again, with the current values. */
async function openSettings(target: BackupTarget, start: string): Promise<SettingsFile> {
  const found = await readSettings(target, start).catch(UnreadableFileError.ignore);
  if (found === undefined) await target.remove(settingsName(start));
  return found ?? { all: [], end: 0 };
}
