/**
 * Delayed broadcast of the commit index. Followers normally learn it from the next append or heartbeat of their region, or
 * from a read index. It is sent separately only when the whole store has stopped writing, because a store that writes to
 * many regions in turn would otherwise send two more messages for each entry and follower.
 */

import type { Timers } from '../../base/index.ts';

/** How long a new commit index waits for an append message to carry it. */
const BROADCAST_DELAY_MS = 50;

/** The part of a replica that the broadcast uses. */
export interface BroadcastingPeer {
  /** `hasUnsentCommit` is true on a leader with a follower that does not know the latest commit index. */
  readonly raft: { readonly hasUnsentCommit: boolean; announceCommit(): void };
}

export class CommitBroadcast<Peer extends BroadcastingPeer> {
  readonly #timers: Timers;
  readonly #wake: (peer: Peer) => void;
  #peers = new Set<Peer>();
  /** Whether the store has written entries since the timer was set. */
  #isWriting = false;

  constructor(timers: Timers, wake: (peer: Peer) => void) {
    this.#timers = timers;
    this.#wake = wake;
  }

  /** Called after each round of a replica. */
  note(peer: Peer, hadEntries: boolean): void {
    this.#isWriting ||= hadEntries && this.#peers.size > 0;
    if (!peer.raft.hasUnsentCommit || this.#peers.has(peer)) return;
    this.#peers.add(peer);
    if (this.#peers.size === 1) this.#timers.after(BROADCAST_DELAY_MS, () => this.#broadcast());
  }

  #broadcast(): void {
    const [peers, isWriting] = [this.#peers, this.#isWriting];
    this.#peers = new Set();
    this.#isWriting = false;
    for (const peer of peers) {
      if (isWriting) this.note(peer, false);
      else if (peer.raft.hasUnsentCommit) {
        peer.raft.announceCommit();
        this.#wake(peer);
      }
    }
  }
}
