/**
 * Simulates partial failures that last, one at a time: a store or the PD leader keeps running, but cannot serve well.
 * Unlike in the other scenarios, writes must resume *while* the fault lasts, because a healthy majority exists. A fault
 * that affects all machines alike must move no leader.
 */

import { defined, keyOf, SeededRandom } from '../../../base/index.ts';
import type { StoreFaultKind } from '../../../pd/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import type { Host } from '../cluster/host.ts';
import type { StoreProcess } from '../cluster/store-process.ts';
import { ClusterWorld } from '../cluster/world.ts';
import { check, type Outcome, outcomeOf } from '../support/outcome.ts';
import type { RunPlan } from '../support/plan.ts';
import { COUNTERS, Writers } from './writers.ts';

export const PARTIAL_FAULTS = [
  'store-disk-fails',
  'store-disk-full',
  'store-disk-slow',
  'store-without-pd',
  'pd-disk-fails',
  'pd-disk-full',
  'pd-disk-slow',
  'all-disks-slow',
  'all-without-pd',
] as const;
export type PartialFault = (typeof PARTIAL_FAULTS)[number];
/** On a node, the store and the PD member share their disk and their links. */
export const NODE_FAULTS = PARTIAL_FAULTS.filter((kind) => kind.includes('disk') && kind !== 'pd-disk-fails');

/** The plan has one fault for each of these periods. The run does not wait for the period to end. */
const SECONDS_PER_FAULT = 10;
const HANDOVER_LIMIT_MS = 10_000;
/** How long the troubled machine is watched for leaders that return. */
const WATCH_MS = 2000;
const SHARED_FAULT_MS = 9000;
const SETTLE_LIMIT_MS = 150_000;
/** A write without a slow disk takes a few milliseconds. */
const FAST_WRITE_MS = 100;
/** The range of the factor that slows a disk down, to 120 to 900 ms per sync. */
const [MIN_SLOWDOWN, MAX_SLOWDOWN] = [200, 1500];
/** A PD group whose members are all slower than this cannot keep a lease. */
const MAX_SHARED_SLOWDOWN = 300;
const FAIL_AGAIN_MS = 100;

/** Consecutive seeds begin with different kinds of fault. */
export function planPartial(seed: number, seconds: number, kinds: readonly PartialFault[] = PARTIAL_FAULTS): RunPlan {
  const random = new SeededRandom(seed);
  const faults = Array.from({ length: Math.ceil(seconds / SECONDS_PER_FAULT) }, (_, at) => ({
    atMs: at * SECONDS_PER_FAULT * 1000,
    kind: defined(kinds[at === 0 ? seed % kinds.length : random.below(kinds.length)], 'a kind'),
    dice: random.below(2 ** 31),
  }));
  return { seed, seconds, faults };
}

export function runPartial(plan: RunPlan, { hasNodes = false } = {}): Promise<Outcome> {
  const run = new PartialRun(plan, { hasNodes });
  return outcomeOf(plan.seed, run.cluster.trace, run, () => run.run());
}

class PartialRun {
  readonly cluster: ClusterWorld;
  readonly #plan: RunPlan;
  readonly #writers: Writers;

  constructor(plan: RunPlan, { hasNodes }: { readonly hasNodes: boolean }) {
    this.#plan = plan;
    this.cluster = new ClusterWorld({
      seed: plan.seed,
      stores: 3 + (plan.seed % 2),
      drivers: 3,
      hasNodes,
      cacheBytes: 0,
      splitLimits: {},
      regionHeartbeatSeconds: 60,
      keepsLogs: true,
      // Otherwise, balancing could not be told from flapping.
      schedule: { pausedSchedulers: ['balance-leader', 'balance-region', 'balance-hot-region'] },
    });
    this.#writers = new Writers(this.cluster);
  }

  nowMs(): number {
    return this.cluster.nowMs;
  }

  acknowledged(): number {
    return this.#writers.acknowledged;
  }

  async run(): Promise<void> {
    const { cluster } = this;
    await cluster.start();
    if (cluster.nodes.length > 0) await this.#until(SETTLE_LIMIT_MS, 'a node leads', () => cluster.stores.some(leads));
    const keys = COUNTERS.slice(1).map((name) => regionKeyOf(keyOf(name)));
    await cluster.world.settle(defined(cluster.pd.driver, 'PD has a leader').splitRegions(keys));
    this.#writers.start();
    for (const { kind, dice } of this.#plan.faults) {
      await this.#until(SETTLE_LIMIT_MS, 'the stores have recovered', () => this.#isHealthy());
      await this.#requireWrites();
      cluster.trace.note(kind);
      await this.#inflict(kind as PartialFault, new SeededRandom(dice));
      cluster.trace.mark(kind);
      cluster.checks.look({ compareContents: true });
      cluster.heal();
    }
    await this.#requireWrites();
  }

  async #inflict(kind: PartialFault, random: SeededRandom): Promise<void> {
    const { stores, pd } = this.cluster;
    const leading = stores.filter(leads);
    const store = defined(leading[random.below(leading.length)], 'a store leads');
    const { disk } = store.host.machine;
    const slowdown = MIN_SLOWDOWN + random.below(MAX_SLOWDOWN - MIN_SLOWDOWN);
    switch (kind) {
      case 'store-disk-fails':
        return await this.#failStore(store);
      case 'store-disk-full':
        disk.capacityBytes = disk.usedBytes;
        return await this.#requireHandover(store, 'disk-full');
      case 'store-disk-slow':
        disk.slowdown = slowdown;
        return await this.#requireHandover(store, 'disk-slow');
      case 'store-without-pd':
        this.#cutFromPd(store.host);
        return await this.#requireHandover(store, 'no-pd');
      case 'pd-disk-fails':
      case 'pd-disk-full':
      case 'pd-disk-slow':
        return await this.#hurtPdLeader(kind, slowdown);
      case 'all-disks-slow':
        for (const { host } of [...stores, ...pd.machines])
          host.machine.disk.slowdown = MIN_SLOWDOWN + random.below(MAX_SHARED_SLOWDOWN - MIN_SLOWDOWN);
        return await this.#requireNoElection();
      case 'all-without-pd':
        for (const { host } of stores) this.#cutFromPd(host);
        return await this.#requireNoElection();
    }
  }

  #cutFromPd(host: Host): void {
    for (const member of this.cluster.pd.machines) this.cluster.fabric.cut(host, member.host);
  }

  async #failStore(store: StoreProcess): Promise<void> {
    const { cluster } = this;
    const fail = (): void => {
      if (store.life?.store.failure !== undefined) return;
      store.host.machine.disk.failNext('sync', 'EIO');
      // On a node, the error may hit the PD member instead.
      if (cluster.nodes.length > 0) cluster.world.queue.schedule(FAIL_AGAIN_MS, fail);
    };
    fail();
    await this.#requireHandover(store, 'failed');
    if (cluster.stores.length > 3) {
      const others = cluster.stores.filter((other) => other !== store);
      await this.#until(SETTLE_LIMIT_MS, 'the replicas of the failed store are rebuilt', () =>
        others.every(({ peers }) => peers.filter(({ peer }) => peer.role === 'voter').length === COUNTERS.length),
      );
    }
    cluster.world.queue.schedule(0, () => cluster.powerCycle(store, 0));
  }

  async #requireHandover(store: StoreProcess, trouble: StoreFaultKind): Promise<void> {
    const { name } = store.host;
    const { failures } = this.#writers;
    await this.#until(HANDOVER_LIMIT_MS, `${name} leads no region`, () => !leads(store));
    await this.#requireWrites();
    check(this.#writers.failures === failures, () => 'a transaction has failed instead of being retried');
    for (let waitedMs = 0; !(await this.#troublesShown(store)).includes(trouble); waitedMs += 500) {
      check(waitedMs < HANDOVER_LIMIT_MS, () => `PD does not show that ${name} has the trouble ${trouble}`);
      await this.cluster.run(500);
    }
    if (trouble === 'failed') return;
    for (const peer of this.cluster.stores.flatMap(({ peers }) => peers.filter(({ isLeader }) => isLeader))) {
      const unfit = store.peer(peer.regionId);
      if (unfit !== undefined) peer.leadership.transfer(unfit.peerId).catch(() => undefined);
    }
    check(!(await this.cluster.run(WATCH_MS, () => leads(store))), () => `${name} leads again despite ${trouble}`);
  }

  async #troublesShown({ storeId }: StoreProcess): Promise<readonly StoreFaultKind[]> {
    const stores = await this.cluster.pd.driver?.admin.ask({ kind: 'stores' });
    return stores?.find((one) => one.storeId === storeId)?.troubles?.map(({ kind }) => kind) ?? [];
  }

  async #hurtPdLeader(kind: PartialFault, slowdown: number): Promise<void> {
    const { pd, world } = this.cluster;
    const leader = defined(pd.leading, 'PD has a leader');
    const { name, machine } = leader.host;
    let isOver = false;
    const fail = (): void => {
      if (isOver) return;
      machine.disk.failNext('sync', 'EIO');
      world.queue.schedule(FAIL_AGAIN_MS, fail);
    };
    if (kind === 'pd-disk-fails') fail();
    else if (kind === 'pd-disk-full') machine.disk.capacityBytes = machine.disk.usedBytes;
    else machine.disk.slowdown = slowdown;
    await this.#until(
      HANDOVER_LIMIT_MS,
      `another member than ${name} leads PD`,
      () => (pd.leading ?? leader) !== leader,
    );
    await this.#requireWrites();
    check(!(await this.cluster.run(WATCH_MS, () => pd.leading === leader)), () => `${name} leads PD again`);
    isOver = true;
  }

  /** The stores notice the end of the fault at different times, so the terms are also watched after it. */
  async #requireNoElection(): Promise<void> {
    const { cluster } = this;
    const terms = (): string =>
      [
        ...cluster.stores.flatMap(({ peers }) => peers.map(({ term }) => term)),
        ...cluster.pd.machines.map(({ reign }) => reign),
      ].join();
    const before = terms();
    await cluster.run(SHARED_FAULT_MS);
    cluster.heal();
    await cluster.run(SHARED_FAULT_MS / 2);
    check(terms() === before, () => `leaders have changed: the terms were ${before}, and are ${terms()}`);
  }

  async #requireWrites(): Promise<void> {
    const sinceMs = this.cluster.nowMs;
    await this.#until(HANDOVER_LIMIT_MS, 'every region has taken a write at full speed', () =>
      this.#writers.haveWritten(sinceMs, FAST_WRITE_MS),
    );
  }

  /** Returns whether no machine has a trouble, and every region has exactly its three voters. */
  #isHealthy(): boolean {
    const { stores, pd } = this.cluster;
    const peers = stores.flatMap((store) => store.peers);
    return (
      pd.machines.every(({ member }) => member?.replica.health.report.trouble === undefined) &&
      stores.every(({ life }) => life?.store.health.faults.length === 0) &&
      peers.length === 3 * COUNTERS.length &&
      peers.every(({ peer, leader }) => peer.role === 'voter' && leader !== undefined)
    );
  }

  async #until(limitMs: number, what: string, isDone: () => boolean): Promise<void> {
    check(await this.cluster.run(limitMs, isDone), () => `not within ${limitMs} ms: ${what}`);
  }
}

function leads({ peers }: StoreProcess): boolean {
  return peers.some(({ isLeader }) => isLeader);
}
