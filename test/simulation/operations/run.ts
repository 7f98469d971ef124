/**
 * Simulates administration of a cluster under load: three PD members with failovers, stores that are added, drained and
 * replaced, all schedulers and checkers, manual operators, and SQL clients that run transfers and DDL. After healing,
 * all DDL jobs must finish, the tables must be consistent, and the regions must satisfy the placement rules.
 */

import { type Key, type PeerId, rangesOverlap, SeededRandom, type StoreId } from '../../../base/index.ts';
import { type TableInfo, tablePrefix } from '../../../engine/index.ts';
import { compareEpochs, type Region, type StoreDescriptor } from '../../../pd/index.ts';
import type { ClusterStorage } from '../../../tikv-lite/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { GatewayClients } from '../binlog/gateway-clients.ts';
import { type GatewayLife, GatewayProcess } from '../binlog/gateway-process.ts';
import { checkPercolator } from '../check/percolator.ts';
import { clusterRecords } from '../cluster/cluster-records.ts';
import { type ClusterFaultKind, ClusterFaults, planCluster } from '../cluster/faults.ts';
import type { Schedule } from '../cluster/pd-processes.ts';
import { requirePlacement } from '../cluster/placement-checks.ts';
import { describe } from '../cluster/region-checks.ts';
import { requireRest, state } from '../cluster/rest.ts';
import { retry } from '../cluster/retries.ts';
import type { StoreComponents } from '../cluster/store-process.ts';
import { ClusterWorld } from '../cluster/world.ts';
import type { DriverComponents } from '../drivers/driver-process.ts';
import { check, type Outcome, outcomeOf } from '../support/outcome.ts';
import { type PlannedFault, planFaults, type RunPlan } from '../support/plan.ts';
import { Accounts } from './accounts.ts';
import { Administrator, DEEDS, type Deed } from './administrator.ts';
import { Definitions } from './definitions.ts';

export interface OperationsOptions {
  readonly components?: Partial<StoreComponents>;
  readonly driverComponents?: Partial<DriverComponents>;
  /** Wraps a gateway's storage, to plant faults. */
  readonly storage?: (storage: ClusterStorage) => ClusterStorage;
}

export const OPERATION_MARKS = [
  ...DEEDS,
  'a placement driver leads',
  'a store was emptied',
  'a definition changed',
] as const;

const FAULTS: readonly ClusterFaultKind[] = [
  'crash-pd',
  'crash-pd',
  'crash-pd',
  'crash-pd',
  'crash-store',
  'crash-store',
  'restart-store',
  'pause',
  'pause',
  'cut',
  'cut',
  'isolate',
  'isolate',
  'disturb-messages',
  'disturb-calls',
  'slow-network',
  'slow-disk',
  'clock-jump',
];
const CRASH_GATEWAY = 'crash-gateway';
const OWN: readonly string[] = [...DEEDS, 'drain-store', 'replace-store', 'transfer-leader', CRASH_GATEWAY];
const LONGEST_DEED_CALM_MS = 500;
const LONGEST_ABSENCE_MS = 1500;

const CLIENTS = 3;
const THINKING_MS = 200;
/** The last client of a gateway changes definitions. */
const DEFINER = CLIENTS - 1;
const LOOK_EVERY_MS = 100;
const LOOKS_PER_COMPARISON = 10;
const PROGRESS_STEPS = 5;
const LIMIT_MS = 120_000;

/** Shortens PD's timeouts from minutes to seconds. Stores send a heartbeat every ten seconds. */
const HURRIED: Schedule = {
  storeDisconnectedMs: 11_000,
  maxStoreDownMs: 14_000,
  storeLimitPerMinute: 1000,
  splitMergeIntervalMs: 2000,
  fastStepTimeoutMs: 5000,
  slowStepTimeoutMs: 15_000,
};

function worldOf({ seed }: RunPlan, { components, driverComponents }: OperationsOptions): ClusterWorld {
  const dice = new SeededRandom(seed ^ 0x6a09e667);
  return new ClusterWorld({
    seed,
    stores: 3 + dice.below(3),
    drivers: 3,
    driverComponents,
    components,
    cacheBytes: dice.below(2) << 20,
    splitLimits: dice.below(2) === 0 ? { splitBytes: 1 << 15, splitKeys: 400 } : {},
    regionHeartbeatSeconds: dice.below(2) === 0 ? 3 : 60,
    schedule: dice.below(2) === 0 ? HURRIED : { ...HURRIED, maxMergeRegionKeys: 20, maxMergeRegionBytes: 1 << 11 },
    keepsLogs: dice.below(3) > 0,
  });
}

function supersedes({ regionId, range, epoch }: Region, older: Region): boolean {
  if (regionId === older.regionId) return compareEpochs(epoch, older.epoch) > 0;
  return epoch.version > older.epoch.version && rangesOverlap(range, older.range);
}

export function planOperations(seed: number, seconds: number): RunPlan {
  const { faults } = planCluster(seed, seconds, FAULTS);
  const own = planFaults(seed ^ 0x3c6ef372, seconds, OWN, LONGEST_DEED_CALM_MS);
  return { seed, seconds, faults: [...faults, ...own].sort((a, b) => a.atMs - b.atMs) };
}

export function runOperations(plan: RunPlan, options: OperationsOptions = {}): Promise<Outcome> {
  const run = new OperationsRun(plan, options);
  return outcomeOf(plan.seed, run.cluster.trace, run, () => run.run());
}

class OperationsRun {
  readonly cluster: ClusterWorld;
  readonly #plan: RunPlan;
  readonly #gateways: readonly GatewayProcess[];
  readonly #clients: GatewayClients;
  readonly #accounts: Accounts;
  readonly #definitions = new Definitions();
  #administrator: Administrator | undefined;
  /** Where each replica was seen: ids are handed out once. */
  readonly #places = new Map<PeerId, string>();
  #reign = '';
  #looks = 0;
  #isFaulty = true;

  constructor(plan: RunPlan, options: OperationsOptions) {
    this.#plan = plan;
    this.cluster = worldOf(plan, options);
    const { cluster } = this;
    this.#accounts = new Accounts(plan.seed % 2 === 0);
    const names = ['gateway-1', 'gateway-2'].slice(0, plan.seed % 3 === 0 ? 1 : 2);
    this.#gateways = names.map((name) => new GatewayProcess(cluster, name, [], options.storage));
    this.#clients = new GatewayClients(cluster, {
      random: cluster.world.random.fork(),
      count: CLIENTS,
      thinkingMs: THINKING_MS,
      step: ({ session, random }, client) =>
        client === DEFINER ? this.#definitions.change(session, random) : this.#accounts.step(session, random),
    });
  }

  nowMs(): number {
    return this.cluster.nowMs;
  }

  acknowledged(): number {
    return this.#clients.steps;
  }

  async run(): Promise<void> {
    const { cluster } = this;
    await cluster.start();
    for (const gateway of this.#gateways) cluster.boot(gateway);
    await this.#until(() => this.#areUp, 'the gateways do not start');
    await cluster.world.settle(this.#accounts.setUp(this.#clients.open(this.#gateway)), LIMIT_MS);
    const administrator = new Administrator(cluster, this.#rangeOf('accounts'));
    this.#administrator = administrator;
    this.#look();
    for (const gateway of this.#gateways) this.#clients.serve(gateway);
    const isOwn = ({ kind }: PlannedFault): boolean => OWN.includes(kind);
    const others = this.#plan.faults.filter((fault) => !isOwn(fault));
    const hosts = this.#gateways.map(({ host }) => host);
    const faults = new ClusterFaults(cluster, undefined, hosts, others);
    for (const fault of this.#plan.faults.filter(isOwn))
      cluster.world.queue.schedule(fault.atMs, () => this.#strike(fault, administrator));
    await cluster.run(this.#plan.seconds * 1000);
    cluster.trace.note('healed');
    this.#isFaulty = false;
    faults.end();
    await this.#requireProgress();
    await this.#verifyTables();
    await this.#verifyPlacement(administrator);
  }

  #strike({ kind, dice }: PlannedFault, administrator: Administrator): void {
    if (!this.#isFaulty) return;
    const random = new SeededRandom(dice);
    if (kind !== CRASH_GATEWAY) administrator.act(kind as Deed, random);
    else {
      const gateway = this.#gateways[random.below(this.#gateways.length)];
      if (gateway !== undefined) this.cluster.powerCycle(gateway, random.below(LONGEST_ABSENCE_MS));
    }
  }

  get #areUp(): boolean {
    return this.#gateways.every(({ life }) => life);
  }

  get #gateway(): GatewayLife {
    const life = this.#gateways.find((gateway) => gateway.life)?.life;
    if (life === undefined) throw new Error('a gateway is up');
    return life;
  }

  #rangeOf(name: string): { readonly start: Key; readonly end: Key } {
    const table = this.#gateway.sql.catalog.snapshot().databases.get('d')?.tables.get(name);
    if (table === undefined) throw new Error(`there is a table ${name}`);
    const next = (table.id + 1) as TableInfo['id'];
    return { start: regionKeyOf(tablePrefix(table.id)), end: regionKeyOf(tablePrefix(next)) };
  }

  // ---- at any time ------------------------------------------------------------------------------------------------------

  #look(): void {
    const { cluster } = this;
    const isThorough = ++this.#looks % LOOKS_PER_COMPARISON === 0;
    try {
      cluster.checks.look({ compareContents: isThorough });
      this.#checkLeader();
      this.#checkIds();
      this.#lookAtStores();
      this.#administrator?.look();
    } catch (error) {
      cluster.fail(error);
    }
    cluster.world.queue.schedule(LOOK_EVERY_MS, () => this.#look());
  }

  #checkLeader(): void {
    const { trace, pd } = this.cluster;
    const leading = pd.machines.filter(({ driver }) => driver !== undefined);
    const names = leading.map(({ host, reign }) => `${host.name} in term ${reign}`).join(' and ');
    check(leading.length <= 1, () => `${names} lead at the same time`);
    if (names === this.#reign || names === '') return;
    this.#reign = names;
    trace.note(`${names} leads the placement drivers`);
    trace.mark('a placement driver leads');
  }

  #checkIds(): void {
    for (const { storeId, peers } of this.cluster.stores) {
      for (const { regionId, peerId } of peers) {
        const place = `of region ${regionId} on store ${storeId}`;
        const known = this.#places.get(peerId);
        check(known === undefined || known === place, () => `two replicas have the id ${peerId}: ${known}, ${place}`);
        this.#places.set(peerId, place);
      }
    }
  }

  /** Shuts down drained stores and checks that no region still needs them. */
  #lookAtStores(): void {
    const { cluster } = this;
    const { driver } = cluster.pd;
    if (driver?.isBootstrapped !== true) return;
    const gone = new Set<StoreId>();
    for (const { storeId, state } of driver.getAllStores({ includeTombstones: true }))
      if (state === 'tombstone' && this.#administrator?.drained.has(storeId)) gone.add(storeId);
    if (gone.size === 0) return;
    const replicas = cluster.stores.flatMap(({ peers }) => peers);
    for (const { region, isServing } of replicas) {
      const left = isServing ? region.peers.find(({ storeId }) => gone.has(storeId)) : undefined;
      // A leader that is frozen or cut off believes in members that the others have removed since.
      check(
        left === undefined || replicas.some((other) => supersedes(other.region, region)),
        () => `store ${left?.storeId} was given up as empty, and is a member of ${describe(region)}`,
      );
    }
    for (const store of cluster.stores.filter(({ storeId, peers }) => gone.has(storeId) && peers.length === 0)) {
      cluster.trace.mark('a store was emptied');
      cluster.scrap(store);
    }
  }

  // ---- in the end -------------------------------------------------------------------------------------------------------

  async #requireProgress(): Promise<void> {
    const before = this.#clients.steps;
    const hasMoved = (): boolean => this.#areUp && this.#clients.steps >= before + PROGRESS_STEPS;
    await this.#until(hasMoved, 'the clients do not get on');
    this.#clients.stop();
    await this.#until(() => this.#clients.areDone, 'the clients do not come to an end');
  }

  async #verifyTables(): Promise<void> {
    const { cluster } = this;
    const { sql, storage } = this.#gateway;
    let left = 'unknown';
    await retry(
      cluster,
      'the jobs do not end',
      async () => {
        left = (await this.#definitions.unfinished(storage))
          .map(({ id, query, state }) => `${id} ${state} ${query}`)
          .join();
        return left === '';
      },
      () => left,
    );
    let changes = 0;
    await retry(cluster, 'the jobs cannot be read', async () => {
      changes = await this.#definitions.verify(sql, storage);
      return true;
    });
    for (let i = 0; i < changes; i++) cluster.trace.mark('a definition changed');
    for (const { life, host } of this.#gateways) {
      if (life === undefined) continue;
      await retry(cluster, `the tables cannot be read at ${host.name}`, async () => {
        await this.#accounts.verify(this.#clients.open(life));
        return true;
      });
    }
    for (const ts of this.#administrator?.held ?? [])
      await retry(cluster, `what was held back since ${ts} cannot be read`, async () => {
        await storage.snapshot(ts).get(tablePrefix(1 as TableInfo['id']));
        return true;
      });
    cluster.trace.note(`the tables are whole after ${changes} changes of definitions`);
  }

  async #verifyPlacement(administrator: Administrator): Promise<void> {
    const { cluster } = this;
    for (const gateway of this.#gateways) gateway.crash();
    const isLed = await cluster.run(LIMIT_MS, () => cluster.pd.driver !== undefined);
    check(isLed, () => 'no placement driver leads');
    await cluster.world.settle(administrator.makeRoom(), LIMIT_MS);
    const expected = await administrator.expectedReplicas();
    await requirePlacement(cluster, expected);
    const { drained } = administrator;
    const left = (): readonly StoreDescriptor[] | undefined =>
      cluster.pd.driver?.getAllStores().filter((store) => store.state === 'offline' || drained.has(store.storeId));
    const areGone = await cluster.run(LIMIT_MS, () => left()?.length === 0);
    const states = (): string => JSON.stringify(left()?.map(({ storeId, state }) => `${storeId} is ${state}`));
    check(areGone, () => `stores that were to be emptied are still there: ${states()}`);
    await requireRest(cluster);
    await checkPercolator(clusterRecords(cluster));
  }

  async #until(condition: () => boolean, failure: string): Promise<void> {
    check(await this.cluster.run(LIMIT_MS, condition), () => `${failure}: ${state(this.cluster)}`);
  }
}
