/**
 * The plans that a helper has recently received. A repeated query gets the same objects, so whatever was derived from
 * them stays valid, and its plan is not deserialized again.
 */

import { LruCache } from '../../base/index.ts';
import { unpack } from './packing.ts';
import type { SerializableQuery } from './task.ts';

/** The limit of the plans' serialized size. They take several times as much heap. */
const MAX_CACHED_BYTES = 2 << 20;
const MAX_PLAN_BYTES = MAX_CACHED_BYTES / 8;

interface CachedQuery {
  readonly query: SerializableQuery;
  readonly bytes: number;
}

export class QueryCache {
  readonly #queries = new LruCache<string, CachedQuery>(MAX_CACHED_BYTES, { weigh: ({ bytes }) => bytes });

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
