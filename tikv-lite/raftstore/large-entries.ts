/** Large Raft entries, which hold a single value of up to 68 MiB. */

import type { Entry } from '../../raft/index.ts';
import { MAX_ENTRY_BYTES } from './limits.ts';

export function hasLargeEntry(entries: readonly Entry[]): boolean {
  for (const { data } of entries) if (data.length > MAX_ENTRY_BYTES) return true;
  return false;
}
