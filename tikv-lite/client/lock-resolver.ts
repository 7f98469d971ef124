/**
 * Percolator lock resolution: determines the outcome of the transaction that holds a blocking lock, and clears the
 * lock.
 *
 * The primary lock decides. A live transaction is left alone: a reader pushes its min_commit_ts above the read
 * timestamp and bypasses the lock. A transaction whose TTL has expired is rolled back, or, with async commit, committed
 * if all its locks exist.
 */

import {
  assert,
  groupBy,
  type Key,
  LruCache,
  MAX_TS,
  NO_TS,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import type { TxnStatus } from '../mvcc/commands/check-txn-status.ts';
import { isReadableOnceCommitted } from '../mvcc/committed-locks.ts';
import { isExpired, type LockInfo, NEVER_EXPIRES } from '../mvcc/lock.ts';
import type { RegionService } from '../txn/region-service.ts';
import { BackOff, type BackOffOptions } from './back-off.ts';
import { hasCommitPriority } from './commit-priority.ts';
import { isRetryable, keyFailure, regionFailure, throwIfFailed } from './failures.ts';
import { type AwaitedCleanup, LockCleanup, RESOLVE_LOCK_LITE_THRESHOLD } from './lock-cleanup.ts';
import { groupByRegion, inParallel, withRegionOf } from './region-groups.ts';
import type { RegionRouter } from './region-router.ts';

export type Resolution =
  /** The lock is gone, unless the caller has chosen not to wait for that. */
  | 'resolved'
  /** The holder does not commit at or below the read timestamp, so its locks can be ignored. */
  | 'bypass'
  /** The holder is alive and the lock blocks the caller, which must back off. */
  | 'wait';

export type ReadResolution =
  | Resolution
  /** The holder has committed at or below the read timestamp, so its locks can be read. */
  | 'committed'
  /** Like 'wait', for a live holder with commit priority. */
  | 'yield';

/** A timestamp is the commit_ts of a transaction whose lock is still there, or NO_TS if it was rolled back. */
type Outcome = Resolution | 'yield' | Ts;

/** The number of transaction outcomes that are cached. */
const MAX_CACHED_TRANSACTIONS = 2048;
const MAX_CACHED_PREPARED_LOCKS = 4096;
/**
 * Each push is a Raft write. A read that has met this many prepared transactions is probably a scan that will meet the
 * others too, so they are all pushed concurrently.
 */
const MAX_UNBATCHED_MIN_COMMIT_TS_PUSHES = 3;
const MIN_COMMIT_TS_PUSH_BATCH_SIZE = 128;
/** The total backoff for the primary's region, after which the caller checks its lock again. */
const MAX_BACK_OFF_MS = 2000;

interface ResolverContext extends Pick<BackOffOptions, 'timers' | 'random'> {
  readonly router: RegionRouter;
  readonly oracle: TimestampOracle;
}

export class LockResolver {
  readonly #context: ResolverContext;
  readonly #cleanup: LockCleanup;
  /** The commit_ts by start_ts. It is NO_TS for a transaction that was rolled back. */
  readonly #decisionCache = new LruCache<Ts, Ts>(MAX_CACHED_TRANSACTIONS);
  /** The primary locks of the prepared transactions that were met, as they were last seen. */
  readonly #preparedTransactionLocks = new LruCache<Ts, LockInfo>(MAX_CACHED_PREPARED_LOCKS);
  /** For recent read timestamps, the number of prepared transactions that had to be pushed above them. */
  readonly #minCommitTsPushCounts = new LruCache<Ts, number>(MAX_CACHED_TRANSACTIONS);

  constructor(context: ResolverContext) {
    this.#context = context;
    this.#cleanup = new LockCleanup(context.router);
  }

  /** `callerTs` is the timestamp of the read; MAX_TS for the latest, 0 for a writer. */
  async resolve(lock: LockInfo, callerTs: Ts, awaited: AwaitedCleanup = [lock.key]): Promise<Resolution> {
    try {
      const outcome = await this.#outcomeOf(lock, callerTs);
      if (typeof outcome === 'string') return outcome === 'yield' ? 'wait' : outcome;
      await this.#cleanup.resolve(lock, outcome, awaited);
      return 'resolved';
    } catch (error) {
      return waitIfRetryable(error);
    }
  }

  /** Like `resolve`, for a read that can pass the locks of a decided transaction instead of waiting for their removal. */
  async resolveForRead(lock: LockInfo, readTs: Ts): Promise<ReadResolution> {
    const outcome = await this.#outcomeOf(lock, readTs).catch(waitIfRetryable);
    if (typeof outcome === 'string') return outcome;
    const isVisible = outcome !== NO_TS && outcome <= readTs;
    if (isVisible && !isReadableOnceCommitted(lock)) return this.resolve(lock, readTs, 'region');
    try {
      await this.#cleanup.resolve(lock, outcome, 'none');
      if (lock.txnSize < RESOLVE_LOCK_LITE_THRESHOLD) return 'resolved';
    } catch (error) {
      // The read does not depend on the cleanup, which fails on a full disk, for example.
      reportIfBug(error);
    }
    return isVisible ? 'committed' : 'bypass';
  }

  /** Resolves the locks that one write request has met, with one request per holder. Returns whether all are gone. */
  async resolveForWrite(locks: readonly LockInfo[]): Promise<boolean> {
    let areGone = true;
    for (const held of groupBy(locks, ({ startTs, kind }) => `${startTs} ${kind === 'pessimistic'}`).values()) {
      const keys = held.map(({ key }) => key);
      if ((await this.resolve(held[0]!, NO_TS, keys)) !== 'resolved') areGone = false;
    }
    return areGone;
  }

  /** Returns whether a recent call of `resolve` found that the transaction is prepared, so that it may last for days. */
  isPrepared(startTs: Ts): boolean {
    return this.#preparedTransactionLocks.get(startTs) !== undefined;
  }

  /** Returns whether the transaction is known to have rolled back, or to have committed at or below `ts`. */
  hasEndedBy(startTs: Ts, ts: Ts): boolean {
    const commitTs = this.#decisionCache.get(startTs);
    return commitTs !== undefined && commitTs <= ts;
  }

  async #outcomeOf(lock: LockInfo, callerTs: Ts): Promise<Outcome> {
    const known = this.#decisionCache.get(lock.startTs);
    if (known !== undefined && lock.kind !== 'pessimistic') return known;
    const isRead = callerTs !== NO_TS && callerTs !== MAX_TS;
    if (isRead && this.isPrepared(lock.startTs) && (await this.#commitsAfter(lock.startTs, callerTs))) return 'bypass';
    return this.#checkTxnStatus(lock, callerTs, false);
  }

  /** Returns whether a prepared transaction is known to commit above `readTs`, if it commits at all. */
  async #commitsAfter(startTs: Ts, readTs: Ts): Promise<boolean> {
    const isKnown = (): boolean => (this.#preparedTransactionLocks.get(startTs)?.minCommitTs ?? NO_TS) > readTs;
    if (isKnown()) return true;
    const pushes = (this.#minCommitTsPushCounts.get(readTs) ?? 0) + 1;
    this.#minCommitTsPushCounts.set(readTs, pushes);
    if (pushes !== MAX_UNBATCHED_MIN_COMMIT_TS_PUSHES + 1) return false;
    const behind = [...this.#preparedTransactionLocks.entries.values()].filter(
      ({ minCommitTs }) => minCommitTs <= readTs,
    );
    // A failure is left to the read that meets that transaction.
    await inParallel(behind, MIN_COMMIT_TS_PUSH_BATCH_SIZE, async (primary) => {
      const resolution = await this.#checkTxnStatus(primary, readTs, false).catch(reportIfBug);
      if (resolution !== 'bypass') this.#preparedTransactionLocks.delete(primary.startTs);
    });
    return isKnown();
  }

  async #checkTxnStatus(lock: LockInfo, callerTs: Ts, forceSyncCommit: boolean): Promise<Outcome> {
    const currentTs = await this.#context.oracle.getTs();
    const check = (callerStartTs: Ts) =>
      this.#withRegionOf(lock.primary, (region) =>
        region.checkTxnStatus({
          primary: lock.primary,
          lockTs: lock.startTs,
          callerStartTs,
          currentTs,
          rollbackIfNotExist: isExpired(lock, currentTs),
          forceSyncCommit,
          resolvingPessimisticLock: lock.kind === 'pessimistic',
          verifyIsPrimary: true,
        }),
      );
    // The first request only looks, because a holder with commit priority must not be pushed. A prepared one is pushed
    // at once until its mark has been seen, so this process can postpone its commit once more.
    const prepared = this.#preparedTransactionLocks.get(lock.startTs);
    let reply = await check(prepared === undefined || hasCommitPriority(prepared) ? NO_TS : callerTs);
    if (reply.kind === 'ok' && reply.status.kind === 'alive' && mayPush(reply.status.lock, callerTs))
      reply = await check(callerTs);
    if (reply.kind === 'failed') {
      if (reply.error.kind === 'txn-not-found') return 'wait';
      if (reply.error.kind === 'primary-mismatch') return this.#resolveOrphanLock(lock, currentTs);
      throw keyFailure(reply.error);
    }
    return this.#applyTxnStatus(lock, reply.status, currentTs, callerTs);
  }

  async #applyTxnStatus(lock: LockInfo, status: TxnStatus, currentTs: Ts, callerTs: Ts): Promise<Outcome> {
    switch (status.kind) {
      case 'committed':
      case 'rolled-back': {
        const commitTs = status.kind === 'committed' ? status.commitTs : NO_TS;
        this.#cacheDecision(lock.startTs, commitTs);
        return commitTs;
      }
      case 'nothing':
        await this.#cleanup.removePessimistic(lock);
        return 'resolved';
      case 'alive': {
        if (status.lock.ttlMs >= NEVER_EXPIRES) this.#preparedTransactionLocks.set(lock.startTs, status.lock);
        if (status.lock.secondaries !== undefined) {
          if (!isExpired(status.lock, currentTs)) return 'wait';
          return this.#decideAsyncCommit(lock, status.lock, callerTs);
        }
        const isPushed = status.action === 'min-commit-ts-pushed' || status.lock.minCommitTs > callerTs;
        if (isPushed && callerTs !== NO_TS && callerTs !== MAX_TS) return 'bypass';
        return hasCommitPriority(status.lock) ? 'yield' : 'wait';
      }
    }
  }

  /** An async-commit transaction is committed if all its locks exist. If one is missing, it can never commit. */
  async #decideAsyncCommit(lock: LockInfo, primary: LockInfo, callerTs: Ts): Promise<Outcome> {
    let commitTs = primary.minCommitTs;
    const secondaries = primary.secondaries ?? [];
    for (const [region, keys] of await groupByRegion(this.#context.router, secondaries)) {
      const status = await this.#cleanup.call(region, () =>
        region.checkSecondaryLocks({ keys, startTs: lock.startTs }),
      );
      if (status.kind === 'committed' || status.kind === 'rolled-back') {
        commitTs = status.kind === 'committed' ? status.commitTs : NO_TS;
        break;
      }
      for (const secondary of status.locks) {
        if (secondary.secondaries === undefined) return this.#checkTxnStatus(lock, callerTs, true);
        if (secondary.minCommitTs > commitTs) commitTs = secondary.minCommitTs;
      }
    }
    this.#cacheDecision(lock.startTs, commitTs);
    for (const [region, keys] of await groupByRegion(this.#context.router, [primary.key, ...secondaries])) {
      throwIfFailed(
        await this.#cleanup.call(region, () => region.resolveLock({ keys, startTs: lock.startTs, commitTs })),
      );
    }
    return 'resolved';
  }

  /** Handles a lock whose primary is not a primary lock: its transaction died before it wrote anything. */
  async #resolveOrphanLock(lock: LockInfo, currentTs: Ts): Promise<Outcome> {
    if (!isExpired(lock, currentTs)) return 'wait';
    // The outcome of the transaction is unknown, so its other prewritten locks stay.
    await this.#cleanup.resolve({ ...lock, txnSize: 1 }, NO_TS, [lock.key]);
    return 'resolved';
  }

  /** Calls the region of a key, retrying for a limited time. */
  #withRegionOf<T>(key: Key, step: (region: RegionService) => ValueOrPromise<T>): Promise<T> {
    const { router, timers, random } = this.#context;
    return withRegionOf(router, key, new BackOff({ timers, random, limitMs: MAX_BACK_OFF_MS }), step);
  }

  #cacheDecision(startTs: Ts, commitTs: Ts): void {
    assert(commitTs === NO_TS || commitTs > startTs, 'a transaction commits after it has started');
    this.#preparedTransactionLocks.delete(startTs);
    this.#decisionCache.set(startTs, commitTs);
  }
}

function mayPush(primary: LockInfo, callerTs: Ts): boolean {
  if (callerTs === MAX_TS || callerTs === NO_TS || primary.minCommitTs > callerTs) return false;
  return primary.secondaries === undefined && (primary.kind === 'pessimistic' || !hasCommitPriority(primary));
}

function waitIfRetryable(error: unknown): 'wait' {
  if (isRetryable(error)) return 'wait';
  throw regionFailure(error);
}
