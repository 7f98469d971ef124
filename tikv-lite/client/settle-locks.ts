/**
 * Scans for and resolves the locks that dead transactions left behind and that no reader has encountered. Such locks
 * would keep the GC safe point and the resolved ts of change feeds from advancing.
 */

import { earlierTs, type Key, type KeyRange, NO_TS, nextKey, type Ts } from '../../base/index.ts';
import { clipRange } from '../kv/key-tree.ts';
import { LARGE_TRANSACTION_LOCKS } from '../mvcc/lock.ts';
import type { PushedTransaction } from '../txn/pushed-transactions.ts';
import type { RegionService } from '../txn/region-service.ts';
import type { ClientContext } from './client-context.ts';
import { isRetryable } from './failures.ts';
import { type LockResolver, RESOLVE_BATCH_KEYS, RESOLVE_LOCK_LITE_THRESHOLD } from './lock-resolver.ts';

const LOCKS_PER_PAGE = RESOLVE_BATCH_KEYS;
/** Transactions of at least this age are pushed together with a prepared one. */
const LONG_LIVED_LOCK_MS = 500;

interface MinCommitTsPush {
  readonly above: Ts;
  readonly transactions: PushedTransaction[];
}

/**
 * Called after each page of locks, because a large transaction has thousands and the caller may no longer be blocked.
 */
export type ShouldContinue = () => boolean;

interface LockSelection {
  readonly within?: KeyRange;
  readonly push?: MinCommitTsPush | undefined;
  readonly only?: Ts;
  /** Prepared transactions do not block the scan. They are made to commit above `upTo`. */
  readonly passesPrepared?: boolean;
  readonly isWanted?: ShouldContinue | undefined;
}

type ResolveContext = Pick<ClientContext, 'router' | 'resolver' | 'oracle'> & { readonly isTikv?: boolean };

/**
 * Resolves the locks of ended transactions that started at or below `upTo`. Returns false if a live transaction blocks
 * the scan. With `push`, the min_commit_ts of live transactions is pushed above its timestamp where possible, and they
 * are recorded in it. `only` restricts the scan to one transaction.
 */
export async function scanAndResolveLocks(
  region: RegionService,
  resolver: LockResolver,
  upTo: Ts,
  { within = region.range, push, only, passesPrepared = false, isWanted }: LockSelection = {},
): Promise<boolean> {
  let range = within;
  for (;;) {
    const locks = await region.scanLocks(range, LOCKS_PER_PAGE, upTo, only, true);
    /** Transactions whose other locks in this page were resolved with the first one, or need no action. */
    const cleared = new Set<Ts>();
    for (const lock of locks) {
      if (lock.kind === 'pessimistic' || cleared.has(lock.startTs)) continue;
      if (only !== undefined && lock.startTs !== only) continue;
      const resolution = await resolver.resolve(lock, push?.above ?? NO_TS);
      const isPrepared = resolution !== 'resolved' && resolver.isPrepared(lock.startTs);
      if (passesPrepared && isPrepared && (await resolver.resolve(lock, upTo)) === 'bypass') {
        cleared.add(lock.startTs);
        continue;
      }
      if (resolution === 'wait') return false;
      if (resolution === 'bypass' && push !== undefined) {
        push.transactions.push({ startTs: lock.startTs, minCommitTs: (push.above + 1n) as Ts });
        cleared.add(lock.startTs);
        if (lock.txnSize >= (isPrepared ? LARGE_TRANSACTION_LOCKS : RESOLVE_LOCK_LITE_THRESHOLD)) return false;
      } else if (lock.txnSize >= RESOLVE_LOCK_LITE_THRESHOLD) cleared.add(lock.startTs);
    }
    const last = locks[LOCKS_PER_PAGE - 1];
    if (last === undefined || isWanted?.() === false) return true;
    range = { start: nextKey(last.key), end: range.end };
  }
}

/**
 * Runs `scanAndResolveLocks` on all regions of a range that are reachable now, and returns the transactions that were pushed.
 *
 * Nothing is pushed on TiKV, whose change feed ignores that. Each push also makes a commit under way start again, so a slow
 * one would never finish.
 */
export async function scanAndResolveLocksIn(
  { router, resolver, oracle, isTikv }: ResolveContext,
  range: KeyRange,
  upTo: Ts,
  isWanted?: ShouldContinue,
): Promise<readonly PushedTransaction[]> {
  const now = await oracle.getTs();
  const push: MinCommitTsPush | undefined = isTikv ? undefined : { above: now, transactions: [] };
  const lasting = earlierTs(now, LONG_LIVED_LOCK_MS);
  for (let start: Key | undefined = range.start; start !== undefined; ) {
    const region = await router.locate(start);
    const part = clipRange({ start, end: range.end }, region.range);
    try {
      // The locks of the transaction at `upTo` may come after those of a large transaction.
      const isDone = await scanAndResolveLocks(region, resolver, upTo, { within: part, push, isWanted });
      if (!isDone) await scanAndResolveLocks(region, resolver, upTo, { within: part, push, only: upTo, isWanted });
      // Prepared transactions can pile up, and pushing one in each call would delay a change feed for each of them.
      if (resolver.isPrepared(upTo) && lasting > upTo)
        await scanAndResolveLocks(region, resolver, lasting, { within: part, push });
    } catch (error) {
      if (!isRetryable(error)) throw error;
      router.onRequestFailed(region, error);
      break;
    }
    start = part.end === range.end ? undefined : part.end;
  }
  return push?.transactions ?? [];
}
