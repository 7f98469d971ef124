/**
 * Pessimistic locks that a transaction takes in batches before a statement requests them one by one. Such a lock counts
 * as held only once it is requested. The others are released when the batch ends, and also before the transaction waits
 * for any lock, so that they cannot be part of a deadlock.
 */

import type { Key, Ts } from '../../../base/index.ts';
import type { PessimisticLockAllRequest } from '../../mvcc/commands/pessimistic-lock-all.ts';
import type { ClientContext } from '../client-context.ts';
import { isRetryable, regionFailure, requestMayHaveExecuted } from '../failures.ts';
import { groupByRegion, inParallel, PARALLEL_REGIONS } from '../region-groups.ts';

/** Keys beyond this number are left to be locked one by one. */
const MAX_KEYS = 16_384;

export interface TentativeLock {
  /** The key has not changed since this timestamp. */
  readonly forUpdateTs: Ts;
  /** The committed value. */
  readonly value: Uint8Array | undefined;
}

export class TentativeLocks {
  readonly #context: ClientContext;
  /** The entry is undefined if it is unknown whether the lock was granted. */
  readonly #locks = new Map<Key, TentativeLock | undefined>();

  constructor(context: ClientContext) {
    this.#context = context;
  }

  get(key: Key): TentativeLock | undefined {
    return this.#locks.get(key);
  }

  /** Records the value of a key that was locked in the ordinary way, in case it is requested again. */
  remember(key: Key, lock: TentativeLock): void {
    if (this.#locks.size < MAX_KEYS) this.#locks.set(key, lock);
  }

  /** Returns the keys that may be locked. */
  keys(): readonly Key[] {
    return [...this.#locks.keys()];
  }

  /**
   * Locks keys that had `values` at the request's for_update_ts, without waiting. A region grants none of its keys if
   * one of them is locked or has changed. Returns whether all were granted.
   */
  async lock(request: PessimisticLockAllRequest, values: ReadonlyMap<Key, Uint8Array>): Promise<boolean> {
    if (this.#locks.size + request.keys.length > MAX_KEYS) return false;
    const { router } = this.#context;
    const { forUpdateTs } = request;
    let areLocked = true;
    await inParallel(await groupByRegion(router, request.keys), PARALLEL_REGIONS, async ([region, keys]) => {
      try {
        const { kind } = await region.pessimisticLockAll({ ...request, keys });
        if (kind === 'failed') areLocked = false;
        else for (const key of keys) this.#locks.set(key, { forUpdateTs, value: values.get(key) });
      } catch (error) {
        areLocked = false;
        if (!isRetryable(error) || requestMayHaveExecuted(error))
          for (const key of keys) this.#locks.set(key, undefined);
        if (!isRetryable(error)) throw regionFailure(error);
        router.onRequestFailed(region, error);
      }
    });
    return areLocked;
  }
}
