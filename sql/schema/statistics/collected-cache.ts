/** An LRU cache of collected statistics. */

import { LruCache } from '../../../base/index.ts';
import type { CollectedTable } from './collected-table.ts';

/** The limit for the keys in all cached distributions, which amounts to some tens of megabytes. */
const MAX_CACHED_VALUE_KEYS = 400_000;

/** Returns a cache by table identity. */
export function newStatisticsCache(): LruCache<number, CollectedTable> {
  return new LruCache(MAX_CACHED_VALUE_KEYS, { weigh: countValueKeys });
}

function countValueKeys({ columns }: CollectedTable): number {
  let keys = 1;
  for (const { distribution } of columns.values()) keys += distribution.frequent.length + distribution.bounds.length;
  return keys;
}
