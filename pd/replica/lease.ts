/**
 * The leader lease of PD's Raft group, during which the leader serves requests without contacting its followers.
 *
 * The lease counts from the time when the leader sent heartbeats that a majority later acknowledged. It expires before
 * any member of that majority may vote for another candidate. A leader transfer revokes the lease for the rest of the
 * term, because the target of the transfer may campaign at any time.
 */

import type { RawNode } from '../../raft/index.ts';
import { LEASE_MS } from './limits.ts';

/** The read index context holds the term, the round number and the send time. */
const CONTEXT_BYTES = 24;

export class Lease {
  readonly #node: RawNode;
  readonly #nowMs: () => number;
  readonly #isOnlyVoter: () => boolean;
  #untilMs = 0;
  #electedAtMs = 0;
  /** The term that `#untilMs` belongs to. */
  #term = 0;
  #rounds = 0;
  #transferTerm = 0;

  /** The only voter of a group (`isAlone`) needs no lease, because no other member can be elected. */
  constructor(node: RawNode, nowMs: () => number, isAlone: () => boolean) {
    this.#node = node;
    this.#nowMs = nowMs;
    this.#isOnlyVoter = isAlone;
  }

  get isHeld(): boolean {
    const { isLeader, term } = this.#node;
    return isLeader && (this.#isOnlyVoter() || (term === this.#term && this.#nowMs() < this.#untilMs));
  }

  /** Call this before Raft's tick, so that the heartbeats of that tick renew the lease. */
  tick(): void {
    if (this.#node.beatsNext && !this.#isOnlyVoter()) this.#node.readIndexWithHeartbeat(this.#newRound());
  }

  /** Call this when the node has become leader, before it sends its first messages. */
  elected(): void {
    this.#electedAtMs = this.#nowMs();
  }

  /**
   * Starts the lease. Call this when the first entry of the term is committed, which proves that a majority heard from
   * the leader after its election.
   */
  begin(): void {
    const { term } = this.#node;
    if (this.#isOnlyVoter() || term === this.#transferTerm) return;
    this.#untilMs = this.#electedAtMs + LEASE_MS;
    this.#term = term;
    this.#node.readIndex(this.#newRound());
  }

  /** Extends the lease after a majority has acknowledged a round of heartbeats. */
  confirmed(context: Uint8Array): void {
    if (context.byteLength !== CONTEXT_BYTES) return;
    const buffer = Buffer.from(context.buffer, context.byteOffset, context.byteLength);
    const term = buffer.readDoubleBE(0);
    if (term !== this.#node.term || term === this.#transferTerm) return;
    this.#untilMs = buffer.readDoubleBE(16) + LEASE_MS;
    this.#term = term;
  }

  handOver(): void {
    this.#transferTerm = this.#node.term;
    this.#untilMs = 0;
  }

  #newRound(): Uint8Array {
    const context = Buffer.alloc(CONTEXT_BYTES);
    context.writeDoubleBE(this.#node.term, 0);
    context.writeDoubleBE(++this.#rounds, 8);
    context.writeDoubleBE(this.#nowMs(), 16);
    return context;
  }
}
