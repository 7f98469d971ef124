/**
 * Decides when a region's leader may serve transactions. It loads the lock table and synchronizes max_ts after an
 * election or a merge, passes in-memory locks on at splits, merges and leader transfers, and ends all waits when the
 * leadership ends.
 */

import { isPromise, type Key, MAX_TS, type Timers, type Ts } from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { familyRange, LOCK_FAMILY, plainUserKey } from '../mvcc/keys.ts';
import { decodeLock, type Lock } from '../mvcc/lock.ts';
import { RegionError, type RegionKv } from '../raftstore/region-kv.ts';
import type { CommitReservations } from './commit-reservations.ts';
import type { ConcurrencyManager } from './concurrency-manager.ts';
import type { LeaderLocks } from './leader-locks.ts';
import type { LeaderRangeLocks } from './leader-range-locks.ts';
import type { LeaderWrites } from './leader-writes.ts';
import type { LockTable } from './lock-table.ts';
import type { LockWaits } from './lock-waits.ts';
import type { RangeHolder, RangeLockTable } from './range-lock-table.ts';
import { epochNotMatch, notServing } from './region-checks.ts';

const LOAD_PAGE = 1024;
const RELOAD_PAUSE_MS = 50;

export interface InheritedLocks {
  readonly keys: readonly (readonly [Key, Lock])[];
  readonly ranges: readonly RangeHolder[];
}

export interface RegionLifecycleParts {
  readonly kv: RegionKv;
  readonly concurrency: ConcurrencyManager;
  readonly timers: Timers;
  readonly oracle: TimestampOracle;
  readonly locks: LockTable;
  readonly rangeTable: RangeLockTable;
  readonly ranges: LeaderRangeLocks;
  readonly waits: LockWaits;
  readonly writes: LeaderWrites;
  readonly pessimistic: LeaderLocks;
  readonly reservations: CommitReservations;
  readonly hasShortcuts: boolean;
  readonly settled: (() => void) | undefined;
}

export class RegionLifecycle {
  readonly #parts: RegionLifecycleParts;
  /** False while the lock table may differ from the `l` family: nothing is served. */
  #isLoaded = false;
  /** False until max_ts covers the reads of earlier leaders. One-phase and async commits are rejected until then. */
  #isSynced = false;
  #syncs = 0;
  #isClosed = false;
  /** The reason why the region no longer serves. A later term of leadership gets a new object. */
  #ended: RegionError | undefined;
  /** The sequence number of the latest lock table load. Earlier loads are ignored when they finish. */
  #loads = 0;
  /** Callbacks that wait for the region to start serving. */
  #servingWaiters: (() => void)[] = [];
  /**
   * Set if the store failed with a proposal in flight. After a restart the log may contain a commit that no lock here
   * represents, with a commit_ts below current reads, so all further requests are rejected.
   */
  #failure: RegionError | undefined;

  constructor(parts: RegionLifecycleParts) {
    this.#parts = parts;
  }

  /** Whether the lock table matches the applied state. */
  get hasValidLocks(): boolean {
    return this.#isLoaded && this.#failure === undefined;
  }

  get isSynced(): boolean {
    return this.#isSynced;
  }

  /** Whether the locks are loaded and the region has not been closed since. */
  get isOpen(): boolean {
    return this.#isLoaded && !this.#isClosed;
  }

  /** Returns the reason why the region will never serve again, if there is one. */
  finalError(): RegionError | undefined {
    return this.#ended ?? this.#failure ?? (this.#isClosed ? notServing(this.#parts.kv) : undefined);
  }

  /** The applied state, once the lock table matches it. */
  read(): KvReader {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#ended !== undefined) throw this.#ended;
    if (!this.#isLoaded) throw notServing(this.#parts.kv);
    return this.#parts.kv.read();
  }

  /** A term of leadership begins: loads the locks of the `l` family and fetches a timestamp; serves when both are done. */
  lead(): void {
    this.#isLoaded = false;
    this.#isSynced = false;
    this.#sync();
    this.loadIfNeeded();
  }

  /** Whether the region is still waiting for its locks or its timestamp. */
  get isStarting(): boolean {
    return !this.#isClosed && this.#failure === undefined && !(this.#isLoaded && this.#isSynced);
  }

  /** Resolves when the region serves, or never will. */
  async untilServing(): Promise<void> {
    while (this.isStarting) {
      await new Promise<void>((resolve) => {
        this.#servingWaiters.push(resolve);
      });
    }
  }

  /** Ends all lock waits as timeouts. Commands in progress finish. */
  close(): void {
    this.#isClosed = true;
    this.#parts.waits.close();
    this.#parts.ranges.lifetime.close();
    this.#parts.reservations.close();
    this.#announceServing();
  }

  /** Called when this store no longer leads the region. All requests fail with `reason`. */
  end(reason: RegionError): void {
    this.#isClosed = true;
    this.#ended = reason;
    this.#parts.waits.close(reason);
    this.#parts.ranges.lifetime.close();
    this.#parts.reservations.close();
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
    if (!this.#isLoaded) return;
    this.#isLoaded = false;
    this.#parts.waits.close();
    this.#parts.locks.clearPessimistic();
    if (!this.#parts.writes.areInFlight) this.loadIfNeeded();
  }

  /** Drops the state outside the new, smaller range, and returns the locks that the other parts of the split inherit. */
  shrink(): InheritedLocks {
    const keys = this.#parts.locks.retain(this.#parts.kv.regionRange);
    const ranges = this.#parts.ranges.lifetime.shrink();
    this.#parts.writes.lookForStored();
    this.#parts.waits.closeOutside(this.#parts.kv.regionRange, epochNotMatch(this.#parts.kv));
    return { keys, ranges };
  }

  /** The locks that the target of a merge inherits. Pessimistic locks reach it through the Raft log instead. */
  get mergedLocks(): InheritedLocks {
    return { keys: [], ranges: this.#parts.rangeTable.holders() };
  }

  /** Takes over the in-memory locks in this region's range from its split parent, or from the source of a merge. */
  inherit({ keys, ranges }: InheritedLocks): void {
    for (const [key, lock] of keys)
      if (rangeContains(this.#parts.kv.regionRange, key)) this.#parts.locks.apply({ key, lock });
    this.#parts.ranges.lifetime.inherit(ranges, this.#parts.kv.regionRange);
  }

  /** Drops inherited locks, because another store has led the region in between. */
  disinherit(): void {
    this.#parts.locks.clear();
  }

  /** After a merge, reloads the locks from the `l` family and syncs max_ts to cover the reads of the other region. */
  grow(): void {
    this.#isLoaded = false;
    this.#isSynced = false;
    this.#sync();
    if (!this.#parts.writes.areInFlight) this.loadIfNeeded();
  }

  /** Writes the in-memory locks to the Raft log, for the next leader. */
  async persistLocks(): Promise<void> {
    await Promise.all([this.#parts.pessimistic.persist(), this.#parts.ranges.lifetime.persistAll()]);
  }

  /** Starts to load the lock table, unless it is loaded. */
  loadIfNeeded(): void {
    if (this.#isClosed || this.#isLoaded) return;
    const load = ++this.#loads;
    this.#parts.locks.clearRecorded();
    this.#loadLocks().then(
      () => {
        if (load !== this.#loads) return;
        this.#parts.locks.retain(this.#parts.kv.regionRange);
        this.#parts.writes.garbage.forget();
        this.#parts.writes.counts.forget();
        this.#isLoaded = true;
        this.#announceServing();
      },
      (error: unknown) => {
        if (load !== this.#loads) return;
        const mayLeadAgain = error instanceof RegionError && error.kind !== 'store-failed';
        if (mayLeadAgain) this.#parts.timers.after(RELOAD_PAUSE_MS, () => this.loadIfNeeded());
        else this.close();
      },
    );
  }

  async #loadLocks(): Promise<void> {
    // A new leader may not read until it has a lease, which would otherwise be requested only at the next tick.
    await this.#parts.kv.confirmLeadership?.();
    await this.#parts.ranges.lifetime.load();
    let range = familyRange(LOCK_FAMILY, this.#parts.kv.regionRange);
    for (;;) {
      const page = await this.#parts.kv.read().scan(range, LOAD_PAGE, false);
      for (const { key, value } of page) this.#parts.locks.apply({ key: plainUserKey(key), lock: decodeLock(value) });
      const last = page[LOAD_PAGE - 1];
      if (last === undefined) return;
      range = { start: `${last.key}\0` as Key, end: range.end };
    }
  }

  #sync(): void {
    this.#parts.writes.newest.inherit(MAX_TS);
    if (this.#isClosed) return;
    const sync = ++this.#syncs;
    const synced = (ts: Ts): void => {
      if (sync !== this.#syncs) return;
      this.#parts.concurrency.maxTs.advance(ts);
      // Without this bound every table counts as recently written, so lock requests read each key.
      if (this.#parts.hasShortcuts) this.#parts.writes.newest.inherit(ts);
      this.#isSynced = true;
      this.#announceServing();
    };
    const again = (): void => {
      if (sync === this.#syncs) this.#parts.timers.after(RELOAD_PAUSE_MS, () => this.#sync());
    };
    const ts = this.#parts.oracle.getTs();
    if (isPromise(ts)) ts.then(synced, again);
    else synced(ts);
  }

  #announceServing(): void {
    const waiters = this.#servingWaiters;
    this.#servingWaiters = [];
    for (const waiter of waiters) waiter();
    if (!this.isStarting) this.#parts.settled?.();
  }
}
