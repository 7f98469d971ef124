/** The store limit: token buckets that limit how many peers each store may gain, and may lose, per minute. */

import { MINUTE_MS, memoized, type StoreId } from '../../base/index.ts';
import { MIN_REGION_BYTES } from '../cluster/region-info.ts';
import type { ObservedCluster } from './cluster-view.ts';

/** The operator steps that are limited. */
type LimitKind = 'add-learner' | 'remove-peer';

interface TokenBucket {
  tokens: number;
  filledAtMs: number;
}

const LARGE_REGION_BYTES = 20 * MIN_REGION_BYTES;
const LARGE_REGION_MOVE_COST = 1000;
const SMALL_REGION_MOVE_COST = 200;
/** The minimum bucket capacity, in large regions. */
const MIN_BURST = 2;
const BURST_MS = 10_000;

export class StoreLimits {
  readonly #buckets = {
    'add-learner': new Map<StoreId, TokenBucket>(),
    'remove-peer': new Map<StoreId, TokenBucket>(),
  };

  /** Returns whether the bucket has any tokens left. */
  hasTokens(kind: LimitKind, storeId: StoreId, view: ObservedCluster): boolean {
    return this.#refilledBucket(kind, storeId, view).tokens > 0;
  }

  /**
   * Takes tokens. The bucket may go negative, so that a large region passes a small limit and the next one waits
   * longer.
   */
  charge(kind: LimitKind, storeId: StoreId, regionBytes: number, view: ObservedCluster): void {
    const cost = regionBytes >= LARGE_REGION_BYTES ? LARGE_REGION_MOVE_COST : SMALL_REGION_MOVE_COST;
    this.#refilledBucket(kind, storeId, view).tokens -= cost;
  }

  #refilledBucket(kind: LimitKind, storeId: StoreId, { config, nowMs }: ObservedCluster): TokenBucket {
    const perMs = (config.storeLimitPerMinute * LARGE_REGION_MOVE_COST) / MINUTE_MS;
    const capacity = Math.max(MIN_BURST * LARGE_REGION_MOVE_COST, perMs * BURST_MS);
    const buckets = this.#buckets[kind];
    const bucket = memoized(buckets, storeId, () => ({ tokens: capacity, filledAtMs: nowMs }));
    bucket.tokens = Math.min(capacity, bucket.tokens + Math.max(0, nowMs - bucket.filledAtMs) * perMs);
    bucket.filledAtMs = nowMs;
    return bucket;
  }
}
