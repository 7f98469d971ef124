/**
 * Trims the Raft logs that are kept in memory. A lagging follower is sent entries from memory, and gets a snapshot if
 * it needs older ones. A leader keeps the entries that its slowest follower lacks. A follower keeps its most recent
 * entries, in case it becomes the leader.
 *
 * The total is limited to `MAX_CACHED_LOG_BYTES`, so a follower that is down cannot cause unbounded memory use. At a
 * checkpoint, each log on disk is truncated to the entries that are still in memory.
 */

import type { RawNode } from '../../raft/index.ts';
import { FOLLOWER_RETAINED_LOG_ENTRIES, MAX_CACHED_LOG_BYTES } from './limits.ts';
import type { RegionLog } from './log/region-log.ts';

/** The last index that no member will ask for, as far as raft knows. */
export function trimmableLogIndex(node: RawNode, log: RegionLog): number {
  if (!node.isLeader) return node.lastIndex - FOLLOWER_RETAINED_LOG_ENTRIES;
  let index = node.lastIndex;
  for (const [id, { match, state, pendingSnapshot }] of node.status().progress) {
    if (id === node.id) continue;
    const known = state === 'StateSnapshot' ? Math.max(match, pendingSnapshot) : match;
    const needsSnapshot = known > 0 && known < log.firstIndex - 1;
    if (!needsSnapshot) index = Math.min(index, known);
  }
  return index;
}

/** What trimming needs of a replica. */
export interface TrimmedReplica {
  readonly log: { readonly cachedBytes: number; release(which: 'unneeded' | 'applied'): void };
}

export function trimLogs(replicas: Iterable<TrimmedReplica>, quotaBytes = MAX_CACHED_LOG_BYTES): void {
  let total = 0;
  const holding: TrimmedReplica[] = [];
  for (const replica of replicas) {
    if (replica.log.cachedBytes === 0) continue;
    replica.log.release('unneeded');
    total += replica.log.cachedBytes;
    holding.push(replica);
  }
  if (total <= quotaBytes) return;
  holding.sort((a, b) => b.log.cachedBytes - a.log.cachedBytes);
  for (const replica of holding) {
    if (total <= quotaBytes) return;
    total -= replica.log.cachedBytes;
    replica.log.release('applied');
    total += replica.log.cachedBytes;
  }
}
