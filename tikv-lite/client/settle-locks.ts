/**
 * Scans for and resolves the locks that dead transactions left behind and that no reader has encountered. Such locks
 * would keep the GC safe point and the resolved ts of change feeds from advancing.
 */

import { earlierTs, type Key, type KeyRange, NO_TS, type Ts } from '../../base/index.ts';
import { clipRange, rangeAfterPage } from '../kv/key-tree.ts';
import { LARGE_TRANSACTION_LOCKS, type LockInfo } from '../mvcc/lock.ts';
import type { PushedTransaction } from '../txn/pushed-transactions.ts';
import type { RegionService } from '../txn/region-service.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { isRetryable } from './failures.ts';
import { RESOLVE_BATCH_KEYS, RESOLVE_LOCK_LITE_THRESHOLD } from './lock-cleanup.ts';
import type { LockResolver } from './lock-resolver.ts';
import { forEachRangePart } from './range-batches.ts';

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
  /** The pessimistic locks of dead transactions are removed too. Those of live ones do not block the scan. */
  readonly withPessimistic?: boolean;
  /** The scan ends at a large transaction, whose locks are removed in the background if it has ended. */
  readonly stopsAtLarge?: boolean;
  readonly isWanted?: ShouldContinue | undefined;
}

type ResolveContext = Pick<ClientContext, 'router' | 'resolver' | 'oracle' | 'traits'>;

/**
 * Resolves the locks of ended transactions that started at or below `upTo`. Returns false if a live transaction blocks
 * the scan. With `push`, the min_commit_ts of live transactions is pushed above its timestamp where possible, and they
 * are recorded in it. `only` restricts the scan to one transaction.
 */
export async function scanAndResolveLocks(
  region: RegionService,
  resolver: LockResolver,
  upTo: Ts,
  selection: LockSelection = {},
): Promise<boolean> {
  const { push, only, passesPrepared = false, withPessimistic = false, stopsAtLarge = false, isWanted } = selection;
  /** The transactions whose other locks need no action, and those whose pessimistic locks need none. */
  const [passed, checked] = [new Set<Ts>(), new Set<Ts>()];
  /** The transactions whose locks were resolved in the whole region. */
  const cleared = new Set<Ts>();
  // The first lock often ends the scan, and a store may have to pass all locks of another transaction to find a second.
  let limit = stopsAtLarge ? 1 : LOCKS_PER_PAGE;
  for (
    let range: KeyRange | undefined = selection.within ?? region.range;
    range !== undefined;
    limit = LOCKS_PER_PAGE
  ) {
    const { end }: KeyRange = range;
    const locks: readonly LockInfo[] = await region.scanLocks(range, limit, upTo, only, !withPessimistic);
    range = rangeAfterPage(range, locks, limit);
    for (const lock of locks) {
      const { startTs, txnSize } = lock;
      if (passed.has(startTs) || (only !== undefined && startTs !== only)) continue;
      if (lock.kind === 'pessimistic') {
        if (withPessimistic && !checked.has(startTs)) await resolver.resolve(lock, NO_TS);
        checked.add(startTs);
        continue;
      }
      if (cleared.has(startTs)) return false;
      const stops = stopsAtLarge && txnSize > LARGE_TRANSACTION_LOCKS;
      const resolution = await resolver.resolve(lock, push?.above ?? NO_TS, stops ? 'none' : 'region');
      if (resolution === 'resolved') {
        if (stops) return false;
        if (txnSize < RESOLVE_LOCK_LITE_THRESHOLD) continue;
        // The rest of the page is read again, which also notices a split during the cleanup.
        cleared.add(startTs);
        range = { start: lock.key, end };
        break;
      }
      passed.add(startTs);
      const isPrepared = resolver.isPrepared(startTs);
      if (passesPrepared && isPrepared && (await resolver.resolve(lock, upTo)) === 'bypass') continue;
      if (resolution === 'wait' || push === undefined) return false;
      push.transactions.push({ startTs, minCommitTs: (push.above + 1n) as Ts });
      if (txnSize >= (isPrepared ? LARGE_TRANSACTION_LOCKS : RESOLVE_LOCK_LITE_THRESHOLD)) return false;
    }
    if (isWanted?.() === false) break;
  }
  return true;
}

/**
 * Runs `scanAndResolveLocks` on all regions of a range that are reachable now, and returns the transactions that were pushed.
 *
 * Nothing is pushed on TiKV, whose change feed ignores that. A push would also make a commit under way start again.
 */
export async function scanAndResolveLocksIn(
  { router, resolver, oracle, traits }: ResolveContext,
  range: KeyRange,
  upTo: Ts,
  isWanted?: ShouldContinue,
): Promise<readonly PushedTransaction[]> {
  const now = await oracle.getTs();
  const push: MinCommitTsPush | undefined = traits.feedFollowsPushes ? { above: now, transactions: [] } : undefined;
  const lasting = earlierTs(now, LONG_LIVED_LOCK_MS);
  for (let start: Key | undefined = range.start; start !== undefined;) {
    const region = await router.locate(start);
    const part = clipRange({ start, end: range.end }, region.range);
    const selection = { within: part, push, stopsAtLarge: true };
    try {
      // The locks of the transaction at `upTo` may come after those of a large transaction.
      const isDone = await scanAndResolveLocks(region, resolver, upTo, { ...selection, isWanted });
      if (!isDone) await scanAndResolveLocks(region, resolver, upTo, { ...selection, only: upTo, isWanted });
      // Prepared transactions can pile up, and pushing one in each call would delay a change feed for each of them.
      if (resolver.isPrepared(upTo) && lasting > upTo) await scanAndResolveLocks(region, resolver, lasting, selection);
    } catch (error) {
      if (!isRetryable(error)) throw error;
      router.onRequestFailed(region, error);
      break;
    }
    start = part.end === range.end ? undefined : part.end;
  }
  return push?.transactions ?? [];
}

/** Returns whether a transaction that started at or below `upTo` has a prewritten lock in the range. */
export async function hasPrewrittenLocks(context: ClientContext, range: KeyRange, upTo: Ts): Promise<boolean> {
  let isLocked = false;
  await forEachRangePart(context, range, newBackOff(context), async (region, part) => {
    for (let rest: KeyRange | undefined = part; rest !== undefined && !isLocked;) {
      const locks: readonly LockInfo[] = await region.scanLocks(rest, LOCKS_PER_PAGE, upTo);
      isLocked = locks.some(({ kind }) => kind !== 'pessimistic');
      rest = rangeAfterPage(rest, locks, LOCKS_PER_PAGE);
    }
  });
  return isLocked;
}
