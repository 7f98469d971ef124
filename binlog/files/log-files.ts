/**
 * Manages the binlog files (`binlog.000001` and so on): appending, GTID assignment, rotation, purging and reading.
 *
 * The contents of the files depend only on data in the store: the record of where the binlog starts (`BinlogStart`),
 * the binlog settings and the committed transactions. Every binlog node therefore writes identical bytes.
 *
 * Because the files can be regenerated, commits do not wait for them to be synced, and readers may receive unsynced
 * events. After a crash, everything after the last checkpoint is truncated and written again with the same bytes at the
 * same positions.
 */

import {
  assert,
  defined,
  isPromise,
  type Logger,
  partitionPoint,
  physicalMsOf,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { GtidSet } from '../../engine/index.ts';
import {
  type BinlogFork,
  type BinlogSettings,
  type BinlogStart,
  binlogBeginTs,
  DEFAULT_EXPIRY_SECONDS,
  hasRetiredEventFormat,
  MARIADB_LOG,
  versionIdOf,
} from '../../sql/index.ts';
import type { ClusterClock } from '../../tikv-lite/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import { DamagedLog } from '../format/event-reader.ts';
import { MAGIC } from '../format/event-types.ts';
import { formatDescription, gtid, previousGtids, rotate } from '../format/events.ts';
import { assignEventPositions } from '../format/place-events.ts';
import type { LogEntry } from '../translate/log-entry.ts';
import { type Checkpoint, secondsOf } from './checkpoint.ts';
import { Checkpointer } from './checkpointer.ts';
import { readConfirmation, writeConfirmation } from './confirmation.ts';
import { Dependencies } from './dependencies.ts';
import { FileChecksums } from './file-checksums.ts';
import { cutFilesAtFork } from './fork-files.ts';
import { GtidSequence, hasTag } from './gtid-sequence.ts';
import type { ListedFile } from './listed-files.ts';
import { logName, MAIN_LOG } from './log-names.ts';
import { isIntactEvent, type LogContents, LogReader } from './log-reader.ts';
import { LogTail, type LogTailOptions } from './log-tail.ts';
import { GtidSetBuilder, visitTransactions } from './logged-transactions.ts';
import { PositionIndex } from './position-index.ts';
import { Purger } from './purger.ts';
import { MAX_VERIFIED_BYTES, type RecoverOptions, recoverLog } from './recover-log.ts';
import { ReplicationSlotRetention, type SlotRetentionOptions } from './slot-files.ts';
import { syncPoint } from './sync-points.ts';

export interface LogFilesOptions extends RecoverOptions, LogTailOptions, SlotRetentionOptions {
  readonly clusterClock: ClusterClock;
  /** The base name of the files as clients see them. */
  readonly name?: string | undefined;
  /** Called if there are no files to continue. If it rejects, so does `open`, and the directory stays as it is. */
  readonly beforeCreating?: (() => Promise<void>) | undefined;
  /** Called whenever the settings change. */
  readonly used?: ((settings: BinlogSettings) => void) | undefined;
}

export interface BinlogCoordinates {
  readonly file: number;
  readonly position: number;
  readonly executed: GtidSet;
}

/** A copy that is created this soon after the start of its log is written as the commits happen. */
const MAX_LIVE_DELAY_MS = 60_000;

export class LogFiles {
  readonly checksums: FileChecksums;
  /** See `Checkpoint`. It is as of the checkpoint at which the files were opened. */
  readonly writtenAhead: number;
  readonly #openedAtTs: Ts;
  #hasLeftRetiredFormat: boolean;
  readonly #options: LogFilesOptions;
  readonly #files: ListedFile[];
  readonly #tail: LogTail;
  readonly #gtids: GtidSequence;
  readonly #dependencies: Dependencies;
  readonly #checkpoints: Checkpointer;
  readonly #listeners = new Set<() => void>();
  readonly #readers = new Set<LogReader>();
  readonly #positionIndex = new PositionIndex();
  readonly #purger: Purger;
  readonly #eventBuffer = new EventBuffer();
  /** The number of transactions in the last file. */
  #sequenceNumber: number;
  #syncPointSecond: number;
  /** The settings for the next transaction. */
  #settings: BinlogSettings;
  #serverVersionId: number;
  /**
   * The commit timestamp reached so far. `#isCommitTsComplete` is true once no further transaction with this timestamp can arrive.
   */
  #reachedCommitTs: Ts;
  #isCommitTsComplete = true;
  /** The commit timestamp of the last transaction in the files. After a restart it may be later than that. */
  #lastCommitTs: Ts;
  /** True while a transaction is partly written. If it failed, the binlog can only be closed. */
  #isMidTransaction = false;
  #isConfirmed = false;
  #isPurgingExpired = false;
  #isClosed = false;
  #timestampWaiters: { readonly ts: Ts; readonly resolve: () => void; readonly reject: (error: Error) => void }[] = [];

  private constructor(options: LogFilesOptions, files: ListedFile[], checkpoint: Checkpoint) {
    this.#options = options;
    this.#files = files;
    this.writtenAhead = checkpoint.writtenAhead ?? 0;
    this.#openedAtTs = checkpoint.ts;
    this.#hasLeftRetiredFormat = checkpoint.hasLeftRetiredFormat === true;
    this.#reachedCommitTs = checkpoint.ts;
    this.#lastCommitTs = checkpoint.ts;
    this.#sequenceNumber = checkpoint.sequence;
    this.#syncPointSecond = checkpoint.syncSecond ?? 0;
    this.#dependencies = new Dependencies(checkpoint.sequence, checkpoint.dependencies);
    this.#settings = checkpoint.settings;
    this.#serverVersionId = versionIdOf(checkpoint.settings.serverVersion);
    this.#gtids = new GtidSequence(options.start.uuid, checkpoint.nextNumber, checkpoint.foreign);
    this.#tail = new LogTail(options, checkpoint.file, checkpoint.position);
    this.checksums = new FileChecksums(options, this.#contents());
    this.#tail.onStall = () => {
      for (const listener of this.#listeners) listener();
    };
    this.#checkpoints = new Checkpointer(options, checkpoint, {
      mark: () => this.#markCheckpointNow(),
      sync: () => this.#tail.sync(),
      list: () => this.#files.map((file) => file.number),
      saved: () => this.#purgeExpiredFiles().then(() => this.#purger.ensureReserve()),
    });
    // No checkpoint is saved while the disk is full.
    this.#tail.onDiskFull = () => void this.#purgeExpiredFiles().catch(reportIfBug);
    const slots = new ReplicationSlotRetention(options);
    this.#purger = new Purger(options, {
      files,
      tail: this.#tail,
      checkpoints: this.#checkpoints,
      mark: () => this.#markCheckpointNow(),
      firstRetainedFile: (wanted) => slots.firstRetainedFile(wanted, files, this.#settings),
      filesInUse: () => [...this.#readers].map((reader) => reader.file),
      forget: (file) => {
        this.#positionIndex.removeFile(file);
        this.checksums.removeFile(file);
      },
    });
  }

  /** Opens the files and truncates anything that a crash left after the last checkpoint. */
  static async open(options: LogFilesOptions): Promise<LogFiles> {
    const { disk, directory } = options;
    await disk.makeDirectory(directory);
    const shared = await cutFilesAtFork(options);
    const kept = await recoverLog(options);
    if (kept === undefined && shared.length === 0) await options.beforeCreating?.();
    const log = new LogFiles(
      options,
      kept?.files ?? shared,
      kept?.checkpoint ?? firstCheckpoint(options, shared.at(-1)),
    );
    if (kept === undefined) await log.#initializeNewLog(options);
    else log.#isConfirmed = await readConfirmation(options);
    await log.#purger.ensureReserve().catch(reportIfBug);
    log.#checkpoints.start();
    // The newest files come first. A small current file was verified when it was opened.
    const unverified = log.#files.filter((file) => file !== log.#lastFile() || file.end > MAX_VERIFIED_BYTES);
    log.checksums.startScan(unverified.reverse());
    return log;
  }

  async #initializeNewLog({ disk, directory, start, clusterClock }: LogFilesOptions): Promise<void> {
    if (this.#files.length === 0) await disk.remove(directory);
    await disk.makeDirectory(directory);
    // Fail on a full disk instead of waiting. The binlog does not exist yet, and the caller retries.
    this.#tail.failsWhenDiskFull = true;
    if (this.#files.length === 0) this.#beginFile(start.firstFile, secondsOf(this.#reachedCommitTs));
    else this.#beginNextFile({ number: start.firstFile });
    try {
      await this.#checkpoints.save();
      if (clusterClock.nowMs() - physicalMsOf(binlogBeginTs(start)) < MAX_LIVE_DELAY_MS) await this.confirm();
    } catch (error) {
      await this.#tail.close();
      throw error;
    }
    this.#tail.failsWhenDiskFull = false;
  }

  /** See `confirmation.ts`. */
  get isConfirmed(): boolean {
    return this.#isConfirmed;
  }

  /** It takes effect until the log closes even if the disk is full and it rejects. */
  confirm(): Promise<void> {
    this.#isConfirmed = true;
    return writeConfirmation(this.#options);
  }

  // ---- writing --------------------------------------------------------------------------------------------------------

  /** The caller must append, in order, every transaction committed after this timestamp. */
  get resumeAfter(): Ts {
    return this.#reachedCommitTs;
  }

  /** GC must keep all changes after this timestamp, because a restart resumes from it. */
  get neededAfter(): Ts {
    return this.#checkpoints.saved.ts;
  }

  /** True while the binlog is stalled by a full disk. */
  get isFull(): boolean {
    return this.#tail.isFull;
  }

  /** True while later commits cannot be appended, because the disk is full or does not respond. It wakes the listeners. */
  get isStalled(): boolean {
    return this.#tail.isStalled;
  }

  /**
   * Appends a transaction and closes the entry. A returned promise signals backpressure, and the next transaction must
   * wait for it. After a failure, the binlog can only be closed.
   */
  append(entry: LogEntry): ValueOrPromise<void> {
    this.#advanceTo(entry.commitTs);
    const first = entry.next();
    if (isPromise(first) || first.length < entry.byteLength) return this.#appendLargeTransaction(entry, first);
    this.#putGtid(entry);
    this.#appendEvents(first);
    entry.close();
    return this.#finishTransaction();
  }

  /**
   * Called for each transaction that belongs to any stream. For the first one in each second, it writes a sync point:
   * an empty transaction with the same GTID in all streams. Between sync points, the streams are not ordered relative
   * to each other.
   */
  writeSyncPoint(commitTs: Ts): ValueOrPromise<void> {
    const { syncUuid } = this.#options;
    if (syncUuid === undefined || secondsOf(commitTs) <= this.#syncPointSecond) return undefined;
    this.#syncPointSecond = secondsOf(commitTs);
    const number = this.#gtids.all.lastTransactionNumber(syncUuid) + 1n;
    return this.append(syncPoint(commitTs, { source: syncUuid, number }, this.#settings.serverId));
  }

  /** Applies new settings from the current position on. */
  applySettings(settings: BinlogSettings): void {
    if (settings === this.#settings) return;
    if (settings.adopted !== this.#settings.adopted) this.#gtids.addForeignGtids(adoptedGtidsOf(settings));
    this.#settings = settings;
    this.#serverVersionId = versionIdOf(settings.serverVersion);
    this.#options.used?.(settings);
  }

  get settings(): BinlogSettings {
    return this.#settings;
  }

  /** Starts a new file, as requested by FLUSH BINARY LOGS. */
  rotate(commitTs: Ts): ValueOrPromise<void> {
    this.#advanceTo(commitTs);
    this.#beginNextFile();
    this.#wakeWaiters();
    return this.#tail.waitIfBacklogged();
  }

  get hasLeftRetiredFormat(): boolean {
    return this.#hasLeftRetiredFormat;
  }

  /** Durably begins the file for the commits from `commitTs` on; see `../format-change.ts`. */
  async leaveRetiredFormat(commitTs: Ts): Promise<void> {
    await this.rotate(commitTs);
    this.#hasLeftRetiredFormat = true;
    await this.#tail.sync();
    await this.#checkpoints.write(this.#checkpointAt((commitTs - 1n) as Ts));
  }

  /** Records that every transaction committed up to `ts` has been appended. */
  markResolved(ts: Ts): void {
    if (ts < this.#reachedCommitTs) return;
    assert(!this.#isMidTransaction, 'a transaction is still being appended');
    this.#reachedCommitTs = ts;
    this.#isCommitTsComplete = true;
    this.#checkpointIfNoDependencies(ts, ts);
    const waiting = this.#timestampWaiters;
    this.#timestampWaiters = waiting.filter((wait) => wait.ts > ts);
    for (const wait of waiting) if (wait.ts <= ts) wait.resolve();
  }

  /** Resolves once every transaction committed up to `ts` is in the binlog. Rejects if the binlog is closed first. */
  waitForCommitTs(ts: Ts): Promise<void> {
    if (ts < this.#reachedCommitTs || (ts === this.#reachedCommitTs && this.#isCommitTsComplete))
      return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#timestampWaiters.push({ ts, resolve, reject });
    });
  }

  /** Makes a full disk fail the append that waits for it, so that the log can be closed. */
  stopWaitingForSpace(): void {
    this.#tail.failsWhenDiskFull = true;
  }

  /**
   * Saves a final checkpoint and closes the files. Anything that cannot be saved, for example on a full disk, is
   * regenerated after a restart.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { reject } of this.#timestampWaiters.splice(0)) reject(new Error('the binlog was closed'));
    this.#wakeWaiters();
    this.stopWaitingForSpace();
    await this.checksums.close();
    await this.#checkpoints.close();
    await this.#purger.close();
    try {
      await this.#checkpoints.save();
      await this.#checkpoints.save();
    } catch (error) {
      this.logger.warn(
        { err: error },
        'failed to save the binlog checkpoint at shutdown; the next start regenerates the events after the previous checkpoint',
      );
    }
    await this.#tail.close();
  }

  #advanceTo(commitTs: Ts): void {
    assert(
      !this.#isMidTransaction && commitTs >= this.#reachedCommitTs,
      'transactions must be appended one at a time, in commit order',
    );
    if (commitTs > this.#reachedCommitTs) this.#checkpointIfNoDependencies((commitTs - 1n) as Ts, commitTs);
    this.#reachedCommitTs = commitTs;
    this.#isCommitTsComplete = false;
  }

  async #appendLargeTransaction(entry: LogEntry, first: ValueOrPromise<Buffer>): Promise<void> {
    this.#isMidTransaction = true;
    try {
      this.#putGtid(entry);
      let bytes = 0;
      for (let piece = await first; piece.length > 0; piece = await entry.next()) {
        bytes += piece.length;
        this.#appendEvents(piece);
        await this.#tail.waitIfBacklogged();
      }
      assert(bytes === entry.byteLength, 'a transaction must have its declared length');
    } finally {
      entry.close();
    }
    this.#isMidTransaction = false;
    await this.#finishTransaction();
  }

  #finishTransaction(): ValueOrPromise<void> {
    const file = this.#lastFile();
    file.end = this.#tail.position;
    this.#lastCommitTs = this.#reachedCommitTs;
    if (this.#positionIndex.shouldIndex(file.number, file.end)) {
      this.#positionIndex.add(file.number, {
        position: file.end,
        ts: this.#reachedCommitTs,
        executed: this.executedGtids,
      });
    }
    if (file.end >= this.#settings.maxFileBytes) this.#beginNextFile();
    this.#wakeWaiters();
    return this.#tail.waitIfBacklogged();
  }

  #putGtid(entry: LogEntry): void {
    const out = this.#eventBuffer;
    // MariaDB skips MySQL's GTID events, except for the tagged one, which it does not know.
    const wanted = this.name === MARIADB_LOG && hasTag(entry.gtid) ? undefined : entry.gtid;
    if (hasTag(wanted) && !this.#lastFile().allowsTags) this.#beginNextFile({ forTags: true });
    const { source, tag, number } = this.#gtids.take(wanted);
    const seconds = secondsOf(entry.commitTs);
    this.#sequenceNumber++;
    out.clear();
    gtid(
      out,
      { seconds, serverId: entry.serverId },
      {
        source,
        tag,
        number,
        mayHoldStatements: entry.mayHoldStatements,
        sequenceNumber: this.#sequenceNumber,
        lastCommitted: this.#dependencies.lastCommittedFor(this.#sequenceNumber, seconds, entry.writes),
        committedMicros: physicalMsOf(entry.commitTs) * 1000,
        followingBytes: entry.byteLength,
        serverVersion: this.#serverVersionId,
      },
    );
    this.#appendEvents(out.view);
  }

  #appendEvents(events: Uint8Array): void {
    const { position } = this.#tail;
    assignEventPositions(this.#tail.put(events), position);
  }

  #beginNextFile({ forTags = false, number = this.#lastFile().number + 1 } = {}): void {
    const seconds = secondsOf(this.#reachedCommitTs);
    this.#eventBuffer.clear();
    rotate(this.#eventBuffer, { seconds, serverId: this.#settings.serverId }, logName(number, this.name));
    this.#appendEvents(this.#eventBuffer.view);
    this.#lastFile().end = this.#tail.position;
    this.#beginFile(number, seconds, forTags);
  }

  /** A binlog keeps the file header of MySQL 8.0 until it has a tagged GTID. */
  #beginFile(number: number, seconds: number, forTags = false): void {
    const { serverId, serverVersion } = this.#settings;
    const out = this.#eventBuffer;
    const previous = this.executedGtids;
    const allowsTags = forTags || previous.hasTags;
    this.#tail.beginFile(number);
    this.#tail.put(MAGIC);
    out.clear();
    const isFirst = this.#files.length === 0 && this.forks.length === 0;
    formatDescription(out, { seconds, serverId }, serverVersion, { allowsTags, isFirst });
    previousGtids(out, { seconds, serverId }, previous);
    this.#appendEvents(out.view);
    this.#sequenceNumber = 0;
    this.#dependencies.beginFile();
    const { position } = this.#tail;
    this.#files.push({ number, seconds, previous, allowsTags, head: position, end: position });
  }

  #markCheckpointNow(): void {
    if (this.#isCommitTsComplete && this.#checkpoints.canMark)
      this.#checkpoints.mark(this.#checkpointAt(this.#reachedCommitTs));
  }

  /** Marks a checkpoint only if it needs no dependency state, which is the case about once a second. */
  #checkpointIfNoDependencies(ts: Ts, nextTs: Ts): void {
    if (this.#purger.needsCheckpointIn(this.#lastFile().number)) this.#purger.addCheckpoint(this.#checkpointAt(ts));
    if (this.#checkpoints.canMark && this.#dependencies.needsNoHistory(this.#sequenceNumber, secondsOf(nextTs)))
      this.#checkpoints.mark(this.#checkpointAt(ts));
  }

  /** The binlog must contain exactly the transactions up to `ts`. */
  #checkpointAt(ts: Ts): Checkpoint {
    return {
      startTs: this.#options.startTs,
      ts,
      file: this.#lastFile().number,
      position: this.#tail.position,
      nextNumber: this.#gtids.next,
      foreign: this.#gtids.foreignGtids,
      sequence: this.#sequenceNumber,
      syncSecond: this.#options.syncUuid === undefined ? undefined : this.#syncPointSecond,
      dependencies: this.#dependencies.state(this.#sequenceNumber, secondsOf(ts)),
      settings: this.#settings,
      writtenAhead: (ts === this.#openedAtTs && this.writtenAhead) || undefined,
      hasLeftRetiredFormat: (this.#hasLeftRetiredFormat && hasRetiredEventFormat(this.#settings)) || undefined,
    };
  }

  #wakeWaiters(): void {
    for (const listener of this.#listeners) listener();
  }

  // ---- purging --------------------------------------------------------------------------------------------------------

  /**
   * Removes the files before `number`, except those that are being read or that a replication slot still needs. Nodes
   * may keep different files, which does not affect the content of later ones.
   */
  purge(number: number): Promise<void> {
    return this.#purger.purge(number);
  }

  /** Removes the files that were last written before the given time. The current file is kept. */
  purgeBefore(timeMs: number): Promise<void> {
    return this.purge(this.#firstFileSince(timeMs));
  }

  /** The time for which a file is kept after its last write, or undefined if files do not expire. */
  get expirySeconds(): number | undefined {
    const { expireSeconds = DEFAULT_EXPIRY_SECONDS, keepsExpired } = this.#settings;
    return expireSeconds === 0 || keepsExpired === true ? undefined : expireSeconds;
  }

  async #purgeExpiredFiles(): Promise<void> {
    const seconds = this.expirySeconds;
    if (seconds === undefined || this.#isPurgingExpired) return;
    this.#isPurgingExpired = true;
    try {
      await this.#purger.purgeSaved(this.#firstFileSince(this.#options.clusterClock.nowMs() - seconds * 1000));
    } finally {
      this.#isPurgingExpired = false;
    }
  }

  /**
   * Returns the first file that was written at or after the time. A file's last write is the creation time of its
   * successor.
   */
  #firstFileSince(timeMs: number): number {
    const next = this.#files.findIndex((file, i) => i > 0 && file.seconds * 1000 >= timeMs);
    return (this.#files[next - 1] ?? this.#lastFile()).number;
  }

  // ---- reading --------------------------------------------------------------------------------------------------------

  /** True if no more events will be appended. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get name(): string {
    return this.#options.name ?? MAIN_LOG;
  }

  get logger(): Logger {
    return this.#options.logger;
  }

  /** The files, from the oldest to the current one. */
  get files(): readonly Readonly<ListedFile>[] {
    return this.#files;
  }

  get start(): BinlogStart {
    return this.#options.start;
  }

  get startTs(): Ts {
    return this.#options.startTs;
  }

  /** Returns the position after the last complete transaction of a file, or undefined if there is no such file. */
  endOf(file: number): number | undefined {
    return this.#fileNumbered(file)?.end;
  }

  get forks(): readonly BinlogFork[] {
    return this.#options.start.forks ?? [];
  }

  /** Returns the number of the file that follows, which is not the next number after a fork. */
  fileAfter(number: number): number {
    return this.forks.find(({ file }) => file === number)?.nextFile ?? number + 1;
  }

  get executedGtids(): GtidSet {
    return this.#gtids.all;
  }

  /** The position after the last complete transaction. */
  get endCoordinates(): BinlogCoordinates {
    return { file: this.#lastFile().number, position: this.#lastFile().end, executed: this.executedGtids };
  }

  get purgedGtids(): GtidSet {
    return this.#firstFile().previous.union(adoptedGtidsOf(this.#settings));
  }

  /** Returns the position after all transactions committed up to `ts` and before all later ones. */
  async coordinatesAt(ts: Ts): Promise<BinlogCoordinates> {
    if (ts >= this.#lastCommitTs) return this.endCoordinates;
    for (const file of this.#files.toReversed()) {
      const place = await this.#coordinatesInFile(file, ts);
      if (place !== undefined) return place;
      if (this.forks.some((fork) => fork.nextFile === file.number && BigInt(fork.ts) <= ts))
        return { file: file.number, position: file.head, executed: file.previous };
    }
    const { number, previous } = this.#firstFile();
    return { file: number, position: MAGIC.length, executed: previous };
  }

  /** Returns the last indexed position in the file before which every transaction is in `gtids`. */
  positionCoveredBy(file: number, gtids: GtidSet): number | undefined {
    return this.#positionIndex.findLast(file, ({ executed }) => gtids.contains(executed))?.position;
  }

  /** Returns the position after the file's last transaction committed up to `ts`, or undefined if there is none. */
  async #coordinatesInFile({ number, previous }: ListedFile, ts: Ts): Promise<BinlogCoordinates | undefined> {
    const from = this.#positionIndex.findLast(number, (place) => place.ts <= ts);
    const executed = new GtidSetBuilder(from?.executed ?? previous);
    let position = from?.position;
    const reader = this.read(number, from?.position ?? MAGIC.length);
    await visitTransactions(reader, (transaction) => {
      if (transaction.commitTs > ts) return false;
      executed.add(transaction);
      position = transaction.end;
      if (this.#positionIndex.shouldIndex(number, position)) {
        this.#positionIndex.add(number, { position, ts: transaction.commitTs, executed: executed.all });
      }
      return true;
    });
    return position === undefined ? undefined : { file: number, position, executed: executed.all };
  }

  /** Registers a listener that is called whenever more events can be read. Returns a function that removes it. */
  onEventsAppended(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Returns whether the position is the start of an event or the end of the file. */
  async hasEventAt(file: number, position: number): Promise<boolean> {
    const reader = this.read(file, position);
    try {
      const events = await reader.next();
      return events === undefined || isIntactEvent(events, 0, position);
    } catch (error) {
      if (error instanceof DamagedLog) return false;
      throw error;
    } finally {
      await reader.close();
    }
  }

  /** Opens a reader. `position` must be the start of an event. */
  read(file: number, position: number): LogReader {
    const reader = new LogReader({ ...this.#contents(), left: (done) => this.#readers.delete(done) }, file, position);
    this.#readers.add(reader);
    return reader;
  }

  #contents(): LogContents {
    const { disk, directory } = this.#options;
    return {
      disk,
      directory,
      endOf: (number) => this.endOf(number),
      recent: (number, from, end) => this.#tail.read(number, from, end),
    };
  }

  #fileNumbered(number: number): ListedFile | undefined {
    const files = this.#files;
    const file = files[partitionPoint(0, files.length, (at) => (files[at] as ListedFile).number < number)];
    return file?.number === number ? file : undefined;
  }

  #firstFile(): ListedFile {
    return defined(this.#files[0], 'a binlog must have at least one file');
  }

  #lastFile(): ListedFile {
    return defined(this.#files.at(-1), 'a binlog must have at least one file');
  }
}

function adoptedGtidsOf({ adopted = '' }: Pick<BinlogSettings, 'adopted'>): GtidSet {
  return GtidSet.parse(adopted) ?? GtidSet.empty;
}

/** Returns the checkpoint of a binlog that has no file of its own yet. `shared` is the last file before its fork. */
function firstCheckpoint({ start, startTs, settings }: LogFilesOptions, shared: ListedFile | undefined): Checkpoint {
  return {
    startTs,
    ts: binlogBeginTs(start),
    file: shared?.number ?? start.firstFile,
    position: shared?.end ?? 0,
    nextNumber: BigInt(start.purged) + 1n,
    foreign: adoptedGtidsOf(settings).union(adoptedGtidsOf(start)),
    sequence: 0,
    settings,
  };
}
