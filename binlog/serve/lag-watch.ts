/**
 * Notices that a binlog is behind the commits of its store, whatever the cause. A MySQL replica computes its lag from the
 * events that it has received, so it reports none for as long as it is connected to such a log.
 *
 * A probe takes a timestamp and waits for the log to reach it. Its age is counted in ticks, so that a pause of this
 * process does not count as lag.
 */

import { type Clock, physicalMsOf, reportIfBug, type TimerHandle, type Timers, type Ts } from '../../base/index.ts';

export interface LagWatchOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  currentTs(): Promise<Ts>;
  /** The log has every commit up to this timestamp. */
  reachedTs(): Ts;
  /** Resolves when the log has every commit up to `ts`. If `isUrgent`, the stores are asked for their progress. */
  reach(ts: Ts, isUrgent: boolean): Promise<void>;
}

const TICK_MS = 3000;
/** An idle store has reported its progress by itself after this many ticks. */
const URGENT_TICKS = 2;
const LIMIT_TICKS = 5;
/** A log is behind if it lacks a commit of this age. */
export const MAX_LAG_MS = LIMIT_TICKS * TICK_MS;

export class LagWatch {
  readonly #options: LagWatchOptions;
  readonly #listeners = new Set<() => void>();
  #timer: TimerHandle | undefined;
  /** The timestamp of the running probe. */
  #probedTs: Promise<Ts> | undefined;
  /** The ticks since the last probe that succeeded in time. */
  #ticks = 0;

  constructor(options: LagWatchOptions) {
    this.#options = options;
  }

  get isBehind(): boolean {
    return this.#ticks > LIMIT_TICKS;
  }

  /**
   * Watches the log until the returned function is called. `giveUp` is called on every tick on which the log is behind,
   * from `graceMs` after this call on.
   */
  watch(graceMs: number, giveUp: () => void): () => void {
    let waitedMs = 0;
    const listener = (): void => {
      waitedMs += TICK_MS;
      if (this.isBehind && waitedMs >= graceMs) giveUp();
    };
    this.#listeners.add(listener);
    this.#timer ??= this.#options.timers.after(TICK_MS, () => this.#tick());
    this.#probe();
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      this.#timer?.cancel();
      this.#timer = undefined;
    };
  }

  #tick(): void {
    this.#timer = this.#options.timers.after(TICK_MS, () => this.#tick());
    if (this.#ticks++ === URGENT_TICKS) this.#probedTs?.then((ts) => this.#options.reach(ts, true)).catch(reportIfBug);
    this.#probe();
    for (const listener of [...this.#listeners]) listener();
  }

  #probe(): void {
    if (this.#probedTs !== undefined) return;
    const { clock, currentTs, reachedTs, reach } = this.#options;
    const beganMs = clock.monotonicMs();
    this.#probedTs = currentTs();
    this.#probedTs
      .then((ts) => {
        // The log may have fallen behind while nobody watched it.
        if (physicalMsOf(ts) - physicalMsOf(reachedTs()) > MAX_LAG_MS)
          this.#ticks = Math.max(this.#ticks, LIMIT_TICKS - 1);
        return reach(ts, this.#ticks > URGENT_TICKS);
      })
      .then(
        () => {
          this.#probedTs = undefined;
          // A log that reaches each probe late is still behind.
          if (this.isBehind && clock.monotonicMs() - beganMs > MAX_LAG_MS) this.#probe();
          else this.#ticks = 0;
        },
        (error: unknown) => {
          this.#probedTs = undefined;
          reportIfBug(error);
        },
      );
  }
}
