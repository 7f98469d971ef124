/**
 * A store's side of a recovery: orders come with the answers to its heartbeats, and are answered with the next one. Orders take
 * their time, and heartbeats go on meanwhile, more often than usual.
 */

import type { Inventory, RecoveryOrders } from '../../pd/index.ts';

export interface RecoveryWorkerOptions {
  readonly carryOut: (orders: RecoveryOrders) => Promise<Inventory>;
  /** There is an answer, which should not wait. */
  readonly done: () => void;
}

/** Heartbeats that are sent at every tick after orders came: the next ones are on their way, or somebody thinks about them. */
const ALERT_TICKS = 60;

export class RecoveryWorker {
  readonly #options: RecoveryWorkerOptions;
  #isBusy = false;
  #inventory: Inventory | undefined;
  #alertTicks = 0;

  constructor(options: RecoveryWorkerOptions) {
    this.#options = options;
  }

  /** Goes with the next heartbeat, until one has arrived. */
  get inventory(): Inventory | undefined {
    return this.#inventory;
  }

  /** Whether a heartbeat is due at this tick, beside the usual ones. */
  tick(): boolean {
    if (this.#alertTicks === 0) return false;
    this.#alertTicks--;
    return true;
  }

  /** A heartbeat with `sent` was answered. */
  answered(sent: Inventory | undefined, orders: RecoveryOrders | undefined): void {
    if (sent === this.#inventory) this.#inventory = undefined;
    if (orders === undefined || this.#isBusy) return;
    this.#alertTicks = ALERT_TICKS;
    this.#isBusy = true;
    this.#options
      .carryOut(orders)
      .then((inventory) => {
        this.#inventory = inventory;
      })
      .finally(() => {
        this.#isBusy = false;
        this.#options.done();
      })
      .catch(() => undefined);
  }
}
