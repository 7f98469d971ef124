/**
 * The KvEngine over LevelDB (classic-level).
 *
 * At most one LevelDB batch is in flight, and all writes that arrive meanwhile are merged into the next. (Concurrent
 * LevelDB writes may be reordered, and its own group commit is limited by libuv's thread count.) Reads check the
 * pending writes first. Keys are converted to bytes only here.
 *
 * LevelDB does not sync a WAL file after rotating away from it, so a synced batch does not make earlier unsynced ones
 * durable. `flush` therefore forces the memtable into an SSTable, which is synced. The compaction call hides errors, so
 * success is detected by the old WAL files having been removed.
 */

import type { ClassicLevel } from 'classic-level';
import {
  assertOpen,
  type Clock,
  DiskError,
  type Key,
  type KeyRange,
  type KvPair,
  keyFromBytes,
  keyToBytes,
  loadInstalled,
  nextKey,
  reportIfBug,
  scratchKeyBytes,
  type TimerHandle,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { KvEngine, KvEngineState, KvSnapshot, WriteOperation, WriteOptions } from '../kv/kv-engine.ts';
import { mergePage, type PendingPair, TOMBSTONE } from '../kv/merge-scan.ts';
import type { PackedPage } from '../kv/packed-pairs.ts';
import { scannedKeys } from './checksums/read-blocks.ts';
import { TableGuard, type TableGuardOptions } from './checksums/table-guard.ts';
import { DeferredBulkWrites } from './deferred-bulk-writes.ts';
import { DeferredUnlink } from './deferred-unlink.ts';
import { type CompactedRange, Deletions } from './deleted-ranges.ts';
import { LevelFiles } from './direct-scan/level-files.ts';
import { readPage } from './direct-scan/read-page.ts';
import { LevelBatch } from './level-batch.ts';
import { ReadLatency } from './read-latency.ts';
import { type StoredFiles, truncateFile, verifyStoredFiles } from './recovery/stored-files.ts';
import { type Generation, WriteQueue } from './write-queue.ts';

export interface LevelEngineOptions extends TableGuardOptions {
  /** Without a clock, slow reads are not detected. */
  readonly clock?: Pick<Clock, 'monotonicMs'>;
  /** The limit of LevelDB's block cache, which grows with use. Default 64 MB. */
  readonly blockCacheBytes?: number;
  /** The memtable size. Default 64 MB; smaller values stall writers for up to a second. */
  readonly writeBufferBytes?: number;
  /**
   * Scans of at least this many pairs read LevelDB's files directly. The default is 256, provided that reading the WAL
   * pays off.
   */
  readonly directScanPairs?: number;
  /** False turns off direct SSTable scans and deferred bulk writes. The default is true. */
  readonly shortcuts?: boolean | undefined;
  /** The result of `verifyStoredFiles`, if the caller has already called it. */
  readonly verifiedFiles?: StoredFiles | undefined;
  /** Called when a corrupt SSTable is found after startup. */
  readonly onDamage?: (problem: string) => void;
}

type Database = ClassicLevel<Buffer, Buffer>;
type Snapshot = ReturnType<Database['snapshot']>;

const WRITE_BUFFER_BYTES = 64 << 20;
const MAX_FILE_BYTES = 16 << 20;
/** How long small unsynced writes wait to be batched with others. They are already durable in the Raft log. */
const LINGER_MS = 20;
const LINGER_MAX_BYTES = 256 << 10;
const ITERATOR_PAGE_BYTES = 4 << 20;
/** Each pair allocates two buffers, all in one event-loop iteration. */
const ITERATOR_PAGE_PAIRS = 512;
/** LevelDB's limits are 32-bit numbers. */
const MAX_SCAN_PAIRS = 2 ** 31 - 1;
/** Smaller scans are as fast through LevelDB. */
const DIRECT_SCAN_PAIRS = 256;
/** The WAL bytes that can be read in the time that LevelDB needs to return one pair. */
const LOG_BYTES_PER_PAIR = 2500;
const PACKED_PAGE_BYTES = 1 << 20;
const PENDING_PAIRS = 4096;
/** After this many written bytes, the next scan refreshes its view of the files. */
const MAX_WRITTEN_SINCE_BYTES = 2 << 20;
/** If the WAL is larger than this, the memtable is flushed before a range is destroyed. */
const MAX_LOGGED_AT_DESTROY_BYTES = 8 << 20;
/** How long after many deletions their ranges are compacted. */
const COMPACT_DELETIONS_AFTER_MS = 5000;
/** A key below all column families. Compacting it touches no SSTable and only flushes the memtable. */
const BELOW_ALL = Buffer.from([0]);

/** Work that needs the database without a batch in flight. `done` is called once, whether it ran or not. */
interface ExclusiveWork {
  run(): Promise<void>;
  done(): void;
}

function toDiskError(error: unknown, directory: string): DiskError {
  if (error instanceof DiskError) return error;
  // `instanceof Error` would be false for the native module's errors inside Jest's VM context.
  const cause = (error as Error | undefined)?.cause ?? error;
  const { message = String(cause), code } = (cause ?? {}) as Partial<NodeJS.ErrnoException>;
  if (code === 'LEVEL_LOCKED') return new DiskError('ELOCKED', `${directory} is in use by another process: ${message}`);
  const isFull = /no space left|quota exceeded|file too large/i.test(message);
  return new DiskError(isFull ? 'ENOSPC' : 'EIO', message.includes(directory) ? message : `${directory}: ${message}`);
}

/** Loads the native module lazily, because in-memory stores do not need it. */
async function loadLevel(): Promise<typeof import('classic-level')> {
  try {
    return await import('classic-level');
  } catch (cause) {
    // An application's bundler may have copied the module without its binary, or jsdom may lack a global that it needs.
    const installed = loadInstalled<typeof import('classic-level')>('classic-level');
    if (installed !== undefined) return installed;
    const remedy =
      'Install shoal with its optional dependencies, and keep it installed next to a bundle that contains it';
    throw new Error(`a data directory needs the native package classic-level, which failed to load. ${remedy}.`, {
      cause,
    });
  }
}

async function openDatabase(options: LevelEngineOptions, createIfMissing: boolean): Promise<Database> {
  const { ClassicLevel } = await loadLevel();
  const database: Database = new ClassicLevel(options.directory, { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  try {
    await database.open({
      createIfMissing,
      cacheSize: options.blockCacheBytes ?? 64 << 20,
      writeBufferSize: options.writeBufferBytes ?? WRITE_BUFFER_BYTES,
      maxFileSize: MAX_FILE_BYTES,
    });
  } catch (error) {
    throw toDiskError(error, options.directory);
  }
  return database;
}

/** Returns whether LevelDB has refused to open its files. It has then held its lock, so no other process is using them. */
function isCorruption(error: unknown): boolean {
  return error instanceof DiskError && error.message.includes('Corruption: ');
}

/**
 * Opens or creates the database. Rejects with DiskError: ELOCKED when another process has it open, EIO when a file is
 * missing or damaged. The directory is then unchanged.
 */
export async function openLevelEngine(options: LevelEngineOptions): Promise<LevelEngine> {
  const engine = new LevelEngine(options);
  await engine.open();
  return engine;
}

export class LevelEngine implements KvEngine {
  readonly #options: LevelEngineOptions;
  #database!: Database;
  #state: KvEngineState = 'reopening';
  #failure: DiskError | undefined;
  readonly #queue = new WriteQueue();
  #isLingering = false;
  readonly #deferredWrites: DeferredBulkWrites;
  readonly #exclusive: ExclusiveWork[] = [];
  #isExclusive = false;
  #openScans = 0;
  #scansDone: (() => void) | undefined;
  readonly #guard: TableGuard;
  readonly #unlinks: DeferredUnlink;
  readonly #files: LevelFiles;
  readonly #readLatency: ReadLatency;
  readonly #deletions = new Deletions();
  /** The bytes written since startup that may still be in the WAL. */
  #loggedBytes = 0;
  /** The pairs that large scans have requested from LevelDB while the WAL was not loaded. */
  #pairsFromLevel = 0;
  /** Set while a compaction is scheduled or running. */
  #compaction: TimerHandle | undefined;

  constructor(options: LevelEngineOptions) {
    this.#options = options;
    const { directory, disk, timers } = options;
    this.#readLatency = new ReadLatency(options.clock);
    this.#deferredWrites = new DeferredBulkWrites(timers, () => this.#pump());
    this.#guard = new TableGuard(options, { listing: () => this.#listing(), damaged: (error) => this.#damaged(error) });
    this.#unlinks = new DeferredUnlink({ directory, disk, timers, failed: (error) => this.#fail(error) });
    this.#files = new LevelFiles({
      directory,
      disk,
      timers,
      listing: () => this.#database.getProperty('leveldb.sstables'),
      betweenBatches: (look) =>
        this.#alone(() => {
          this.#queue.keepLanded();
          return look();
        }),
      verifyInputs: () => this.#guard.reads.refresh(),
      onIdle: () => this.#queue.forgetLanded(),
    });
  }

  /** `openLevelEngine` calls this once. */
  async open(): Promise<void> {
    const { disk, directory, verifiedFiles } = this.#options;
    const files = verifiedFiles ?? (await verifyStoredFiles(disk, directory));
    await this.#openDatabase({ isNew: files === undefined }).catch(async (error: unknown) => {
      // LevelDB does not sync the first MANIFEST of a database, and refuses an edit whose end a power cut has left as zeros.
      if (files?.hasTornEdit === true && isCorruption(error))
        await truncateFile(disk, files.manifestPath, files.intactBytes);
      else if (files === undefined && error instanceof DiskError && error.code === 'EIO')
        await disk.remove(`${directory}/CURRENT`);
      else throw error;
      await this.#openDatabase({ isNew: files === undefined });
    });
    this.#guard.scrub.start(files?.verifiedTables ?? []);
  }

  async #openDatabase({ isNew }: { readonly isNew: boolean }): Promise<void> {
    try {
      // LevelDB would make the directory, and makes its files, readable by everyone.
      await this.#options.disk.makeDirectory(this.#options.directory, { isPrivate: true });
      await this.#guard.prepare();
      this.#database = await openDatabase(this.#options, isNew);
    } catch (error) {
      await this.#guard.release();
      throw error;
    }
    await this.#guard.reads.refresh();
    this.#guard.reads.noteActivity();
    if (this.#state !== 'reopening') return;
    this.#failure = undefined;
    this.#state = 'open';
  }

  #listing(): string | undefined {
    return this.#database?.status === 'open' ? this.#database.getProperty('leveldb.sstables') : undefined;
  }

  #damaged(error: DiskError): void {
    this.#failure = error;
    this.#options.onDamage?.(error.message);
    if (this.#state === 'closed') return;
    this.#state = 'damaged';
    this.#fail(error);
    // Nothing will write the waiting batches any more. One that is in flight does this when it lands.
    if (!this.#queue.isFlying) this.#queue.fail(error);
  }

  get state(): KvEngineState {
    return this.#state;
  }

  get pendingBytes(): number {
    return this.#queue.sizeBytes;
  }

  get(key: Key): Uint8Array | undefined {
    const pending = this.#queue.get(key);
    if (pending !== undefined) return pending === TOMBSTONE ? undefined : pending;
    return this.#getStored(scratchKeyBytes(key), undefined);
  }

  #getStored(key: Buffer, snapshot: Snapshot | undefined): Uint8Array | undefined {
    this.#guard.requireSound();
    try {
      this.#readLatency.beginRead();
      const value =
        snapshot === undefined
          ? this.#database.getSync(key)
          : this.#database.getSync<Buffer, Buffer>(key, { snapshot, keyEncoding: 'buffer', valueEncoding: 'buffer' });
      this.#readLatency.endRead(value?.length ?? 0);
      this.#guard.reads.verifyKey(key, value);
      return value;
    } catch (error) {
      throw this.#guard.explain(error);
    }
  }

  get isSlow(): boolean {
    return this.#readLatency.isSlow;
  }

  fetch(keys: readonly Key[]): ValueOrPromise<readonly (Uint8Array | undefined)[]> {
    const values: (Uint8Array | undefined)[] = [];
    while (values.length < keys.length && !this.isSlow) values.push(this.get(keys[values.length]!));
    if (values.length === keys.length) return values;
    return this.#getInThread(keys.slice(values.length)).then((rest) => [...values, ...rest]);
  }

  #getInThread(keys: readonly Key[]): Promise<readonly (Uint8Array | undefined)[]> {
    const pending = keys.map((key) => this.#queue.get(key));
    this.#openScans++;
    return this.#readLatency
      .forEachSequentially(() => this.#getManyStored(keys.map(keyToBytes)))
      .then((stored) => pending.map((value, i) => (value === TOMBSTONE ? undefined : (value ?? stored[i]))))
      .finally(() => this.#endScan());
  }

  async #getManyStored(keys: Buffer[]): Promise<readonly (Uint8Array | undefined)[]> {
    try {
      const values = await this.#database.getMany(keys);
      await this.#guard.reads.verifyKeys(keys, values);
      this.#guard.requireSound();
      return values;
    } catch (error) {
      throw this.#guard.explain(error);
    }
  }

  scan(range: KeyRange, limit: number, reverse: boolean): ValueOrPromise<readonly KvPair[]> {
    if (limit <= 0) return [];
    if (!reverse && this.#isForFiles(limit)) return this.#scanFiles(range, limit);
    return this.#scanDisk(range, limit, reverse, this.#queue.collect(range, limit, reverse), undefined);
  }

  scanPacked(range: KeyRange, limit: number): Promise<PackedPage | undefined> | undefined {
    if (!this.#isForFiles(limit)) return undefined;
    this.#openScans++;
    return this.#readPacked(range, limit).finally(() => this.#endScan());
  }

  /**
   * Returns whether to scan the files directly. That requires reading the WAL first, so LevelDB serves scans until they
   * add up to that cost.
   */
  #isForFiles(pairs: number): boolean {
    const { directScanPairs, shortcuts } = this.#options;
    if (shortcuts === false) return false;
    if (pairs < (directScanPairs ?? DIRECT_SCAN_PAIRS) || this.#state !== 'open') return false;
    if (directScanPairs !== undefined || this.#files.isAtHand) return true;
    this.#pairsFromLevel += pairs;
    if (this.#pairsFromLevel * LOG_BYTES_PER_PAIR < this.#loggedBytes) return false;
    this.#pairsFromLevel = 0;
    return true;
  }

  /** Scans the files directly, which is ten times as fast. Falls back to LevelDB if they cannot be read. */
  async #scanFiles(range: KeyRange, limit: number): Promise<readonly KvPair[]> {
    const snapshot = this.#database.snapshot();
    const overlay = this.#queue.collect(range, limit, false);
    this.#openScans++;
    try {
      const written = this.#writtenSince(range, limit);
      const page = await this.#readFiles(range, limit, Number.POSITIVE_INFINITY, written);
      if (page !== undefined) return page.pairs.toPairs();
      if (this.state === 'closed') throw this.#refusal();
      return await this.#scanDisk(range, limit, false, overlay, snapshot);
    } finally {
      snapshot.close().catch(reportIfBug);
      this.#endScan();
    }
  }

  /** Called when LevelDB's contents change other than through write batches. */
  #forgetFiles(): void {
    this.#files.renew();
    this.#queue.forgetLanded();
  }

  /** If the range has more pending writes than one page examines, the page ends after the last one examined. */
  #readPacked(range: KeyRange, limit: number): Promise<PackedPage | undefined> {
    const pending = this.#writtenSince(range, Math.min(limit, PENDING_PAIRS));
    const last = pending.length < Math.min(limit, PENDING_PAIRS) ? undefined : pending.at(-1);
    if (last === undefined) return this.#readFiles(range, limit, PACKED_PAGE_BYTES, pending);
    const end = nextKey(last.key);
    const page = this.#readFiles({ start: range.start, end }, limit, PACKED_PAGE_BYTES, pending);
    return page.then((found) => found && { pairs: found.pairs, next: found.next ?? end });
  }

  #writtenSince(range: KeyRange, limit: number): readonly PendingPair[] {
    if (this.#queue.landedBytes > MAX_WRITTEN_SINCE_BYTES) this.#files.renew();
    return this.#queue.collectSince(range, limit);
  }

  /** Returns undefined when the files cannot be read just now. The caller then asks LevelDB, which also reports any damage. */
  async #readFiles(
    range: KeyRange,
    pairs: number,
    bytes: number,
    pending: readonly PendingPair[],
  ): Promise<PackedPage | undefined> {
    try {
      const page = await readPage(await this.#files.view(), pending, range, { pairs, bytes });
      this.#guard.requireSound();
      return page;
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof RangeError)) throw error;
      this.#files.renew();
      return undefined;
    }
  }

  snapshot(): KvSnapshot {
    const snapshot = this.#database.snapshot();
    const writes = this.#queue.copy();
    return {
      get: (key) => {
        const pending = writes.get(key);
        if (pending !== undefined) return pending === TOMBSTONE ? undefined : pending;
        return this.#getStored(keyToBytes(key), snapshot);
      },
      scan: (range, limit, reverse) =>
        limit <= 0 ? [] : this.#scanDisk(range, limit, reverse, writes.collect(range, limit, reverse), snapshot),
      release: () => {
        snapshot.close().catch(reportIfBug);
      },
    };
  }

  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<void> {
    if (this.#state !== 'open') {
      if (options.keep === true && this.#state !== 'closed') this.#queue.add(operations, false);
      return Promise.reject(this.#refusal());
    }
    if (operations.length === 0) return Promise.resolve();
    const { done } = this.#queue.add(operations, options.sync);
    if (operations[0]!.kind === 'run' && this.#options.shortcuts !== false) this.#deferredWrites.noteRun();
    if (options.sync) this.#deferredWrites.release();
    this.#pumpSoon();
    return done;
  }

  async flush(): Promise<void> {
    if (this.#state !== 'open') throw this.#refusal();
    await this.#writtenSoFar();
    try {
      const before = await this.#writeAheadLogs();
      await this.#database.compactRange(BELOW_ALL, BELOW_ALL);
      const after = new Set(await this.#writeAheadLogs());
      const kept = before.filter((name) => after.has(name));
      this.#loggedBytes = 0;
      await this.#guard.reads.refresh();
      this.#guard.requireSound();
      if (kept.length > 0)
        throw new DiskError(
          'EIO',
          `LevelDB could not write its memtable to disk: the WAL ${kept.join(', ')} still exists`,
        );
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /** Lists the WAL files. LevelDB removes one when its contents are durable in an SSTable. */
  async #writeAheadLogs(): Promise<readonly string[]> {
    const names = await this.#options.disk.list(this.#options.directory);
    return names.filter((name) => name.endsWith('.log'));
  }

  async recover(): Promise<boolean> {
    if (this.#state !== 'refusing') return this.#state === 'open';
    try {
      await this.#reopen();
      await this.flush();
      return true;
    } catch (error) {
      reportIfBug(error);
      return false;
    }
  }

  async destroyRange(range: KeyRange): Promise<void> {
    if (this.#state !== 'open') throw this.#refusal();
    await this.#alone(async () => {
      this.#queue.removeRange(range);
      this.#forgetFiles();
      // If the writes and their deletions shared a WAL, both would end up in one SSTable and stay there.
      if (this.#loggedBytes > MAX_LOGGED_AT_DESTROY_BYTES) {
        await this.#database.compactRange(BELOW_ALL, BELOW_ALL);
        this.#loggedBytes = 0;
      }
      const { start, end } = range;
      const sizeBytes = end === undefined ? 0 : await this.approximateSizeBytes(range);
      await this.#database.clear({ gte: keyToBytes(start), ...(end === undefined ? {} : { lt: keyToBytes(end) }) });
      if (end !== undefined) this.#deletions.noteDestroyed({ start, end }, sizeBytes);
    });
    if (this.#failure !== undefined) throw this.#failure;
    await this.#compact(this.#deletions.takeDestroyed());
  }

  /** Compacts the ranges without blocking reads and writes. */
  async #compact(ranges: readonly CompactedRange[]): Promise<void> {
    try {
      for (const { start, end } of ranges) {
        if (this.#state !== 'open') return;
        this.#unlinks.wake();
        await this.#database.compactRange(keyToBytes(start), keyToBytes(end));
        await this.#guard.reads.refresh();
      }
    } catch (error) {
      if (this.state !== 'closed') throw this.#fail(error);
    }
  }

  async approximateSizeBytes(range: KeyRange): Promise<number> {
    const end = range.end === undefined ? Buffer.alloc(16, 0xff) : keyToBytes(range.end);
    return this.#database.approximateSize(keyToBytes(range.start), end);
  }

  /** Returns LevelDB's statistics as human-readable text. */
  statistics(): string {
    return this.#database.getProperty('leveldb.stats');
  }

  async close(): Promise<void> {
    if (this.#state === 'closed') return;
    if (this.#state === 'open') await this.#writtenSoFar().catch(reportIfBug);
    this.#compaction?.cancel();
    await this.#guard.scrub.close();
    this.#state = 'closed';
    for (const work of this.#exclusive.splice(0)) work.done();
    this.#queue.fail(this.#refusal());
    await this.#scansFinished();
    await this.#unlinks.sleep();
    await this.#files.close();
    await this.#database.close();
    await this.#guard.release();
  }

  async #writtenSoFar(): Promise<void> {
    const newest = this.#queue.newest;
    if (newest === undefined) return;
    this.#pump();
    await newest.done;
  }

  /** Delays small unsynced writes briefly, as long as further writes can join their batch. */
  #pumpSoon(): void {
    const { waiting } = this.#queue;
    if (waiting === undefined || this.#deferredWrites.holds(this.#queue)) return;
    if (waiting.sync || waiting !== this.#queue.newest || waiting.writes.sizeBytes >= LINGER_MAX_BYTES) {
      this.#pump();
      return;
    }
    if (this.#isLingering) return;
    this.#isLingering = true;
    this.#options.timers.after(LINGER_MS, () => {
      this.#isLingering = false;
      this.#pump();
    });
  }

  #pump(): void {
    if (this.#queue.isFlying || this.#isExclusive || this.#state !== 'open') return;
    const work = this.#exclusive.shift();
    if (work !== undefined) {
      this.#isExclusive = true;
      this.#runExclusive(work).catch(reportIfBug);
      return;
    }
    if (this.#queue.waiting === undefined) return;
    this.#writeBatch(this.#queue.takeOff()).then(
      () => {
        this.#queue.landed();
        if (this.#state === 'damaged') this.#queue.fail(this.#refusal());
        if (this.#compaction === undefined && this.#deletions.areMany) this.#compactSoon();
        if (this.#exclusive.length > 0) this.#pump();
        else this.#pumpSoon();
      },
      (error: unknown) => {
        this.#queue.fail(this.#fail(error));
      },
    );
  }

  async #writeBatch({ writes, sync }: Generation): Promise<void> {
    const { writeBufferBytes = WRITE_BUFFER_BYTES } = this.#options;
    this.#loggedBytes = Math.min(writeBufferBytes, this.#loggedBytes + writes.sizeBytes);
    this.#unlinks.written(writes.sizeBytes);
    this.#guard.reads.noteActivity();
    return new LevelBatch(this.#database, this.#deletions).write(writes, sync, this.#options.timers);
  }

  #compactSoon(): void {
    this.#compaction = this.#options.timers.after(COMPACT_DELETIONS_AFTER_MS, () => {
      const done = (): void => {
        this.#compaction = undefined;
      };
      // If the compaction fails, the next write reports the error.
      this.#compactDeletions().then(done, done);
    });
  }

  async #compactDeletions(): Promise<void> {
    if (this.#state === 'open')
      await this.#compact(await this.#deletions.take((range) => this.approximateSizeBytes(range)));
  }

  async #runExclusive(work: ExclusiveWork): Promise<void> {
    try {
      await work.run();
    } catch (error) {
      this.#fail(error);
    }
    this.#isExclusive = false;
    work.done();
    this.#pump();
  }

  /**
   * Runs `run` with no batch in flight and holds batches back until it ends. After a failure the engine rejects writes.
   */
  #alone(run: () => Promise<void>): Promise<void> {
    return new Promise((done) => {
      this.#exclusive.push({ run, done });
      this.#pump();
    });
  }

  #fail(error: unknown): DiskError {
    this.#failure ??= toDiskError(error, this.#options.directory);
    if (this.#state === 'open') this.#state = 'refusing';
    for (const work of this.#exclusive.splice(0)) work.done();
    return this.#failure;
  }

  #refusal(): DiskError {
    return this.#failure ?? new DiskError('EIO', `${this.#options.directory}: the engine is ${this.#state}`);
  }

  async #reopen(): Promise<void> {
    this.#state = 'reopening';
    await this.#scansFinished();
    this.#forgetFiles();
    await this.#unlinks.sleep();
    await this.#files.close();
    try {
      await this.#database.close();
    } catch (error) {
      // A database in background error may fail to close; opening tells whether its files are usable.
      reportIfBug(error);
    }
    try {
      await this.#guard.release();
      await this.#openDatabase({ isNew: false });
    } catch (error) {
      if (this.state === 'reopening') this.#state = 'refusing';
      throw error;
    }
  }

  async #scanDisk(
    range: KeyRange,
    limit: number,
    reverse: boolean,
    overlay: readonly PendingPair[],
    snapshot: Snapshot | undefined,
  ): Promise<readonly KvPair[]> {
    assertOpen(this.#state !== 'reopening' && this.#state !== 'closed', `scan on an engine that is ${this.#state}`);
    const wanted = Math.min(limit + overlay.length, MAX_SCAN_PAIRS);
    const iterator = this.#database.iterator<Buffer, Buffer>({
      gte: keyToBytes(range.start),
      ...(range.end === undefined ? {} : { lt: keyToBytes(range.end) }),
      ...(snapshot === undefined ? {} : { snapshot }),
      reverse,
      limit: wanted,
      highWaterMarkBytes: ITERATOR_PAGE_BYTES,
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
    });
    this.#openScans++;
    try {
      const base: KvPair[] = [];
      while (base.length < wanted) {
        const pairs = await iterator.nextv(Math.min(wanted - base.length, ITERATOR_PAGE_PAIRS));
        if (pairs.length === 0) break;
        for (const [key, value] of pairs) base.push({ key: keyFromBytes(key), value });
      }
      const stoppedAt = base.length < wanted ? undefined : base.at(-1)?.key;
      const returnedBytes = base.reduce((sum, { value }) => sum + value.length, 0);
      await this.#guard.reads.verifyScan(scannedKeys(range, stoppedAt, reverse), returnedBytes, this.#readLatency);
      this.#guard.requireSound();
      return mergePage(base, overlay, limit, reverse);
    } catch (error) {
      throw this.#guard.explain(error);
    } finally {
      await iterator.close();
      this.#endScan();
    }
  }

  #endScan(): void {
    this.#openScans--;
    if (this.#openScans === 0) this.#scansDone?.();
  }

  #scansFinished(): Promise<void> {
    if (this.#openScans === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#scansDone = resolve;
    });
  }
}
