/**
 * One simulated machine with a store: the real store and transaction layer, a Raft log on a simulated disk, and an
 * in-memory engine with LevelDB's crash semantics. `boot` starts the process, and `crash` ends it at any moment.
 */

import { type Key, keyOf, type RegionId, type SeededRandom } from '../../../base/index.ts';
import { LocalTimestampOracle } from '../../../pd/index.ts';
import { type LocalStorage, openStorage, openStore, type RegionKv, type Store } from '../../../tikv-lite/index.ts';
import { CrashableEngine } from '../../tikv-lite/kv/crashable-engine.ts';
import { FaultEngine } from '../../tikv-lite/kv/fault-engine.ts';
import type { TimestampOrder } from '../check/timestamps.ts';
import type { SimulatedMachine } from '../env/index.ts';
import { regionOver } from '../support/region-over.ts';
import type { Components } from './components.ts';

const DIRECTORY = '/data';
const SEGMENT_BYTES = 1 << 18;
/** The GC life time is short, so that versions expire while transactions run. */
const GARBAGE = { intervalMs: 300, lifeMs: 1500 } as const;
/** Longer than any run. */
const NEVER_MS = 24 * 3600 * 1000;
const CACHE_BYTES = 1 << 20;

/** The components of the running process. */
export interface Life {
  readonly store: Store;
  readonly storage: LocalStorage;
  /** The disk part of the engine, which can be told to fail. */
  readonly engine: FaultEngine;
}

/** Boundaries that let transactions of all workloads cross them. */
const BOUNDARIES: readonly Key[] = ['bank/3', 'list/1', 'list/14', 'list/2', 'list/25', 'list/3', 'unique/2/'].map(
  keyOf,
);

/** The raft region as several regions of the transaction layer: they share its log, and nothing else. */
function split(region: RegionKv): RegionKv[] {
  const starts = [keyOf(''), ...BOUNDARIES];
  return starts.map((start, i) =>
    regionOver(region, { regionId: (100 + i) as RegionId, regionRange: { start, end: starts[i + 1] } }),
  );
}

export class StoreProcess {
  readonly machine: SimulatedMachine;
  readonly #memory = new CrashableEngine();
  readonly #components: Components;
  readonly #random: SeededRandom;
  readonly #order: TimestampOrder;
  #life: Life | undefined;

  constructor(machine: SimulatedMachine, components: Components, random: SeededRandom, order: TimestampOrder) {
    this.machine = machine;
    this.#components = components;
    this.#random = random;
    this.#order = order;
  }

  get life(): Life | undefined {
    return this.#life;
  }

  /** The engine as it will be found after a restart, for checks. */
  get memory(): CrashableEngine {
    return this.#memory;
  }

  /**
   * Opens all components. Without GC, reads may take any time. Rejects as `openStore` does, and never settles if the
   * machine crashes meanwhile.
   */
  async boot(options: { readonly collects: boolean }): Promise<Life> {
    const { machine } = this;
    const components = this.#components;
    const random = this.#random;
    const env = { ...machine, disk: components.disk(machine.disk, random) };
    const engine = new FaultEngine(components.engine(this.#memory.open(), random));
    const store = await openStore(env, {
      directory: DIRECTORY,
      segmentBytes: SEGMENT_BYTES,
      cacheBytes: CACHE_BYTES,
      openEngine: () => Promise.resolve(engine),
    });
    const local = await LocalTimestampOracle.open({
      clock: machine.clock,
      timers: machine.timers,
      disk: machine.disk,
      path: `${DIRECTORY}/tso`,
    });
    const oracle = this.#order.watch(local);
    const regions = store.regions.flatMap((region) => split(components.region(region, random)));
    const { clock, timers } = machine;
    const intervalMs = options.collects ? GARBAGE.intervalMs : NEVER_MS;
    const storage = await openStorage({
      regions,
      oracle,
      clock,
      timers,
      gc: { ...GARBAGE, intervalMs },
      lockTable: () => components.lockTable(random),
    });
    this.#life = { store, storage, engine };
    return this.#life;
  }

  /** A power cut. */
  crash(): void {
    this.#life = undefined;
    this.machine.crash();
    this.#memory.crash(this.#random);
  }

  /** An orderly end. */
  async stop(): Promise<void> {
    const life = this.#life;
    this.#life = undefined;
    if (life === undefined) return;
    await life.storage.close();
    await life.store.close();
  }
}
