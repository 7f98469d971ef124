/** Tracks which stores have the same `zone` label as this process, by polling PD. */

import { PeriodicTask, type StoreId, type Timers } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';

const ZONE_LABEL = 'zone';
const REFRESH_INTERVAL_MS = 10_000;

export class SameZoneStores {
  readonly #pd: PdClient;
  readonly #zone: string;
  readonly #refreshTask: PeriodicTask;
  #sameZoneStoreIds: ReadonlySet<StoreId> = new Set();

  constructor(pd: PdClient, timers: Timers, zone: string) {
    this.#pd = pd;
    this.#zone = zone;
    // If PD does not respond, the previous set is kept.
    this.#refreshTask = new PeriodicTask({ timers, intervalMs: REFRESH_INTERVAL_MS, round: () => this.#refresh() });
    this.#refreshTask.startNow();
  }

  has(storeId: StoreId): boolean {
    return this.#sameZoneStoreIds.has(storeId);
  }

  close(): void {
    this.#refreshTask.close();
  }

  async #refresh(): Promise<void> {
    const stores = await this.#pd.getAllStores();
    const isHere = stores.filter(({ labels }) =>
      labels.some(({ key, value }) => key === ZONE_LABEL && value === this.#zone),
    );
    this.#sameZoneStoreIds = new Set(isHere.map(({ storeId }) => storeId));
  }
}
