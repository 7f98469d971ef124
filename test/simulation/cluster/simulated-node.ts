/** A simulated node: a PD member, a store and a gateway in one process, which start and fail together. */

import { pause } from '../../../base/index.ts';
import type { Host } from './host.ts';
import type { PdMachine, PdProcesses } from './pd-processes.ts';
import type { StoreProcess } from './store-process.ts';
import type { Process } from './world.ts';

const POLL_MS = 50;

export class SimulatedNode implements Process {
  readonly host: Host;
  readonly store: StoreProcess;
  /** Only the first nodes have a PD member. */
  readonly member: PdMachine | undefined;
  /** The scenario sets it, and boots it the first time. */
  gateway: Process | undefined;
  readonly #pd: PdProcesses;

  constructor(store: StoreProcess, pd: PdProcesses) {
    this.host = store.host;
    this.store = store;
    this.member = pd.memberOn(store.host);
    this.#pd = pd;
  }

  async boot(): Promise<void> {
    const { gateway } = this;
    await this.member?.boot();
    while (!this.#pd.hasLed) await pause(this.host.machine.timers, POLL_MS);
    await this.store.boot();
    await gateway?.boot();
  }

  crash(): void {
    for (const part of [this.gateway, this.store, this.member]) part?.crash();
  }
}
