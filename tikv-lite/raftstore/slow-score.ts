/**
 * The slow score of a store's disk, as in TiKV. It is reported to PD and ranges from 1 (healthy) to 100. After each
 * measuring interval, the score rises with the fraction of Raft log writes that were slow, but at most doubles. Without
 * slow writes, it falls from 100 to 1 in five minutes.
 */

/** A log write that takes longer is slow. TiKV's inspect-interval, as its time limit. */
export const SLOW_WRITE_MS = 500;
/** The share of slow writes at which the score doubles. */
const SCORE_DOUBLING_SLOW_RATIO = 0.1;
const RECOVERY_MS = 5 * 60_000;
const MIN_SLOW_SCORE = 1;
export const MAX_SLOW_SCORE = 100;

export class SlowScore {
  #value = MIN_SLOW_SCORE;
  #writes = 0;
  #slowWrites = 0;
  #roundBeganMs: number;

  constructor(nowMs: number) {
    this.#roundBeganMs = nowMs;
  }

  get value(): number {
    return this.#value;
  }

  /** A log write has ended. */
  note(ms: number): void {
    this.#writes++;
    if (ms >= SLOW_WRITE_MS) this.#slowWrites++;
  }

  /** Ends a round and returns the score. A write in progress counts if `currentMs` is already too long. */
  endRound(nowMs: number, currentMs: number): number {
    const isStuck = currentMs >= SLOW_WRITE_MS;
    const slow = this.#slowWrites + (isStuck ? 1 : 0);
    const writes = this.#writes + (isStuck ? 1 : 0);
    const passedMs = nowMs - this.#roundBeganMs;
    if (slow === 0) this.#value -= (passedMs * MAX_SLOW_SCORE) / RECOVERY_MS;
    else this.#value *= 1 + Math.min(1, slow / writes / SCORE_DOUBLING_SLOW_RATIO);
    this.#value = Math.min(MAX_SLOW_SCORE, Math.max(MIN_SLOW_SCORE, this.#value));
    this.#writes = 0;
    this.#slowWrites = 0;
    this.#roundBeganMs = nowMs;
    return this.#value;
  }
}
