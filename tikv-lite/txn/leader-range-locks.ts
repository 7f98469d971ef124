/**
 * The range lock commands of a region's leader. `../mvcc/range-lock.ts` describes the modes.
 *
 * A request is granted in one synchronous step in which no other transaction has a conflicting lock. From then on,
 * pessimistic lock requests and prewrites of other transactions in the range are refused. A waiting request holds none of
 * its locks at first. Once a second transaction blocks it, it takes those before the obstacle, so that it cannot starve.
 */

import { chain, type Key, type KeyRange, NO_TS, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { endOf, rangeContains } from '../kv/key-tree.ts';
import { type KeyError, lostLock } from '../mvcc/key-error.ts';
import { type Lock, lockInfo } from '../mvcc/lock.ts';
import { joinReads, type RangeLock, type RangeLockMode, type RangeRead } from '../mvcc/range-lock.ts';
import type { LeaderContext } from './leader-context.ts';
import { type AwaitedLock, MAX_WAIT_MS } from './lock-waits.ts';
import { RangeChecks } from './range-checks.ts';
import { RangeLockLifetime } from './range-lock-lifetime.ts';
import { type Conflict, RangeLockHolder } from './range-lock-table.ts';
import type { RangeWatch } from './range-watches.ts';
import { checkKeys, checkRange, ignoreRegionError, tooManyWaitersError } from './region-checks.ts';
import type {
  CheckRangesRequest,
  Failed,
  OkOrFailed,
  RangeLockReply,
  RangeLockRequest,
  ReleaseRangesRequest,
} from './region-service.ts';

/** The most locks and intents of one transaction in a region. Shoal's client stays far below it. */
const MAX_HELD_LOCKS = 1 << 19;
const LOCKED_UNCHANGED_REPLY: RangeLockReply = { kind: 'locked', mayHaveChanged: false };
const LOCKED_CHANGED_REPLY: RangeLockReply = { kind: 'locked', mayHaveChanged: true };
const LOCKED_AFTER_WAIT_REPLY: RangeLockReply = { kind: 'locked', mayHaveChanged: true, hasWaited: true };

interface Blocker extends Conflict {
  /** The lock on the key, if that is the obstacle. */
  readonly lock?: Lock | undefined;
  /** The other transaction only waits for the key, and came first. */
  readonly isWaiter?: boolean;
}

export class LeaderRangeLocks {
  readonly lifetime: RangeLockLifetime;
  readonly #context: LeaderContext;
  readonly #checks: RangeChecks;

  constructor(context: LeaderContext) {
    this.#context = context;
    this.#checks = new RangeChecks(context);
    this.lifetime = new RangeLockLifetime(context);
  }

  lock(request: RangeLockRequest, waitMs: number): ValueOrPromise<RangeLockReply> {
    const { rangeTable, waits } = this.#context;
    const holder = rangeTable.holder(request.startTs);
    if (holder !== undefined && request.expires) this.lifetime.renew(holder);
    this.#checkRegionServesRequest(request);
    if (holder !== undefined && holder.locks.length + holder.intents.length > MAX_HELD_LOCKS)
      return failedReply({ kind: 'invalid-request', message: 'the transaction holds too many range locks' });
    const lost = this.#failureIfLost(request);
    if (lost !== undefined) return lost;
    if (waits.hasReservedPosition(request.startTs))
      return waits.resume(request.startTs, (awaited) => this.#lockWithWait(request, waitMs, awaited));
    if (this.#mayHitStoredLock(request) || this.#blockerOf(request, true) !== undefined)
      return this.#lockWithWait(request, waitMs);
    return this.#grant(request, false);
  }

  #failureIfLost({ held, startTs }: RangeLockRequest): Failed | undefined {
    const key = held && this.#context.rangeTable.firstLost(held, startTs);
    return key === undefined ? undefined : failedReply(lostLock(key));
  }

  #checkRegionServesRequest({ locks, intents }: RangeLockRequest): void {
    const { kv, read } = this.#context;
    for (const { range } of locks) checkRange(kv, range);
    checkKeys(kv, intents);
    read();
  }

  async #lockWithWait(whole: RangeLockRequest, waitMs: number, firstAwaited?: AwaitedLock): Promise<RangeLockReply> {
    const { kv, rangeTable, waits } = this.#context;
    const { startTs } = whole;
    let request = whole;
    let awaited = firstAwaited;
    for (;;) {
      this.#checkRegionServesRequest(request);
      const stored = this.#mayHitStoredLock(request) ? await this.#findBlockingStoredLock(request) : undefined;
      const obstacle = earlierBlocker(this.#blockerOf(request, awaited === undefined), stored?.obstacle);
      if (stored !== undefined) this.lifetime.releaseInBackground(stored.guard);
      const lost = this.#failureIfLost(request);
      if (lost !== undefined) {
        if (awaited !== undefined) waits.wakeNextOf(awaited.key, awaited.holderTs);
        return lost;
      }
      if (obstacle === undefined) {
        if (awaited !== undefined) this.#leaveQueue(request, awaited);
        return this.#grant(request, awaited !== undefined);
      }
      const { key, holderTs, lock } = obstacle;
      const blocked = failedReply(
        lock === undefined
          ? { kind: 'range-locked', key, holderTs }
          : { kind: 'key-is-locked', lock: lockInfo(key, lock) },
      );
      if (waitMs <= 0) return blocked;
      if (awaited !== undefined && (awaited.key !== key || awaited.holderTs !== holderTs)) {
        waits.wakeNextOf(awaited.key, awaited.holderTs);
        request = this.#grantLocksBelow(request, key);
      }
      const mode = lockModeAt(request, key);
      const range = {
        holders: rangeTable.blockers(key, mode, startTs),
        isExclusive: mode === 'exclusive' && !obstacle.isWaiter,
      };
      const outcome = await waits.wait(key, startTs, holderTs, Math.min(waitMs, MAX_WAIT_MS), {
        range,
        keepsPlace: whole.keepsPlace,
      });
      if (outcome.kind === 'gone') throw outcome.error;
      if (outcome.kind === 'full') throw tooManyWaitersError(kv);
      if (outcome.kind === 'timeout') return blocked;
      if (outcome.kind === 'deadlock')
        return failedReply({ kind: 'deadlock', key, lockTs: holderTs, waitChain: outcome.waitChain });
      awaited = { key, holderTs: outcome.holderTs };
    }
  }

  /** Lets the next waiter try, unless all of them would have to wait for this request now. */
  #leaveQueue(request: RangeLockRequest, { key, holderTs }: Blocker): void {
    const { waits } = this.#context;
    if (!request.isInstant && lockModeAt(request, key) === 'exclusive' && waits.areAllExclusive(key))
      waits.holderChanged(key, request.startTs);
    else waits.wakeNextOf(key, holderTs);
  }

  /** Grants the locks below `key`, and returns a request for the rest. */
  #grantLocksBelow(request: RangeLockRequest, key: Key): RangeLockRequest {
    if (request.locks.length === 0 || this.#hasTransactionEnded(request) || this.#context.pessimistic.isHandingOver)
      return request;
    const rest: RangeLock[] = [];
    for (const { range, mode } of request.locks) {
      const end = endOf(range) < key ? range.end : key;
      if (range.start < key && !request.isInstant)
        this.#context.rangeTable.grant(this.#holderOf(request), { range: { start: range.start, end }, mode });
      if (endOf(range) > key)
        rest.push({ range: { start: range.start < key ? key : range.start, end: range.end }, mode });
    }
    return { ...request, locks: rest };
  }

  /** Returns the first obstacle in key order, apart from the locks of large transactions. */
  #blockerOf({ locks, intents, startTs }: RangeLockRequest, queues: boolean): Blocker | undefined {
    const { rangeTable, waits } = this.#context;
    for (const wanted of locks) {
      const held = this.#context.locks.firstLockOfOtherTxn(wanted.range, startTs);
      const granted = earlierBlocker(
        held && { ...held, holderTs: held.lock.startTs },
        rangeTable.firstConflict(wanted, startTs),
      );
      if (granted !== undefined) return granted;
      if (!queues || wanted.mode === 'gap' || waits.waiterCount === 0) continue;
      const waiter = waits.firstExclusive(wanted.range, startTs, (key) => !this.#holdsLock(key, startTs));
      if (waiter !== undefined) return { ...waiter, isWaiter: true };
    }
    return rangeTable.firstBlockedWrite(intents, startTs);
  }

  #holdsLock(key: Key, startTs: Ts): boolean {
    return this.#context.rangeTable.covers(key, startTs) || this.#context.locks.get(key)?.startTs === startTs;
  }

  #mayHitStoredLock({ locks, startTs }: RangeLockRequest): boolean {
    const { stored } = this.#context.locks;
    return stored.size > 0 && locks.some(({ range }) => stored.mayHoldIn(range, startTs));
  }

  /** Searches the locks of large transactions. The caller drops the guard, which keeps new ones out meanwhile. */
  async #findBlockingStoredLock(
    request: RangeLockRequest,
  ): Promise<{ readonly guard: RangeLockHolder; readonly obstacle: Blocker | undefined }> {
    const { locks, read } = this.#context;
    const guard = this.#takeTemporaryGapLocks(request.startTs, request.locks);
    try {
      let obstacle: Blocker | undefined;
      for (const { range } of request.locks) {
        const found = await locks.stored.firstLockOfOtherTxn(read, range, request.startTs);
        obstacle = found && { ...found, holderTs: found.lock.startTs };
        if (obstacle !== undefined) break;
      }
      this.#checkRegionServesRequest(request);
      return { guard, obstacle };
    } catch (error) {
      this.lifetime.releaseInBackground(guard);
      throw error;
    }
  }

  /** Returns a separate holder that keeps other writers out of the ranges for the duration of one command. */
  #takeTemporaryGapLocks(startTs: Ts, ranges: readonly { readonly range: KeyRange }[]): RangeLockHolder {
    const guard = new RangeLockHolder(startTs);
    for (const { range } of ranges) this.#context.rangeTable.grant(guard, { range, mode: 'gap' });
    return guard;
  }

  #grant(request: RangeLockRequest, hasWaited: boolean): ValueOrPromise<RangeLockReply> {
    const { locks, intents, startTs, readTs } = request;
    const reply = (): ValueOrPromise<RangeLockReply> =>
      hasWaited
        ? LOCKED_AFTER_WAIT_REPLY
        : chain(readTs !== NO_TS && this.#checks.mayHaveChanged(locks, readTs, startTs), (isChanged) =>
            isChanged ? LOCKED_CHANGED_REPLY : LOCKED_UNCHANGED_REPLY,
          );
    if (request.isInstant || locks.length + intents.length === 0) return reply();
    if (this.#hasTransactionEnded(request))
      return failedReply({ kind: 'pessimistic-lock-rolled-back', key: locks[0]?.range.start ?? intents[0]! });
    const holder = this.#holderOf(request);
    for (const lock of locks) this.#context.rangeTable.grant(holder, lock);
    for (const key of intents) holder.intents.add(key);
    const persisted = this.#context.pessimistic.isHandingOver ? this.lifetime.persist(holder, request) : undefined;
    return chain(persisted, reply);
  }

  /** A request may arrive or be granted after its transaction has released its locks. */
  #hasTransactionEnded({ startTs, expires }: RangeLockRequest): boolean {
    return expires && this.#context.concurrency.endedRangeHolders.has(startTs);
  }

  #holderOf({ startTs, expires }: RangeLockRequest): RangeLockHolder {
    const holder = this.#context.rangeTable.getOrCreateHolder(startTs);
    if (expires) this.lifetime.renew(holder);
    return holder;
  }

  async check({ startTs, commitTs, reads, lockedKeys, prepares }: CheckRangesRequest): Promise<OkOrFailed> {
    const { kv, locks, rangeTable, concurrency, read } = this.#context;
    concurrency.maxTs.advance(commitTs);
    checkKeys(kv, lockedKeys);
    read();
    for (const { range } of reads) checkRange(kv, range);
    const lost = lockedKeys.find((key) => locks.get(key)?.startTs !== startTs) ?? rangeTable.firstLost(reads, startTs);
    const key = lost ?? (await this.#checks.firstChanged(reads, startTs));
    if (key !== undefined) return failedReply(lostLock(key));
    if (prepares !== true) return { kind: 'ok' };
    const [holder, expired] = [rangeTable.holder(startTs), rangeTable.firstLost(reads, startTs)];
    if (expired !== undefined) return failedReply(lostLock(expired));
    if (holder !== undefined) await this.lifetime.prepare(holder);
    return { kind: 'ok' };
  }

  /** The watch has locks of its own, because those of the transaction may have been lost or may expire meanwhile. */
  watch(startTs: Ts, reads: readonly RangeRead[]): RangeWatch {
    const { kv, rangeTable, read } = this.#context;
    const { version } = kv.epoch;
    const guard = this.#takeTemporaryGapLocks(startTs, joinReads(reads));
    let wasUnchanged = false;
    return {
      searched: this.#checks.firstChanged(reads, startTs, { isBrief: true }).then((key) => {
        wasUnchanged = key === undefined;
      }, ignoreRegionError),
      isUnchanged: () => {
        try {
          // Only a leader with a lease may read, so no other store has written to the region.
          read();
          return wasUnchanged && kv.epoch.version === version && rangeTable.firstLost(reads, startTs) === undefined;
        } catch (error) {
          ignoreRegionError(error);
          return false;
        }
      },
      close: () => this.lifetime.releaseInBackground(guard),
    };
  }

  release({ startTs, commitTs, range, expires }: ReleaseRangesRequest): ValueOrPromise<void> {
    const { kv, rangeTable, concurrency, read } = this.#context;
    checkRange(kv, range);
    // A new leader has to load the locks before it can release them.
    if (expires) read();
    concurrency.maxTs.advance(commitTs);
    if (expires) concurrency.endedRangeHolders.add(startTs);
    const holder = rangeTable.holder(startTs);
    return holder === undefined ? undefined : this.lifetime.release(holder);
  }

  /** Releases the locks of a transaction whose outcome is decided. Later writers commit after it. */
  onTxnDecided(startTs: Ts, commitTs: Ts): void {
    const { rangeTable, concurrency } = this.#context;
    const holder = rangeTable.holder(startTs);
    if (holder === undefined) return;
    if (holder.locks.length > 0) concurrency.maxTs.advance(commitTs);
    if (holder.quietChecks !== undefined) concurrency.endedRangeHolders.add(startTs);
    this.lifetime.releaseInBackground(holder);
  }
}

function lockModeAt({ locks }: RangeLockRequest, key: Key): RangeLockMode | 'write' {
  return locks.find(({ range }) => rangeContains(range, key))?.mode ?? 'write';
}

/** Prefers `a` if both are on the same key. */
function earlierBlocker(a: Blocker | undefined, b: Blocker | undefined): Blocker | undefined {
  return a === undefined || (b !== undefined && b.key < a.key) ? b : a;
}

function failedReply(error: KeyError): Failed {
  return { kind: 'failed', error };
}
