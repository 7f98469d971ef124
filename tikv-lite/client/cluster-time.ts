/**
 * Cluster time: the time that PD has last reported, advanced by the monotonic clock. Whatever deletes, expires,
 * schedules or locks goes by it, because the wall clock of one machine may be wrong.
 */

import { type Clock, NO_TS, physicalMsOf, type Ts, type ValueOrPromise } from '../../base/index.ts';

/** A wall clock that is wrong by more than this is corrected, until its error is half as large. */
const MAX_CLOCK_ERROR_MS = 2000;
/** A correction is kept while it is this accurate, so that the latency of PD does not move the time back and forth. */
const MAX_CORRECTION_ERROR_MS = 100;

export class ClusterTime {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #latestTs = NO_TS;
  #majorityMs: number | undefined;
  #askedMs = 0;
  #receivedMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  get isKnown(): boolean {
    return this.#latestTs !== NO_TS;
  }

  /** Records a timestamp and the majority's time, which were requested at the monotonic time `askedMs`. Returns `ts`. */
  observe(ts: Ts, majorityMs: number | undefined, askedMs: number): Ts {
    this.#latestTs = ts;
    this.#majorityMs = majorityMs;
    this.#askedMs = askedMs;
    this.#receivedMs = this.#clock.monotonicMs();
    return ts;
  }

  /** Estimates the physical time of a new timestamp, by which locks expire. Returns 0 before the first timestamp. */
  physicalMs(): number {
    return this.isKnown ? physicalMsOf(this.#latestTs) + Math.floor(this.#clock.monotonicMs() - this.#receivedMs) : 0;
  }

  /** Returns what must be added to a wall clock that shows `wallMs`. `formerMs` is its correction so far. */
  correctionMs(wallMs: number, formerMs: number): number {
    const pdMs = this.#majorityMs ?? physicalMsOf(this.#latestTs);
    const leastMs = Math.floor(pdMs + this.#clock.monotonicMs() - this.#receivedMs - wallMs);
    const mostMs = leastMs + this.#receivedMs - this.#askedMs;
    // Timestamps stay ahead after PD's clock was corrected, so only a majority can show that a clock is behind.
    const errorMs = Math.max(-mostMs, this.#majorityMs === undefined ? 0 : leastMs);
    if (formerMs === 0) return errorMs > MAX_CLOCK_ERROR_MS ? leastMs : 0;
    if (Math.max(leastMs - formerMs, formerMs - mostMs) <= MAX_CORRECTION_ERROR_MS) return formerMs;
    return errorMs > MAX_CLOCK_ERROR_MS / 2 ? leastMs : 0;
  }
}

/** A clock that shows cluster time. While the machine's wall clock is right, it shows exactly that. */
export interface ClusterClock extends Clock {
  /** Returns how far this clock is ahead of the machine's. */
  correctionMs(): number;
}

export interface ClusterTimeSource {
  readonly time?: ClusterTime | undefined;
  currentTs(): ValueOrPromise<Ts>;
}

/** Without a source, the process is a single server, whose own clock is the cluster's. Throws TransactionError. */
export async function openClusterClock(machine: Clock, source?: ClusterTimeSource): Promise<ClusterClock> {
  const time = source?.time;
  if (time?.isKnown === false) await source?.currentTs();
  let correctionMs = 0;
  const correctionAt = (wallMs: number): number => (correctionMs = time?.correctionMs(wallMs, correctionMs) ?? 0);
  return {
    ...machine,
    monotonicMs: () => machine.monotonicMs(),
    correctionMs: () => correctionAt(machine.nowMs()),
    nowMs() {
      const wallMs = machine.nowMs();
      return wallMs + correctionAt(wallMs);
    },
    nowMicros() {
      const wallMicros = machine.nowMicros();
      return wallMicros + 1000 * correctionAt(wallMicros / 1000);
    },
  };
}
