/** An LRU cache of collected statistics. */

import { LruCache } from '../../../base/index.ts';
import type { CollectedTable } from './collected-table.ts';

/** The limit for the keys in all cached distributions, which amounts to some tens of megabytes. */
const MAX_KEYS = 400_000;

/** Returns a cache by table identity. */
export function newCollectedCache(): LruCache<number, CollectedTable> {
  return new LruCache(MAX_KEYS, { weigh: keysOf });
}

function keysOf({ columns }: CollectedTable): number {
  let keys = 1;
  for (const { distribution } of columns.values()) keys += distribution.frequent.length + distribution.bounds.length;
  return keys;
}
