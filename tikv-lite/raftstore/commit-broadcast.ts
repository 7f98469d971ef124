/**
 * Delayed broadcast of the commit index. Followers normally learn it from the next append message, which follows soon
 * under load. If none follows, it is sent after a short delay, which costs one message per follower instead of one per
 * group commit.
 */

import type { Timers } from '../../base/index.ts';

/** How long a new commit index waits for an append message to carry it. */
const BROADCAST_DELAY_MS = 20;

/** The part of a replica that the broadcast uses. */
export interface BroadcastingPeer {
  /** `hasUnsentCommit` is true on a leader with a follower that does not know the latest commit index. */
  readonly raft: { readonly hasUnsentCommit: boolean; announceCommit(): void };
}

export class CommitBroadcast<Peer extends BroadcastingPeer> {
  readonly #timers: Timers;
  readonly #wake: (peer: Peer) => void;
  #peers = new Set<Peer>();
  /** The peers that have sent entries, and with them their commit index, since the timer was set. */
  #recentlyActive = new Set<Peer>();

  constructor(timers: Timers, wake: (peer: Peer) => void) {
    this.#timers = timers;
    this.#wake = wake;
  }

  /** Called after each round of a replica. */
  note(peer: Peer, hadEntries: boolean): void {
    if (hadEntries && this.#peers.has(peer)) this.#recentlyActive.add(peer);
    if (!peer.raft.hasUnsentCommit || this.#peers.has(peer)) return;
    this.#peers.add(peer);
    if (this.#peers.size === 1) this.#timers.after(BROADCAST_DELAY_MS, () => this.#broadcast());
  }

  #broadcast(): void {
    const [peers, talking] = [this.#peers, this.#recentlyActive];
    this.#peers = new Set();
    this.#recentlyActive = new Set();
    for (const peer of peers) {
      if (talking.has(peer)) this.note(peer, false);
      else if (peer.raft.hasUnsentCommit) {
        peer.raft.announceCommit();
        this.#wake(peer);
      }
    }
  }
}
