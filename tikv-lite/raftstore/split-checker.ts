/**
 * The split checker, which requests splits of the regions that a store leads. A region that is too large in bytes or
 * keys is split into equal parts. Load-based splits are PD's decision: see `load-sampler.ts`.
 *
 * A region's size is checked again after a sixteenth of the split size has been written to it. Regions are checked one
 * at a time.
 */

import { type Key, type Logger, PeriodicTask, type RegionId, SECOND_MS, type Timers } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import type { FlowMeter } from './peer/region-report.ts';
import type { RegionKv } from './region-kv.ts';
import { estimateBytes, estimateKeys, findSplitKeys } from './split-keys.ts';

/** Gets ids from PD and performs a split. If it rejects, the checker tries again after more writes. */
export interface SplitRequests {
  requestSplit(region: Region, keys: readonly Key[]): Promise<unknown>;
  /** Called when the size of a region has become known, without which PD does not merge it. */
  measured?(regionId: RegionId): void;
}

export interface SplitLimits {
  /** The target size of a region. It is split at 1.5 times this size. TiKV's region-split-size. */
  readonly splitBytes: number;
  readonly splitKeys: number;
  /** False: regions are measured, and stay whole however large they are. */
  readonly splitsBySize: boolean;
  /** TiKV's split-region-check-tick-interval. */
  readonly secondsPerSizeCheck: number;
}

export const DEFAULT_SPLIT_LIMITS: SplitLimits = {
  splitBytes: 256 << 20,
  splitKeys: 2_560_000,
  splitsBySize: true,
  secondsPerSizeCheck: 10,
};

/** A replica as the checker sees it. */
export interface SplitCheckRegion extends RegionKv {
  readonly statistics: { readonly flow: FlowMeter };
}

export interface SplitCheckStore {
  readonly engine: KvEngine;
  readonly regions: Iterable<SplitCheckRegion>;
}

export interface SplitCheckerOptions {
  readonly timers: Timers;
  readonly limits?: Partial<SplitLimits>;
  readonly logger?: Logger | undefined;
}

/** The maximum number of new regions per split, in addition to the original. */
const MAX_NEW_REGIONS = 10;

export class SplitChecker {
  readonly #options: SplitCheckerOptions;
  readonly #limits: SplitLimits;
  #store: SplitCheckStore | undefined;
  #requests: SplitRequests | undefined;
  readonly #periodicCheck: PeriodicTask;
  #isChecking = false;
  /** The latest reads of the engine. */
  #runningMeasurement: Promise<unknown> | undefined;

  constructor(options: SplitCheckerOptions) {
    this.#options = options;
    this.#limits = { ...DEFAULT_SPLIT_LIMITS, ...options.limits };
    this.#periodicCheck = new PeriodicTask({
      timers: options.timers,
      intervalMs: this.#limits.secondsPerSizeCheck * SECOND_MS,
      round: () => void this.#checkSizes(),
    });
  }

  start(store: SplitCheckStore, requests: SplitRequests): void {
    this.#store = store;
    this.#requests = requests;
    this.#periodicCheck.start();
  }

  close(): void {
    this.#periodicCheck.close();
  }

  /** After `close`, resolves when the checker no longer reads the engine. It does not wait for a split. */
  async untilIdle(): Promise<void> {
    await Promise.allSettled([this.#runningMeasurement]);
  }

  /** Returns the middle key of a region for a split without given keys, or no key if the region is too small. */
  async findMiddle(region: { readonly region: Region }): Promise<readonly Key[]> {
    return this.#store === undefined ? [] : await findSplitKeys(this.#store.engine, region.region.range, 2);
  }

  async #checkSizes(): Promise<void> {
    const store = this.#store;
    if (store === undefined || this.#isChecking) return;
    this.#isChecking = true;
    try {
      const due: SplitCheckRegion[] = [];
      for (const region of store.regions) if (region.isLeader && this.#needsSizeCheck(region)) due.push(region);
      for (const region of due) {
        if (this.#periodicCheck.isClosed) return;
        const keys = await (this.#runningMeasurement = this.#measureAndFindSplitKeys(store.engine, region));
        if (keys.length > 0 && !this.#periodicCheck.isClosed) await this.#requestSplit(region, keys);
      }
    } catch (error) {
      this.#options.logger?.warn({ err: error }, 'failed to check region sizes; will retry');
    } finally {
      this.#isChecking = false;
    }
  }

  #needsSizeCheck({ statistics: { flow } }: SplitCheckRegion): boolean {
    return !flow.isMeasured || flow.uncheckedBytes >= this.#limits.splitBytes / 16;
  }

  /** Records the region's size, and returns the keys at which it should be split. */
  async #measureAndFindSplitKeys(engine: KvEngine, checked: SplitCheckRegion): Promise<readonly Key[]> {
    const { region } = checked;
    const { flow } = checked.statistics;
    const { splitBytes, splitKeys, splitsBySize } = this.#limits;
    const expected = flow.approximateBytes + flow.uncheckedBytes;
    let bytes = await estimateBytes(engine, region.range);
    if (splitsBySize && bytes < expected / 2 && expected > splitBytes) {
      await engine.flush({ keepsTransient: true });
      bytes = await estimateBytes(engine, region.range);
    }
    const keys = await estimateKeys(engine, region.range, bytes);
    // Deleted data counts towards the estimate until it is compacted, which must not keep an empty region from merging.
    if (keys === 0) bytes = 0;
    const wasMeasured = flow.isMeasured;
    flow.setMeasuredSize(bytes, keys);
    if (!wasMeasured) this.#requests?.measured?.(region.regionId);
    if (!splitsBySize || (bytes < splitBytes * 1.5 && keys < splitKeys * 1.5)) return [];
    const parts = Math.min(MAX_NEW_REGIONS + 1, Math.ceil(Math.max(bytes / splitBytes, keys / splitKeys)));
    return await findSplitKeys(engine, region.range, parts);
  }

  async #requestSplit(checked: RegionKv, keys: readonly Key[]): Promise<void> {
    const { region } = checked;
    const regionId: RegionId = region.regionId;
    try {
      await this.#requests?.requestSplit(region, keys);
      this.#options.logger?.info({ regionId, parts: keys.length + 1, reason: 'size' }, 'a region was split');
    } catch (error) {
      this.#options.logger?.info({ regionId, reason: 'size', err: error }, 'failed to split a region');
    }
  }
}
