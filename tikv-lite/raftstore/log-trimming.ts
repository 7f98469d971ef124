/**
 * Trims the in-memory Raft logs. A lagging member is served from memory, and gets a snapshot if it needs older entries.
 * A leader keeps what its slowest member lacks, and a follower keeps a tail in case it becomes leader. The total is
 * limited to `MAX_CACHED_LOG_BYTES`, so a member that is down costs bounded memory. On disk, a checkpoint truncates
 * every log to what is in memory.
 */

import type { RawNode } from '../../raft/index.ts';
import { FOLLOWER_TAIL_ENTRIES, MAX_CACHED_LOG_BYTES } from './limits.ts';
import type { RegionLog } from './log/region-log.ts';

/** The last index that no member will ask for, as far as raft knows. */
export function unneededIndex(node: RawNode, log: RegionLog): number {
  if (!node.isLeader) return node.lastIndex - FOLLOWER_TAIL_ENTRIES;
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
