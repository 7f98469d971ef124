/**
 * The store's side of unsafe recovery. Orders from PD arrive in heartbeat responses, and the result is reported with
 * the next heartbeat. Orders run in the background, while heartbeats continue at a higher rate.
 */

import { reportIfBug } from '../../base/index.ts';
import type { RecoveryOrders, StoreReplicaInventory } from '../../pd/index.ts';

export interface RecoveryWorkerOptions {
  readonly carryOut: (orders: RecoveryOrders) => Promise<StoreReplicaInventory>;
  /** Called when a result is ready and should be sent immediately. */
  readonly done: () => void;
}

/** The number of ticks after an order at which a heartbeat is always sent, because further orders are expected. */
const FREQUENT_HEARTBEAT_TICKS = 60;

export class RecoveryWorker {
  readonly #options: RecoveryWorkerOptions;
  #isBusy = false;
  #replicaInventory: StoreReplicaInventory | undefined;
  #frequentHeartbeatTicksLeft = 0;

  constructor(options: RecoveryWorkerOptions) {
    this.#options = options;
  }

  /** The report that is attached to heartbeats until one is acknowledged. */
  get inventory(): StoreReplicaInventory | undefined {
    return this.#replicaInventory;
  }

  /** Returns whether an extra heartbeat is due at this tick. */
  tick(): boolean {
    if (this.#frequentHeartbeatTicksLeft === 0) return false;
    this.#frequentHeartbeatTicksLeft--;
    return true;
  }

  /** Handles the response to a heartbeat that carried `sent`. */
  answered(sent: StoreReplicaInventory | undefined, orders: RecoveryOrders | undefined): void {
    if (sent === this.#replicaInventory) this.#replicaInventory = undefined;
    if (orders === undefined || this.#isBusy) return;
    this.#frequentHeartbeatTicksLeft = FREQUENT_HEARTBEAT_TICKS;
    this.#isBusy = true;
    this.#options
      .carryOut(orders)
      .then((inventory) => {
        this.#replicaInventory = inventory;
      })
      .finally(() => {
        this.#isBusy = false;
        this.#options.done();
      })
      .catch(reportIfBug);
  }
}
