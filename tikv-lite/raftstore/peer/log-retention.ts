/** Decides which Raft log entries of one peer may be dropped from memory and truncated on disk. */

import type { EntryId, RawNode } from '../../../raft/index.ts';
import type { RegionLog } from '../log/region-log.ts';
import { trimmableLogIndex } from '../log-trimming.ts';
import { pendingMergeMinIndex } from '../merging.ts';
import type { PeerView } from './peer-view.ts';

export class LogRetention {
  readonly #replica: PeerView;
  readonly #node: RawNode;
  readonly #log: RegionLog;

  constructor(replica: PeerView, node: RawNode, log: RegionLog) {
    this.#replica = replica;
    this.#node = node;
    this.#log = log;
  }

  get cachedBytes(): number {
    return this.#log.cachedBytes;
  }

  get lastEntry(): EntryId {
    const { lastIndex: index } = this.#log;
    return { index, term: this.#log.termAt(index) ?? 0 };
  }

  /** Drops from memory the entries that no follower needs, or all that are applied. */
  release(which: 'unneeded' | 'applied'): void {
    const { appliedIndex, applier, proposals } = this.#replica;
    // Entries after this index may have to be sent with CommitMerge.
    const mergeFrom =
      applier.mergeState?.minIndex ?? proposals.stoppingFrom ?? pendingMergeMinIndex(this.#log, appliedIndex);
    // During a log write Raft's applied index lags behind the peer's, and Raft may still read the entries between them.
    const limit = Math.min(this.#node.applied, mergeFrom ?? appliedIndex);
    this.#log.evictUpTo(which === 'applied' ? limit : Math.min(limit, trimmableLogIndex(this.#node, this.#log)));
  }

  /** Returns the last index that is needed neither in memory nor for a replay from a checkpoint at `index`. */
  truncatableTo(index: number): number {
    return Math.min(index, this.#log.firstIndex - 1);
  }
}
