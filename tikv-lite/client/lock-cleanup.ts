/**
 * Removes the locks of transactions that have ended. The other locks of the same transaction in the region are usually
 * removed too, because the caller would meet them next. Concurrent callers share that work.
 */

import { type Key, type KeyRange, maxOfTs, reportIfBug, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { rangeAfterPage, rangeContains } from '../kv/key-tree.ts';
import { LARGE_TRANSACTION_LOCKS, type LockInfo } from '../mvcc/lock.ts';
import type { RegionService } from '../txn/region-service.ts';
import { throwIfFailed } from './failures.ts';
import { dropLocks } from './locks/release-locks.ts';
import type { RegionRouter } from './region-router.ts';

/** The locks of a smaller transaction are resolved one by one, which saves the store a search of the region. */
export const RESOLVE_LOCK_LITE_THRESHOLD = 16;
export const RESOLVE_BATCH_KEYS = 256;
/** With this many cleanups under way, no more are started in the background. */
const MAX_BACKGROUND_CLEANUPS = 64;

/** The locks whose removal a caller waits for. The others in the region are removed in the background. */
export type AwaitedCleanup = 'none' | 'region' | readonly Key[];

/** Its methods throw the errors of regions and stores, and leave the retry to the caller. */
export class LockCleanup {
  readonly #router: RegionRouter;
  /** The cleanups under way, by kind of lock, transaction and region. */
  readonly #running = new Map<string, Promise<void>>();

  constructor(router: RegionRouter) {
    this.#router = router;
  }

  /** Commits the lock, or rolls it back with NO_TS. */
  async resolve(lock: LockInfo, commitTs: Ts, awaited: AwaitedCleanup): Promise<void> {
    if (lock.kind === 'pessimistic') return this.removePessimistic(lock);
    const { key, startTs, txnSize } = lock;
    const region = await this.#router.locate(key);
    const keys =
      typeof awaited === 'string'
        ? [key]
        : awaited.filter((other) => other === key || rangeContains(region.range, other));
    const send = async (keys: readonly Key[]): Promise<void> =>
      throwIfFailed(await this.call(region, () => region.resolveLock({ keys, startTs, commitTs })));
    if (txnSize < RESOLVE_LOCK_LITE_THRESHOLD) return send(keys);
    // A request without keys resolves all locks of the transaction in the region.
    const resolveAll = (): Promise<void> => this.#once(`written ${startTs} ${region.range.start}`, () => send([]));
    if (awaited === 'region' || (awaited !== 'none' && txnSize <= LARGE_TRANSACTION_LOCKS)) return resolveAll();
    if (this.#running.size < MAX_BACKGROUND_CLEANUPS) resolveAll().catch(reportIfBug);
    if (awaited !== 'none') await send(keys);
  }

  /** Removes a pessimistic lock whose primary lock is gone, and the others in the region that name the same primary. */
  async removePessimistic(lock: LockInfo): Promise<void> {
    const region = await this.#router.locate(lock.key);
    await this.call(region, () => dropLocks(region, lock.startTs, [lock.key]));
    const name = `pessimistic ${lock.startTs} ${region.range.start}`;
    await this.#once(name, () => this.call(region, () => removePessimisticLocks(region, lock))).catch(reportIfBug);
  }

  /** Runs a request, and updates the region cache if it fails. */
  async call<T>(region: RegionService, request: () => ValueOrPromise<T>): Promise<T> {
    try {
      return await request();
    } catch (error) {
      this.#router.onRequestFailed(region, error);
      throw error;
    }
  }

  #once(name: string, work: () => Promise<void>): Promise<void> {
    const running = this.#running.get(name) ?? work().finally(() => this.#running.delete(name));
    this.#running.set(name, running);
    return running;
  }
}

/**
 * A rollback without keys would take one request. But a live transaction may have released its first primary and chosen
 * another, and must keep the locks that name the new one.
 */
async function removePessimisticLocks(region: RegionService, { startTs, primary }: LockInfo): Promise<void> {
  for (let rest: KeyRange | undefined = region.range; rest !== undefined;) {
    const page: readonly LockInfo[] = await region.scanLocks(rest, RESOLVE_BATCH_KEYS, startTs, startTs);
    const locks = page.filter(
      (lock) => lock.kind === 'pessimistic' && lock.startTs === startTs && lock.primary === primary,
    );
    if (locks.length > 0) {
      const forUpdateTs = locks.map((lock) => lock.forUpdateTs).reduce(maxOfTs);
      await region.pessimisticRollback({ keys: locks.map(({ key }) => key), startTs, forUpdateTs });
    }
    rest = rangeAfterPage(rest, page, RESOLVE_BATCH_KEYS);
  }
}
