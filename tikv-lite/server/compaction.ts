/** Compacts key ranges on all stores that hold them: the one in this process, or those of a cluster. */

import { DiskError, type Key, type KeyRange, MIN_KEY } from '../../base/index.ts';
import type { ClusterView } from '../client/cluster-view.ts';
import { type CompactionStep, compactKeys } from '../raftstore/compact-keys.ts';
import type { Store } from '../raftstore/store.ts';

/** Runs all steps. `checkInterrupted` is called before each, and stops them by throwing. */
export async function runCompaction(step: CompactionStep, checkInterrupted: () => void): Promise<void> {
  for (let cursor: Key | undefined = MIN_KEY; cursor !== undefined; cursor = await step(cursor)) checkInterrupted();
}

/** Returns `ClusterView.compact` for a server with one store. */
export function localCompaction({ engine, storeId }: Store): NonNullable<ClusterView['compact']> {
  return async (ranges: readonly KeyRange[], checkInterrupted) => {
    try {
      await runCompaction((cursor) => compactKeys(engine, ranges, cursor), checkInterrupted);
      return [];
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return [{ storeId, reason: error.message }];
    }
  };
}
