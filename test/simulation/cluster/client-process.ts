/** A simulated machine with a gateway's storage client and its workloads. It may lose power during transactions. */

import type { StoreId, Ts } from '../../../base/index.ts';
import { openClusterStorage, type Storage } from '../../../tikv-lite/index.ts';
import type { KvService, OwnStore } from '../../../tikv-lite/txn/kv-service.ts';
import type { Fabric } from './fabric.ts';
import type { Host } from './host.ts';
import type { ClusterMarks } from './marks.ts';
import type { PdProcesses } from './pd-processes.ts';
import { RemotePd } from './remote-pd.ts';
import { RemoteStores } from './remote-stores.ts';

export interface ClientProcessOptions {
  readonly host: Host;
  readonly fabric: Fabric;
  readonly pd: PdProcesses;
  hostOf(storeId: StoreId): Host | undefined;
  serviceOf(storeId: StoreId): KvService | undefined;
  /** Returns the store in the same process, on a node. */
  ownStore?(): OwnStore | undefined;
  readonly marks: ClusterMarks;
  traced(text: string): void;
  /** Versions newer than this timestamp are protected from GC. */
  neededAfter(): Ts | undefined;
}

/**
 * The GC life time is short, so that versions expire while transactions run. The grace period must cover a lease plus
 * one call.
 */
const GARBAGE = {
  gc: { intervalMs: 2000, lifeMs: 8000 },
  safePointTimes: { pollMs: 1000, leaseMs: 4000, graceMs: 9500 },
} as const;

export class ClientProcess {
  readonly #options: ClientProcessOptions;
  #storage: Storage | undefined;

  constructor(options: ClientProcessOptions) {
    this.#options = options;
  }

  get host(): Host {
    return this.#options.host;
  }

  get storage(): Storage | undefined {
    return this.#storage;
  }

  /** One that does not collect garbage may read at its leisure, when no other collects either. */
  boot(options: { readonly collects: boolean } = { collects: true }): void {
    const { host, fabric, pd, hostOf, serviceOf, marks, traced, neededAfter } = this.#options;
    const { clock, timers, random } = host.machine;
    const remote = new RemotePd(fabric, host, pd, pd.order);
    const stores = new RemoteStores({ fabric, from: host, hostOf, serviceOf, marks, traced });
    const { safePointTimes, gc } = GARBAGE;
    const collecting = options.collects ? { gc: { ...gc, neededAfter } } : {};
    const links = { pd: remote, stores, ownStore: this.#options.ownStore?.() };
    this.#storage = openClusterStorage({ ...links, clock, timers, random, safePointTimes, ...collecting });
    host.started();
  }

  crash(): void {
    this.#storage = undefined;
    this.host.ended();
    this.host.machine.crash();
  }
}
