/**
 * The files of the log, `binlog.000001` and so on: a pure function of the record that starts the log, of the settings and of
 * the transactions, so that every node writes the same bytes.
 *
 * Therefore no commit waits for a sync here, and readers get what is not synced yet: after a crash everything behind the
 * last checkpoint is cut off and written again from the history, with the same bytes at the same positions.
 */

import {
  assert,
  type Clock,
  type Disk,
  defined,
  isPromise,
  type Logger,
  pause,
  physicalMsOf,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { GtidSet } from '../../engine/index.ts';
import { type BinlogSettings, type BinlogStart, DEFAULT_EXPIRY_SECONDS } from '../../sql/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import { DamagedLog } from '../format/event-reader.ts';
import { MAGIC } from '../format/event-types.ts';
import { formatDescription, gtid, previousGtids, rotate } from '../format/events.ts';
import { placeEvents } from '../format/place-events.ts';
import type { LogEntry } from '../translate/log-entry.ts';
import type { Checkpoint } from './checkpoint.ts';
import { CheckpointRounds } from './checkpoint-rounds.ts';
import { findDamage } from './damage.ts';
import { Dependencies } from './dependencies.ts';
import { GtidSequence } from './gtid-sequence.ts';
import { keepLog } from './keep-log.ts';
import type { ListedFile } from './kept-files.ts';
import { logName, MAIN_LOG } from './log-names.ts';
import { beginsWithEvent, LogReader } from './log-reader.ts';
import { LogTail } from './log-tail.ts';
import { GtidRuns, type LoggedTransaction, visitTransactions } from './logged-transactions.ts';
import { type Place, Places } from './places.ts';
import { SlotFiles, type SlotFilesOptions } from './slot-files.ts';
import { syncPoint } from './sync-points.ts';

export interface LogFilesOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Belongs to the log alone. */
  readonly directory: string;
  /** What readers know it by, in the names of its files. */
  readonly name?: string | undefined;
  /** The source of the GTIDs that all logs with the same tables have in common; see `sync-points.ts`. */
  readonly syncUuid?: string | undefined;
  /** The record that starts the log, and when it was committed. Files that another record began are removed. */
  readonly start: BinlogStart;
  readonly startTs: Ts;
  /** In force at `startTs`; a log that has files already does not ask for them. */
  readonly settings: BinlogSettings;
  /** Space on the disk that is left to others; 0 by default. */
  readonly reserveBytes?: number | undefined;
  /** Whether the store still has every change since: the end of the log can be written again from there. */
  readonly reaches?: ((ts: Ts) => Promise<boolean>) | undefined;
  /** Told whenever the log has other settings. */
  readonly used?: ((settings: BinlogSettings) => void) | undefined;
  /** How far those are for whom files are kept, by name. */
  readonly slots?: SlotFilesOptions['slots'];
}

/** Between two pieces of the files that are looked through after a start. */
const LOOKING_PAUSE_MS = 10;

export interface LogPlace {
  readonly file: number;
  readonly position: number;
  readonly executed: GtidSet;
}

export class LogFiles {
  readonly #options: LogFilesOptions;
  readonly #files: ListedFile[];
  readonly #tail: LogTail;
  readonly #gtids: GtidSequence;
  readonly #dependencies: Dependencies;
  readonly #checkpoints: CheckpointRounds;
  readonly #listeners = new Set<() => void>();
  readonly #readers = new Set<LogReader>();
  readonly #places = new Places();
  readonly #slots: SlotFiles;
  readonly #out = new EventBuffer();
  /** Transactions in the last file. */
  #sequence: number;
  #syncSecond: number;
  /** In force for what comes next. */
  #settings: BinlogSettings;
  #version: number;
  /** Up to where the history was handed over; `#isWhole` says that nothing else was committed at that time. */
  #ts: Ts;
  #isWhole = true;
  /** Of the last transaction in the files; after a restart perhaps of something later that is not in them. */
  #lastCommitTs: Ts;
  /** A transaction is under way, or broke off: then the log can only be closed. */
  #isInside = false;
  #isClosed = false;
  /** Through the files that were there at the start. */
  #looking: Promise<void> = Promise.resolve();
  #waiting: { readonly ts: Ts; readonly resolve: () => void; readonly reject: (error: Error) => void }[] = [];

  private constructor(options: LogFilesOptions, files: ListedFile[], checkpoint: Checkpoint) {
    this.#options = options;
    this.#slots = new SlotFiles(options);
    this.#files = files;
    this.#ts = checkpoint.ts;
    this.#lastCommitTs = checkpoint.ts;
    this.#sequence = checkpoint.sequence;
    this.#syncSecond = checkpoint.syncSecond ?? 0;
    this.#dependencies = new Dependencies(checkpoint.sequence, checkpoint.dependencies);
    this.#settings = checkpoint.settings;
    this.#version = versionNumber(checkpoint.settings.serverVersion);
    this.#gtids = new GtidSequence(options.start.uuid, checkpoint.nextNumber, checkpoint.foreign);
    this.#tail = new LogTail(
      { ...options, reserveBytes: options.reserveBytes ?? 0 },
      checkpoint.file,
      checkpoint.position,
    );
    this.#checkpoints = new CheckpointRounds(options, checkpoint, {
      mark: () => this.#markNow(),
      sync: () => this.#tail.sync(),
      list: () => this.#files.map((file) => file.number),
      saved: () => this.#expire(),
    });
  }

  /** What a crash has left behind the last checkpoint is cut off. */
  static async open(options: LogFilesOptions): Promise<LogFiles> {
    const { disk, directory } = options;
    await disk.makeDirectory(directory);
    const kept = await keepLog(options);
    const log = new LogFiles(options, kept?.files ?? [], kept?.checkpoint ?? emptyCheckpoint(options));
    if (kept === undefined) await log.#begin(options);
    log.#checkpoints.start();
    log.#looking = log.#lookForDamage();
    return log;
  }

  async #begin({ disk, directory, start, startTs }: LogFilesOptions): Promise<void> {
    await disk.remove(directory);
    await disk.makeDirectory(directory);
    // Nobody waits for a log that was never there; whoever opens it tries again.
    this.#tail.hurry();
    this.#beginFile(start.firstFile, secondsOf(startTs));
    try {
      await this.#checkpoints.save();
    } catch (error) {
      await this.#tail.close();
      throw error;
    }
    this.#tail.bePatient();
  }

  // ---- writing --------------------------------------------------------------------------------------------------------

  /** Everything committed after it is to be handed over (again), in the order of the log. */
  get resumeAfter(): Ts {
    return this.#ts;
  }

  /** A restart may ask for everything committed after it: garbage collection keeps that. */
  get neededAfter(): Ts {
    return this.#checkpoints.saved.ts;
  }

  /** The disk is full: the log stands still until there is space. */
  get isFull(): boolean {
    return this.#tail.isFull;
  }

  /**
   * Puts a transaction behind the others and closes it. The answer is a promise while there is more than the disk takes; the
   * next transaction waits for it. After a failure the log can only be closed.
   */
  append(entry: LogEntry): ValueOrPromise<void> {
    this.#advanceTo(entry.commitTs);
    const first = entry.next();
    if (isPromise(first) || first.length < entry.byteLength) return this.#appendLong(entry, first);
    this.#putGtid(entry);
    this.#put(first);
    entry.close();
    return this.#finishTransaction();
  }

  /**
   * Something is committed that this log or one beside it has. The first time in a second all of them have a transaction without
   * changes under the same name: between these nobody can say which of two logs is further.
   */
  sync(commitTs: Ts): ValueOrPromise<void> {
    const { syncUuid } = this.#options;
    if (syncUuid === undefined || secondsOf(commitTs) <= this.#syncSecond) return undefined;
    this.#syncSecond = secondsOf(commitTs);
    const number = this.#gtids.all.last(syncUuid) + 1n;
    return this.append(syncPoint(commitTs, { source: syncUuid, number }, this.#settings.serverId));
  }

  /** In force from here on. */
  use(settings: BinlogSettings): void {
    if (settings === this.#settings) return;
    if (settings.adopted !== this.#settings.adopted) this.#gtids.adopt(adoptedBy(settings));
    this.#settings = settings;
    this.#version = versionNumber(settings.serverVersion);
    this.#options.used?.(settings);
  }

  get settings(): BinlogSettings {
    return this.#settings;
  }

  /** A new file begins, as FLUSH BINARY LOGS asks for. */
  rotate(commitTs: Ts): ValueOrPromise<void> {
    this.#advanceTo(commitTs);
    this.#beginNextFile();
    this.#wake();
    return this.#tail.room();
  }

  /** Everything committed up to `ts` was handed over. */
  reached(ts: Ts): void {
    if (ts < this.#ts) return;
    assert(!this.#isInside, 'transactions are handed over one after the other');
    this.#ts = ts;
    this.#isWhole = true;
    this.#markIfSmall(ts, ts);
    const waiting = this.#waiting;
    this.#waiting = waiting.filter((wait) => wait.ts > ts);
    for (const wait of waiting) if (wait.ts <= ts) wait.resolve();
  }

  /** Resolves once everything committed up to `ts` is in the log; rejects when it is closed before. */
  untilReached(ts: Ts): Promise<void> {
    if (ts < this.#ts || (ts === this.#ts && this.#isWhole)) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#waiting.push({ ts, resolve, reject });
    });
  }

  /** What cannot be saved any more, as on a full disk, is written again after a restart. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { reject } of this.#waiting.splice(0)) reject(new Error('the binlog was closed'));
    this.#wake();
    this.#tail.hurry();
    await this.#looking;
    await this.#checkpoints.close();
    try {
      await this.#checkpoints.save();
      await this.#checkpoints.save();
    } catch (error) {
      this.logger.warn({ err: error }, 'the end of the binlog could not be saved');
    }
    await this.#tail.close();
  }

  /** From the newest on; the last one is known to be whole. */
  async #lookForDamage(): Promise<void> {
    const { timers } = this.#options;
    for (const file of this.#files.slice(0, -1).reverse()) {
      const goOn = (): Promise<boolean> => pause(timers, LOOKING_PAUSE_MS).then(() => !this.#isClosed);
      if (!(await goOn())) return;
      try {
        const damage = await findDamage(this.#options, file, goOn);
        if (damage !== undefined)
          this.logger.error({ err: damage }, 'the binlog is damaged: what lies there is not served');
      } catch (error) {
        // It was purged meanwhile.
        if (this.#files.includes(file)) this.logger.error({ err: error }, 'a file of the binlog cannot be read');
      }
    }
  }

  #advanceTo(commitTs: Ts): void {
    assert(
      !this.#isInside && commitTs >= this.#ts,
      'transactions come one after the other, in the order of their commits',
    );
    if (commitTs > this.#ts) this.#markIfSmall((commitTs - 1n) as Ts, commitTs);
    this.#ts = commitTs;
    this.#isWhole = false;
  }

  async #appendLong(entry: LogEntry, first: ValueOrPromise<Buffer>): Promise<void> {
    this.#isInside = true;
    try {
      this.#putGtid(entry);
      let bytes = 0;
      for (let piece = await first; piece.length > 0; piece = await entry.next()) {
        bytes += piece.length;
        this.#put(piece);
        await this.#tail.room();
      }
      assert(bytes === entry.byteLength, 'a transaction is as long as it says');
    } finally {
      entry.close();
    }
    this.#isInside = false;
    await this.#finishTransaction();
  }

  #finishTransaction(): ValueOrPromise<void> {
    this.#last().end = this.#tail.position;
    this.#lastCommitTs = this.#ts;
    if (this.#places.isWanted(this.#last().number, this.#last().end)) {
      this.#places.add(this.#last().number, { position: this.#last().end, ts: this.#ts, executed: this.executed });
    }
    if (this.#last().end >= this.#settings.maxFileBytes) this.#beginNextFile();
    this.#wake();
    return this.#tail.room();
  }

  #putGtid(entry: LogEntry): void {
    const out = this.#out;
    const { source, number } = this.#gtids.take(entry.gtid);
    const seconds = secondsOf(entry.commitTs);
    this.#sequence++;
    out.clear();
    gtid(
      out,
      { seconds, serverId: entry.serverId },
      {
        source,
        number,
        mayHoldStatements: entry.mayHoldStatements,
        sequenceNumber: this.#sequence,
        lastCommitted: this.#dependencies.lastBefore(this.#sequence, seconds, entry.writes),
        committedMicros: physicalMsOf(entry.commitTs) * 1000,
        followingBytes: entry.byteLength,
        serverVersion: this.#version,
      },
    );
    this.#put(out.view);
  }

  #put(events: Uint8Array): void {
    const { position } = this.#tail;
    placeEvents(this.#tail.put(events), position);
  }

  #beginNextFile(): void {
    const { number } = this.#last();
    const seconds = secondsOf(this.#ts);
    this.#out.clear();
    rotate(this.#out, { seconds, serverId: this.#settings.serverId }, logName(number + 1, this.name));
    this.#put(this.#out.view);
    this.#last().end = this.#tail.position;
    this.#beginFile(number + 1, seconds);
  }

  #beginFile(number: number, seconds: number): void {
    const { serverId, serverVersion } = this.#settings;
    const out = this.#out;
    const previous = this.executed;
    this.#tail.beginFile(number);
    this.#tail.put(MAGIC);
    out.clear();
    formatDescription(out, { seconds, serverId }, serverVersion, { isInUse: true, isFirst: this.#files.length === 0 });
    previousGtids(out, { seconds, serverId }, previous);
    this.#put(out.view);
    this.#sequence = 0;
    this.#dependencies.beginFile();
    const { position } = this.#tail;
    this.#files.push({ number, seconds, previous, head: position, end: position });
  }

  #markNow(): void {
    if (this.#isWhole && this.#checkpoints.isWanted) this.#mark(this.#ts);
  }

  /** The same, where that takes little: about once a second. */
  #markIfSmall(ts: Ts, nextTs: Ts): void {
    if (this.#checkpoints.isWanted && this.#dependencies.isFresh(this.#sequence, secondsOf(nextTs))) this.#mark(ts);
  }

  /** The log holds everything up to `ts` and nothing later: a restart can go on from here. */
  #mark(ts: Ts): void {
    this.#checkpoints.mark({
      startTs: this.#options.startTs,
      ts,
      file: this.#last().number,
      position: this.#tail.position,
      nextNumber: this.#gtids.next,
      foreign: this.#gtids.foreign,
      sequence: this.#sequence,
      syncSecond: this.#options.syncUuid === undefined ? undefined : this.#syncSecond,
      dependencies: this.#dependencies.state(this.#sequence, secondsOf(ts)),
      settings: this.#settings,
    });
  }

  #wake(): void {
    for (const listener of this.#listeners) listener();
  }

  // ---- purging --------------------------------------------------------------------------------------------------------

  /**
   * Removes the files in front of `number`, but for those that are being read, or are still to be by who has a slot. Two nodes may keep different ones: no byte of
   * later files depends on it.
   */
  async purge(number: number): Promise<void> {
    // A restart needs the file of the last checkpoint.
    while (this.#checkpoints.saved.file < number) {
      this.#markNow();
      await this.#checkpoints.next();
    }
    await this.#remove(number);
  }

  /** Removes what was last written before that time; the file that is being written stays. */
  purgeBefore(timeMs: number): Promise<void> {
    return this.purge(this.#firstSince(timeMs));
  }

  async #expire(): Promise<void> {
    const { expireSeconds: seconds = DEFAULT_EXPIRY_SECONDS, keepsExpired } = this.#settings;
    if (seconds === 0 || keepsExpired === true) return;
    const first = this.#firstSince(this.#options.clock.nowMs() - seconds * 1000);
    await this.#remove(Math.min(first, this.#checkpoints.saved.file));
  }

  /** A file was last written when the one behind it began. */
  #firstSince(timeMs: number): number {
    const next = this.#files.findIndex((file, i) => i > 0 && file.seconds * 1000 >= timeMs);
    return next < 0 ? this.#last().number : defined(this.#files[next - 1], 'there is one in front').number;
  }

  async #remove(number: number): Promise<void> {
    const { disk, directory } = this.#options;
    if (defined(this.#files[0], 'a log has a file').number >= number) return;
    const wanted = await this.#slots.firstKept(number, this.#files, this.#settings);
    const first = Math.min(wanted, ...[...this.#readers].map((reader) => reader.file));
    const gone = this.#files.filter((file) => file.number < first);
    if (gone.length === 0) return;
    this.#files.splice(0, gone.length);
    await this.#checkpoints.writeIndex();
    for (const { number: old } of gone) {
      this.#places.forget(old);
      await disk.remove(`${directory}/${logName(old)}`);
    }
  }

  // ---- reading --------------------------------------------------------------------------------------------------------

  /** Nothing more will come. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get name(): string {
    return this.#options.name ?? MAIN_LOG;
  }

  get logger(): Logger {
    return this.#options.logger;
  }

  /** From the oldest to the one that is being written. */
  get files(): readonly Readonly<ListedFile>[] {
    return this.#files;
  }

  get executed(): GtidSet {
    return this.#gtids.all;
  }

  get purged(): GtidSet {
    return defined(this.#files[0], 'a log has a file').previous.union(adoptedBy(this.#settings));
  }

  /** Where the log stood behind everything committed up to `ts`, and in front of everything later. */
  async placeAt(ts: Ts): Promise<LogPlace> {
    if (ts >= this.#lastCommitTs)
      return { file: this.#last().number, position: this.#last().end, executed: this.executed };
    for (const file of this.#files.toReversed()) {
      const from = this.#places.last(file.number, (place) => place.ts <= ts);
      const place = await this.#scan(file, from, (transaction) => transaction.commitTs <= ts);
      if (place !== undefined) return { file: file.number, ...place };
    }
    const [{ number, previous }] = this.#files as [ListedFile];
    return { file: number, position: MAGIC.length, executed: previous };
  }

  /** The last known place in the file in front of which nothing is that `gtids` lacks. */
  placeWithin(file: number, gtids: GtidSet): number | undefined {
    return this.#places.last(file, ({ executed }) => gtids.contains(executed))?.position;
  }

  /** Behind the last transaction for which `isWanted` holds; undefined where it holds for none. */
  async #scan(
    { number, previous }: ListedFile,
    from: Place | undefined,
    isWanted: (transaction: LoggedTransaction) => boolean,
  ): Promise<Pick<LogPlace, 'position' | 'executed'> | undefined> {
    const executed = new GtidRuns(from?.executed ?? previous);
    let position = from?.position;
    const reader = this.read(number, from?.position ?? MAGIC.length);
    try {
      await visitTransactions(reader, (transaction) => {
        if (!isWanted(transaction)) return false;
        executed.add(transaction);
        position = transaction.end;
        if (this.#places.isWanted(number, position)) {
          this.#places.add(number, { position, ts: transaction.commitTs, executed: executed.all });
        }
        return true;
      });
    } finally {
      await reader.close();
    }
    return position === undefined ? undefined : { position, executed: executed.all };
  }

  /** Called whenever more can be read, until the answer is called. */
  onGrowth(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Whether an event begins there, or will: at the end of the file. */
  async hasEventAt(file: number, position: number): Promise<boolean> {
    const reader = this.read(file, position);
    try {
      const events = await reader.next();
      return events === undefined || beginsWithEvent(events, position);
    } catch (error) {
      if (error instanceof DamagedLog) return false;
      throw error;
    } finally {
      await reader.close();
    }
  }

  /** `position` is the beginning of an event. */
  read(file: number, position: number): LogReader {
    const { disk, directory } = this.#options;
    const reader = new LogReader(
      {
        disk,
        directory,
        endOf: (number) => this.#files[number - (this.#files[0]?.number ?? 0)]?.end,
        recent: (number, from, end) => this.#tail.read(number, from, end),
        left: (done) => this.#readers.delete(done),
      },
      file,
      position,
    );
    this.#readers.add(reader);
    return reader;
  }

  #last(): ListedFile {
    return defined(this.#files.at(-1), 'a log has a file');
  }
}

function adoptedBy({ adopted = '' }: Pick<BinlogSettings, 'adopted'>): GtidSet {
  return GtidSet.parse(adopted) ?? GtidSet.empty;
}

/** In front of the first file. */
function emptyCheckpoint({ start, startTs, settings }: LogFilesOptions): Checkpoint {
  return {
    startTs,
    ts: startTs,
    file: start.firstFile,
    position: 0,
    nextNumber: BigInt(start.purged) + 1n,
    foreign: adoptedBy(settings).union(adoptedBy(start)),
    sequence: 0,
    settings,
  };
}

function secondsOf(ts: Ts): number {
  return Math.floor(physicalMsOf(ts) / 1000);
}

/** `8.0.44-…` is 80044. */
function versionNumber(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split(/[.-]/, 3).map(Number);
  return major * 10_000 + minor * 100 + patch;
}
