/**
 * Decides which moments a backup can restore. A chain is a snapshot backup with the binlog that continues it, and it ends
 * at the first gap. Restores, `shoal verify`, the schedule, health and the list of periods rely on `followChain`.
 *
 * The binlog is continuous if each file ends with its rotate event and the next one follows. A file that is missing, cut
 * short or damaged is a gap unless the Previous_gtids event of a later file shows that no transaction was lost.
 */

import { physicalMsOf, type Ts, withResource } from '../base/index.ts';
import { logName, logNumber, MAGIC } from '../binlog/index.ts';
import { GtidSet } from '../engine/index.ts';
import type { BackupGapKind, LogPosition } from '../sql/index.ts';
import type { ServerHistory, StoredLog } from './history.ts';
import { type BackupLogPosition, type Manifest, progressFileName } from './layout.ts';
import type { LogSpan, RestorePoint } from './log-cursor.ts';
import { endsWithRotation, type FileHeader, FileScan, faultOf, readHeader } from './log-scan.ts';
import { logFolder, type UploadProgress } from './shipped-log.ts';
import type { BackupTarget, TargetReader } from './target.ts';
import { timeText } from './time-text.ts';

export interface Gap {
  readonly kind: BackupGapKind;
  /** A clause that says what is wrong. It may name the target. */
  readonly reason: string;
  /** The binlog backup begins after the chain's backup, as it does once retention has deleted its oldest files. */
  readonly precedesLog?: boolean | undefined;
}

export interface Chain {
  /** Every moment from the backup to this one can be restored. */
  readonly untilMs: number;
  /** Why the chain ends. It is absent if the chain reaches the restore point, the next backup or the end of the upload. */
  readonly gap?: Gap | undefined;
  /** Whether it has reached the time or the GTID that was asked for. */
  readonly isAtRestorePoint: boolean;
  /** The parts of the binlog files to replay. */
  readonly spans: readonly LogSpan[];
}

export interface ChainOptions {
  /** Stops at this point. */
  readonly until?: RestorePoint | undefined;
  /** Stops at this later backup of the same binlog. */
  readonly next?: Manifest | undefined;
  /** Verifies every event. Otherwise, only the ends of the files are read unless one is incomplete. */
  readonly isThorough: boolean;
  readonly ignoresUnlogged?: boolean | undefined;
  readonly pace?: (() => Promise<void> | undefined) | undefined;
}

export function logOf({ logs }: ServerHistory, backup: Manifest): StoredLog | undefined {
  return logs.find(({ start }) => start === backup.log?.start);
}

export function comparePositions(left: LogPosition, right: LogPosition): number {
  return (logNumber(left.file) ?? 0) - (logNumber(right.file) ?? 0) || left.position - right.position;
}

function isBefore(left: LogPosition, right: LogPosition): boolean {
  return comparePositions(left, right) < 0;
}

/** Throws BackupError only if the target cannot be listed. */
export async function followChain(
  target: BackupTarget,
  server: ServerHistory,
  backup: Manifest,
  options: ChainOptions,
): Promise<Chain> {
  const { until, next } = options;
  const log = logOf(server, backup);
  let chain: Omit<Chain, 'isAtRestorePoint'> & Partial<Chain> = { untilMs: backup.timeMs, spans: [] };
  if (backup.log === undefined || log?.progress === undefined) chain = { ...chain, gap: gapWithoutLog(target, log) };
  else if (!isBefore(log.progress, backup.log))
    chain = await new LogWalk(target, { backup, from: backup.log, log, progress: log.progress }, options).run();
  const wantedMs = typeof until === 'object' && 'timeMs' in until ? until.timeMs : undefined;
  const isAtRestorePoint = chain.isAtRestorePoint === true || (wantedMs !== undefined && wantedMs <= chain.untilMs);
  if (isAtRestorePoint) chain = { ...chain, untilMs: wantedMs ?? chain.untilMs, gap: undefined };

  const unlogged = log?.gaps?.unlogged.find(({ last }) => BigInt(last) > BigInt(backup.ts));
  if (unlogged !== undefined && options.ignoresUnlogged !== true) {
    const changedMs = Math.max(backup.timeMs, physicalMsOf(BigInt(unlogged.first) as Ts));
    const isOpenEnded = !isAtRestorePoint && chain.gap === undefined;
    const isInChain = isOpenEnded
      ? BigInt(unlogged.first) <= BigInt(next?.ts ?? unlogged.first)
      : changedMs <= chain.untilMs;
    const reason = `data was changed without the binlog at ${timeText(changedMs)}, by sql_log_bin = 0, a migration or a restore`;
    const untilMs = Math.max(backup.timeMs, Math.min(chain.untilMs, changedMs - 1));
    if (isInChain) return { ...chain, untilMs, gap: { kind: 'unlogged', reason }, isAtRestorePoint: false };
  }
  return { ...chain, isAtRestorePoint };
}

function gapWithoutLog({ url }: BackupTarget, log: StoredLog | undefined): Gap {
  if (log === undefined) return { kind: 'no-binlog', reason: 'no binlog backup continues from the backup' };
  return { kind: 'missing', reason: log.fault ?? `${url}/${progressFileName(log.start)} is missing` };
}

interface WalkedLog {
  readonly backup: Manifest;
  readonly from: BackupLogPosition;
  readonly log: StoredLog;
  readonly progress: UploadProgress;
}

/** Walks through the files of a binlog from the position of a backup. */
class LogWalk {
  readonly #target: BackupTarget;
  readonly #walked: WalkedLog;
  readonly #options: ChainOptions;
  readonly #end: LogPosition & { readonly gtids?: string };
  readonly #spans: LogSpan[] = [];
  /** The GTIDs of the backup and of the complete transactions so far. It is unknown after a file that was not read. */
  #executed: GtidSet | undefined;
  #untilMs: number;
  /** What is wrong with the files since the last intact event. */
  #fault: string | undefined;
  #isAtRestorePoint = false;
  #precedesLog = false;

  constructor(target: BackupTarget, walked: WalkedLog, options: ChainOptions) {
    this.#target = target;
    this.#walked = walked;
    this.#options = options;
    const next = options.next?.log;
    this.#end = next === undefined || isBefore(walked.progress, next) ? walked.progress : next;
    this.#executed = GtidSet.parse(walked.from.gtids);
    this.#untilMs = walked.backup.timeMs;
  }

  async run(): Promise<Chain> {
    const { backup, from, progress } = this.#walked;
    const names = new Set(await this.#target.list(logFolder(from.start)));
    this.#precedesLog = ![...names].some((name) => logNumber(name) !== undefined && name <= from.file);
    const last = (logNumber(this.#end.file) ?? 0) - (this.#end.position > MAGIC.length ? 0 : 1);
    for (let number = logNumber(from.file) ?? 0; number <= last && !this.#isAtRestorePoint; number++) {
      const file = logName(number);
      const nextFile = names.has(logName(number + 1)) ? logName(number + 1) : undefined;
      const lost = names.has(file)
        ? await this.#enter(file, nextFile)
        : this.#noteFault(`${this.#shown(file)} is missing`);
      if (lost !== undefined) return this.#broken(lost);
    }
    const spans = this.#spans;
    if (this.#isAtRestorePoint) return { untilMs: this.#untilMs, isAtRestorePoint: true, spans };
    const expected = GtidSet.parse(this.#end.gtids ?? '') ?? GtidSet.empty;
    const isBridged = this.#end.gtids !== undefined && this.#executed?.contains(expected) === true;
    if (this.#fault !== undefined && !isBridged) return this.#broken(expected.minus(this.#executed ?? expected));
    const untilMs = Math.min(progress.reachedMs, this.#options.next?.timeMs ?? progress.reachedMs);
    return { untilMs: Math.max(backup.timeMs, untilMs), isAtRestorePoint: false, spans };
  }

  #broken(lost: GtidSet): Chain {
    const what = lost.isEmpty
      ? 'may lack transactions'
      : `lacks the transactions ${lost.toString().replaceAll('\n', '')}`;
    const reason = `the binlog backup ${what}${this.#fault === undefined ? '' : `, because ${this.#fault}`}`;
    const gap: Gap = { kind: 'missing', reason, precedesLog: this.#precedesLog };
    return { untilMs: this.#untilMs, gap, isAtRestorePoint: false, spans: this.#spans };
  }

  #noteFault(fault: string): undefined {
    this.#fault ??= fault.replace(/: use another backup$/, '');
  }

  #path(file: string): string {
    return `${logFolder(this.#walked.from.start)}/${file}`;
  }

  #shown(file: string): string {
    return `${this.#target.url}/${this.#path(file)}`;
  }

  /** Returns a message if the file cannot be opened. The caller closes the reader. */
  async #open(file: string): Promise<{ readonly reader: TargetReader; readonly header: FileHeader } | string> {
    let reader: TargetReader | undefined;
    try {
      reader = await this.#target.open(this.#path(file));
      if (reader === undefined) return `${this.#shown(file)} is missing`;
      return { reader, header: await readHeader(reader, this.#shown(file)) };
    } catch (error) {
      await reader?.close();
      return faultOf(error, this.#shown(file));
    }
  }

  /** Follows one file. Returns the transactions that were lost before it, if there are any. */
  async #enter(file: string, nextFile: string | undefined): Promise<GtidSet | undefined> {
    const opened = await this.#open(file);
    if (typeof opened === 'string') return this.#noteFault(opened);
    return withResource(opened.reader, async (reader) => {
      const { backup, from } = this.#walked;
      const { previous, beganMs } = opened.header;
      if (file !== from.file) {
        const lost = previous.minus(this.#executed ?? previous);
        // SET GLOBAL gtid_purged adds the GTIDs of other servers without logging them.
        const isLost = this.#fault === undefined ? lost.lastTransactionNumber(backup.serverUuid) > 0n : !lost.isEmpty;
        if (isLost) return lost;
        [this.#executed, this.#fault, this.#precedesLog] = [previous, undefined, false];
        this.#untilMs = Math.max(this.#untilMs, beganMs - 1);
      }
      const start = file === from.file ? from.position : MAGIC.length;
      const end = file === this.#end.file ? this.#end.position : reader.bytes;
      if (this.#options.isThorough || !(await this.#looksComplete(reader, { file, start, end }, nextFile)))
        await this.#scan(reader, { file, start, end });
      else this.#executed = undefined;
      return undefined;
    });
  }

  async #looksComplete(reader: TargetReader, span: LogSpan, nextFile: string | undefined): Promise<boolean> {
    if ((reader.storedUntil?.(span.start) ?? reader.bytes) < span.end) return false;
    if (span.file === this.#end.file) return true;
    if (nextFile === undefined) return false;
    const isRotated = await endsWithRotation(reader, nextFile).catch((error: unknown) => faultOf(error, span.file));
    const next = isRotated === true ? await this.#open(nextFile) : '';
    if (typeof next !== 'string') await next.reader.close();
    return typeof next !== 'string';
  }

  async #scan(reader: TargetReader, { file, start, end }: LogSpan): Promise<void> {
    const { until, pace } = this.#options;
    const name = this.#shown(file);
    const scan = await FileScan.of(reader, { name, from: start, to: Math.min(end, reader.bytes), until, pace });
    if (scan.boundary > start) this.#spans.push({ file, start, end: scan.boundary });
    this.#executed = this.#executed?.union(scan.gtids);
    this.#isAtRestorePoint = scan.isAtRestorePoint;
    // Unless the scan has ended at the wanted GTID, another transaction of the same millisecond may follow.
    this.#untilMs = Math.max(this.#untilMs, scan.laterMs - (scan.isAtRestorePoint ? 0 : 1));
    for (const stop of this.#walked.log.gaps?.interruptions ?? [])
      if (stop.file === file && stop.position <= scan.position) this.#untilMs = Math.max(this.#untilMs, stop.reachedMs);
    const isComplete = file === this.#end.file ? scan.position >= end : scan.isRotated;
    if (!isComplete) this.#noteFault(scan.fault ?? `${name} is truncated at byte ${reader.bytes}`);
  }
}
