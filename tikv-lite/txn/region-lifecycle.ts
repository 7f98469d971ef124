/**
 * Decides when a region's leader may serve transactions. It loads the lock table and synchronizes max_ts after an
 * election or a merge, passes in-memory locks on at splits, merges and leader transfers, and ends all waits when the
 * leadership ends.
 */

import { isPromise, type Key, type KeyRange, MAX_TS, type Ts, yieldNow } from '../../base/index.ts';
import { rangeAfterPage, rangeContains } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { familyRange, LOCK_FAMILY, plainUserKey } from '../mvcc/keys.ts';
import { decodeLock, type Lock } from '../mvcc/lock.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import type { LeaderContext } from './leader-context.ts';
import type { RangeLockHolder } from './range-lock-table.ts';
import { epochNotMatch, notServing } from './region-checks.ts';

const LOCK_LOAD_PAGE_SIZE = 1024;
const RELOAD_PAUSE_MS = 50;

export interface InheritedLocks {
  readonly keys: readonly (readonly [Key, Lock])[];
  readonly ranges: readonly RangeLockHolder[];
}

export class RegionLifecycle {
  readonly #context: LeaderContext;
  /** False while the lock table may differ from the `l` family: nothing is served. */
  #areLocksLoaded = false;
  /** False until max_ts covers the reads of earlier leaders. One-phase and async commits are rejected until then. */
  #isMaxTsSynced = false;
  #maxTsSyncSequence = 0;
  #isClosed = false;
  /** False for a part of a split until this store is elected. If it splits or merges before that, another store leads it. */
  #hasLed = false;
  /** The reason why the region no longer serves. A later term of leadership gets a new object. */
  #stopReason: RegionError | undefined;
  /** The sequence number of the latest lock table load. Earlier loads are ignored when they finish. */
  #lockLoadSequence = 0;
  /** Callbacks that wait for the region to start serving. */
  readonly #servingWaiters: (() => void)[] = [];
  /** Rejects the calls of `whileLeading`. */
  readonly #longCalls = new Set<(error: RegionError) => void>();
  /**
   * Set if the store failed with a proposal in flight. After a restart the log may contain a commit that no lock here
   * represents, with a commit_ts below current reads, so all further requests are rejected.
   */
  #failure: RegionError | undefined;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** Whether the lock table matches the applied state. */
  get hasValidLocks(): boolean {
    return this.#areLocksLoaded && this.#failure === undefined;
  }

  get isMaxTsSynced(): boolean {
    return this.#isMaxTsSynced;
  }

  /** Whether the locks are loaded and the region has not been closed since. */
  get isOpen(): boolean {
    return this.#areLocksLoaded && !this.#isClosed;
  }

  /** Returns the reason why the region will never serve again, if there is one. */
  finalError(): RegionError | undefined {
    return this.#stopReason ?? this.#failure ?? (this.#isClosed ? notServing(this.#context.kv) : undefined);
  }

  /** The applied state, once the lock table matches it. */
  read(): KvReader {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#stopReason !== undefined) throw this.#stopReason;
    if (!this.#areLocksLoaded) throw notServing(this.#context.kv);
    return this.#context.kv.read();
  }

  /** A term of leadership begins: loads the locks of the `l` family and fetches a timestamp; serves when both are done. */
  onBecameLeader(): void {
    this.#hasLed = true;
    this.#areLocksLoaded = false;
    this.#isMaxTsSynced = false;
    this.#syncMaxTs();
    this.loadIfNeeded();
  }

  /** Whether the region is still waiting for its locks or its timestamp. */
  get isStarting(): boolean {
    return !this.#isClosed && this.#failure === undefined && !(this.#areLocksLoaded && this.#isMaxTsSynced);
  }

  /** Resolves when the region serves, or never will. */
  async untilServing(): Promise<void> {
    while (this.isStarting) {
      await new Promise<void>((resolve) => {
        this.#servingWaiters.push(resolve);
      });
    }
  }

  /** Settles like `reply`, but rejects as soon as the leadership is lost. The command may then still be running. */
  whileLeading<T>(reply: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#longCalls.add(reject);
      void reply.then(resolve, reject).then(() => this.#longCalls.delete(reject));
    });
  }

  /**
   * Ends all lock waits as timeouts, and lets commands in progress finish. With `reason`, this store no longer leads the
   * region, and all requests fail with it.
   */
  close(reason?: RegionError): void {
    this.#isClosed = true;
    this.#stopReason ??= reason;
    if (reason?.kind === 'not-leader')
      for (const reject of this.#longCalls) reject(new RegionError('stale-command', reason.regionId, reason.message));
    this.#context.waits.close(reason);
    this.#context.rangeLocks.lifetime.close();
    this.#context.reservations.close();
    this.#announceServing();
  }

  storeFailed(error: RegionError): void {
    this.#failure = error;
  }

  /**
   * Reloads the lock table after a proposal with an unknown outcome. Pessimistic locks that were only in memory are
   * lost, as in a crash, and their transactions detect that at commit.
   */
  reload(): void {
    if (!this.#areLocksLoaded) return;
    this.#areLocksLoaded = false;
    this.#context.waits.close();
    this.#context.locks.clearPessimistic();
    if (!this.#context.writes.areInFlight) this.loadIfNeeded();
  }

  /** Drops the state outside the new, smaller range, and returns the locks that the other parts of the split inherit. */
  shrink(): InheritedLocks {
    if (!this.#hasLed) this.dropInheritedLocks();
    const keys = this.#context.locks.retainRange(this.#context.kv.regionRange);
    const ranges = this.#context.rangeLocks.lifetime.shrink();
    this.#context.writes.shrinkStoredLockSpans();
    this.#context.waits.failWaitsOutsideRange(this.#context.kv.regionRange, epochNotMatch(this.#context.kv));
    return { keys, ranges };
  }

  /** The locks that the target of a merge inherits. Pessimistic locks reach it through the Raft log instead. */
  get mergedLocks(): InheritedLocks {
    return { keys: [], ranges: this.#hasLed ? this.#context.rangeTable.holders() : [] };
  }

  /** Takes over the in-memory locks in this region's range from its split parent, or from the source of a merge. */
  inherit({ keys, ranges }: InheritedLocks): void {
    for (const [key, lock] of keys)
      if (rangeContains(this.#context.kv.regionRange, key)) this.#context.locks.apply({ key, lock });
    this.#context.rangeLocks.lifetime.inherit(ranges, this.#context.kv.regionRange);
  }

  /** Drops inherited locks, because another store has led the region in between. */
  dropInheritedLocks(): void {
    this.#context.locks.clear();
    this.#context.rangeLocks.lifetime.clear();
  }

  /** After a merge, reloads the locks from the `l` family and syncs max_ts to cover the reads of the other region. */
  reloadAfterMerge(): void {
    this.#areLocksLoaded = false;
    this.#isMaxTsSynced = false;
    this.#syncMaxTs();
    if (!this.#context.writes.areInFlight) this.loadIfNeeded();
  }

  /** Writes the in-memory locks to the Raft log, for the next leader. */
  async persistLocks(): Promise<void> {
    await Promise.all([this.#context.pessimistic.persist(), this.#context.rangeLocks.lifetime.persistAll()]);
  }

  /** Starts to load the lock table, unless it is loaded. */
  loadIfNeeded(): void {
    if (this.#isClosed || this.#areLocksLoaded) return;
    const load = ++this.#lockLoadSequence;
    this.#context.locks.clearPersisted();
    this.#loadLocks(load).then(
      () => {
        if (load !== this.#lockLoadSequence) return;
        this.#context.locks.retainRange(this.#context.kv.regionRange);
        this.#context.writes.garbage.forget();
        this.#context.writes.counts.forget();
        this.#areLocksLoaded = true;
        this.#context.rangeLocks.lifetime.rewriteStaleRecords();
        this.#announceServing();
      },
      (error: unknown) => {
        if (load !== this.#lockLoadSequence) return;
        const mayLeadAgain = error instanceof RegionError && error.kind !== 'store-failed';
        if (mayLeadAgain) this.#context.timers.after(RELOAD_PAUSE_MS, () => this.loadIfNeeded());
        else this.close();
      },
    );
  }

  async #loadLocks(load: number): Promise<void> {
    // A new leader may not read until it has a lease, which would otherwise be requested only at the next tick.
    await this.#context.kv.confirmLeadership?.();
    await this.#context.rangeLocks.lifetime.load();
    for (let range: KeyRange | undefined = familyRange(LOCK_FAMILY, this.#context.range); range !== undefined;) {
      const page = await this.#context.kv.read().scan(range, LOCK_LOAD_PAGE_SIZE, false);
      if (load !== this.#lockLoadSequence) return;
      // The lock table outlives the page, so it gets copies.
      for (const { key, value } of page)
        this.#context.locks.apply({ key: plainUserKey(key), lock: decodeLock(Buffer.from(value)) });
      range = rangeAfterPage(range, page, LOCK_LOAD_PAGE_SIZE);
      // Millions of locks take seconds to load, and a leader that sends no heartbeats for that long is replaced.
      if (range !== undefined) await yieldNow(this.#context.timers);
    }
  }

  #syncMaxTs(): void {
    this.#context.writes.newest.inherit(MAX_TS);
    if (this.#isClosed) return;
    const sync = ++this.#maxTsSyncSequence;
    const synced = (ts: Ts): void => {
      if (sync !== this.#maxTsSyncSequence) return;
      this.#context.concurrency.maxTs.advance(ts);
      // Without this bound every table counts as recently written, so lock requests read each key.
      if (this.#context.hasShortcuts) this.#context.writes.newest.inherit(ts);
      this.#isMaxTsSynced = true;
      this.#announceServing();
    };
    const again = (): void => {
      if (sync === this.#maxTsSyncSequence) this.#context.timers.after(RELOAD_PAUSE_MS, () => this.#syncMaxTs());
    };
    const ts = this.#context.oracle.getTs();
    if (isPromise(ts)) ts.then(synced, again);
    else synced(ts);
  }

  #announceServing(): void {
    for (const waiter of this.#servingWaiters.splice(0)) waiter();
    if (!this.isStarting) this.#context.settled?.();
  }
}
