/**
 * Large Raft entries, which hold a single value of up to 68 MiB. Stores of earlier versions cannot write them to their
 * log, so a leader proposes one only when all stores of the cluster support them.
 */

import type { Entry } from '../../raft/index.ts';
import type { ProposalRejection } from './flow-control.ts';
import { MAX_ENTRY_BYTES, MAX_LARGE_ENTRY_BYTES, MIN_BUSY_BACKOFF_MS } from './limits.ts';

/** Returns whether all stores accept large entries, or undefined while that is being looked up. */
export type LargeEntrySupport = () => boolean | undefined;

export function hasLargeEntry(entries: readonly Entry[]): boolean {
  for (const { data } of entries) if (data.length > MAX_ENTRY_BYTES) return true;
  return false;
}

/** Returns the size limit of entries. If the support for large ones is not known yet, it starts the lookup and assumes it. */
export function expectedEntryLimit(ordinaryBytes: number, support: LargeEntrySupport | undefined): number {
  return support === undefined || support() === false ? ordinaryBytes : MAX_LARGE_ENTRY_BYTES;
}

/** Returns why an entry of this size cannot be proposed. Up to `ordinaryBytes`, every store accepts it. */
export function entrySizeRejection(
  entryBytes: number,
  ordinaryBytes: number,
  support: LargeEntrySupport | undefined,
): ProposalRejection | undefined {
  if (entryBytes <= ordinaryBytes) return undefined;
  const isSupported = support === undefined ? false : support();
  if (isSupported === undefined) {
    const message = 'checking whether all stores accept large raft entries';
    return { kind: 'server-is-busy', message, details: { backOffMs: MIN_BUSY_BACKOFF_MS } };
  }
  const limit = isSupported ? MAX_LARGE_ENTRY_BYTES : ordinaryBytes;
  if (entryBytes <= limit) return undefined;
  return { kind: 'raft-entry-too-large', message: `a proposal of ${entryBytes} bytes; the limit is ${limit}` };
}
