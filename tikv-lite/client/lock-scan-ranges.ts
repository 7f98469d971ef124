/** Finds the regions that garbage collection must scan for locks. Each leading store is asked once which ones have none. */

import { type Key, type KeyRange, MIN_KEY, partitionPoint, type StoreId, type Ts } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import { isRetryable } from './failures.ts';
import type { RegionCache } from './region-cache.ts';
import type { RemoteRegion } from './remote-region.ts';

export async function* rangesToScanForLocks(
  router: RegionCache,
  safePoint: Ts,
  { asksStores }: { readonly asksStores: boolean },
): AsyncGenerator<KeyRange, void> {
  const asked = new Set<StoreId>();
  const free: KeyRange[] = [];
  for (let start: Key | undefined = MIN_KEY; start !== undefined;) {
    const known = rangeAt(free, start);
    if (known !== undefined) {
      start = known.end;
      continue;
    }
    const region: RemoteRegion = await router.locate(start);
    if (!asksStores || asked.has(region.leaderStoreId)) {
      const { end } = region.range;
      yield { start, end };
      start = end;
      continue;
    }
    asked.add(region.leaderStoreId);
    try {
      for (const range of await region.lockFreeRanges(safePoint)) free.push(range);
      free.sort((a, b) => (a.start < b.start ? -1 : 1));
    } catch (error) {
      // The store's regions are scanned instead.
      if (!isRetryable(error)) throw error;
    }
  }
}

function rangeAt(sorted: readonly KeyRange[], key: Key): KeyRange | undefined {
  const range = sorted[partitionPoint(0, sorted.length, (at) => sorted[at]!.start <= key) - 1];
  return range !== undefined && rangeContains(range, key) ? range : undefined;
}
