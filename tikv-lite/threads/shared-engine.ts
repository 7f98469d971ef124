/** Reads the data and history column families of an engine that another thread writes. */

import {
  type Env,
  ExpectedError,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  threadBudget,
  type ValueOrPromise,
} from '../../base/index.ts';
import { endOf } from '../kv/key-tree.ts';
import type { KvCache, KvReader } from '../kv/kv-engine.ts';
import type { PackedPage } from '../kv/packed-pairs.ts';
import type { TombstoneRanges } from '../kv/tombstone-ranges.ts';
import type { Version } from '../leveldb/read/version.ts';
import { LsmReadView, type ViewContext } from '../leveldb/read/view.ts';
import { ReadLatency } from '../leveldb/read-latency.ts';
import { BorrowedTables, type BorrowedTablesOptions } from './borrowed-tables.ts';
import { LogFollower, overlapsAny } from './log-follower.ts';
import type { PublishedView, ViewReader } from './published-view.ts';
import { queueOfKey, queueOfRange } from './segment-index.ts';
import { SharedFastPaths } from './shared-fast-paths.ts';
import type { WriteLog } from './write-log.ts';

/** The read has to go to the store's thread. */
export class NotSharedError extends ExpectedError {
  override readonly name = 'NotSharedError';
}

export interface SharedEngineOptions extends Pick<Env, 'clock' | 'timers'>, Omit<BorrowedTablesOptions, 'latency'> {
  readonly log: WriteLog;
}

/** A read throws NotSharedError, DiskError or DamagedTableError if it cannot be served. */
export class SharedEngine implements KvReader, ViewReader {
  readonly cache: KvCache = new SharedFastPaths(this);
  readonly follower: LogFollower;
  readonly #tables: BorrowedTables;
  readonly #context: ViewContext;
  #version: Version | undefined;
  /** Undefined unless the follower has stopped after a whole write, and has passed all writes that the SSTables have. */
  #view: LsmReadView | undefined;

  constructor(options: SharedEngineOptions) {
    const latency = new ReadLatency(options.clock, threadBudget().reads);
    this.#tables = new BorrowedTables({ ...options, latency });
    this.#context = { latency, timers: options.timers };
    this.follower = new LogFollower(options.log);
  }

  /** The publisher sends the next view only after this has resolved. */
  async install(view: PublishedView | undefined): Promise<void> {
    const version = view && (await this.#tables.openVersion(view));
    const former = this.#version;
    this.#version = version;
    this.#view = undefined;
    this.follower.moveTo(version && view);
    former?.release();
  }

  close(): Promise<void> {
    return this.#tables.close();
  }

  /** Returns whether reads now see everything that the store had written when it was called. */
  catchUp(): boolean {
    const { follower } = this;
    if (this.#version === undefined || !follower.catchUp()) this.#view = undefined;
    else if (this.#view?.memtables !== follower.memtables)
      this.#view = new LsmReadView(this.#context, follower.memtables, this.#version);
    return this.#view !== undefined;
  }

  get tombstones(): TombstoneRanges {
    return this.follower.tombstones;
  }

  get isSlow(): boolean {
    return this.#context.latency.isSlow;
  }

  get(key: Key): Uint8Array | undefined {
    return this.#viewOfKey(key).get(key);
  }

  fetch(keys: readonly Key[]): ValueOrPromise<readonly (Uint8Array | undefined)[]> {
    if (!this.isSlow) return keys.map((key) => this.get(key));
    const view = this.#currentView();
    for (const key of keys) this.#viewOfKey(key);
    return whileHeld(view, view.fetch(keys, []));
  }

  scan(range: KeyRange, limit: number, reverse: boolean, maxBytes?: number): ValueOrPromise<readonly KvPair[]> {
    const view = this.viewOf(range);
    return limit <= 0 ? [] : whileHeld(view, view.scan(range, limit, reverse, maxBytes));
  }

  scanPacked(range: KeyRange, limit: number): ValueOrPromise<PackedPage> {
    const view = this.viewOf(range);
    return whileHeld(view, view.scanPacked(range, limit));
  }

  viewOf(range: KeyRange): LsmReadView {
    const view = this.#currentView();
    this.#requireUnmasked(range);
    this.#requireIndexed(queueOfRange(range));
    return view;
  }

  #viewOfKey(key: Key): LsmReadView {
    const view = this.#currentView();
    if (this.follower.maskedRanges.length > 0) this.#requireUnmasked({ start: key, end: nextKey(key) });
    this.#requireIndexed(queueOfKey(key));
    return view;
  }

  #requireIndexed(queue: number): void {
    if (!this.follower.index(queue)) throw new NotSharedError('this thread is behind the writes to the range');
  }

  #currentView(): LsmReadView {
    if (this.#view === undefined && !this.catchUp()) throw new NotSharedError('this thread is behind the write log');
    return this.#view!;
  }

  #requireUnmasked(range: KeyRange): void {
    if (overlapsAny(this.follower.maskedRanges, range.start, endOf(range)))
      throw new NotSharedError('the range is being deleted');
  }
}

/** Keeps the view pinned until a read that had to wait has ended. */
function whileHeld<Result>({ version }: LsmReadView, result: ValueOrPromise<Result>): ValueOrPromise<Result> {
  if (!isPromise(result)) return result;
  version.hold();
  return result.finally(() => version.release());
}
