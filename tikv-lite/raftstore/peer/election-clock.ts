/**
 * Raft's time as one replica counts it. It follows the real time since the leader was heard, so that stores on busy machines, whose
 * timers come late, agree about how long a leader was silent. Who would not be elected yet asks again soon, since another store may
 * have heard of the leader a moment longer.
 */

import { ASK_AGAIN_TICKS, LATE_LEADER_MS, MAX_TICKS_AT_ONCE, TICK_MS } from '../limits.ts';

/** Questions after which the time between them grows no longer. */
const MAX_DOUBLINGS = 4;

export class ElectionClock {
  readonly #randomBelow: (bound: number) => number;
  #heardAtMs: number;
  /** Counted since then. */
  #ticks = 0;
  #questions = 0;
  #ticksUntilQuestion = 0;

  constructor(nowMs: number, randomBelow: (bound: number) => number) {
    this.#heardAtMs = nowMs;
    this.#randomBelow = randomBelow;
  }

  heardLeader(nowMs: number): void {
    this.#heardAtMs = nowMs;
    this.#ticks = 0;
  }

  /**
   * How many ticks raft gets now. Who stood still for longer first reads what came meanwhile: the rest is forgotten.
   * `isStoreAlive`: something came from the leader's store a moment ago, so the leader is rather late than gone, and an election would
   * only make a busy store busier. The time counts later on if nothing comes any more.
   */
  dueTicks(nowMs: number, isStoreAlive: boolean): number {
    const silentMs = nowMs - this.#heardAtMs;
    if (isStoreAlive && silentMs < LATE_LEADER_MS) return 0;
    const ticks = Math.ceil(silentMs / TICK_MS);
    const due = Math.min(Math.max(0, ticks - this.#ticks), MAX_TICKS_AT_ONCE);
    this.#ticks = Math.max(ticks, this.#ticks);
    return due;
  }

  /** At every tick: whether somebody who asked for the others' consent to an election asks once more. */
  asksAgain(isAsking: boolean): boolean {
    if (!isAsking) {
      this.#questions = 0;
      this.#ticksUntilQuestion = 0;
      return false;
    }
    if (this.#ticksUntilQuestion === 0) {
      const longest = ASK_AGAIN_TICKS * 2 ** Math.min(++this.#questions, MAX_DOUBLINGS);
      this.#ticksUntilQuestion = ASK_AGAIN_TICKS + this.#randomBelow(longest);
    }
    return --this.#ticksUntilQuestion === 0;
  }
}
