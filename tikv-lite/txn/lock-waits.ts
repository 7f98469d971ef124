/**
 * Lock wait queues: one per key, with the oldest transaction first. A release wakes the head, which tries again and
 * wakes the next request if it does not take the lock.
 *
 * A client splits a long wait into several requests. If it announces that, its waiter stays in the queue and in the
 * wait-for graph between two of them, so that it is neither overtaken nor made the victim of a later deadlock.
 */

import {
  type Key,
  type KeyRange,
  NO_TS,
  type TimerHandle,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { RegionError } from '../raftstore/region-kv.ts';
import type { ConcurrencyManager } from './concurrency-manager.ts';
import type { WaitForEdge } from './deadlock-service.ts';
import type { Conflict } from './range-lock-table.ts';

/** The maximum number of waiting requests per region. Further requests are rejected. */
const MAX_WAITERS = 65_536;
/** A waiting request returns after at most this time, so that the client can check the holder's status (TiKV: 1 s). */
export const MAX_WAIT_MS = 1000;
/** How long a waiter keeps its place without a request. */
const QUEUE_POSITION_TTL_MS = 1000;
/** A deadlock through yet another holder of a shared lock is detected once enough of these have finished. */
const MAX_EXTRA_WAIT_EDGES = 64;

export type WaitOutcome =
  /** `holderTs` is the transaction for which the request waited last. */
  | { readonly kind: 'woken'; readonly holderTs: Ts }
  | { readonly kind: 'timeout' }
  /** The key has left the region or the region has left the store, so the client must reroute. */
  | { readonly kind: 'gone'; readonly error: RegionError }
  /** Too many requests are waiting. */
  | { readonly kind: 'full' }
  | { readonly kind: 'deadlock'; readonly waitChain: readonly Ts[] };

/** A waiting request. The client retries periodically, so its transaction may have waited longer. */
export interface LockWait extends WaitForEdge {
  readonly waitedMs: number;
}

/** The details of a wait that involves range locks. */
export interface RangeWait {
  /** All transactions whose range locks on the key block the request. */
  readonly holders: readonly Ts[];
  /** The request wants an existing key exclusively, so later shared locks on the key queue behind it. */
  readonly isExclusive: boolean;
}

export interface WaitOptions {
  readonly range?: RangeWait | undefined;
  /** After a timeout the waiter keeps its place for the transaction's next request, which `resume` must run. */
  readonly keepsPlace?: boolean | undefined;
}

/** A waiter between two requests. */
interface ReservedQueuePosition {
  readonly key: Key;
  readonly waiter: Waiter;
  /** Its turn has come in the meantime. */
  isWoken: boolean;
}

/** The key and the holder for which a woken request had waited. */
export type AwaitedLock = Conflict;

interface Waiter {
  readonly startTs: Ts;
  /** The start of the wait on the monotonic clock. */
  readonly sinceMs: number;
  /** The start_ts of the lock holder, or 0 when waiting for a latch. */
  holderTs: Ts;
  readonly isExclusive: boolean;
  /** Its edges to further transactions that share the lock with the holder. */
  readonly otherEdges: readonly WaitForEdge[];
  readonly finish: (outcome: WaitOutcome) => void;
  timer: TimerHandle | undefined;
}

const TIMEOUT: WaitOutcome = { kind: 'timeout' };
const QUEUE_FULL: WaitOutcome = { kind: 'full' };

export class LockWaits {
  readonly #timers: Timers;
  readonly #concurrency: ConcurrencyManager;
  readonly #maxWaiting: number;
  readonly #queues = new Map<Key, Waiter[]>();
  /** By start_ts. A transaction waits for one key at a time. */
  readonly #reservedPositions = new Map<Ts, ReservedQueuePosition>();
  #waiterCount = 0;

  constructor(timers: Timers, concurrency: ConcurrencyManager, maxWaiting = MAX_WAITERS) {
    this.#maxWaiting = maxWaiting;
    this.#timers = timers;
    this.#concurrency = concurrency;
  }

  get waiterCount(): number {
    return this.#waiterCount;
  }

  /** Returns the current lock waits, without waits for latches. */
  currentWaits(): LockWait[] {
    const nowMs = this.#nowMs();
    const waits: LockWait[] = [];
    for (const [key, queue] of this.#queues) {
      for (const { startTs, holderTs, sinceMs } of queue) {
        if (holderTs !== NO_TS) waits.push({ waiter: startTs, holder: holderTs, key, waitedMs: nowMs - sinceMs });
      }
    }
    return waits;
  }

  #nowMs(): number {
    return this.#concurrency.clock?.monotonicMs() ?? 0;
  }

  /** Waits at most `timeoutMs` until the key may be free. A `holderTs` of 0 means a wait for a latch. */
  wait(key: Key, startTs: Ts, holderTs: Ts, timeoutMs: number, options: WaitOptions = {}): Promise<WaitOutcome> {
    const { range, keepsPlace = false } = options;
    this.#concurrency.deferredCommits?.flush();
    const before = this.#reclaimQueuePosition(key, startTs, holderTs);
    if (this.#waiterCount >= this.#maxWaiting) return Promise.resolve(QUEUE_FULL);
    const { deadlocks } = this.#concurrency;
    // The detector keeps one edge for each waiter and key, so each further holder needs a key of its own.
    const others = range?.holders.filter((holder) => holder !== holderTs).slice(0, MAX_EXTRA_WAIT_EDGES) ?? [];
    const otherEdges = others.map((holder) => ({ waiter: startTs, holder, key: `${key}\0${holder}` as Key }));
    let waitChain = holderTs === NO_TS ? undefined : deadlocks.addWaitEdge(startTs, holderTs, key);
    for (const edge of otherEdges) waitChain ??= deadlocks.addWaitEdge(startTs, edge.holder, edge.key);
    if (waitChain !== undefined) {
      for (const edge of [{ key }, ...otherEdges]) deadlocks.removeWaitEdge(startTs, edge.key);
      if (before !== undefined) this.#removeWaiter(key, before.waiter, TIMEOUT);
      return Promise.resolve({ kind: 'deadlock', waitChain });
    }
    return new Promise((resolve) => {
      const isExclusive = range?.isExclusive === true;
      const sinceMs = before?.waiter.sinceMs ?? this.#nowMs();
      const waiter: Waiter = { startTs, holderTs, isExclusive, otherEdges, sinceMs, finish: resolve, timer: undefined };
      for (const edge of otherEdges)
        this.#concurrency.deadlockService?.reportWait(edge, (cycle) =>
          this.#removeWaiter(key, waiter, { kind: 'deadlock', waitChain: cycle }),
        );
      this.#enqueue(key, waiter);
      this.#reportToDeadlockDetector(key, waiter);
      if (before !== undefined) this.#removeWaiter(key, before.waiter, TIMEOUT, waiter);
      waiter.timer = this.#timers.after(timeoutMs, () =>
        keepsPlace && waiter.holderTs !== NO_TS
          ? this.#reservePosition(key, waiter)
          : this.#removeWaiter(key, waiter, TIMEOUT),
      );
    });
  }

  hasReservedPosition(startTs: Ts): boolean {
    return this.#reservedPositions.size > 0 && this.#reservedPositions.has(startTs);
  }

  /**
   * Runs the next request of a transaction that has kept its place, and gives up the place unless the request waits there
   * again. If the waiter was woken in the meantime, `request` gets what it had waited for.
   */
  async resume<T>(startTs: Ts, request: (awaited: AwaitedLock | undefined) => ValueOrPromise<T>): Promise<T> {
    const place = this.#reservedPositions.get(startTs);
    try {
      return await request(place?.isWoken === true ? { key: place.key, holderTs: place.waiter.holderTs } : undefined);
    } finally {
      if (place !== undefined) this.#releaseQueuePosition(place);
    }
  }

  #reservePosition(key: Key, waiter: Waiter): void {
    const other = this.#reservedPositions.get(waiter.startTs);
    if (other !== undefined) this.#releaseQueuePosition(other);
    const place: ReservedQueuePosition = { key, waiter, isWoken: false };
    this.#reservedPositions.set(waiter.startTs, place);
    waiter.timer = this.#timers.after(QUEUE_POSITION_TTL_MS, () => this.#releaseQueuePosition(place));
    waiter.finish(TIMEOUT);
  }

  /** Returns the transaction's kept place if it is for the same key and holder. Any other is given up. */
  #reclaimQueuePosition(key: Key, startTs: Ts, holderTs: Ts): ReservedQueuePosition | undefined {
    const place = this.#reservedPositions.get(startTs);
    if (place === undefined || (place.key === key && place.waiter.holderTs === holderTs)) return place;
    this.#releaseQueuePosition(place);
    return undefined;
  }

  #releaseQueuePosition(place: ReservedQueuePosition): void {
    const { key, waiter, isWoken } = place;
    if (this.#reservedPositions.get(waiter.startTs) !== place) return;
    this.#removeWaiter(key, waiter, TIMEOUT);
    if (isWoken) this.wakeNextOf(key, waiter.holderTs);
  }

  /** The key was unlocked. */
  wake(key: Key): void {
    const head = this.#queues.size === 0 ? undefined : this.#queues.get(key)?.[0];
    if (head !== undefined) this.#wakeUp(key, head);
  }

  /** Like `wake`, for a holder that goes on without the lock. No kept place may still count as waiting for it. */
  onLockReleased(key: Key): void {
    for (const waiter of this.#queues.get(key) ?? [])
      if (this.#reservedPositions.get(waiter.startTs)?.waiter === waiter) this.#removeEdges(key, waiter);
    this.wake(key);
  }

  /** A transaction has released its range locks. Wakes the first of its waiters on each key. */
  wakeWaitersOf(holderTs: Ts): void {
    if (this.#queues.size === 0) return;
    for (const [key, queue] of this.#queues) {
      const first = queue.find((waiter) => waiter.holderTs === holderTs);
      if (first !== undefined) this.#wakeUp(key, first);
    }
  }

  /** A woken request that does not take the key exclusively wakes the next one that waited for the same holder. */
  wakeNextOf(key: Key, holderTs: Ts): void {
    const next = this.#queues.get(key)?.find((waiter) => waiter.holderTs === holderTs || waiter.holderTs === NO_TS);
    if (next !== undefined) this.#wakeUp(key, next);
  }

  #wakeUp(key: Key, waiter: Waiter): void {
    const place = this.#reservedPositions.get(waiter.startTs);
    if (place?.waiter !== waiter) this.#removeWaiter(key, waiter, { kind: 'woken', holderTs: waiter.holderTs });
    else place.isWoken = true;
  }

  /** Returns the exclusive request on the least key of the range for which `counts` is true, other than `own`. */
  firstExclusive(range: KeyRange, own: Ts, counts: (key: Key) => boolean): Conflict | undefined {
    let first: Conflict | undefined;
    for (const [key, queue] of this.#queues) {
      if (!rangeContains(range, key) || (first !== undefined && first.key < key)) continue;
      const waiter = queue.find(({ isExclusive, startTs }) => isExclusive && startTs !== own);
      if (waiter !== undefined && counts(key)) first = { key, holderTs: waiter.startTs };
    }
    return first;
  }

  areAllExclusive(key: Key): boolean {
    return this.#queues.get(key)?.every(({ isExclusive }) => isExclusive) !== false;
  }

  /** Updates the wait-for graph after another transaction has taken the lock. */
  holderChanged(key: Key, holderTs: Ts): void {
    if (this.#queues.size === 0) return;
    const own = this.#reservedPositions.get(holderTs);
    if (own?.key === key) this.#removeWaiter(key, own.waiter, TIMEOUT);
    for (const waiter of this.#queues.get(key) ?? []) {
      // The turn of a waiter between two requests is over, and it waits for the new holder like the others.
      const place = this.#reservedPositions.get(waiter.startTs);
      if (place?.waiter === waiter) place.isWoken = false;
      this.#concurrency.deadlocks.addWaitEdge(waiter.startTs, holderTs, key);
      if (waiter.holderTs === holderTs) continue;
      waiter.holderTs = holderTs;
      this.#reportToDeadlockDetector(key, waiter);
    }
  }

  /** Reports the wait to the cluster's detector, which may find a cycle across stores. */
  #reportToDeadlockDetector(key: Key, waiter: Waiter): void {
    const { startTs, holderTs } = waiter;
    if (holderTs === NO_TS) return;
    this.#concurrency.deadlockService?.reportWait({ waiter: startTs, holder: holderTs, key }, (waitChain) => {
      if (waiter.holderTs === holderTs) this.#removeWaiter(key, waiter, { kind: 'deadlock', waitChain });
    });
  }

  /** Ends all waits with an error, or as timeouts. */
  close(error?: RegionError): void {
    const outcome: WaitOutcome = error === undefined ? TIMEOUT : { kind: 'gone', error };
    for (const key of [...this.#queues.keys()]) this.#endAllWaits(key, outcome);
  }

  /** Ends the waits for keys outside of `range`. */
  failWaitsOutsideRange(range: KeyRange, error: RegionError): void {
    for (const key of [...this.#queues.keys()])
      if (!rangeContains(range, key)) this.#endAllWaits(key, { kind: 'gone', error });
  }

  #endAllWaits(key: Key, outcome: WaitOutcome): void {
    for (const waiter of [...(this.#queues.get(key) ?? [])]) this.#removeWaiter(key, waiter, outcome);
  }

  #enqueue(key: Key, waiter: Waiter): void {
    const queue = this.#queues.get(key) ?? [];
    this.#queues.set(key, queue);
    this.#waiterCount++;
    let at = queue.length;
    while (at > 0 && queue[at - 1]!.startTs > waiter.startTs) at--;
    queue.splice(at, 0, waiter);
  }

  /** `successor` is the same transaction's next request, which takes over the edges that it has too. */
  #removeWaiter(key: Key, waiter: Waiter, outcome: WaitOutcome, successor?: Waiter): void {
    const queue = this.#queues.get(key);
    const at = queue?.indexOf(waiter) ?? -1;
    if (queue === undefined || at < 0) return;
    queue.splice(at, 1);
    if (queue.length === 0) this.#queues.delete(key);
    this.#waiterCount--;
    waiter.timer?.cancel();
    if (this.#reservedPositions.get(waiter.startTs)?.waiter === waiter) this.#reservedPositions.delete(waiter.startTs);
    this.#removeEdges(key, waiter, successor);
    waiter.finish(outcome);
  }

  #removeEdges(key: Key, { startTs, holderTs, otherEdges }: Waiter, successor?: Waiter): void {
    const { deadlocks, deadlockService } = this.#concurrency;
    if (successor === undefined) {
      deadlocks.removeWaitEdge(startTs, key);
      if (holderTs !== NO_TS) deadlockService?.removeWaitEdge({ waiter: startTs, holder: holderTs, key });
    }
    for (const edge of otherEdges) {
      if (successor?.otherEdges.some((other) => other.key === edge.key) === true) continue;
      deadlocks.removeWaitEdge(startTs, edge.key);
      deadlockService?.removeWaitEdge(edge);
    }
  }
}
