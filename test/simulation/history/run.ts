/**
 * Simulates a consumer that needs old versions long after the GC life time, while DDL discards key ranges. Depending on
 * the seed, the consumer is a reader, a backup or a stopped binlog node. Only one is used, so that none is protected by
 * another's GC barrier. At the end the balances must add up, and a replica of the binlog must match the tables.
 */

import { pause, type SeededRandom } from '../../../base/index.ts';
import type { CapturingWriter } from '../../../sql/index.ts';
import type { ClusterStorage } from '../../../tikv-lite/index.ts';
import { type ClientContext, GatewayClients } from '../binlog/gateway-clients.ts';
import { type GatewayLife, type GatewayOptions, GatewayProcess } from '../binlog/gateway-process.ts';
import { LogCopy } from '../binlog/log-copy.ts';
import { NodeProcess } from '../binlog/node-process.ts';
import { isRefusal, query } from '../binlog/tables.ts';
import { Churn } from '../cluster/churn.ts';
import { type ClusterFaultKind, ClusterFaults, planCluster } from '../cluster/faults.ts';
import { state } from '../cluster/rest.ts';
import { ClusterWorld } from '../cluster/world.ts';
import { check, type Outcome, outcomeOf } from '../support/outcome.ts';
import type { RunPlan } from '../support/plan.ts';
import {
  backUpLate,
  checkBalances,
  discardRange,
  HISTORY_TABLES,
  LONG_MS,
  makeHistoryTables,
  readLong,
  transfer,
} from './workload.ts';

export interface HistoryOptions {
  /** Replacements for the gateways' storage and PD client, to plant faults. */
  readonly storage?: ((storage: ClusterStorage) => ClusterStorage) | undefined;
  readonly pd?: GatewayOptions['pd'];
}

/** The consumers of old versions. The seed selects one. */
export const NEEDS = ['reader', 'backup', 'binlog'] as const;

/** None cuts a gateway off from PD for longer than its barrier lives. */
const FAULTS: readonly ClusterFaultKind[] = ['crash-store', 'restart-store', 'slow-network', 'disturb-messages'];
/** Only every n-th planned fault is injected, so that the clients can finish their work. */
const FAULT_STRIDE = 8;
const GARBAGE = {
  gc: { intervalMs: 2000, lifeMs: 1500 },
  safePointTimes: { pollMs: 500, leaseMs: 1500, graceMs: 7000 },
} as const;
const OUTAGE_AT_MS = 2000;
const LIMIT_MS = 180_000;

export function planHistory(seed: number, seconds: number): RunPlan {
  const plan = planCluster(seed, seconds, FAULTS);
  return {
    ...plan,
    faults: plan.faults.filter(({ kind }, i) => i % FAULT_STRIDE === 0 && FAULTS.some((own) => own === kind)),
  };
}

export function runHistory(plan: RunPlan, options: HistoryOptions = {}): Promise<Outcome> {
  const run = new HistoryRun(plan, options);
  return outcomeOf(plan.seed, run.cluster.trace, run, () => run.run());
}

class HistoryRun {
  readonly cluster: ClusterWorld;
  readonly #plan: RunPlan;
  readonly #need: (typeof NEEDS)[number];
  readonly #node: NodeProcess;
  readonly #gateways: readonly GatewayProcess[];
  readonly #clients: GatewayClients;
  #isNeeding = false;
  #hasNeeded = false;
  #backups = 0;

  constructor(plan: RunPlan, { storage, pd }: HistoryOptions) {
    this.#plan = plan;
    this.#need = NEEDS[plan.seed % NEEDS.length] ?? 'reader';
    // Without the stores' logs of recent writes, a binlog node that comes back has to scan the tables.
    const cluster = new ClusterWorld({
      seed: plan.seed,
      stores: 3,
      cacheBytes: 0,
      splitLimits: {},
      schedule: {},
      regionHeartbeatSeconds: 60,
      keepsLogs: false,
    });
    this.cluster = cluster;
    const random: SeededRandom = cluster.world.random.fork();
    this.#node = new NodeProcess(cluster, 'binlog', (feed) => feed);
    this.#gateways = ['gateway-1', 'gateway-2'].map(
      (name) => new GatewayProcess(cluster, name, [this.#node], storage, { garbage: GARBAGE, pd }),
    );
    this.#clients = new GatewayClients(cluster, {
      random,
      count: 3,
      thinkingMs: 2500,
      step: (context, client) => this.#step(context, client),
    });
  }

  nowMs(): number {
    return this.cluster.nowMs;
  }

  acknowledged(): number {
    return this.#clients.steps;
  }

  async #step(context: ClientContext, client: number): Promise<void> {
    const { trace } = this.cluster;
    if (client === 0 && this.#need !== 'binlog' && !this.#isNeeding && !this.#hasNeeded)
      return this.#needHistory(context);
    if (client === 1) {
      await pause(context.machine.timers, context.random.below(3000));
      if (await discardRange(context.session, context.random)) trace.mark('copying ALTER');
      return;
    }
    await transfer(context);
    trace.mark('transfer');
  }

  async #needHistory(context: ClientContext): Promise<void> {
    this.#isNeeding = true;
    try {
      await (this.#need === 'reader' ? readLong(context) : backUpLate(context, ++this.#backups));
      this.cluster.trace.mark(this.#need === 'reader' ? 'long reader' : 'late backup');
      this.#hasNeeded = true;
    } finally {
      this.#isNeeding = false;
    }
  }

  async run(): Promise<void> {
    const { cluster } = this;
    await cluster.start();
    for (const process of [this.#node, ...this.#gateways]) cluster.boot(process);
    await this.#until(() => this.#isUp(), 'the gateways and the binlog node do not start');
    await cluster.world.settle(makeHistoryTables(this.#clients.open(this.#gateway)), LIMIT_MS);
    const churn = new Churn(cluster, {
      splitKeys: [],
      maxRegions: 1,
      longestCalmMs: 5000,
      merges: false,
      movesReplicas: false,
    });
    for (const gateway of this.#gateways) this.#clients.serve(gateway);
    const faults = new ClusterFaults(cluster, churn, [], this.#plan.faults);
    if (this.#need === 'binlog')
      cluster.world.queue.schedule(OUTAGE_AT_MS, () => cluster.powerCycle(this.#node, LONG_MS));
    await cluster.run(this.#plan.seconds * 1000);
    churn.stop();
    faults.end();
    this.#clients.stop();
    await this.#until(() => this.#isUp() && this.#clients.areDone, 'the clients do not come to an end');
    const endMs = this.nowMs() + LIMIT_MS;
    while (!(await cluster.world.settle(this.#compare(), LIMIT_MS)))
      check(this.nowMs() < endMs, () => `the tables or the binlog cannot be read: ${state(cluster)}`);
  }

  get #gateway(): GatewayLife {
    const life = this.#gateways[0]?.life;
    if (life === undefined) throw new Error('a gateway is up');
    return life;
  }

  #isUp(): boolean {
    return this.#node.node !== undefined && this.#gateways.every(({ life }) => life);
  }

  /** Returns false while the cluster has not recovered from the last fault. */
  async #compare(): Promise<boolean> {
    const gateway = this.#gateway;
    const session = this.#clients.open(gateway);
    const copy = new LogCopy();
    const tables: CapturingWriter[] = [];
    try {
      for (const table of HISTORY_TABLES) tables.push(await query(session, `SELECT * FROM d.${table} ORDER BY id`));
      if (this.#node.node === undefined || !(await copy.readOn(this.#node.node, () => true))) return false;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      await pause(gateway.machine.timers, 1000);
      return false;
    }
    checkBalances(tables[0]?.resultRows ?? []);
    copy.applyUpTo();
    for (const [i, table] of HISTORY_TABLES.entries()) copy.replica.requireEqual(table, tables[i] as CapturingWriter);
    return true;
  }

  async #until(condition: () => boolean, failure: string): Promise<void> {
    check(await this.cluster.run(LIMIT_MS, condition), () => `${failure}: ${state(this.cluster)}`);
  }
}
