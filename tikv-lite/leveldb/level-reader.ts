/** The read side of the engine: its memtables and SSTables, the reads that are under way, and damage that they find. */

import {
  assertOpen,
  type Clock,
  DiskError,
  descriptorBudget,
  type IoLimits,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  type Timers,
  threadBudget,
  type ValueOrPromise,
  withResolvers,
} from '../../base/index.ts';
import { clearBufferPool } from '../kv/buffer-pool.ts';
import type { EngineMemory, EngineStatistics, KvSnapshot, LevelSize } from '../kv/kv-engine.ts';
import type { PackedPage } from '../kv/packed-pairs.ts';
import { DamageMarker, damagedFileError, requireNoDamage } from './checksums/damage-marker.ts';
import { Scrub } from './checksums/scrub.ts';
import type { LevelIo } from './level-io.ts';
import { Memtable } from './memtable.ts';
import { LiveTables } from './read/live-tables.ts';
import type { RangeMask } from './read/range-mask.ts';
import type { Version } from './read/version.ts';
import { LsmReadView, type ViewContext } from './read/view.ts';
import { ReadLatency } from './read-latency.ts';
import { DamagedTableError } from './sstable/damage.ts';
import type { TransientMemtable } from './transient-memtable.ts';

export interface LevelReaderOptions extends LevelIo {
  readonly directory: string;
  readonly timers: Timers;
  /** Without it, descriptors are unlimited and the thread pool has its default size. */
  readonly host?: IoLimits;
  /** Without a clock, slow reads are not detected. */
  readonly clock?: Pick<Clock, 'monotonicMs'>;
  /** The memory for cached blocks and for the indexes and Bloom filters of the SSTables. Default 64 MB. */
  readonly blockCacheBytes?: number | undefined;
  readonly onWarning?: (message: string) => void;
}

/** What reads see, apart from the transient memtable. */
export interface EngineContents {
  /** The one that receives writes comes first. */
  readonly memtables: readonly Memtable[];
  readonly version: Version;
  /** The ranges whose deletion is unfinished. */
  readonly maskedRanges: readonly KeyRange[];
}

/** Is told synchronously of each change to what reads see. */
export interface EngineObserver {
  /** The first memtable has new entries. */
  written(): void;
  /** Undefined means that the engine is damaged. */
  changed(contents: EngineContents | undefined): void;
}

const BLOCK_CACHE_BYTES = 64 << 20;
/** The part of the descriptors for data files that `deferred-unlink.ts` gets. */
const DEFERRED_UNLINK_SHARE = 1 / 4;
const MAX_DEFERRED_UNLINKS = 128;

export abstract class LevelReader {
  protected readonly maxDeferredUnlinks: number;
  protected observer: EngineObserver | undefined;
  readonly #options: LevelReaderOptions;
  readonly #context: ViewContext;
  readonly #tables: LiveTables;
  readonly #marker: DamageMarker;
  readonly #scrub: Scrub;
  #view: LsmReadView;
  #memtables: readonly Memtable[] = [new Memtable()];
  #transient: TransientMemtable | undefined;
  #mask: RangeMask | undefined;
  /** For a frozen memtable whose writes have all reached LevelDB, the newest WAL file that may have some. */
  readonly #lastWalNumbers = new WeakMap<Memtable, number>();
  #runningReads = 0;
  /** Resolves when the last read of a closed engine has ended. */
  readonly #readsEnded = withResolvers();
  #corruptionError: DiskError | undefined;
  #lastWarning: string | undefined;
  #isClosed = false;

  constructor(options: LevelReaderOptions) {
    const { directory, disk, timers, blockCacheBytes: cacheBytes = BLOCK_CACHE_BYTES } = options;
    const latency = new ReadLatency(options.clock, threadBudget(options.host).reads);
    const { dataFiles } = descriptorBudget(options.host);
    // A flush has ended when its WAL is gone, so nothing may keep that name in the directory.
    const maxUnlinks = options.host?.listsDeletedOpenFiles === true ? 0 : MAX_DEFERRED_UNLINKS;
    this.maxDeferredUnlinks = Math.min(maxUnlinks, Math.floor(dataFiles * DEFERRED_UNLINK_SHARE));
    const descriptors = dataFiles - this.maxDeferredUnlinks;
    const onFailure = (error: unknown): void => this.#onBackgroundError(error);
    const onVersion = (version: Version, walNumber: number): void => this.#installVersion(version, walNumber);
    this.#options = options;
    this.#context = { latency, timers };
    this.#tables = new LiveTables({ directory, disk, timers, latency, cacheBytes, descriptors, onVersion, onFailure });
    this.#marker = new DamageMarker(disk, directory);
    this.#scrub = new Scrub(this.#tables, timers, onFailure);
    this.#view = new LsmReadView(this.#context, this.#memtables, this.#tables.current);
  }

  /** Called for the first damage that is found. */
  protected abstract onDamage(error: DiskError): void;

  /** Called after memtables were dropped, because the SSTables have their writes. */
  protected abstract onMemtablesDropped(): void;

  /** Removes the record of earlier damage. Rejects with DiskError EIO unless that damage has been repaired. */
  protected async requireRepaired(): Promise<void> {
    await requireNoDamage(this.#options.disk, this.#options.directory);
    await this.#marker.clear();
  }

  /** Opens the SSTables that the MANIFEST lists. Rejects with DiskError. */
  protected async openTables(): Promise<void> {
    try {
      await this.#tables.refresh();
    } catch (error) {
      throw this.#handleReadError(error);
    }
  }

  /** Called once LevelDB is open. `verified` names the tables that the first scrub may skip. */
  protected async start(verified: readonly string[]): Promise<void> {
    await this.#tables.removeStaleLinks();
    this.#tables.restartPolling();
    this.#scrub.start(verified);
  }

  /** Moves to the tables of a flush or a compaction. Rejects only if it finds damage, and otherwise retries by itself. */
  protected async refresh(): Promise<void> {
    this.#tables.restartPolling();
    await this.#tables.refresh().catch((error: unknown) => this.#onBackgroundError(error));
    if (this.#corruptionError !== undefined) throw this.#corruptionError;
  }

  /** The memtable that receives writes, and then the frozen ones. */
  protected get memtables(): readonly Memtable[] {
    return this.#memtables;
  }

  protected get transient(): TransientMemtable | undefined {
    return this.#transient;
  }

  protected set transient(transient: TransientMemtable | undefined) {
    this.#transient = transient;
    this.#setView(this.#memtables);
  }

  get transientBytes(): number {
    return this.#transient?.memtable.sizeBytes ?? 0;
  }

  protected setMask(mask: RangeMask | undefined): void {
    this.#mask = mask;
    this.#setView(this.#memtables);
  }

  #setView(memtables: readonly Memtable[], version = this.#view.version): void {
    this.#memtables = memtables;
    const all = this.#transient === undefined ? memtables : [this.#transient.memtable, ...memtables];
    this.#view = new LsmReadView(this.#context, all, version, this.#mask);
    this.#notifyObserver();
  }

  observe(observer: EngineObserver | undefined): void {
    this.observer = observer;
    this.#notifyObserver();
  }

  #notifyObserver(): void {
    const contents = { memtables: this.#memtables, version: this.version, maskedRanges: this.#mask?.ranges ?? [] };
    this.observer?.changed(this.#corruptionError === undefined ? contents : undefined);
  }

  /** Turns the transient memtable, if there is one, into the newest frozen one, and returns it. */
  protected freezeTransient(): Memtable | undefined {
    const memtable = this.#transient?.memtable;
    this.#transient = undefined;
    if (memtable !== undefined) this.#setView([new Memtable(), memtable, ...this.#memtables]);
    return memtable;
  }

  protected get memtableBytes(): number {
    return this.memtables.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /** Sets the memory for cached blocks, indexes and Bloom filters. */
  resizeCache(cacheBytes: number): Promise<void> {
    return this.#tables.resizeCache(cacheBytes, () => this.version);
  }

  get memory(): EngineMemory {
    const { cache, metadataBytes } = this.#tables;
    return {
      blockCacheBytes: cache.sizeBytes,
      indexBytes: metadataBytes,
      memtableBytes: this.memtableBytes + this.transientBytes,
      nativeMemtableBytes: this.memtableBytes,
    };
  }

  protected get version(): Version {
    return this.#view.version;
  }

  protected get levelSizes(): readonly LevelSize[] {
    return this.#tables.levelSizes;
  }

  /** See `compaction-debt.ts`. */
  protected abstract get compactionDebt(): number;

  get statistics(): EngineStatistics {
    const { cache, levelSizes: levels, written } = this.#tables;
    const blockCache = { hits: cache.blocksUsed - cache.blocksLoaded, misses: cache.blocksLoaded };
    return { levels, compactionDebt: this.compactionDebt, ...written, ...this.#context.latency.totals, blockCache };
  }

  /** Starts a new memtable, and returns all others. */
  protected freeze(): readonly Memtable[] {
    if (this.#memtables[0]!.count > 0) this.#setView([new Memtable(), ...this.#memtables]);
    return this.memtables.slice(1);
  }

  /** The memtables are dropped once the SSTables have the contents of this WAL file and of all older ones. */
  protected dropMemtablesWhenFlushed(memtables: readonly Memtable[], walNumber: number): void {
    for (const memtable of memtables)
      if (!this.#lastWalNumbers.has(memtable)) this.#lastWalNumbers.set(memtable, walNumber);
  }

  get isSlow(): boolean {
    return this.#context.latency.isSlow;
  }

  get(key: Key, view = this.#view): Uint8Array | undefined {
    this.#requireUsable();
    try {
      return view.get(key);
    } catch (error) {
      throw this.#handleReadError(error);
    }
  }

  fetch(keys: readonly Key[]): ValueOrPromise<readonly (Uint8Array | undefined)[]> {
    const values: (Uint8Array | undefined)[] = [];
    while (values.length < keys.length && !this.isSlow) values.push(this.get(keys[values.length]!));
    return values.length === keys.length ? values : this.#read(this.#view, (view) => view.fetch(keys, values));
  }

  scan(
    range: KeyRange,
    limit: number,
    reverse: boolean,
    maxBytes?: number,
    from = this.#view,
  ): ValueOrPromise<readonly KvPair[]> {
    return limit <= 0 ? [] : this.#read(from, (view) => view.scan(range, limit, reverse, maxBytes));
  }

  scanPacked(range: KeyRange, limit: number): ValueOrPromise<PackedPage> {
    return this.#read(this.#view, (view) => view.scanPacked(range, limit));
  }

  /** Like `scanPacked`, but includes the keys under range tombstones. */
  protected scanStored(range: KeyRange, limit: number): ValueOrPromise<PackedPage> {
    return this.#read(this.#view.unmasked(), (view) => view.scanPacked(range, limit));
  }

  snapshot(): KvSnapshot {
    const view = this.#view.frozen();
    let isHeld = true;
    view.version.hold();
    const held = (): LsmReadView => {
      assertOpen(isHeld, 'a read from a snapshot that was released');
      return view;
    };
    return {
      get: (key) => this.get(key, held()),
      scan: (range, limit, reverse, maxBytes) => this.scan(range, limit, reverse, maxBytes, held()),
      release: () => {
        if (isHeld) view.version.release();
        isHeld = false;
      },
    };
  }

  approximateSizeBytes(range: KeyRange): number {
    return this.#view.version.sizeOf(range);
  }

  /** Waits for the reads that are under way. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#scrub.close();
    if (this.#runningReads > 0) await this.#readsEnded.promise;
    await this.#tables.close();
    await this.#marker.untilWritten();
    clearBufferPool();
  }

  #read<Result>(view: LsmReadView, read: (view: LsmReadView) => ValueOrPromise<Result>): ValueOrPromise<Result> {
    this.#requireUsable();
    let result: ValueOrPromise<Result>;
    try {
      result = read(view);
    } catch (error) {
      throw this.#handleReadError(error);
    }
    if (!isPromise(result)) return result;
    view.version.hold();
    this.#runningReads++;
    return result.then(
      (value) => {
        this.#endRead(view);
        return value;
      },
      (error: unknown) => {
        const failure = this.#handleReadError(error);
        this.#endRead(view);
        throw failure;
      },
    );
  }

  #endRead(view: LsmReadView): void {
    view.version.release();
    if (--this.#runningReads === 0 && this.#isClosed) this.#readsEnded.resolve();
  }

  #installVersion(version: Version, walNumber: number): void {
    const before = this.memtables;
    const kept = before.filter((memtable) => (this.#lastWalNumbers.get(memtable) ?? walNumber) >= walNumber);
    this.#setView(kept, version);
    this.#lastWarning = undefined;
    if (kept.length < before.length) this.onMemtablesDropped();
  }

  /** All reads fail once any damage was found, because a compaction may have spread it to sound tables. */
  #requireUsable(): void {
    if (this.#corruptionError !== undefined) throw this.#corruptionError;
    assertOpen(!this.#isClosed, 'a read from a storage engine that is closed');
  }

  /** Returns what a read that has failed with `error` should throw. Damage is recorded and reported. */
  #handleReadError(error: unknown): unknown {
    if (!(error instanceof DamagedTableError)) return error;
    this.#marker.record(error, this.#options.onWarning);
    if (this.#corruptionError === undefined) {
      this.#corruptionError = damagedFileError(this.#options.directory, error.table, error.message);
      this.#notifyObserver();
      this.onDamage(this.#corruptionError);
    }
    return this.#corruptionError;
  }

  #onBackgroundError(error: unknown): void {
    if (this.#handleReadError(error) === this.#corruptionError) return;
    if (!(error instanceof DiskError)) throw error;
    const warning =
      `failed to read the SSTables in ${this.#options.directory} (${error.message}); the store retries, and writes ` +
      'wait once its memtables are full';
    if (warning !== this.#lastWarning) this.#options.onWarning?.(warning);
    this.#lastWarning = warning;
  }
}
