/**
 * The GC barrier (service safe point) that one process of a cluster holds in PD. PD advances the safe point only up to
 * the lowest barrier, so garbage collection started by other processes keeps the versions that this process is reading.
 *
 * Even while nothing is being read, the barrier stays at or below the current time minus the GC life time. A read that
 * begins between two renewals of the barrier is therefore already protected.
 */

import { PeriodicTask, reportIfBug, type Timers, type Ts, withTimeout } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';

/** A process that died, or cannot reach PD, holds garbage collection back for this many renewals. */
const RENEWALS_PER_TTL = 10;
const RELEASE_TIMEOUT_MS = 1000;

export interface ReaderGcBarrierOptions {
  readonly pd: PdClient;
  readonly timers: Timers;
  /** Unique in the cluster. */
  readonly name: string;
  readonly intervalMs: number;
  /** Returns the oldest timestamp that this process needs. */
  readonly needed: () => Promise<Ts>;
}

export class ReaderGcBarrier {
  readonly #options: ReaderGcBarrierOptions;
  readonly #renewals: PeriodicTask;
  #barrierTs: Ts | undefined;

  constructor(options: ReaderGcBarrierOptions) {
    const { timers, intervalMs } = options;
    this.#options = options;
    // After a failed renewal the previous barrier still holds.
    this.#renewals = new PeriodicTask({ timers, intervalMs, round: () => this.#renew() });
    this.#renewals.startNow();
  }

  async #renew(): Promise<void> {
    const { pd, name, intervalMs, needed } = this.#options;
    const wanted = await needed();
    // PD refuses a barrier below the safe point, as after the life time was raised.
    const { txnSafePoint } = await pd.getGcState();
    if (this.#renewals.isClosed) return;
    this.#barrierTs = wanted > txnSafePoint ? wanted : txnSafePoint;
    await pd.setGcBarrier(name, this.#barrierTs, Math.ceil((RENEWALS_PER_TTL * intervalMs) / 1000));
  }

  /** Releases the barrier. If PD does not respond, the barrier expires by itself. */
  async close(): Promise<void> {
    const { pd, timers, name } = this.#options;
    this.#renewals.close();
    if (this.#barrierTs === undefined) return;
    const released = pd.setGcBarrier(name, this.#barrierTs, 1).catch(reportIfBug);
    await withTimeout(timers, RELEASE_TIMEOUT_MS, released);
  }
}
