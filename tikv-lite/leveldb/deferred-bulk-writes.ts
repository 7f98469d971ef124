/**
 * Defers LevelDB writes during a bulk insert. Consecutive sorted batches belong to one running statement and are
 * already durable in the Raft log, so they are written when the burst ends instead of competing with the statement for
 * CPU. The delay is at most 480 ms or 16 MB.
 */

import type { Timers } from '../../base/index.ts';

/** A burst ends after a round without a batch. */
const ROUND_MS = 30;
const MAX_HELD_ROUNDS = 16;
/** Below the backpressure threshold for bulk writers. */
const MAX_HELD_BYTES = 16 << 20;

export class DeferredBulkWrites {
  readonly #timers: Timers;
  readonly #released: () => void;
  #isUnderWay = false;
  /** A batch has arrived in this round. */
  #goesOn = false;
  #heldRounds = 0;

  /** `released` is called when the timer ends the delay. */
  constructor(timers: Timers, released: () => void) {
    this.#timers = timers;
    this.#released = released;
  }

  noteRun(): void {
    this.#goesOn = this.#isUnderWay;
    if (this.#isUnderWay) return;
    this.#isUnderWay = true;
    this.#heldRounds = MAX_HELD_ROUNDS;
    this.#nextRound();
  }

  /** Returns whether the pending writes should still be deferred. */
  holds(pending: { readonly sizeBytes: number }): boolean {
    if (this.#heldRounds > 0 && pending.sizeBytes >= MAX_HELD_BYTES) this.release();
    return this.#heldRounds > 0;
  }

  /** Stops deferring for the rest of this burst. */
  release(): void {
    this.#heldRounds = 0;
  }

  #nextRound(): void {
    this.#timers.after(ROUND_MS, () => {
      const wasHeld = this.#heldRounds > 0;
      this.#heldRounds = this.#goesOn && wasHeld ? this.#heldRounds - 1 : 0;
      this.#isUnderWay = this.#goesOn;
      if (this.#goesOn) this.#nextRound();
      this.#goesOn = false;
      if (wasHeld && this.#heldRounds === 0) this.#released();
    });
  }
}
