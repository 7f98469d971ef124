/**
 * Large Raft entries, which hold a single value of up to 68 MiB. Stores of earlier versions cannot write them to their
 * log, so a leader proposes one only when all stores of the cluster support them.
 */

import type { Entry } from '../../raft/index.ts';
import { MAX_ENTRY_BYTES } from './limits.ts';

/** Returns whether all stores accept large entries, or undefined while that is being looked up. */
export type LargeEntrySupport = () => boolean | undefined;

export function hasLargeEntry(entries: readonly Entry[]): boolean {
  for (const { data } of entries) if (data.length > MAX_ENTRY_BYTES) return true;
  return false;
}
