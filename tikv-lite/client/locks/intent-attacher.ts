/** Chooses the write intents to attach to a lock request for a remote store. See README.md. */

import { isPromise, type Key } from '../../../base/index.ts';
import type { AttachedIntents } from '../../mvcc/range-lock.ts';
import { MAX_ATTACHED_INTENTS } from '../../txn/attached-intents.ts';
import type { OwnStore } from '../../txn/kv-service.ts';
import type { RegionService } from '../../txn/region-service.ts';
import type { RegionRouter } from '../region-router.ts';
import type { LockOptions } from '../storage.ts';

/** Sending a larger row for comparison would cost more than the request that it saves. */
const MAX_EXPECTED_VALUE_BYTES = 4096;

/** Without `storeId`, this thread reads the store directly, but its lock requests are messages all the same. */
type NearbyStore = Partial<Pick<OwnStore, 'storeId' | 'peek'>>;

export class IntentAttacher {
  readonly #router: RegionRouter;
  readonly #own: NearbyStore | undefined;

  constructor(router: RegionRouter, own: NearbyStore | undefined) {
    this.#router = router;
    this.#own = own;
  }

  /** Guesses the value that locking `key` will return, and returns the intents that follow from it, in any order. */
  predict(target: RegionService, key: Key, { intentsFor, shouldNotExist }: LockOptions): AttachedIntents | undefined {
    if (intentsFor === undefined || target.leaderStoreId === this.#own?.storeId) return undefined;
    if (shouldNotExist === true) return { keys: intentsFor(key, undefined) };
    const expectedValue = this.#own?.peek?.(key);
    if (expectedValue === undefined || expectedValue.length > MAX_EXPECTED_VALUE_BYTES) return undefined;
    return { keys: intentsFor(key, expectedValue), expectedValue };
  }

  /** Returns the regions of the leading keys that the store of `target` leads, one for each key. */
  regionsOnSameStore(target: RegionService, keys: readonly Key[]): readonly RegionService[] {
    const regions: RegionService[] = [];
    if (target.leaderStoreId === this.#own?.storeId || keys.length > MAX_ATTACHED_INTENTS) return regions;
    for (const key of keys) {
      const region = this.#router.locate(key);
      if (isPromise(region) || region.leaderStoreId !== target.leaderStoreId) break;
      regions.push(region);
    }
    return regions;
  }
}
