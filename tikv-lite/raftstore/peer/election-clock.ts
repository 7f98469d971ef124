/**
 * The election timer of one replica. It derives Raft ticks from the time that has really passed since the last message
 * from the leader. Stores whose timers fire late therefore still agree on how long the leader has been silent. A failed
 * pre-vote is retried soon, because the other replicas may have received the leader's last message slightly later.
 */

import { MAX_CATCH_UP_TICKS, MAX_LEADER_SILENCE_MS, TICK_MS, VOTE_RETRY_TICKS } from '../limits.ts';

/** The number of pre-vote retries after which the backoff stops growing. */
const MAX_BACKOFF_DOUBLINGS = 4;

export class ElectionClock {
  readonly #randomBelow: (bound: number) => number;
  #heardAtMs: number;
  /** The ticks counted since then. */
  #ticks = 0;
  #voteRetries = 0;
  #ticksUntilRetry = 0;

  constructor(nowMs: number, randomBelow: (bound: number) => number) {
    this.#heardAtMs = nowMs;
    this.#randomBelow = randomBelow;
  }

  heardLeader(nowMs: number): void {
    this.#heardAtMs = nowMs;
    this.#ticks = 0;
  }

  /**
   * Returns the number of ticks that Raft gets now. After a long stall the excess is dropped, so that pending messages
   * are read first. With `isStoreAlive`, the leader's store was heard a moment ago: the leader is probably late rather
   * than dead, and an election would only add load. That time still counts later if the silence continues.
   */
  dueTicks(nowMs: number, isStoreAlive: boolean): number {
    const silentMs = nowMs - this.#heardAtMs;
    if (isStoreAlive && silentMs < MAX_LEADER_SILENCE_MS) return 0;
    const ticks = Math.ceil(silentMs / TICK_MS);
    const due = Math.min(Math.max(0, ticks - this.#ticks), MAX_CATCH_UP_TICKS);
    this.#ticks = Math.max(ticks, this.#ticks);
    return due;
  }

  /** Called at every tick. Returns whether a pre-candidate should repeat its pre-vote. */
  shouldRetryPreVote(isAsking: boolean): boolean {
    if (!isAsking) {
      this.#voteRetries = 0;
      this.#ticksUntilRetry = 0;
      return false;
    }
    if (this.#ticksUntilRetry === 0) {
      const longest = VOTE_RETRY_TICKS * 2 ** Math.min(++this.#voteRetries, MAX_BACKOFF_DOUBLINGS);
      this.#ticksUntilRetry = VOTE_RETRY_TICKS + this.#randomBelow(longest);
    }
    return --this.#ticksUntilRetry === 0;
  }
}
