/**
 * The GC worker of a store. It polls the cluster's safe point and cleans the regions that this store leads, slice by
 * slice. Deletions go through the Raft log, so that replicas stay identical. If leadership moves during a round, the
 * new leader cleans the region.
 */

import { type Logger, NO_TS, PeriodicTask, pause, type RegionId, type Timers, type Ts } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import { GcPass } from './gc-pass.ts';
import type { RegionHost } from './region-host.ts';
import type { RegionService } from './region-service.ts';

export interface GcWorkerOptions {
  readonly host: RegionHost;
  readonly pd: Pick<PdClient, 'getGcState'>;
  readonly timers: Timers;
  readonly logger?: Logger | undefined;
}

/** How often the safe point is polled (TiKV: 10 s). */
const POLL_INTERVAL_MS = 10_000;
/** The first attempt wakes a hibernated region, and a busy one needs a moment. */
const MAX_ATTEMPTS = 5;
const RETRY_PAUSE_MS = 200;

export class GcWorker {
  readonly #options: GcWorkerOptions;
  /** Safe points up to which regions led here are clean. */
  #lastSafePointByRegion = new Map<RegionId, Ts>();
  readonly #periodicTask: PeriodicTask;
  #pass: GcPass | undefined;
  #removedInEarlierPasses = 0;
  #safePoint = NO_TS;

  constructor(options: GcWorkerOptions) {
    this.#options = options;
    this.#periodicTask = new PeriodicTask({
      timers: options.timers,
      intervalMs: POLL_INTERVAL_MS,
      round: () => this.#runGcPass(),
      failed: (error) => options.logger?.warn({ error: String(error) }, 'garbage collection round failed; will retry'),
    });
    this.#periodicTask.start();
  }

  /** The last safe point received from PD, or NO_TS. */
  get safePoint(): Ts {
    return this.#safePoint;
  }

  /** The number of records removed since startup. */
  get removedRecords(): number {
    return this.#removedInEarlierPasses + (this.#pass?.removedRecords ?? 0);
  }

  /** A round in progress stops after its current slice. */
  close(): void {
    this.#periodicTask.close();
  }

  async #runGcPass(): Promise<void> {
    const { host, pd, timers } = this.#options;
    const { gcSafePoint } = await pd.getGcState();
    this.#safePoint = gcSafePoint;
    if (gcSafePoint === NO_TS) return;
    const pass = new GcPass(timers, gcSafePoint, () => this.#periodicTask.isClosed);
    this.#removedInEarlierPasses = this.removedRecords;
    this.#pass = pass;
    const before = this.#lastSafePointByRegion;
    this.#lastSafePointByRegion = new Map();
    for (const region of host.regions) {
      const done = before.get(region.regionId) ?? NO_TS;
      if (done >= gcSafePoint || (await this.#cleanWithRetries(region, pass))) {
        this.#lastSafePointByRegion.set(region.regionId, done > gcSafePoint ? done : gcSafePoint);
      }
      if (this.#periodicTask.isClosed) return;
    }
  }

  /** Returns false if the region has moved or keeps rejecting requests. */
  async #cleanWithRetries(region: RegionService, pass: GcPass): Promise<boolean> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS && !this.#periodicTask.isClosed; attempt++) {
      try {
        return await pass.clean(region);
      } catch (error) {
        if (!(error instanceof RegionError)) throw error;
      }
      await pause(this.#options.timers, RETRY_PAUSE_MS);
    }
    return false;
  }
}
