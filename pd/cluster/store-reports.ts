/** Tracks the last heartbeat of each store and how long each store has been unreachable. */

import { memoized, type StoreId } from '../../base/index.ts';
import type { StoreHeartbeat } from '../protocol/messages.ts';

export interface StoreReport {
  /** Undefined until this PD instance receives a heartbeat from the store. */
  readonly heartbeat: StoreHeartbeat | undefined;
  /** The monotonic time of the last heartbeat. Before the first, it is the time when the store was first looked up. */
  readonly heardAtMs: number;
  /** The wall-clock time of the last heartbeat, or 0 if there was none. */
  readonly heardAtWallMs: number;
}

/** A running store reconnects within this time after its connection breaks. */
const RECONNECT_GRACE_MS = 2000;

export class StoreReports {
  readonly #reports = new Map<StoreId, StoreReport>();
  /** The time at which the connection broke, for each disconnected store. */
  readonly #disconnectedAtMs = new Map<StoreId, number>();

  recordHeartbeat(heartbeat: StoreHeartbeat, heardAtMs: number, heardAtWallMs: number): void {
    this.markConnected(heartbeat.storeId);
    this.#reports.set(heartbeat.storeId, { heartbeat, heardAtMs, heardAtWallMs });
  }

  /** Returns the report of a store. For a store without a heartbeat, it creates one that starts the timeout now. */
  getOrCreate(storeId: StoreId, nowMs: number): StoreReport {
    return memoized(this.#reports, storeId, () => ({ heartbeat: undefined, heardAtMs: nowMs, heardAtWallMs: 0 }));
  }

  markConnected(storeId: StoreId): void {
    this.#disconnectedAtMs.delete(storeId);
  }

  markDisconnected(storeId: StoreId, nowMs: number): void {
    this.#disconnectedAtMs.set(storeId, nowMs);
  }

  /** Returns whether the store's connection broke and the store has not reconnected in time. */
  isDisconnected(storeId: StoreId, nowMs: number): boolean {
    const brokenAtMs = this.#disconnectedAtMs.get(storeId);
    return brokenAtMs !== undefined && nowMs - brokenAtMs >= RECONNECT_GRACE_MS;
  }

  /**
   * Returns the stores that cannot reach PD according to other stores. A report counts for `validMs`, and only until PD
   * hears from the store itself.
   */
  storesUnableToReachPd(nowMs: number, validMs: number): ReadonlySet<StoreId> {
    const found = new Set<StoreId>();
    for (const { heartbeat, heardAtMs } of this.#reports.values()) {
      if (heartbeat?.storesWithoutPd === undefined || nowMs - heardAtMs >= validMs) continue;
      for (const storeId of heartbeat.storesWithoutPd) {
        if ((this.#reports.get(storeId)?.heardAtMs ?? heardAtMs) <= heardAtMs) found.add(storeId);
      }
    }
    return found;
  }
}
