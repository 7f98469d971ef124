/** The store limit: token buckets that limit how many peers each store may gain, and may lose, per minute. */

import type { StoreId } from '../../base/index.ts';
import { LARGE_REGION_MOVE_COST } from './operator.ts';

export type LimitKind = 'add' | 'remove';

interface TokenBucket {
  tokens: number;
  filledAtMs: number;
}

const MINUTE_MS = 60_000;
/** The minimum bucket capacity, in large regions. */
const MIN_BURST = 2;
const BURST_MS = 10_000;

export class StoreLimits {
  readonly #buckets: Readonly<Record<LimitKind, Map<StoreId, TokenBucket>>> = { add: new Map(), remove: new Map() };

  /** Returns whether the bucket has any tokens left. */
  admits(kind: LimitKind, storeId: StoreId, perMinute: number, nowMs: number): boolean {
    return this.#refilledBucket(kind, storeId, perMinute, nowMs).tokens > 0;
  }

  /**
   * Takes tokens. The bucket may go negative, so that a large region passes a small limit and the next one waits
   * longer.
   */
  charge(kind: LimitKind, storeId: StoreId, cost: number, perMinute: number, nowMs: number): void {
    this.#refilledBucket(kind, storeId, perMinute, nowMs).tokens -= cost;
  }

  #refilledBucket(kind: LimitKind, storeId: StoreId, perMinute: number, nowMs: number): TokenBucket {
    const perMs = (perMinute * LARGE_REGION_MOVE_COST) / MINUTE_MS;
    const capacity = Math.max(MIN_BURST * LARGE_REGION_MOVE_COST, perMs * BURST_MS);
    const buckets = this.#buckets[kind];
    let bucket = buckets.get(storeId);
    if (bucket === undefined) {
      bucket = { tokens: capacity, filledAtMs: nowMs };
      buckets.set(storeId, bucket);
    }
    bucket.tokens = Math.min(capacity, bucket.tokens + Math.max(0, nowMs - bucket.filledAtMs) * perMs);
    bucket.filledAtMs = nowMs;
    return bucket;
  }
}
