/** Maps keys to regions. A single process knows its own regions, while the router of a cluster asks PD. */

import { type Key, suppressUnhandled, type Timers, type ValueOrPromise } from '../../base/index.ts';
import type { RegionHost } from '../txn/region-host.ts';
import type { RegionService } from '../txn/region-service.ts';
import { BackOff } from './back-off.ts';
import type { ReadOptions } from './storage.ts';

export interface RegionRouter {
  /** Calls are expected to go over the network, so batching and prefetching pay off. On a node this changes over time. */
  readonly prefersBatches: boolean;
  /** The store is on another thread. Reads use its memory, but locks need messages. */
  readonly sharesMemory?: boolean;
  /** Some regions may be in this process and have `shortcuts`. */
  readonly hasShortcuts?: boolean;
  /**
   * Returns the region believed to hold `key`; a stale result causes a region error when it is called. Rejects with
   * TransactionError 'unavailable' if none is found. The promise may safely be left unawaited.
   */
  locate(key: Key): ValueOrPromise<RegionService>;
  /** Reports a failed call. The error may contain the new location of the region. */
  onRequestFailed(region: RegionService, error: unknown): void;
  /** Returns a router for the replica reads of one snapshot. Absent if all leaders are in this process. */
  replicaReadRouter?(reads: ReadOptions): RegionRouter;
}

/** Routes to the regions that this process leads. They cover the whole key space, except for brief moments. */
export function batchesLocks({ prefersBatches, sharesMemory }: RegionRouter): boolean {
  return prefersBatches || sharesMemory === true;
}

export class LocalRouter implements RegionRouter {
  readonly prefersBatches = false;
  readonly #host: RegionHost;
  readonly #timers: Timers;

  constructor(host: RegionHost, timers: Timers) {
    this.#host = host;
    this.#timers = timers;
  }

  get hasShortcuts(): boolean {
    return this.#host.hasFastPaths;
  }

  locate(key: Key): ValueOrPromise<RegionService> {
    return this.#host.regionAtOrBefore(key) ?? suppressUnhandled(this.#locateLater(key));
  }

  onRequestFailed(): void {}

  async #locateLater(key: Key): Promise<RegionService> {
    const backOff = new BackOff({ timers: this.#timers });
    for (;;) {
      await backOff.wait('region-miss', 'a region of this process');
      const region = this.#host.regionAtOrBefore(key);
      if (region !== undefined) return region;
    }
  }
}
