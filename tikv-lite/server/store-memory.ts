/** Connects a store to the memory budget of its process. */

import { MEGABYTE, type MemoryBudget } from '../../base/index.ts';
import type { Store } from '../raftstore/store.ts';
import type { StoreNodeOptions } from './store-node.ts';

/** Returns the sizes of the caches and buffers. A store whose data is in memory gets no range cache. */
export function storeMemoryOptions({
  plan,
}: MemoryBudget): Pick<StoreNodeOptions, 'cacheBytes' | 'blockCacheBytes' | 'writeBufferBytes' | 'recentBytes'> {
  return {
    cacheBytes: plan.rangeCacheMb * MEGABYTE,
    blockCacheBytes: plan.parts.blockCache * MEGABYTE,
    writeBufferBytes: plan.writeBufferMb * MEGABYTE,
    recentBytes: plan.recentChangesMb * MEGABYTE,
  };
}

/** Adds what the store's engine uses to the budget's report, unless its data is in memory. */
export function measureStoreMemory(budget: MemoryBudget, { engine }: Store): void {
  if (engine.memory === undefined) return;
  budget.trackUsage('range_cache', () => engine.memory?.rangeCacheBytes ?? 0);
  budget.trackUsage('block_cache', () => (engine.memory?.blockCacheBytes ?? 0) + (engine.memory?.indexBytes ?? 0));
  budget.trackUsage(
    'write_buffers',
    () => (engine.memory?.memtableBytes ?? 0) + (engine.memory?.nativeMemtableBytes ?? 0),
  );
}
