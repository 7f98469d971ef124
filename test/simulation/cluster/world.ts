/** A simulated cluster: the machines, what connects them, and switching processes on and off. */

import { DiskError, type SeededRandom, type StoreId, type Ts } from '../../../base/index.ts';
import { PdError } from '../../../pd/index.ts';
import type { SplitLimits } from '../../../tikv-lite/raftstore/split-checker.ts';
import type { DeadlockRequest } from '../../../tikv-lite/txn/deadlock-service.ts';
import { confirmLeaderClaims, type LeaderCheckReply, type LeaderClaim } from '../../../tikv-lite/txn/leader-check.ts';
import { TimestampOrder } from '../check/timestamps.ts';
import type { DriverComponents } from '../drivers/driver-process.ts';
import { SimulatedWorld } from '../env/index.ts';
import { check, describeFailure } from '../support/outcome.ts';
import { Trace } from '../support/trace.ts';
import { CallLost, Fabric } from './fabric.ts';
import { Host } from './host.ts';
import { ClusterMarks } from './marks.ts';
import { PdProcesses, type Schedule } from './pd-processes.ts';
import { RegionChecks } from './region-checks.ts';
import { SimulatedNode } from './simulated-node.ts';
import { SOUND_STORE, type StoreComponents, type StoreLife, StoreProcess } from './store-process.ts';
import { SimulatedStoreTransport } from './store-transport.ts';

export interface ClusterOptions {
  readonly seed: number;
  readonly stores: number;
  /** The number of PD members; by default one standalone PD. */
  readonly drivers?: number | undefined;
  readonly driverComponents?: Partial<DriverComponents> | undefined;
  readonly cacheBytes: number;
  readonly components?: Partial<StoreComponents> | undefined;
  readonly splitLimits: Partial<SplitLimits>;
  readonly regionHeartbeatSeconds: number;
  /** False: checkpoints cut off whatever is applied, so that members that lag behind get snapshots. */
  readonly keepsLogs: boolean;
  /** PD's scheduling once the cluster is set up. A PD group on separate machines uses it from the start. */
  readonly schedule: Schedule;
  /** The stores run in the TiKV-only mode, and their clients treat them as TiKV. */
  readonly isTikvOnly?: boolean | undefined;
  /** Each store is part of a node, and the members of a PD group are on the first nodes. */
  readonly hasNodes?: boolean | undefined;
  /** The election timeout of the regions, if it is longer than the default. */
  readonly electionTimeoutMs?: number | undefined;
}

/** A process cannot start yet because its dependencies are down. It is restarted later. */
export class StartFailed extends Error {
  override readonly name = 'StartFailed';
  constructor(cause: unknown) {
    super(describeFailure(cause).split('\n')[0], { cause });
  }
}

/** Something that can be switched off and on. */
export interface Process {
  readonly host: Host;
  boot(): Promise<void>;
  crash(): void;
}

const VOTERS = 3;
const DETECTOR_TIMEOUT_MS = 1000;
const LEADER_CHECK_TIMEOUT_MS = 2000;
const BOOT_RETRY_MS = 200;
const START_LIMIT_MS = 120_000;

/** A node listens before its store has opened. */
function answering({ life, host }: StoreProcess): StoreLife {
  if (life === undefined) throw new CallLost(`the store of ${host.name} is not open`, false);
  return life;
}

export class ClusterWorld {
  readonly world: SimulatedWorld;
  readonly trace: Trace;
  readonly random: SeededRandom;
  readonly fabric: Fabric;
  readonly pd: PdProcesses;
  /** Empty if the roles run on separate machines. */
  readonly nodes: readonly SimulatedNode[];
  readonly #stores: StoreProcess[];
  readonly checks: RegionChecks;
  readonly marks: ClusterMarks;
  readonly #options: ClusterOptions;
  readonly #pendingBoots = new Map<Process, { cancel(): void }>();
  #failure: { readonly error: unknown } | undefined;

  constructor(options: ClusterOptions) {
    const { seed, stores, drivers: count = 1, driverComponents: components, hasNodes = false } = options;
    this.#options = options;
    this.world = new SimulatedWorld(seed);
    this.trace = new Trace(() => this.world.queue.nowMs);
    this.marks = new ClusterMarks(this.trace);
    this.random = this.world.random.fork();
    this.fabric = new Fabric(this.world);
    const { world, fabric } = this;
    const order = new TimestampOrder((error) => this.fail(error));
    const traced = (text: string): void => this.trace.digest(text);
    this.pd = new PdProcesses({ world, fabric, order, count, hasNodes, components, traced });
    if (count > 1 && !hasNodes) this.pd.schedule = options.schedule;
    const hostOf = (i: number): Host =>
      hasNodes ? (this.pd.machines[i]?.host ?? new Host(world, `node${i + 1}`)) : new Host(world, `store-${i + 1}`);
    this.#stores = Array.from({ length: stores }, (_, i) => this.#newStore(hostOf(i)));
    this.nodes = hasNodes ? this.#stores.map((store) => new SimulatedNode(store, this.pd)) : [];
    this.checks = new RegionChecks(this.#stores, this.marks, (error) => this.fail(error));
  }

  /** Those that are, or will be, part of the cluster. */
  get stores(): readonly StoreProcess[] {
    return this.#stores;
  }

  /** Another one with an empty disk. `address` may be that of one that is gone. */
  addStore(name: string, address?: string): StoreProcess {
    const store = this.#newStore(new Host(this.world, name), address);
    this.#stores.push(store);
    this.boot(store);
    return store;
  }

  /** Permanently removes a machine and its data. Call this in a separate event. */
  scrap(store: StoreProcess): void {
    this.#stores.splice(this.#stores.indexOf(store), 1);
    this.switchOff(store);
  }

  /** Cuts the power of a process that does not come back. Call this in a separate event. */
  switchOff(process: Process): void {
    this.trace.note(`${process.host.name} is switched off permanently`);
    this.#pendingBoots.get(process)?.cancel();
    process.crash();
  }

  #newStore(host: Host, address = `${host.name}:20160`): StoreProcess {
    const { fabric, pd } = this;
    const { cacheBytes, splitLimits, regionHeartbeatSeconds, keepsLogs, components } = this.#options;
    const transport = new SimulatedStoreTransport({
      fabric,
      electionTimeoutMs: this.#options.electionTimeoutMs,
      from: host,
      hostOf: (id) => this.store(id)?.host,
      sinkOf: (id) => this.store(id),
      sent: (message) => {
        const { regionId, from, to, message: inner, signal } = message;
        this.trace.digest(
          `${regionId} ${from.peerId} ${to.peerId} ${inner?.type ?? signal} ${inner?.term}:${inner?.index}`,
        );
        this.checks.sent(message);
        this.marks.sent(message);
      },
    });
    return new StoreProcess({
      host,
      address,
      fabric,
      pd,
      cacheBytes,
      readsSlowly: this.#options.seed % 11 === 8,
      consistencyCheckSeconds: this.#options.seed % 5 === 3 ? 2 : 0,
      splitLimits,
      regionHeartbeatSeconds,
      keepsLogs,
      isTikvOnly: this.isTikvOnly,
      transport,
      marks: this.marks,
      deadlocks: { ask: (detectorId, request) => this.#askDetector(host, detectorId, request) },
      leaderChecks: { checkLeaders: (storeId, claims) => this.#checkLeaders(host, storeId, claims) },
      components: { ...SOUND_STORE, ...components },
    });
  }

  /** One store asks another whether its wait closes a cycle. */
  async #askDetector(from: Host, storeId: StoreId, request: DeadlockRequest): Promise<readonly Ts[] | undefined> {
    const store = this.store(storeId);
    if (store === undefined) throw new Error(`store ${storeId} is not known`);
    return await this.fabric.call(from, store.host, DETECTOR_TIMEOUT_MS, async () =>
      answering(store).node.host.deadlocks?.handle(request),
    );
  }

  /** The leaders of one store ask another whether it agrees. */
  async #checkLeaders(from: Host, storeId: StoreId, claims: readonly LeaderClaim[]): Promise<LeaderCheckReply> {
    const store = this.store(storeId);
    if (store === undefined) throw new Error(`store ${storeId} is not known`);
    return await this.fabric.call(from, store.host, LEADER_CHECK_TIMEOUT_MS, async () => {
      const { node } = answering(store);
      return confirmLeaderClaims(node.store, node.safe, claims);
    });
  }

  get isTikvOnly(): boolean {
    return this.#options.isTikvOnly === true;
  }

  get nowMs(): number {
    return this.world.queue.nowMs;
  }

  store(storeId: StoreId): StoreProcess | undefined {
    return this.stores.find((store) => store.storeId === storeId);
  }

  nodeOn(host: Host): SimulatedNode | undefined {
    return this.nodes.find((node) => node.host === host);
  }

  /** Starts PD and the stores, and waits until the first region is replicated. */
  async start(): Promise<void> {
    const { machines } = this.pd;
    const hasNodes = this.nodes.length > 0;
    if (hasNodes) for (const node of this.nodes) this.boot(node);
    else await this.world.settle(Promise.all(machines.map((machine) => machine.boot())));
    const isLed = await this.run(START_LIMIT_MS, () => this.pd.driver !== undefined);
    check(isLed, () => `no placement driver leads within ${START_LIMIT_MS} ms`);
    if (!hasNodes) for (const store of this.stores) this.boot(store);
    const isReplicated = (): boolean => {
      const first = this.stores.filter(({ peers }) => peers[0]?.peer.role === 'voter');
      return first.length === VOTERS && first.some(({ peers }) => peers[0]?.isServing === true);
    };
    const isReady = await this.run(START_LIMIT_MS, () => this.stores.every(({ life }) => life) && isReplicated());
    check(isReady, () => `no replicated cluster within ${START_LIMIT_MS} ms`);
    if (machines.length > 1 && !hasNodes) return;
    this.pd.schedule = this.#options.schedule;
    for (const machine of machines) this.powerCycle(machine, 0);
    if (hasNodes) await this.untilRestarted();
  }

  /** Waits until PD has a leader and all stores are open. */
  async untilRestarted(): Promise<void> {
    const isBack = await this.run(
      START_LIMIT_MS,
      () => this.pd.driver !== undefined && this.stores.every(({ life }) => life),
    );
    check(isBack, () => `the cluster does not restart within ${START_LIMIT_MS} ms`);
  }

  /** Switches a process on, again and again while its disk, or others, do not let it. */
  boot(process: Process): void {
    const { name, life } = process.host;
    this.trace.note(`${name} boots`);
    process.boot().then(
      () => {
        if (process.host.life === life) this.trace.note(`${name} is up`);
      },
      (error: unknown) => {
        if (process.host.life !== life) return;
        this.trace.note(`${name}: ${describeFailure(error).split('\n')[0]}`);
        const isRefused = error instanceof PdError;
        if (!(error instanceof DiskError || error instanceof StartFailed || isRefused)) this.fail(error);
        this.world.queue.schedule(BOOT_RETRY_MS, () => {
          if (process.host.life !== life) return;
          const store = this.#stores.find((one) => one === process);
          if (store !== undefined && isRefused && error.kind === 'store-tombstone') this.scrap(store);
          else this.powerCycle(process, 0);
        });
      },
    );
  }

  /** Cuts the power of the whole machine, and switches on after a while. Call it in an event of its own. */
  powerCycle(part: Process, offMs: number): void {
    const process = this.nodeOn(part.host) ?? part;
    this.trace.note(`${process.host.name} crashes`);
    process.crash();
    this.#pendingBoots.get(process)?.cancel();
    this.#pendingBoots.set(
      process,
      this.world.queue.schedule(offMs, () => {
        this.#pendingBoots.delete(process);
        this.boot(process);
      }),
    );
  }

  /** A store goes down in order, as far as it can, and comes up again. */
  restart(store: StoreProcess): void {
    const { name, life } = store.host;
    if (store.life === undefined) return;
    this.trace.note(`${name} stops`);
    const again = (): void => {
      this.world.queue.schedule(0, () => {
        if (store.host.life === life) this.powerCycle(store, 0);
      });
    };
    const member = this.pd.memberOn(store.host);
    const stopped = store.stop();
    (member === undefined ? stopped : stopped.then(() => member.handOver())).then(again, (error: unknown) => {
      if (!(error instanceof DiskError)) this.fail(error);
      again();
    });
  }

  /** Runs the world; false when `done` was not reached. Throws what a check found. */
  async run(limitMs: number, done: () => boolean = () => false): Promise<boolean> {
    const reached = await this.world.run(limitMs, () => this.#failure !== undefined || done());
    if (this.#failure !== undefined) throw this.#failure.error;
    return reached;
  }

  /** The first failure ends the run. */
  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Restarts everything from disk, with PD's default scheduling. */
  restartAll(): void {
    this.pd.schedule = {};
    for (const process of this.nodes.length > 0 ? this.nodes : [...this.pd.machines, ...this.stores])
      this.powerCycle(process, 0);
  }

  /** Mends everything but crashed processes, which come up by themselves. */
  heal(): void {
    this.fabric.heal();
    for (const { host } of [...this.pd.machines, ...this.stores]) {
      if (host.machine.events.isFrozen) host.machine.events.thaw();
      host.machine.disk.capacityBytes = Number.MAX_SAFE_INTEGER;
      host.machine.disk.slowdown = 1;
      host.machine.disk.resume();
      host.machine.disk.stopFailing();
    }
    for (const store of this.stores) store.life?.engine.heal();
  }
}
