/**
 * Simulates SQL transactions with shared and range locks on two gateways, while the regions of their table split, merge
 * and move, and while stores and gateways crash. The history must be serializable.
 */

import { encodeInt64, type Key, SeededRandom } from '../../../base/index.ts';
import { encodeIntHandle, indexPrefix, recordKey, type TableInfo } from '../../../engine/index.ts';
import type { ClusterStorage } from '../../../tikv-lite/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { GatewayClients } from '../binlog/gateway-clients.ts';
import { type GatewayLife, GatewayProcess } from '../binlog/gateway-process.ts';
import { query } from '../binlog/tables.ts';
import type { Serializability } from '../check/serializability.ts';
import { Churn, shapeOf } from '../cluster/churn.ts';
import { clusterOf } from '../cluster/cluster-of.ts';
import { type ClusterFaultKind, ClusterFaults, planCluster } from '../cluster/faults.ts';
import { state } from '../cluster/rest.ts';
import { retry } from '../cluster/retries.ts';
import type { StoreComponents } from '../cluster/store-process.ts';
import type { ClusterWorld } from '../cluster/world.ts';
import { check, type Outcome, outcomeOf } from '../support/outcome.ts';
import { planFaults, type RunPlan } from '../support/plan.ts';
import { ParentRaces } from './races.ts';
import { LockingWorkload } from './workload.ts';

export interface LocksOptions {
  readonly components?: Partial<StoreComponents>;
  readonly longestPauseMs?: number;
  readonly isTikvOnly?: boolean;
  /** The gateways are those of the first two nodes. */
  readonly hasNodes?: boolean;
  /** The share of the clients' steps that are races for a parent row. The default is 0. */
  readonly raceShare?: number;
  /** Returns the storage that the gateways use in place of their own. */
  readonly storage?: (storage: ClusterStorage) => ClusterStorage;
}

const CRASH_GATEWAY = 'crash-gateway';
const LONGEST_GATEWAY_CALM_MS = 20_000;
const LONGEST_ABSENCE_MS = 1500;
const CLIENTS = 3;
const THINKING_MS = 100;
const PAUSES_MS = [10, 60, 300] as const;
const PROGRESS_STEPS = 5;
const LIMIT_MS = 180_000;
/** The flag that precedes an integer in an index key. */
const INTEGER_FLAG = '\x03';

export function planLocks(seed: number, seconds: number, kinds?: readonly ClusterFaultKind[]): RunPlan {
  const { faults } = planCluster(seed, seconds, kinds);
  const crashes = planFaults(seed ^ 0x1f83d9ab, seconds, [CRASH_GATEWAY], LONGEST_GATEWAY_CALM_MS);
  return { seed, seconds, faults: [...faults, ...crashes].sort((a, b) => a.atMs - b.atMs) };
}

export function runLocks(plan: RunPlan, options: LocksOptions = {}): Promise<Outcome> {
  const run = new LocksRun(plan, options);
  return outcomeOf(plan.seed, run.cluster.trace, run, () => run.run());
}

function splitKeysOf(table: TableInfo): Key[] {
  const rows = [2, 5, 7, 10, 13].map((id) => recordKey(table.id, encodeIntHandle(id)));
  const entries = table.indexes.flatMap((index) =>
    [3, 8].map((slot) => (indexPrefix(table.id, index.id) + INTEGER_FLAG + encodeInt64(slot)) as Key),
  );
  return [...entries, ...rows].map(regionKeyOf);
}

class LocksRun {
  readonly cluster: ClusterWorld;
  readonly #plan: RunPlan;
  readonly #gateways: readonly GatewayProcess[];
  readonly #clients: GatewayClients;
  readonly #workload: LockingWorkload;
  readonly #races: ParentRaces | undefined;
  readonly #serializability: Serializability;

  constructor(plan: RunPlan, { components, longestPauseMs, raceShare = 0, storage, ...shape }: LocksOptions) {
    this.#plan = plan;
    // TiKV has no gap locks, so a commit compares the contents of its ranges instead.
    this.#serializability = shape.isTikvOnly === true ? 'view' : 'conflict';
    const cluster = clusterOf(plan, components, shape);
    this.cluster = cluster;
    this.#workload = new LockingWorkload(cluster.trace, longestPauseMs ?? PAUSES_MS[plan.seed % PAUSES_MS.length] ?? 1);
    const races = raceShare > 0 ? new ParentRaces(() => cluster.nowMs) : undefined;
    this.#races = races;
    this.#gateways = ['gateway-1', 'gateway-2'].map(
      (name, i) => new GatewayProcess(cluster, cluster.nodes[i] ?? name, [], storage),
    );
    this.#clients = new GatewayClients(cluster, {
      random: cluster.world.random.fork(),
      count: CLIENTS,
      thinkingMs: THINKING_MS,
      step: (context) =>
        (races !== undefined && context.random.float() < raceShare ? races : this.#workload).step(context),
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
    const { seed, seconds, faults: planned } = this.#plan;
    await cluster.start();
    for (const [i, node] of cluster.nodes.entries()) node.gateway = this.#gateways[i];
    for (const gateway of this.#gateways) cluster.boot(gateway);
    await this.#until(() => this.#areUp, 'the gateways do not start');
    const session = this.#clients.open(this.#gateway);
    await cluster.world.settle(this.#workload.setUp(session), LIMIT_MS);
    if (this.#races !== undefined) await cluster.world.settle(this.#races.setUp(session), LIMIT_MS);
    const table = this.#gateway.sql.catalog.snapshot().databases.get('d')?.tables.get('items');
    check(table !== undefined, () => 'the table of the workload is missing');
    const splitKeys = splitKeysOf(table);
    const churn = new Churn(cluster, { splitKeys, maxRegions: 12, longestCalmMs: 400, ...shapeOf(seed).churn });
    for (const gateway of this.#gateways) this.#clients.serve(gateway);
    const hosts = this.#gateways.map(({ host }) => host);
    const others = planned.filter(({ kind }) => kind !== CRASH_GATEWAY);
    const faults = new ClusterFaults(cluster, churn, hosts, others);
    for (const { kind, atMs, dice } of planned)
      if (kind === CRASH_GATEWAY) cluster.world.queue.schedule(atMs, () => this.#crashGateway(new SeededRandom(dice)));
    await cluster.run(seconds * 1000);
    cluster.trace.note('healed');
    churn.stop();
    faults.end();
    // Other stores keep running, because a restart would also clear locks that have leaked.
    cluster.checks.look({ compareContents: false });
    for (const store of cluster.stores) if (store.life?.store.failure !== undefined) cluster.powerCycle(store, 0);
    await this.#requireProgress();
    await this.#verify();
  }

  #crashGateway(random: SeededRandom): void {
    const gateway = this.#gateways[random.below(this.#gateways.length)];
    if (gateway !== undefined) this.cluster.powerCycle(gateway, random.below(LONGEST_ABSENCE_MS));
  }

  get #areUp(): boolean {
    return this.#gateways.every(({ life }) => life);
  }

  get #gateway(): GatewayLife {
    const life = this.#gateways[0]?.life;
    if (life === undefined) throw new Error('the first gateway is down');
    return life;
  }

  async #requireProgress(): Promise<void> {
    const before = this.#clients.steps;
    await this.#until(
      () => this.#areUp && this.#clients.steps >= before + PROGRESS_STEPS,
      'the clients make no progress',
    );
    this.#clients.stop();
    await this.#until(() => this.#clients.areDone, 'the clients do not finish');
  }

  async #verify(): Promise<void> {
    const { cluster } = this;
    await retry(cluster, 'the history cannot be read', async () => {
      const session = this.#clients.open(this.#gateway);
      try {
        await this.#workload.verify(session, this.#serializability);
        await this.#races?.verify(session);
        return true;
      } finally {
        await query(session, 'ROLLBACK');
      }
    });
    cluster.checks.look({ compareContents: true });
  }

  async #until(condition: () => boolean, failure: string): Promise<void> {
    check(await this.cluster.run(LIMIT_MS, condition), () => `${failure}: ${state(this.cluster)}`);
  }
}
