/**
 * Followers hear of what is committed with the next entries, which follow soon where much is written. Where nothing
 * follows they are told after a short while: one message per follower instead of one after each group of commits.
 */

import type { Timers } from '../../base/index.ts';

/** How long a commit index waits for entries to go with. */
const COMMIT_NEWS_MS = 4;

/** What is told of a replica. */
export interface Committer {
  /** Whether it leads a follower that could commit more if it were told. */
  readonly raft: { readonly hasUnsentCommit: boolean; announceCommit(): void };
}

export class CommitBroadcast<Peer extends Committer> {
  readonly #timers: Timers;
  readonly #wake: (peer: Peer) => void;
  #peers = new Set<Peer>();
  /** Those of them that have sent entries, and their news with them, since the timer was set. */
  #talking = new Set<Peer>();

  constructor(timers: Timers, wake: (peer: Peer) => void) {
    this.#timers = timers;
    this.#wake = wake;
  }

  /** A round of the replica has ended. */
  note(peer: Peer, hadEntries: boolean): void {
    if (hadEntries && this.#peers.has(peer)) this.#talking.add(peer);
    if (!peer.raft.hasUnsentCommit || this.#peers.has(peer)) return;
    this.#peers.add(peer);
    if (this.#peers.size === 1) this.#timers.after(COMMIT_NEWS_MS, () => this.#tell());
  }

  #tell(): void {
    const [peers, talking] = [this.#peers, this.#talking];
    this.#peers = new Set();
    this.#talking = new Set();
    for (const peer of peers) {
      if (talking.has(peer)) this.note(peer, false);
      else if (peer.raft.hasUnsentCommit) {
        peer.raft.announceCommit();
        this.#wake(peer);
      }
    }
  }
}
