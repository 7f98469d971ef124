/**
 * Makes a locking read on TiKV wait for the transactions that are writing in its ranges, as a range lock does on Shoal's
 * stores. It finds their locks with ScanLock, and waits for each holder in TiKV's own queue, which detects deadlocks.
 *
 * The search is best effort and has a bounded cost. A writer that it misses is caught by the validation at commit.
 */

import { type Key, type KeyRange, MAX_TS, nextKey, reportIfBug, type Ts } from '../../../base/index.ts';
import { clipRange, endOf, rangeContains } from '../../kv/key-tree.ts';
import type { LockInfo } from '../../mvcc/lock.ts';
import type { RangeLock } from '../../mvcc/range-lock.ts';
import { RegionError } from '../../raftstore/region-kv.ts';
import { type ClientContext, newBackOff } from '../client-context.ts';
import { backOffAfterError, isRetryable, keyFailure, regionFailure } from '../failures.ts';
import type { LockWaiter, WaitLimit } from '../locks/lock-waiter.ts';
import { isOrderRecord } from '../order-records.ts';
import { isSharedLock, probeRequest } from './lock-probe.ts';

const LOCKS_PER_PAGE = 256;
/** The search ends after this many full pages. */
const MAX_LOCK_SCAN_PAGES = 4;
/** TiKV refuses ScanLock while a one-phase commit is under way in the range, which in a busy range may be always. */
const MAX_SCAN_LOCK_REJECTIONS = 3;

interface LockPage {
  readonly locks: readonly LockInfo[];
  /** The leading part of the requested range that was searched. */
  readonly range: KeyRange;
}

interface BlockingWriter {
  readonly lock: LockInfo;
  readonly mode: RangeLock['mode'];
}

export class RangeWaits {
  readonly #context: ClientContext;
  readonly #startTs: Ts;
  readonly #waiter: LockWaiter;
  #prefetched: { readonly readTs: Ts; readonly page: Promise<LockPage | undefined> } | undefined;

  constructor(context: ClientContext, startTs: Ts, waiter: LockWaiter) {
    this.#context = context;
    this.#startTs = startTs;
    this.#waiter = waiter;
  }

  /** Starts the search for the next call of `waitForWriters`, so that it overlaps the read of the range. */
  prefetch(range: KeyRange, readTs: Ts): void {
    this.#prefetched = { readTs, page: this.#scanLocks(range).catch(reportIfBug) };
  }

  /** Returns whether there was a writer. The ranges are disjoint and in key order. Throws like `LockWaiter.request`. */
  async waitForWriters(wanted: readonly RangeLock[], readTs: Ts, waitLimit: WaitLimit): Promise<boolean> {
    const writers = await this.#waiter.waitInterruptibly(this.#findWriters(wanted, readTs));
    for (const writer of writers) await this.#waitFor(writer, readTs, waitLimit);
    return writers.length > 0;
  }

  /** Returns one lock of each other transaction. */
  async #findWriters(wanted: readonly RangeLock[], readTs: Ts): Promise<readonly BlockingWriter[]> {
    const prefetched = this.#prefetched?.readTs === readTs ? this.#prefetched.page : undefined;
    this.#prefetched = undefined;
    const writers = new Map<Ts, BlockingWriter>();
    let known = await prefetched;
    let start = wanted[0]?.range.start;
    for (let at = 0, fullPages = 0; start !== undefined && fullPages < MAX_LOCK_SCAN_PAGES; known = undefined) {
      const page =
        known && rangeContains(known.range, start)
          ? known
          : await this.#scanLocks({ start, end: wanted.at(-1)?.range.end });
      if (page === undefined) break;
      if (page.locks.length >= LOCKS_PER_PAGE) fullPages++;
      const skipTo = (key: Key): RangeLock | undefined => {
        while (at < wanted.length && endOf(wanted[at]!.range) <= key) at++;
        return wanted[at];
      };
      for (const lock of page.locks) {
        const around = skipTo(lock.key);
        if (around !== undefined && lock.key >= around.range.start && this.#isWriter(lock, readTs))
          writers.set(lock.startTs, { lock, mode: around.mode });
      }
      const end = endOf(page.range);
      const next = skipTo(end)?.range.start;
      start = next !== undefined && next < end ? end : next;
    }
    return [...writers.values()];
  }

  #isWriter(lock: LockInfo, readTs: Ts): boolean {
    if (this.#context.resolver.hasEndedBy(lock.startTs, readTs)) return false;
    return lock.startTs !== this.#startTs && !isSharedLock(lock) && !isOrderRecord(lock.key);
  }

  /** Returns undefined if the store keeps refusing the request as busy. */
  async #scanLocks(range: KeyRange): Promise<LockPage | undefined> {
    const { router } = this.#context;
    const backOff = newBackOff(this.#context);
    for (let refusals = 0; refusals < MAX_SCAN_LOCK_REJECTIONS;) {
      const region = await router.locate(range.start);
      const part = clipRange(range, region.range);
      try {
        const locks = await region.scanLocks(part, LOCKS_PER_PAGE, MAX_TS);
        const last = locks[LOCKS_PER_PAGE - 1];
        return { locks, range: last === undefined ? part : { start: part.start, end: nextKey(last.key) } };
      } catch (error) {
        if (!isRetryable(error)) throw regionFailure(error);
        router.onRequestFailed(region, error);
        if (error instanceof RegionError && error.kind === 'server-is-busy') refusals++;
        else await backOffAfterError(error, backOff);
      }
    }
    return undefined;
  }

  /** Waits for this holder only. A probe never gets the lock, so it could wait forever for a key that is in demand. */
  async #waitFor({ lock, mode }: BlockingWriter, readTs: Ts, waitLimit: WaitLimit): Promise<void> {
    const { key } = lock;
    await this.#waiter.request({
      key,
      waitLimit,
      modeAt: () => mode,
      send: async (region, waitMs) => {
        const reply = await region.pessimisticLock(probeRequest(key, this.#startTs, readTs), waitMs);
        const error = reply.kind === 'failed' ? reply.error : undefined;
        if (error?.kind === 'deadlock') throw keyFailure(error);
        return error?.kind === 'key-is-locked' && error.lock.startTs === lock.startTs ? reply : { kind: 'locked' };
      },
    });
  }
}
