/** Checks the regions that a store leads one at a time, spread evenly over the interval. */

import { type Env, reportIfBug, type TimerHandle } from '../../../base/index.ts';
import { MIN_CONSISTENCY_CHECK_PAUSE_MS } from '../limits.ts';
import type { RegionAdmin } from '../region-kv.ts';
import type { ConsistencyChecker } from './consistency-checker.ts';

export interface PeriodicChecksOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'random'>;
  readonly store: { readonly regions: readonly RegionAdmin[]; readonly consistency: ConsistencyChecker };
  /** The time in which every region is checked once. */
  readonly intervalMs: number;
}

/** The number of regions changes, so the pause between two checks is recomputed at this interval. */
const MAX_SLEEP_MS = 60_000;

export class PeriodicChecks {
  readonly #options: PeriodicChecksOptions;
  #timer: TimerHandle | undefined;
  #lastRegionId: number | undefined;
  #lastCheckMs: number;
  #isClosed = false;

  constructor(options: PeriodicChecksOptions) {
    this.#options = options;
    this.#lastCheckMs = options.env.clock.monotonicMs();
    this.#sleep(options.intervalMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #sleep(ms: number): void {
    if (this.#isClosed) return;
    const delayMs = Math.min(MAX_SLEEP_MS, Math.max(MIN_CONSISTENCY_CHECK_PAUSE_MS, ms));
    this.#timer = this.#options.env.timers.after(delayMs, () => void this.#checkNextRegion().catch(reportIfBug));
  }

  async #checkNextRegion(): Promise<void> {
    const { env, store, intervalMs } = this.#options;
    const led = store.regions.filter(({ isLeader, region }) => isLeader && region.peers.length > 1);
    const pauseMs = intervalMs / Math.max(1, led.length);
    const leftMs = this.#lastCheckMs + pauseMs - env.clock.monotonicMs();
    if (leftMs > 0 || led.length === 0) return this.#sleep(leftMs > 0 ? leftMs : pauseMs);
    const ids = led.map(({ regionId }) => regionId).sort((a, b) => a - b);
    // A random first region keeps a store that often restarts from checking the same ones every time.
    const after = this.#lastRegionId ?? ids[env.random.below(ids.length)]!;
    const regionId = ids.find((id) => id > after) ?? ids[0]!;
    this.#lastRegionId = regionId;
    this.#lastCheckMs = env.clock.monotonicMs();
    // A region that splits or loses its leader meanwhile is checked in the next pass.
    await store.consistency.check(regionId).catch(reportIfBug);
    this.#sleep(this.#lastCheckMs + pauseMs - env.clock.monotonicMs());
  }
}
