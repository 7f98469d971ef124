/**
 * The store's side of unsafe recovery. Orders from PD arrive in heartbeat responses, and the result is reported with
 * the next heartbeat. Orders run in the background, while heartbeats continue at a higher rate.
 */

import { reportIfBug } from '../../base/index.ts';
import type { Inventory, RecoveryOrders } from '../../pd/index.ts';

export interface RecoveryWorkerOptions {
  readonly carryOut: (orders: RecoveryOrders) => Promise<Inventory>;
  /** Called when a result is ready and should be sent immediately. */
  readonly done: () => void;
}

/** The number of ticks after an order at which a heartbeat is always sent, because further orders are expected. */
const FAST_REPORT_TICKS = 60;

export class RecoveryWorker {
  readonly #options: RecoveryWorkerOptions;
  #isBusy = false;
  #inventory: Inventory | undefined;
  #fastReportTicks = 0;

  constructor(options: RecoveryWorkerOptions) {
    this.#options = options;
  }

  /** The report that is attached to heartbeats until one is acknowledged. */
  get inventory(): Inventory | undefined {
    return this.#inventory;
  }

  /** Returns whether an extra heartbeat is due at this tick. */
  tick(): boolean {
    if (this.#fastReportTicks === 0) return false;
    this.#fastReportTicks--;
    return true;
  }

  /** Handles the response to a heartbeat that carried `sent`. */
  answered(sent: Inventory | undefined, orders: RecoveryOrders | undefined): void {
    if (sent === this.#inventory) this.#inventory = undefined;
    if (orders === undefined || this.#isBusy) return;
    this.#fastReportTicks = FAST_REPORT_TICKS;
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
      .catch(reportIfBug);
  }
}
