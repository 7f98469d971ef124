/**
 * Turns of the event loop for slices of long work, one slice each, in the order in which they were asked for.
 *
 * A small write needs several turns and two threads. On a machine that long work keeps busy it waits for each of them, and the
 * writes behind it catch up slowly: so slices pause while short work is late. They lose a bounded share of the time to that.
 */

import type { Clock, TimerHandle, Timers } from './env.ts';

/** Short work is late when none has ended for so long. */
const LATE_MS = 2;
/** Of the time that passes, and how much of it is saved up. */
const PAUSED_SHARE = 1 / 4;
const MOST_SAVED_MS = 150;
/** No timer is more exact. */
const SHORTEST_PAUSE_MS = 2;
/** In a row. */
const MOST_FREE_TURNS = 16;

export class OwnTurns {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Timers;
  readonly #line: (() => void)[] = [];
  #shortWorks = 0;
  /** When the first of them began, or one ended. */
  #progressAtMs = 0;
  #savedMs = MOST_SAVED_MS;
  #savedAtMs: number;
  #pause: TimerHandle | undefined;
  #isTurnFree = false;
  #freeTurns = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
    this.#savedAtMs = clock.monotonicMs();
  }

  readonly ownTurn = (callback: () => void): void => {
    if (this.#line.push(callback) === 1) this.#timers.nextTurn(this.#turn);
  };

  readonly beginShortWork = (): (() => void) => {
    if (this.#shortWorks++ === 0) this.#progressAtMs = this.#clock.monotonicMs();
    return this.#endShortWork;
  };

  readonly #endShortWork = (): void => {
    if (--this.#shortWorks > 0) this.#progressAtMs = this.#clock.monotonicMs();
    if (this.#pause !== undefined) this.#resume();
  };

  readonly freeTurn = (): void => {
    this.#isTurnFree = this.#freeTurns < MOST_FREE_TURNS;
  };

  readonly #turn = (): void => {
    if (this.#isTurnFree) {
      this.#isTurnFree = false;
      this.#freeTurns++;
      this.#timers.nextTurn(this.#turn);
      return;
    }
    const pauseMs = this.#shortWorks === 0 ? 0 : this.#allowedPauseMs();
    if (pauseMs >= SHORTEST_PAUSE_MS) {
      this.#pause = this.#timers.after(pauseMs, () => this.#resume());
      return;
    }
    this.#freeTurns = 0;
    const first = this.#line.shift();
    if (this.#line.length > 0) this.#timers.nextTurn(this.#turn);
    first?.();
  };

  #allowedPauseMs(): number {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#progressAtMs < LATE_MS) return 0;
    this.#savedMs = Math.min(MOST_SAVED_MS, this.#savedMs + PAUSED_SHARE * (nowMs - this.#savedAtMs));
    this.#savedAtMs = nowMs;
    return Math.floor(this.#savedMs);
  }

  #resume(): void {
    this.#pause?.cancel();
    this.#pause = undefined;
    this.#savedMs -= this.#clock.monotonicMs() - this.#savedAtMs;
    this.#timers.nextTurn(this.#turn);
  }
}
