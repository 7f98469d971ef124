/**
 * Simulates a replicated PD group under crashes, frozen processes, partitions, message faults, slow and failing disks,
 * clock jumps of an hour, and membership changes. There must never be two leaders, and nothing may be issued twice.
 * After healing, PD must soon serve again and the members' states must converge.
 */

import { DiskError, SeededRandom } from '../../../base/index.ts';
import { PdError } from '../../../pd/index.ts';
import type { Member } from '../../../pd/rpc/index.ts';
import { Fabric } from '../cluster/fabric.ts';
import { Host } from '../cluster/host.ts';
import { SimulatedWorld } from '../env/index.ts';
import { check, describeFailure, type Outcome, outcomeOf } from '../support/outcome.ts';
import { type PlannedFault, planFaults, type RunPlan } from '../support/plan.ts';
import { Trace } from '../support/trace.ts';
import { DriverClient } from './clients.ts';
import { type DriverComponents, DriverProcess, SOUND_DRIVER } from './driver-process.ts';
import { Promises } from './promises.ts';

type FaultKind =
  | 'crash'
  | 'crash-all'
  | 'pause'
  | 'isolate'
  | 'cut'
  | 'disturbance'
  | 'slow-network'
  | 'slow-disk'
  | 'disk-error'
  | 'full-disk'
  | 'clock-jump'
  | 'hand-over'
  | 'join'
  | 'leave';

const WEIGHTS: readonly (readonly [FaultKind, number])[] = [
  ['crash', 8],
  ['crash-all', 1],
  ['pause', 6],
  ['isolate', 6],
  ['cut', 4],
  ['disturbance', 3],
  ['slow-network', 2],
  ['slow-disk', 2],
  ['disk-error', 2],
  ['full-disk', 1],
  ['clock-jump', 4],
  ['hand-over', 2],
  ['join', 2],
  ['leave', 2],
];

export const DRIVER_MARKS = ['a leader changed', 'a member joined', 'a member left'] as const;

export interface DriversOptions {
  readonly components?: Partial<DriverComponents>;
}

const FIRST_MEMBERS = 3;
const MOST_MEMBERS = 5;
const CLIENTS = 4;
const LOOK_EVERY_MS = 7;
const LONGEST_CALM_MS = 1500;
const LONGEST_FAULT_MS = 4000;
const HOUR_MS = 3_600_000;
const BOOT_RETRY_MS = 100;
const PROGRESS_LIMIT_MS = 20_000;
const PROGRESS_OPERATIONS = 30;
/** The time to recover after the last fault. It allows for a failed election and another one. */
const SERVICE_LIMIT_MS = 10_000;

export function planDrivers(seed: number, seconds: number, kinds?: readonly FaultKind[]): RunPlan {
  const all = WEIGHTS.flatMap(([kind, weight]) => Array<FaultKind>(weight).fill(kind));
  return { seed, seconds, faults: planFaults(seed, seconds, kinds ?? all, LONGEST_CALM_MS) };
}

export function runDrivers(plan: RunPlan, options: DriversOptions = {}): Promise<Outcome> {
  const run = new DriversRun(plan, options);
  return outcomeOf(plan.seed, run.trace, run, () => run.run());
}

class DriversRun {
  readonly trace: Trace;
  readonly #plan: RunPlan;
  readonly #components: DriverComponents;
  readonly #world: SimulatedWorld;
  readonly #fabric: Fabric;
  readonly #promises = new Promises();
  readonly #drivers: DriverProcess[] = [];
  readonly #clients: readonly DriverClient[];
  readonly #pendingBoots = new Map<DriverProcess, { cancel(): void }>();
  readonly #group: string;
  #leader: DriverProcess | undefined;
  #acknowledged = 0;
  #isFaulty = true;
  #failure: { readonly error: unknown } | undefined;

  constructor(plan: RunPlan, { components }: DriversOptions) {
    this.#plan = plan;
    this.#components = { ...SOUND_DRIVER, ...components };
    this.#world = new SimulatedWorld(plan.seed);
    this.trace = new Trace(() => this.#world.queue.nowMs);
    this.#fabric = new Fabric(this.#world);
    const names = Array.from({ length: FIRST_MEMBERS }, (_, i) => `pd${i + 1}`);
    this.#group = names.map((name) => `${name}=${name}:2379`).join(',');
    for (const name of names) this.#newDriver(name);
    this.#clients = Array.from(
      { length: CLIENTS },
      (_, i) =>
        new DriverClient({
          host: new Host(this.#world, `client-${i + 1}`),
          fabric: this.#fabric,
          drivers: () => this.#drivers,
          promises: this.#promises,
          acknowledged: (label) => {
            this.#acknowledged++;
            this.trace.digest(label);
          },
        }),
    );
  }

  nowMs(): number {
    return this.#world.queue.nowMs;
  }

  acknowledged(): number {
    return this.#acknowledged;
  }

  async run(): Promise<void> {
    for (const driver of this.#drivers) this.#boot(driver);
    for (const client of this.#clients) client.run().catch((error: unknown) => this.#fail(error));
    this.#look();
    for (const fault of this.#plan.faults) {
      this.#world.queue.schedule(fault.atMs, () => this.#strike(fault));
    }
    await this.#runWorld(this.#plan.seconds * 1000, () => false);
    this.trace.note('healed');
    this.#isFaulty = false;
    this.#heal();
    const isServing = await this.#runWorld(SERVICE_LIMIT_MS, () => this.#leading.length === 1);
    check(isServing, () => `nobody leads within ${SERVICE_LIMIT_MS} ms after everything healed: ${this.#states()}`);
    const before = this.#acknowledged;
    const isMoving = await this.#runWorld(PROGRESS_LIMIT_MS, () => this.#acknowledged - before >= PROGRESS_OPERATIONS);
    check(isMoving, () => `no progress within ${PROGRESS_LIMIT_MS} ms after everything healed: ${this.#states()}`);
    for (const client of this.#clients) client.stop();
    const isEqual = await this.#runWorld(PROGRESS_LIMIT_MS, () => this.#areEqual());
    check(isEqual, () => `the members do not become equal: ${this.#states()}`);
  }

  get #leading(): readonly DriverProcess[] {
    return this.#drivers.filter(({ member }) => member?.placementDriver !== undefined);
  }

  /** Returns true if all current members have the same state. */
  #areEqual(): boolean {
    const [leader] = this.#leading;
    if (leader?.member === undefined) return false;
    const { replicatedState: map, appliedIndex } = leader.member.replica;
    const names = leader.member.members.map(({ name }) => name);
    return this.#drivers
      .filter(({ host }) => names.includes(host.name))
      .every(({ member }) => {
        if (member === undefined || member.replica.appliedIndex !== appliedIndex) return false;
        const other = member.replica.replicatedState;
        return other.size === map.size && [...map].every(([name, value]) => other.get(name) === value);
      });
  }

  #states(): string {
    return this.#drivers
      .map(({ host, member }) => {
        if (member === undefined) return `${host.name} is down`;
        const { term, appliedIndex, leaderId, members } = member.replica;
        return `${host.name}: term ${term}, applied ${appliedIndex}, leader ${leaderId}, voters ${members.voters.join('+')}`;
      })
      .join('; ');
  }

  async #runWorld(limitMs: number, done: () => boolean): Promise<boolean> {
    const reached = await this.#world.run(limitMs, () => this.#failure !== undefined || done());
    if (this.#failure !== undefined) throw this.#failure.error;
    return reached;
  }

  #look(): void {
    const leading = this.#leading;
    if (leading.length > 1) {
      const names = leading.map(({ host }) => host.name).join(' and ');
      this.#fail(new Error(`${names} lead at the same time`));
    }
    const [leader] = leading;
    if (leader !== undefined && leader !== this.#leader) {
      this.trace.note(`${leader.host.name} leads`);
      this.trace.mark('a leader changed');
      this.#leader = leader;
    }
    this.#world.queue.schedule(LOOK_EVERY_MS, () => this.#look());
  }

  #newDriver(name: string): DriverProcess {
    const driver = new DriverProcess({
      host: new Host(this.#world, name),
      fabric: this.#fabric,
      components: this.#components,
      group: this.#group,
      processAt: (address) => this.#drivers.find((one) => one.address === address),
      join: (process) => this.#joinGroup(process),
      traced: (text) => this.trace.digest(text),
    });
    this.#drivers.push(driver);
    return driver;
  }

  /** The new member sends its request to the leader. */
  async #joinGroup({ host, address }: DriverProcess): Promise<Member> {
    const [leader] = this.#leading;
    if (leader === undefined) throw new PdError('unavailable', 'nobody leads');
    return await this.#fabric.call(host, leader.host, 5000, async () => {
      if (leader.member === undefined) throw new PdError('unavailable', 'it is starting');
      return await leader.member.addMember(host.name, address);
    });
  }

  #boot(driver: DriverProcess): void {
    const { name, life } = driver.host;
    this.trace.note(`${name} boots`);
    driver.boot().then(
      () => {
        if (driver.host.life === life) this.trace.note(`${name} is up`);
      },
      (error: unknown) => {
        if (driver.host.life !== life) return;
        this.trace.note(`${name}: ${describeFailure(error).split('\n')[0]}`);
        const isOfTheFault = error instanceof DiskError || error instanceof PdError || isLost(error);
        if (!isOfTheFault) this.#fail(error);
        this.#world.queue.schedule(BOOT_RETRY_MS, () => {
          if (driver.host.life === life) this.#powerCycle(driver, 0);
        });
      },
    );
  }

  #powerCycle(driver: DriverProcess, offMs: number): void {
    this.trace.note(`${driver.host.name} crashes`);
    driver.crash();
    this.#pendingBoots.get(driver)?.cancel();
    this.#pendingBoots.set(
      driver,
      this.#world.queue.schedule(offMs, () => {
        this.#pendingBoots.delete(driver);
        this.#boot(driver);
      }),
    );
  }

  #strike({ kind, dice }: PlannedFault): void {
    if (!this.#isFaulty) return;
    const random = new SeededRandom(dice);
    const any = this.#drivers[random.below(this.#drivers.length)];
    const driver = random.below(2) === 0 ? (this.#leading[0] ?? any) : any;
    if (driver === undefined) return;
    const { host } = driver;
    const { disk, events } = host.machine;
    switch (kind as FaultKind) {
      case 'crash':
        this.#powerCycle(driver, random.below(4) === 0 ? random.below(LONGEST_FAULT_MS) : random.below(60));
        return;
      case 'crash-all':
        for (const one of this.#drivers) this.#powerCycle(one, random.below(500));
        return;
      case 'pause': {
        if (events.isFrozen || !host.isUp) return;
        const { life } = host;
        this.trace.note(`${host.name} is frozen`);
        events.freeze();
        this.#later(random, () => {
          if (host.life === life) events.thaw();
        });
        return;
      }
      case 'isolate':
      case 'cut':
        this.#cut(host, kind === 'isolate', random);
        return;
      case 'disturbance':
        this.#disturb(random);
        return;
      case 'slow-network':
        this.#fabric.maxLatencyMs = random.below(random.below(2) === 0 ? 150 : 1500);
        this.trace.note(`latencies up to ${this.#fabric.maxLatencyMs} ms`);
        this.#later(random, () => {
          this.#fabric.maxLatencyMs = 1;
        });
        return;
      case 'slow-disk':
        disk.slowdown = 2 + random.below(1000);
        this.trace.note(`${host.name} has a slow disk`);
        this.#later(random, () => {
          disk.slowdown = 1;
        });
        return;
      case 'disk-error':
        disk.failNext(random.below(2) === 0 ? 'write' : 'sync', 'EIO');
        this.trace.note(`${host.name} has a failing disk`);
        return;
      case 'full-disk':
        disk.capacityBytes = disk.usedBytes;
        this.trace.note(`${host.name} has a full disk`);
        this.#later(random, () => {
          disk.capacityBytes = Number.MAX_SAFE_INTEGER;
        });
        return;
      case 'clock-jump': {
        const byMs = random.below(2 * HOUR_MS) - HOUR_MS;
        this.trace.note(`${host.name}: the clock jumps by ${byMs} ms`);
        host.machine.jumpClock(byMs);
        return;
      }
      case 'hand-over':
        this.trace.note('the leader hands over');
        this.#leading[0]?.member?.transferLeadership().catch((error: unknown) => this.#fail(error));
        return;
      case 'join':
        this.#join();
        return;
      case 'leave':
        this.#leave(random);
    }
  }

  #join(): void {
    const count = this.#leading[0]?.member?.members.length ?? MOST_MEMBERS;
    if (count >= MOST_MEMBERS) return;
    this.trace.mark('a member joined');
    this.#boot(this.#newDriver(`pd${this.#drivers.length + 1}`));
  }

  /** Removes a member. Its process keeps running for a while, as if the operator had forgotten to stop it. */
  #leave(random: SeededRandom): void {
    const member = this.#leading[0]?.member;
    if (member === undefined || member.members.length <= FIRST_MEMBERS) return;
    const gone = member.members[random.below(member.members.length)];
    if (gone === undefined) return;
    this.trace.note(`${gone.name} is removed`);
    member.removeMember(gone.memberId).then(
      () => this.trace.mark('a member left'),
      (error: unknown) => {
        if (!(error instanceof PdError)) this.#fail(error);
      },
    );
  }

  #cut(host: Host, isFromAll: boolean, random: SeededRandom): void {
    const others = this.#drivers.map((driver) => driver.host).filter((other) => other !== host);
    const from = isFromAll ? others : others.slice(0, 1);
    const direction = random.below(3);
    this.trace.note(`cut ${host.name}${['<>', '<', '>'][direction]}${from.map(({ name }) => name).join('+')}`);
    const mends: (() => void)[] = [];
    for (const other of from) {
      if (direction !== 1) mends.push(this.#fabric.cut(host, other));
      if (direction !== 2) mends.push(this.#fabric.cut(other, host));
    }
    this.#later(random, () => {
      for (const mend of mends) mend();
    });
  }

  #disturb(random: SeededRandom): void {
    this.#fabric.loss = random.float() * 0.3;
    this.#fabric.duplication = random.float() * 0.3;
    this.trace.note('messages are disturbed');
    this.#later(random, () => {
      this.#fabric.loss = 0;
      this.#fabric.duplication = 0;
    });
  }

  /** Ends a fault after a while, unless healing has ended it before. */
  #later(random: SeededRandom, action: () => void): void {
    this.#world.queue.schedule(10 + random.below(LONGEST_FAULT_MS), () => {
      if (this.#isFaulty) action();
    });
  }

  #heal(): void {
    this.#fabric.heal();
    for (const driver of this.#drivers) {
      const { disk, events } = driver.host.machine;
      if (events.isFrozen) events.thaw();
      disk.capacityBytes = Number.MAX_SAFE_INTEGER;
      disk.slowdown = 1;
      disk.stopFailing();
      this.#powerCycle(driver, 0);
    }
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
  }
}

function isLost(error: unknown): boolean {
  return error instanceof Error && error.name === 'CallLost';
}
