/**
 * Simulates up to a thousand stores and a million regions that send heartbeats to PD and follow its instructions, in
 * virtual time. PD is the production code, including heartbeat decoding. The stores hold no data.
 */

import type { StoreId } from '../../../base/index.ts';
import { encodeMessage, pdpb } from '../../../base/rpc/index.ts';
import { PlacementDriver, type RegionInstruction, type RegionTraffic, type ScheduleConfig } from '../../../pd/index.ts';
import { regionHeartbeatFromProto, regionHeartbeatToProto } from '../../../pd/rpc/convert-heartbeat.ts';
import { aRegion, aStore } from '../../pd/support/fixtures.ts';
import { SimulatedWorld } from '../env/index.ts';
import { flowOf, MIB, RegionCells } from './cells.ts';
import { Meter, meteredTimers } from './meter.ts';

export interface FleetOptions {
  readonly seed: number;
  readonly stores: number;
  readonly regions: number;
  /** The interval of region heartbeats. */
  readonly heartbeatSeconds: number;
  readonly schedule?: Partial<ScheduleConfig>;
}

/** The load of one store. */
export interface Load {
  leaders: number;
  peers: number;
  sizeMib: number;
  /** Requests per second: the reads and writes that the store serves, plus the writes that it replicates. */
  requests: number;
}

const SLICE_MS = 100;
const STORE_HEARTBEAT_MS = 10_000;
const CAPACITY_BYTES = 2 ** 40;
const MIN_SIZE_MIB = 64;
const MAX_SIZE_MIB = 128;
/** Copying a region takes a fixed time plus a time per MiB. */
const COPY_MS = 1000;
const COPY_MS_PER_MIB = 20;
const HEADER: pdpb.RequestHeader = { clusterId: 1n, senderId: 0n, callerId: '', callerComponent: '' };

export class Fleet {
  readonly world: SimulatedWorld;
  readonly driver: PlacementDriver;
  readonly cells: RegionCells;
  readonly heartbeats = new Meter();
  /** PD's background work: region patrols, schedulers and file writes. */
  readonly ticks: Meter;
  /** The numbers of replica moves and leader transfers that PD requested. */
  moves = 0;
  transfers = 0;
  readonly #options: FleetOptions;
  readonly #deadSinceMs = new Map<number, number>();
  readonly #stores = new Set<number>();
  /** Changed regions are reported in the next time slice. */
  readonly #changed = new Set<number>();
  #next = 0;

  private constructor(world: SimulatedWorld, driver: PlacementDriver, ticks: Meter, options: FleetOptions) {
    this.world = world;
    this.driver = driver;
    this.ticks = ticks;
    this.cells = new RegionCells(options.regions);
    this.#options = options;
  }

  /** `placeOf` returns the stores of each region, the leader's first. Resolves when PD has heard from all regions. */
  static async make(options: FleetOptions, placeOf: (world: SimulatedWorld) => readonly number[]): Promise<Fleet> {
    const world = new SimulatedWorld(options.seed);
    const ticks = new Meter();
    const machine = world.machine('pd');
    const env = { ...machine, timers: meteredTimers(machine.timers, ticks) };
    const driver = await world.settle(
      PlacementDriver.open({ env, directory: '/pd', clusterId: 1n, schedule: options.schedule ?? {} }),
    );
    const fleet = new Fleet(world, driver, ticks, options);
    const first = aRegion({ id: 1, peers: [{ peerId: 2 as never, storeId: 1 as StoreId, role: 'voter' }] });
    await world.settle(driver.bootstrap(aStore(1), first));
    fleet.#stores.add(1);
    for (let id = 2; id <= options.stores; id++) await fleet.join(id);
    for (let at = 0; at < options.regions; at++) {
      const size = MIN_SIZE_MIB + world.random.below(MAX_SIZE_MIB - MIN_SIZE_MIB);
      fleet.cells.place(at, placeOf(world), size);
    }
    fleet.#tellOfStores();
    for (let at = 0; at < options.regions; at += SLICE) fleet.#tell(range(at, Math.min(options.regions, at + SLICE)));
    fleet.#tellInTurn();
    return fleet;
  }

  async join(id: number): Promise<void> {
    await this.world.settle(this.driver.putStore(aStore(id)));
    this.#stores.add(id);
  }

  /** It is emptied, and goes. */
  async remove(id: number): Promise<void> {
    await this.world.settle(this.driver.removeStore(id as StoreId));
  }

  /** Others take over what it led. */
  kill(ids: ReadonlySet<number>): void {
    const { cells, world } = this;
    for (const id of ids) this.#deadSinceMs.set(id, world.queue.nowMs);
    for (let at = 0; at < cells.count; at++) {
      if (!ids.has(cells.leaderOf(at))) continue;
      for (const store of cells.storesOf(at)) if (!ids.has(store) && cells.lead(at, store)) break;
      this.#changed.add(at);
    }
  }

  /** Stores that are there to stay. */
  get serving(): readonly number[] {
    return [...this.#stores].filter(
      (id) => !this.#deadSinceMs.has(id) && this.driver.getStore(id as StoreId)?.state === 'up',
    );
  }

  /** Returns the load of each store. */
  loads(): ReadonlyMap<number, Load> {
    const loads = new Map<number, Load>();
    for (const id of this.#stores) loads.set(id, { leaders: 0, peers: 0, sizeMib: 0, requests: 0 });
    for (let at = 0; at < this.cells.count; at++) {
      const size = this.cells.sizeMib(at);
      for (const store of this.cells.storesOf(at)) {
        const load = loads.get(store);
        if (load === undefined) continue;
        load.peers++;
        load.sizeMib += size;
      }
      const led = loads.get(this.cells.leaderOf(at));
      if (led !== undefined) led.leaders++;
    }
    for (const [at, { reads, writes }] of this.cells.busy) {
      const led = loads.get(this.cells.leaderOf(at));
      if (led !== undefined) led.requests += reads + writes;
      for (const store of this.cells.storesOf(at)) {
        const load = loads.get(store);
        if (load !== undefined) load.requests += writes;
      }
    }
    return loads;
  }

  /** Returns the flow that each store reports for the regions it leads. */
  #flows(): ReadonlyMap<number, RegionTraffic[]> {
    const flows = new Map<number, RegionTraffic[]>();
    for (const [at, busyness] of this.cells.busy) {
      const store = this.cells.leaderOf(at);
      const flow = { regionId: this.cells.idOf(at), ...flowOf(busyness, STORE_HEARTBEAT_MS / 1000) };
      const others = flows.get(store);
      if (others === undefined) flows.set(store, [flow]);
      else others.push(flow);
    }
    return flows;
  }

  #tellOfStores(): void {
    const flows = this.#flows();
    for (const [id, { peers, leaders, sizeMib }] of this.loads()) {
      if (this.#deadSinceMs.has(id) || this.driver.getStore(id as StoreId)?.state === 'tombstone') continue;
      const usedBytes = sizeMib * MIB;
      this.driver.storeHeartbeat({
        storeId: id as StoreId,
        capacityBytes: CAPACITY_BYTES,
        availableBytes: CAPACITY_BYTES - usedBytes,
        usedBytes,
        regionCount: peers,
        leaderCount: leaders,
        sendingSnapshots: 0,
        receivingSnapshots: 0,
        isBusy: false,
        flow: {
          intervalMs: STORE_HEARTBEAT_MS,
          total: flowOf({ reads: 0, writes: 0 }, 1),
          regions: flows.get(id) ?? [],
        },
      });
    }
    this.world.queue.schedule(STORE_HEARTBEAT_MS, () => this.#tellOfStores());
  }

  #tellInTurn(): void {
    const { count } = this.cells;
    const share = Math.ceil((count * SLICE_MS) / (this.#options.heartbeatSeconds * 1000));
    const end = Math.min(count, this.#next + share);
    this.#tell([...this.#changed, ...range(this.#next, end)]);
    this.#changed.clear();
    this.#next = end === count ? 0 : end;
    this.world.queue.schedule(SLICE_MS, () => this.#tellInTurn());
  }

  /** The work of the stores is not metered: what comes in is bytes. */
  #tell(regions: readonly number[]): void {
    if (regions.length === 0) return;
    const nowMs = this.world.queue.nowMs;
    const downMsOf = (store: number): number => nowMs - (this.#deadSinceMs.get(store) ?? nowMs);
    const messages = regions.map((at) => {
      const heartbeat = this.cells.heartbeat(at, downMsOf, this.#options.heartbeatSeconds);
      return encodeMessage(pdpb.RegionHeartbeatRequest, regionHeartbeatToProto(HEADER, heartbeat));
    });
    this.heartbeats.run(messages.length, () => {
      for (const message of messages) {
        const heartbeat = regionHeartbeatFromProto(pdpb.RegionHeartbeatRequest.decode(message));
        if (heartbeat !== undefined) this.driver.regionHeartbeat(heartbeat, this.#listener);
      }
    });
  }

  readonly #listener = (instruction: RegionInstruction): void => {
    this.world.queue.schedule(1 + this.world.random.below(20), () => this.#obey(instruction));
  };

  #obey(instruction: RegionInstruction): void {
    const { cells } = this;
    const at = cells.atOf(instruction.regionId);
    const { epoch } = cells.region(at);
    if (cells.leaderOf(at) !== instruction.target.storeId || epoch.confVer !== instruction.epoch.confVer) return;
    if (instruction.kind === 'transfer-leader') {
      const { storeId } = instruction.to;
      if (this.#deadSinceMs.has(storeId) || !cells.lead(at, storeId)) return;
      this.transfers++;
    } else if (instruction.kind === 'change-peers') {
      for (const store of cells.changePeers(at, instruction.changes)) this.#copy(at, store);
    } else throw new Error(`nobody asked for a ${instruction.kind}`);
    this.#changed.add(at);
  }

  #copy(at: number, store: number): void {
    this.moves++;
    this.world.queue.schedule(COPY_MS + this.cells.sizeMib(at) * COPY_MS_PER_MIB, () => {
      this.cells.caughtUp(at, store);
      this.#changed.add(at);
    });
  }
}

const SLICE = 10_000;

function range(from: number, end: number): number[] {
  return Array.from({ length: end - from }, (_, i) => from + i);
}
