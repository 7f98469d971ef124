/**
 * The KvEngine over LevelDB (classic-level). LevelDB writes and compacts, and `level-reader.ts` serves all reads.
 *
 * A write enters the engine's own memtable at once. At most one LevelDB batch is in flight, and all writes that arrive
 * meanwhile are merged into the next. (Concurrent LevelDB writes may be reordered, and its own group commit is limited by
 * libuv's thread count.)
 *
 * LevelDB does not sync a WAL file after rotating away from it, so a synced batch does not make earlier unsynced ones
 * durable. `flush` therefore forces LevelDB's memtable into an SSTable, which is synced.
 */

import {
  DiskError,
  isPromise,
  type Key,
  type KeyRange,
  keyToBytes,
  nextKey,
  reportIfBug,
  suppressUnhandled,
  type TimerHandle,
  threadBudget,
} from '../../base/index.ts';
import type { BoundedRange } from '../kv/key-tree.ts';
import type { FlushOptions, KvEngine, KvEngineState, WriteOperation, WriteOptions } from '../kv/kv-engine.ts';
import { lastKeyOf, type SortedBatch } from '../kv/sorted-batch.ts';
import { compactionDebt, writeRateAt } from './compaction-debt.ts';
import { planCompactions } from './compaction-plan.ts';
import { isCorruption, openDatabase, toDiskError } from './database.ts';
import { DeferredUnlink } from './deferred-unlink.ts';
import { DeletionTracker } from './deleted-ranges.ts';
import type { RangeProbe } from './deletion-sample.ts';
import { LevelBatch } from './level-batch.ts';
import type { Database } from './level-io.ts';
import { LevelReader, type LevelReaderOptions } from './level-reader.ts';
import { MemtableFlusher } from './memtable-flusher.ts';
import { RangeDeletions } from './range-deletions.ts';
import { type StoredFiles, truncateFile, verifyStoredFiles } from './recovery/stored-files.ts';
import { TransientMemtable } from './transient-memtable.ts';
import { TransientOverflow } from './transient-overflow.ts';
import { type QueuedBatch, WriteQueue } from './write-queue.ts';

export interface LevelEngineOptions extends LevelReaderOptions {
  /** The size at which a memtable is flushed. The engine and LevelDB each keep up to two. Default 32 MB. */
  readonly writeBufferBytes?: number | undefined;
  /** Sorted batches of keys with this prefix are short-lived (`transient-memtable.ts`). Only `flush` makes them durable. */
  readonly transientPrefix?: string | undefined;
  /** The result of `verifyStoredFiles`, if the caller has already called it. */
  readonly verifiedFiles?: StoredFiles | undefined;
  /** Called when a corrupt SSTable is found. */
  readonly onDamage?: (problem: string) => void;
}

const WRITE_BUFFER_BYTES = 32 << 20;
/** The transient memtable admits keys until it is this many times as large as the write buffer. */
const TRANSIENT_WRITE_BUFFERS = 4;
const KEEP_TRANSIENT: FlushOptions = { keepsTransient: true };
/**
 * How long small unsynced writes wait to be batched with others. They are already durable in the Raft log, but until
 * LevelDB has them too, their loss from that log cannot be detected (docs/operate/integrity.md).
 */
const LINGER_MS = 20;
const LINGER_MAX_BYTES = 256 << 10;
/** A larger memtable is flushed before a range is destroyed. */
const RANGE_DELETE_FLUSH_BYTES = 8 << 20;
/** How long after deletions their ranges are examined, and compacted if that is worthwhile. */
const COMPACT_DELETIONS_AFTER_MS = 5000;

/**
 * Opens or creates the database. Rejects with DiskError: ELOCKED when another process has it open, EIO when a file is
 * missing or damaged. The data is then unchanged.
 */
export async function openLevelEngine(options: LevelEngineOptions): Promise<LevelEngine> {
  const engine = new LevelEngine(options);
  await engine.open();
  return engine;
}

export class LevelEngine extends LevelReader implements KvEngine {
  readonly #options: LevelEngineOptions;
  readonly #writeBufferBytes: number;
  #database!: Database;
  #state: KvEngineState = 'reopening';
  #failure: DiskError | undefined;
  readonly #queue = new WriteQueue();
  #lingerTimer: TimerHandle | undefined;
  readonly #flushes = new Set<Promise<void>>();
  readonly #flusher: MemtableFlusher;
  /** The end of the latest batch. It never rejects. */
  #batchEnd: Promise<void> = Promise.resolve();
  readonly #unlinks: DeferredUnlink;
  readonly #overflow: TransientOverflow;
  readonly #deletions = new DeletionTracker();
  readonly #rangeDeletions: RangeDeletions;
  /** Set while a compaction is scheduled or running. */
  #compactionTimer: TimerHandle | undefined;
  /** The end of the latest `compactRange`. They run one at a time, because each occupies a thread of libuv. */
  #manualCompaction: Promise<void> = Promise.resolve();

  constructor(options: LevelEngineOptions) {
    super(options);
    const { directory, disk, timers } = options;
    this.#options = options;
    this.#writeBufferBytes = options.writeBufferBytes ?? WRITE_BUFFER_BYTES;
    this.#overflow = new TransientOverflow(timers);
    this.#unlinks = new DeferredUnlink({
      directory,
      disk,
      timers,
      maxFiles: this.maxDeferredUnlinks,
      failed: (error) => this.#fail(error),
    });
    this.#flusher = new MemtableFlusher({
      directory,
      disk,
      timers,
      threads: threadBudget(options.host).flushes,
      untilBatchEnds: () => this.#batchEnd,
      resumeBatches: () => this.#writeNextBatch(),
    });
    this.#rangeDeletions = new RangeDeletions({
      timers,
      scanStored: (range, limit) => {
        if (this.#state !== 'open') throw this.#unavailableError();
        return this.scanStored(range, limit);
      },
      deleteKeys: (deletions) => {
        const written = this.#write(deletions, { sync: false });
        if (deletions.length > 0) this.#writeNextBatch();
        return written;
      },
      around: (range, deleteKeys) => this.#emptyRange(range, deleteKeys),
      maskChanged: (mask) => this.setMask(mask),
    });
  }

  /** `openLevelEngine` calls this once. */
  async open(): Promise<void> {
    const { disk, directory, verifiedFiles } = this.#options;
    const files = verifiedFiles ?? (await verifyStoredFiles(disk, directory));
    try {
      // LevelDB would make the directory, and makes its files, readable by everyone.
      await disk.makeDirectory(directory, { isPrivate: true });
      await this.requireRepaired();
      // LevelDB may compact as soon as it is open, and the inputs must be verified after that.
      if (files !== undefined) await this.openTables();
      await this.#openDatabase(files === undefined).catch(async (error: unknown) => {
        // LevelDB does not sync the first MANIFEST of a database, and refuses an edit whose end a power cut has left as zeros.
        if (files?.hasTornEdit === true && isCorruption(error))
          await truncateFile(disk, files.manifestPath, files.intactBytes);
        else if (files === undefined && error instanceof DiskError && error.code === 'EIO')
          await disk.remove(`${directory}/CURRENT`);
        else throw error;
        await this.#openDatabase(files === undefined);
      });
      await this.openTables();
      await this.start(files?.verifiedTables ?? []);
    } catch (error) {
      await this.#database?.close().catch(reportIfBug);
      await super.close();
      throw error;
    }
  }

  async #openDatabase(isNew: boolean): Promise<void> {
    const { directory, openDatabase: open = openDatabase } = this.#options;
    // The engine decides when to flush, so LevelDB's own limit is rarely reached.
    this.#database = await open({ directory, isNew, writeBufferBytes: 3 * this.#writeBufferBytes });
    if (this.#state !== 'reopening') return;
    this.#failure = undefined;
    this.#state = 'open';
  }

  protected onMemtablesDropped(): void {
    this.#scheduleNextBatch();
  }

  protected onDamage(error: DiskError): void {
    this.#failure = error;
    this.#options.onDamage?.(error.message);
    if (this.#state === 'closed') return;
    this.#state = 'damaged';
    this.#fail(error);
  }

  get state(): KvEngineState {
    return this.#state;
  }

  get failure(): DiskError | undefined {
    return this.#failure;
  }

  protected get compactionDebt(): number {
    return compactionDebt(this.levelSizes, this.#writeBufferBytes, this.#queue.sizeBytes);
  }

  get writeRateLimit(): number | undefined {
    return this.#state === 'open' ? writeRateAt(this.compactionDebt) : undefined;
  }

  get pendingBytes(): number {
    return this.#queue.sizeBytes + this.#rangeDeletions.heldBytes;
  }

  get hasLargeTransaction(): boolean {
    return this.transientBytes > 0 || this.#overflow.isActive;
  }

  get #memtableLimitBytes(): number {
    return (this.#overflow.isActive && this.transientBytes === 0 ? 2 : 1) * this.#writeBufferBytes;
  }

  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<void> {
    if (this.#state === 'open' || options.keep === true) this.#rangeDeletions.noteWrite(operations);
    return this.#write(operations, options);
  }

  #write(operations: readonly WriteOperation[], options: WriteOptions): Promise<void> {
    const memtable = this.memtables[0]!;
    if (this.#state !== 'open') {
      if (options.keep === true && this.#state !== 'closed' && operations.length > 0)
        this.#queue.add(memtable, this.#withoutTransient(operations), false);
      this.observer?.written();
      return Promise.reject(this.#unavailableError());
    }
    if (this.#overflow.isActive) this.#overflow.noteWrite(operations, this.#options.transientPrefix!);
    const lasting = this.#withoutTransient(operations);
    if (lasting.length === 0) return Promise.resolve();
    const batch = this.#queue.add(memtable, lasting, options.sync);
    this.observer?.written();
    this.#scheduleNextBatch();
    return batch.done;
  }

  /** Applies the operations that belong in the transient memtable, and returns the others. */
  #withoutTransient(operations: readonly WriteOperation[]): readonly WriteOperation[] {
    if (this.transient === undefined && !operations.some(({ kind }) => kind === 'run')) return operations;
    const lasting: WriteOperation[] = [];
    for (const operation of operations) {
      const { transient } = this;
      if (operation.kind !== 'run') {
        if (transient?.overwrite(operation) !== true) lasting.push(operation);
      } else if (this.#mayBeTransient(operation, lasting)) {
        this.transient ??= new TransientMemtable();
        this.transient.admit(operation);
      } else if (transient?.mayContain(operation.key, operation.lastKey) === true)
        lasting.push(...operation.puts().filter((put) => !transient.overwrite(put)));
      else lasting.push(operation);
    }
    if (this.transient?.liveCount === 0) this.transient = undefined;
    return lasting;
  }

  /** `earlier` are operations of the same write, which reads do not see yet. */
  #mayBeTransient(batch: SortedBatch, earlier: readonly WriteOperation[]): boolean {
    const { key, lastKey } = batch;
    const { transientPrefix } = this.#options;
    if (transientPrefix === undefined || !key.startsWith(transientPrefix) || this.#state !== 'open') return false;
    if (this.transientBytes >= TRANSIENT_WRITE_BUFFERS * this.#writeBufferBytes) this.#overflow.begin();
    // Under a range tombstone, a key may be stored although reads do not see it.
    if (this.#overflow.isActive || this.#rangeDeletions.covers(batch)) return false;
    if (earlier.some((other) => other.key <= lastKey && lastKeyOf(other) >= key)) return false;
    try {
      const existing = suppressUnhandled(this.scan({ start: key, end: nextKey(lastKey) }, 1, false));
      return !isPromise(existing) && existing.length === 0;
    } catch (error) {
      // The read has recorded any damage, and a write reports errors only through its promise.
      reportIfBug(error);
      return false;
    }
  }

  #queueTransient(): void {
    const memtable = this.freezeTransient();
    if (memtable !== undefined) this.#queue.addTransient(memtable);
  }

  flush(options?: FlushOptions): Promise<void> {
    if (options?.keepsTransient === true || this.#rangeDeletions.isIdle) return this.#startFlush(options);
    return this.#rangeDeletions.finish().then(() => this.#startFlush(options));
  }

  #startFlush(options: FlushOptions | undefined): Promise<void> {
    if (this.#state !== 'open') return Promise.reject(this.#unavailableError());
    if (options?.keepsTransient !== true) this.#queueTransient();
    const flushed = this.#flush().finally(() => {
      this.#flushes.delete(flushed);
      this.#scheduleNextBatch();
    });
    this.#flushes.add(flushed);
    return flushed;
  }

  async #flush(): Promise<void> {
    const frozen = this.freeze();
    await this.#awaitQueuedWrites();
    try {
      const wal = await this.#flusher.currentWal();
      this.dropMemtablesWhenFlushed(frozen, wal);
      await this.#flusher.flush(this.#database, wal);
      await this.refresh();
    } catch (error) {
      throw this.#fail(error);
    }
  }

  async recover(): Promise<boolean> {
    if (this.#state !== 'refusing') return this.#state === 'open';
    try {
      await this.#reopen();
      // Range deletions are writes, which stall while the memtables of a failed flush remain.
      if (!this.#rangeDeletions.isIdle) await this.flush(KEEP_TRANSIENT);
      await this.flush();
      return true;
    } catch (error) {
      reportIfBug(error);
      return false;
    }
  }

  async destroyRange(range: KeyRange): Promise<void> {
    if (this.#state === 'closed') throw this.#unavailableError();
    this.#rangeDeletions.add(range);
    await this.#rangeDeletions.finish();
    await this.#compact(this.#deletions.takeDestroyed(this.version));
  }

  /** A failure makes the engine refuse writes, so that `recover` finishes the deletion. */
  async #emptyRange(range: KeyRange, deleteKeys: () => Promise<void>): Promise<void> {
    if (this.#state !== 'open') throw this.#unavailableError();
    try {
      // If writes and their deletions shared a memtable, both would end up in one SSTable and stay there.
      if (this.memtableBytes > RANGE_DELETE_FLUSH_BYTES) await this.flush(KEEP_TRANSIENT);
      const sizeBytes = this.approximateSizeBytes(range);
      await deleteKeys();
      if (range.end !== undefined) this.#deletions.noteDestroyed({ start: range.start, end: range.end }, sizeBytes);
    } catch (error) {
      throw this.state === 'open' ? this.#fail(error) : error;
    }
  }

  compactRange(start: Key, end: Key): Promise<void> {
    const compacted = this.#manualCompaction.then(() => this.#forceBottommostCompaction({ start, end }));
    this.#manualCompaction = compacted.catch(reportIfBug);
    return compacted;
  }

  /**
   * LevelDB rewrites a table of the last level only if a newer table overlaps it. Deleting an absent key at each end of
   * the range makes such a table.
   */
  async #forceBottommostCompaction(range: BoundedRange): Promise<void> {
    if (this.#state !== 'open') throw this.#unavailableError();
    const deletions = [range.start, range.end].map((bound): WriteOperation => {
      let key = bound;
      while (this.get(key) !== undefined) key = nextKey(key);
      return { kind: 'delete', key };
    });
    await Promise.all([this.write(deletions, { sync: false }), this.#compact([range])]);
    if (this.state !== 'open') throw this.#unavailableError();
  }

  /** Compacts the ranges without blocking reads and writes. */
  async #compact(ranges: readonly BoundedRange[]): Promise<void> {
    try {
      // Scans would step over the deletions in the memtable until it is flushed.
      if (ranges.length > 0 && this.#state === 'open') await this.flush(KEEP_TRANSIENT);
      for (const { start, end } of ranges) {
        if (this.#state !== 'open') return;
        this.#unlinks.wake();
        await this.#database.compactRange(keyToBytes(start), keyToBytes(end));
        await this.refresh();
      }
    } catch (error) {
      if (this.state !== 'closed') throw this.#fail(error);
    }
  }

  override async close(): Promise<void> {
    if (this.#state === 'closed') return;
    if (this.#state === 'open') {
      this.#queueTransient();
      this.freeze();
      await this.#awaitQueuedWrites().catch(reportIfBug);
    }
    this.#lingerTimer?.cancel();
    this.#compactionTimer?.cancel();
    this.#overflow.close();
    this.#state = 'closed';
    if (!this.#queue.isInFlight) this.#queue.fail(this.#unavailableError());
    await Promise.allSettled(this.#flushes);
    await this.#flusher.untilIdle();
    await this.#unlinks.sleep();
    await this.#database.close();
    // The inputs of a last compaction can only be verified now.
    await this.refresh().catch(reportIfBug);
    await super.close();
  }

  async #awaitQueuedWrites(): Promise<void> {
    const newest = this.#queue.newest;
    if (newest === undefined) return;
    this.#writeNextBatch();
    await newest.done;
  }

  /** Flushes a full memtable. Delays small unsynced writes briefly, as long as further writes can join their batch. */
  #scheduleNextBatch(): void {
    const { memtables } = this;
    const isFull = memtables[0]!.sizeBytes >= this.#memtableLimitBytes;
    if (isFull && memtables.length === 1 && this.#flushes.size === 0) this.flush(KEEP_TRANSIENT).catch(reportIfBug);
    const { nextBatch: waiting } = this.#queue;
    if (waiting === undefined) return;
    const isClosed = waiting !== this.#queue.newest || waiting.memtable !== this.memtables[0];
    if (waiting.sync || isClosed || waiting.sizeBytes >= LINGER_MAX_BYTES) {
      this.#writeNextBatch();
      return;
    }
    this.#lingerTimer ??= this.#options.timers.after(LINGER_MS, () => {
      this.#lingerTimer = undefined;
      this.#writeNextBatch();
    });
  }

  #writeNextBatch(): void {
    const { nextBatch: waiting } = this.#queue;
    if (waiting === undefined || this.#state !== 'open' || this.#flusher.holdsBatches || this.#isStalled(waiting))
      return;
    this.#unlinks.written(waiting.sizeBytes);
    this.#batchEnd = this.#writeBatch(this.#queue.send()).then(
      () => {
        this.#queue.completeBatch();
        if (this.#state !== 'open') this.#queue.fail(this.#unavailableError());
        this.#compactSoon();
        this.#scheduleNextBatch();
      },
      (error: unknown) => {
        this.#queue.fail(this.#fail(error));
      },
    );
  }

  /** While flushes lag behind, new writes stay pending, which slows the writers down. */
  #isStalled(batch: QueuedBatch): boolean {
    return batch.memtable === this.memtables[0] && this.memtableBytes >= 2 * this.#memtableLimitBytes;
  }

  async #writeBatch(batch: QueuedBatch): Promise<void> {
    await new LevelBatch(this.#database, this.#deletions).write(batch, this.#options.timers);
  }

  #compactSoon(): void {
    if (this.#compactionTimer !== undefined || !this.#deletions.hasNewDeletions || this.#state !== 'open') return;
    this.#compactionTimer = this.#options.timers.after(COMPACT_DELETIONS_AFTER_MS, () => {
      const done = (): void => {
        this.#compactionTimer = undefined;
        this.#compactSoon();
      };
      // If the compaction fails, the next write reports the error.
      this.#compactDeletions().then(done, done);
    });
  }

  async #compactDeletions(): Promise<void> {
    const probe: RangeProbe = {
      sizeOf: (range) => this.approximateSizeBytes(range),
      firstKeyOf: async (range) => (await this.scan(range, 1, false))[0]?.key,
    };
    if (this.#state === 'open' && !this.#deletions.shouldPostpone())
      await this.#compact(planCompactions(await this.#deletions.take(probe), this.version).worthwhile);
  }

  #fail(error: unknown): DiskError {
    this.#failure ??= toDiskError(error, this.#options.directory);
    if (this.#state === 'open') this.#state = 'refusing';
    // Nothing will write the waiting batches now. One that is in flight does this when it ends.
    if (!this.#queue.isInFlight) this.#queue.fail(this.#failure);
    return this.#failure;
  }

  #unavailableError(): DiskError {
    return this.#failure ?? new DiskError('EIO', `${this.#options.directory}: the engine is ${this.#state}`);
  }

  async #reopen(): Promise<void> {
    this.#state = 'reopening';
    await Promise.allSettled(this.#flushes);
    await this.#flusher.untilIdle();
    await this.#unlinks.sleep();
    // A database in background error may fail to close; opening tells whether its files are usable.
    await this.#database.close().catch(reportIfBug);
    try {
      await this.#openDatabase(false);
    } catch (error) {
      if (this.state === 'reopening') this.#state = 'refusing';
      throw error;
    }
  }
}
