/**
 * The plans that a helper has recently received. A repeated query gets the same objects, so whatever was derived from
 * them stays valid, and its plan is not deserialized again.
 */

import { HeapLruCache, type Host } from '../../base/index.ts';
import { unpack } from './packing.ts';
import type { SerializableQuery } from './task.ts';

/** The limit of the plans' serialized size. With what is derived from them, they take about four times as much heap. */
const MAX_CACHED_BYTES = 2 << 20;
/** The same limit as a share of a small heap. */
const MAX_HEAP_SHARE = 1 / 128;
const MAX_PLAN_BYTES = MAX_CACHED_BYTES / 8;

interface CachedQuery {
  readonly query: SerializableQuery;
  readonly bytes: number;
}

export class QueryCache {
  readonly #queries: HeapLruCache<string, CachedQuery>;

  constructor({ heapLimitBytes }: Host) {
    const capacity = Math.min(MAX_CACHED_BYTES, heapLimitBytes * MAX_HEAP_SHARE);
    this.#queries = new HeapLruCache(capacity, { weigh: ({ bytes }) => bytes });
  }

  get(packed: Buffer): SerializableQuery {
    if (packed.length > MAX_PLAN_BYTES) return unpack(packed);
    const key = packed.toString('latin1');
    let cached = this.#queries.get(key);
    if (cached === undefined) {
      // Binary constants are views of their buffer, which must not be the whole frame.
      cached = { query: unpack(Buffer.from(packed)), bytes: packed.length };
      this.#queries.set(key, cached);
    }
    return cached.query;
  }
}
