/**
 * Clients of a simulated PD group. Each sends requests to the presumed leader and tries another member after a failure.
 */

import { type Key, type PeerId, type RegionId, type StoreId, yieldNow } from '../../../base/index.ts';
import { PdError, type PlacementDriver, type Region, type StoreDescriptor } from '../../../pd/index.ts';
import { CallLost, type Fabric } from '../cluster/fabric.ts';
import type { Host } from '../cluster/host.ts';
import type { DriverProcess } from './driver-process.ts';
import type { Promises } from './promises.ts';

export interface ClientOptions {
  readonly host: Host;
  readonly fabric: Fabric;
  readonly drivers: () => readonly DriverProcess[];
  readonly promises: Promises;
  readonly acknowledged: (label: string) => void;
}

const TIMEOUT_MS = 1500;
const LONGEST_THINKING_MS = 30;
const MOST_TIMESTAMPS = 20;
const MOST_IDS = 700;

const FIRST_REGION: Region = {
  regionId: 2 as RegionId,
  range: { start: '' as Key },
  epoch: { confVer: 1, version: 1 },
  peers: [{ peerId: 3 as PeerId, storeId: 1 as StoreId, role: 'voter' }],
};

export class DriverClient {
  readonly #options: ClientOptions;
  #at = 0;
  #isOver = false;

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Until `stop`. Rejects with CheckFailed. */
  async run(): Promise<void> {
    const { host } = this.#options;
    while (!this.#isOver) {
      await new Promise<void>((resolve) => {
        host.machine.timers.after(host.random.below(LONGEST_THINKING_MS), resolve);
      });
      await this.#step();
    }
  }

  async #step(): Promise<void> {
    const { host, promises, acknowledged } = this.#options;
    const dice = host.random.below(12);
    if (dice < 8) {
      const count = 1 + host.random.below(MOST_TIMESTAMPS);
      const answered = promises.asksTimestamps();
      const last = await this.#ask(async (driver) => driver.getTsBatch(count));
      if (last === undefined) return;
      answered(last, count);
      acknowledged(`timestamps to ${last}`);
    } else if (dice < 10) {
      const count = 1 + host.random.below(MOST_IDS);
      const first = await this.#ask((driver) => driver.allocateIds(count));
      if (first === undefined) return;
      promises.gotIds(first, count);
      acknowledged(`ids from ${first}`);
    } else if (dice === 10) await this.#moveSafePoint();
    else await this.#registerStore();
  }

  async #moveSafePoint(): Promise<void> {
    const { promises, acknowledged } = this.#options;
    const target = promises.latestTs;
    const answered = promises.asksSafePoint();
    const state = await this.#ask((driver) => driver.advanceTxnSafePoint(target));
    if (state === undefined) return;
    answered(state.txnSafePoint);
    acknowledged(`safe point ${state.txnSafePoint}`);
  }

  async #registerStore(): Promise<void> {
    const { host, promises, acknowledged } = this.#options;
    const storeId = (10 + host.random.below(10)) as StoreId;
    const isDone = await this.#ask(async (driver) => {
      if (!driver.isBootstrapped) await driver.bootstrap(storeOf(1 as StoreId), FIRST_REGION);
      await driver.putStore(storeOf(storeId));
      return true;
    });
    if (isDone === undefined) return;
    promises.putStore(storeId);
    const answered = promises.asksStores();
    const stores = await this.#ask(async (driver) => driver.getAllStores());
    if (stores !== undefined) answered(stores.map((store) => store.storeId));
    acknowledged(`store ${storeId}`);
  }

  /** Returns undefined if there was no response, in which case the outcome is unknown. */
  async #ask<T>(request: (driver: PlacementDriver) => Promise<T>): Promise<T | undefined> {
    const { host, fabric, drivers } = this.#options;
    const all = drivers();
    const target = all[this.#at % all.length];
    if (target === undefined) return undefined;
    try {
      return await fabric.call(host, target.host, TIMEOUT_MS, async () => {
        const driver = target.member?.placementDriver;
        if (driver === undefined) throw new PdError('unavailable', 'not leader');
        const answer = await request(driver);
        // As over a network, the response is sent in a later event-loop iteration.
        await yieldNow(target.host.machine.timers);
        return answer;
      });
    } catch (error) {
      if (!(error instanceof CallLost) && !(error instanceof PdError)) throw error;
      this.#at++;
      return undefined;
    }
  }
}

function storeOf(storeId: StoreId): StoreDescriptor {
  return {
    storeId,
    address: `store-${storeId}:20160`,
    statusAddress: '',
    state: 'up',
    version: '8.5.0',
    labels: [],
    startedAtMs: 0,
    lastHeartbeatMs: 0,
  };
}
