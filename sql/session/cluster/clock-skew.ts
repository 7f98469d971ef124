/**
 * Measures the skew between PD timestamps and cluster time. They diverge after a clock is set back, because
 * timestamps never decrease. A wall-clock time then no longer identifies which commits preceded it.
 */

import { physicalMsOf } from '../../../base/index.ts';
import { CLOCK_SLEW_FRACTION, MAX_SKEW_MS } from '../../../pd/index.ts';
import { type ClusterClock, type Storage, TransactionError } from '../../../tikv-lite/index.ts';

const MAX_STABLE_CLOCK_INTERVALS = 16;
const MAX_SAMPLE_LATENCY_MS = 2000;
const SAMPLE_ATTEMPTS = 3;
/** Two samples are kept whenever the skew has changed by this much, because PD's slew rate may change at any time. */
const KEPT_SAMPLE_STEP_MS = 2000;
const MAX_KEPT_SAMPLES = 4096;

/** The three clocks at one instant. */
export interface ClockSample {
  readonly monotonicMs: number;
  readonly wallMs: number;
  readonly timestampMs: number;
}

export function skewOf({ wallMs, timestampMs }: ClockSample): number {
  return timestampMs - wallMs;
}

export function isSkewed(sample: ClockSample): boolean {
  return Math.abs(skewOf(sample)) > MAX_SKEW_MS;
}

function hasClockJumped(before: ClockSample, after: ClockSample, clock: 'wallMs' | 'timestampMs'): boolean {
  const elapsedMs = after.monotonicMs - before.monotonicMs;
  return Math.abs(after[clock] - before[clock] - elapsedMs) > MAX_SKEW_MS + CLOCK_SLEW_FRACTION * elapsedMs;
}

interface JumpFreeInterval {
  /** The monotonic time of the last sample before the interval, or of the process start. */
  readonly afterMs: number;
  readonly first: ClockSample;
}

export class ClockSkew {
  readonly #clock: ClusterClock;
  readonly #storage: Pick<Storage, 'currentTs'>;
  #lastSample: ClockSample | undefined;
  /** No clock has jumped since the first of these samples, and the skew has stayed on the same side of the limit. */
  #stableSamples: ClockSample[] = [];
  /** How far cluster time was ahead of the machine's clock at the last sample. */
  #correctionMs = 0;
  readonly #startedMs: number;
  /** The intervals in which timestamps did not jump, oldest first. */
  readonly #intervals: JumpFreeInterval[] = [];

  constructor(clock: ClusterClock, storage: Pick<Storage, 'currentTs'>) {
    this.#clock = clock;
    this.#storage = storage;
    this.#startedMs = clock.monotonicMs();
  }

  /** How far timestamps were ahead of the machine's own clock at the last sample. */
  get skewMs(): number {
    return this.#lastSample === undefined ? 0 : skewOf(this.#lastSample) + this.#correctionMs;
  }

  /** How far timestamps were ahead of cluster time at the last sample, or 0 if that was within the normal range. */
  get largeSkewMs(): number {
    return this.#lastSample !== undefined && isSkewed(this.#lastSample) ? skewOf(this.#lastSample) : 0;
  }

  /** Whether the skew has shrunk faster than at PD's default slew rate since the last jump. */
  get isShrinkingFast(): boolean {
    const [first, last] = [this.#stableSamples[0], this.#lastSample];
    return first !== undefined && last !== undefined && hasClockJumped(first, last, 'timestampMs');
  }

  /** Estimates the physical time of a fresh timestamp, for measuring the lag of a CDC subscriber. */
  nowMs(): number {
    return this.#clock.nowMs() + this.largeSkewMs;
  }

  /** Throws TransactionError 'unavailable'. */
  async sample(): Promise<ClockSample> {
    for (let attempt = 0; attempt < SAMPLE_ATTEMPTS; attempt++) {
      const askedMs = this.#clock.monotonicMs();
      const timestampMs = physicalMsOf(await this.#storage.currentTs());
      const monotonicMs = this.#clock.monotonicMs();
      // A delayed response would look like skew.
      if (monotonicMs - askedMs <= MAX_SAMPLE_LATENCY_MS)
        return this.#recordSample({ monotonicMs, wallMs: this.#clock.nowMs(), timestampMs });
    }
    throw new TransactionError('unavailable', 'cannot measure clock skew: timestamp requests are too slow');
  }

  #recordSample(sample: ClockSample): ClockSample {
    const last = this.#lastSample;
    this.#lastSample = sample;
    this.#correctionMs = this.#clock.correctionMs();
    const timestampsLeapt = last === undefined || hasClockJumped(last, sample, 'timestampMs');
    if (timestampsLeapt) this.#intervals.push({ afterMs: last?.monotonicMs ?? this.#startedMs, first: sample });
    if (this.#intervals.length > MAX_STABLE_CLOCK_INTERVALS) this.#intervals.shift();
    if (timestampsLeapt || hasClockJumped(last, sample, 'wallMs') || isSkewed(last) !== isSkewed(sample)) {
      this.#stableSamples = [sample];
    } else if (Math.abs(skewOf(sample) - skewOf(this.#stableSamples.at(-1)!)) >= KEPT_SAMPLE_STEP_MS) {
      this.#stableSamples = [...new Set([...this.#stableSamples, last, sample])].slice(-MAX_KEPT_SAMPLES);
    }
    return sample;
  }

  /**
   * Returns the monotonic time from which timestamps were wrong, assuming the wall clock of `now` is correct. It goes
   * back by at most the size of the skew, so that months of slow drift do not invalidate that whole time.
   */
  skewStartMs(now: ClockSample): number {
    let onsetMs = now.monotonicMs;
    for (const { afterMs, first } of this.#intervals.toReversed()) {
      if (!isSkewed({ ...first, wallMs: now.wallMs - (now.monotonicMs - first.monotonicMs) })) break;
      onsetMs = afterMs;
    }
    return Math.max(onsetMs, now.monotonicMs - Math.abs(skewOf(now)));
  }

  /** Returns the physical time of timestamps when the wall clock showed `wallMs`, or undefined if that is not known. */
  timestampMsAt(wallMs: number): number | undefined {
    const at = this.#stableSamples.findLastIndex((sample) => sample.wallMs <= wallMs);
    const [from, to] = [this.#stableSamples[at], this.#stableSamples[at + 1] ?? this.#lastSample];
    if (from === undefined || to === undefined) return undefined;
    // At the end of a skew, timestamps stand still until the clock has caught up, so they do not tell those times apart.
    if (!isSkewed(to)) return from.timestampMs > wallMs ? undefined : wallMs;
    const share = wallMs >= to.wallMs ? 1 : (wallMs - from.wallMs) / (to.wallMs - from.wallMs);
    return Math.floor(wallMs + skewOf(from) + share * (skewOf(to) - skewOf(from)));
  }
}
