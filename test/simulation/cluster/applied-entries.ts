/**
 * Checks that all replicas apply the same entry at each index. The entries are read from a replica's log, except while
 * it installs a snapshot. Its applied index then jumps to the snapshot's last entry, while the log may still hold old
 * entries that were never committed.
 */

import type { PeerId, RegionId, StoreId } from '../../../base/index.ts';
import type { Peer } from '../../../tikv-lite/raftstore/peer/peer.ts';
import { check } from '../support/outcome.ts';

/** What is known of one region. */
export interface AppliedHistory {
  /** The term of every entry that some replica applied. */
  readonly terms: (number | undefined)[];
  /** The least term of a replica that was seen to have applied it: it was committed in this term or before. */
  readonly committedIn: (number | undefined)[];
}

export class AppliedEntries {
  readonly #regions = new Map<RegionId, AppliedHistory>();
  /** The applied index up to which each replica was looked at. */
  readonly #seen = new Map<PeerId, number>();

  of(regionId: RegionId): AppliedHistory {
    let history = this.#regions.get(regionId);
    if (history === undefined) this.#regions.set(regionId, (history = { terms: [], committedIn: [] }));
    return history;
  }

  /** `termAt` asks the replica's log. Throws CheckFailed when another entry was seen before. */
  look(storeId: StoreId, peer: Peer, termAt: (index: number) => number | undefined): void {
    const { regionId, appliedIndex, peerId } = peer;
    const seen = this.#seen.get(peerId) ?? 0;
    if (appliedIndex === seen) return;
    const { terms, committedIn } = this.of(regionId);
    const first = peer.isInstalling ? appliedIndex : Math.min(seen + 1, appliedIndex);
    for (let at = appliedIndex; at >= first; at--) {
      const term = peer.isInstalling ? peer.checkpoint.term : termAt(at);
      if (term === undefined) break;
      const known = terms[at];
      check(
        known === undefined || known === term,
        () => `region ${regionId}: store ${storeId} applied entry ${at} of term ${term}, another one of ${known}`,
      );
      terms[at] = term;
      committedIn[at] = Math.min(committedIn[at] ?? peer.term, peer.term);
    }
    this.#seen.set(peerId, appliedIndex);
  }
}
