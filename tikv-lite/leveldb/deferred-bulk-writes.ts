/**
 * Runs that follow each other closely are a statement that somebody waits for, and the log has made them durable. LevelDB gets them
 * when they stop coming: beside the statement it would take turns of the event loop and a core. A long burst is held back for its
 * beginning only.
 */

import type { Timers } from '../../base/index.ts';

/** A burst is over after a round without a run. */
const ROUND_MS = 30;
const MAX_HELD_ROUNDS = 16;
/** Less than what makes writers of many keys wait. */
const MAX_HELD_BYTES = 16 << 20;

export class DeferredBulkWrites {
  readonly #timers: Timers;
  readonly #released: () => void;
  #isUnderWay = false;
  /** A run has come in this round. */
  #goesOn = false;
  #heldRounds = 0;

  /** `released`: time has ended the hold. */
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

  /** Whether the pending writes are still to wait. */
  holds(pending: { readonly sizeBytes: number }): boolean {
    if (this.#heldRounds > 0 && pending.sizeBytes >= MAX_HELD_BYTES) this.release();
    return this.#heldRounds > 0;
  }

  /** For the rest of this burst: somebody waits for the disk. */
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
