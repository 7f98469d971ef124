/**
 * Simulates the background jobs of two gateways, while stores and gateways crash. Every run uses FLASHBACK. Even seeds add
 * a replication channel and odd ones row expiry, because no rows expire on a replica.
 */

import { SeededRandom } from '../../../base/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import { GatewayClients } from '../binlog/gateway-clients.ts';
import { GatewayProcess } from '../binlog/gateway-process.ts';
import { query } from '../binlog/tables.ts';
import { Churn, shapeOf } from '../cluster/churn.ts';
import { clusterOf } from '../cluster/cluster-of.ts';
import { ClusterFaults, planCluster } from '../cluster/faults.ts';
import { state } from '../cluster/rest.ts';
import { retry } from '../cluster/retries.ts';
import type { ClusterWorld } from '../cluster/world.ts';
import { check, type Outcome, outcomeOf } from '../support/outcome.ts';
import { planFaults, type RunPlan } from '../support/plan.ts';
import { EXPIRY_MARKS, ExpiryWorkload } from './expiry.ts';
import { FLASHBACK_MARKS, FlashbackWorkload } from './flashback.ts';
import { REPLICATION_MARKS, ReplicationWorkload } from './replication.ts';
import type { JobWorkload } from './workload.ts';

export const JOB_MARKS = [...EXPIRY_MARKS, ...FLASHBACK_MARKS, ...REPLICATION_MARKS];

const CRASH_GATEWAY = 'crash-gateway';
const LONGEST_GATEWAY_CALM_MS = 8000;
const LONGEST_ABSENCE_MS = 1500;
const THINKING_MS = 300;
const LIMIT_MS = 180_000;
/** Dropped tables stay recoverable for the whole run. */
const GARBAGE = { gc: { intervalMs: 5000, lifeMs: 86_400_000 } } as const;

export function planJobs(seed: number, seconds: number): RunPlan {
  const { faults } = planCluster(seed, seconds);
  const crashes = planFaults(seed ^ 0x5be0cd19, seconds, [CRASH_GATEWAY], LONGEST_GATEWAY_CALM_MS);
  return { seed, seconds, faults: [...faults, ...crashes].sort((a, b) => a.atMs - b.atMs) };
}

export function runJobs(plan: RunPlan): Promise<Outcome> {
  const run = new JobsRun(plan);
  return outcomeOf(plan.seed, run.cluster.trace, run, () => run.run());
}

class JobsRun {
  readonly cluster: ClusterWorld;
  readonly #plan: RunPlan;
  readonly #gateways: readonly GatewayProcess[];
  readonly #workloads: readonly JobWorkload[];
  /** Each gateway has one client for each workload. */
  readonly #clients: GatewayClients;

  constructor(plan: RunPlan) {
    this.#plan = plan;
    const cluster = clusterOf(plan, undefined);
    const { trace, world } = cluster;
    this.cluster = cluster;
    this.#workloads = [
      new FlashbackWorkload(trace),
      plan.seed % 2 === 0 ? new ReplicationWorkload(trace, world.machine('source')) : new ExpiryWorkload(trace),
    ];
    this.#gateways = ['gateway-1', 'gateway-2'].map(
      (name) => new GatewayProcess(cluster, name, [], undefined, { garbage: GARBAGE, isReplica: true }),
    );
    this.#clients = new GatewayClients(cluster, {
      random: world.random.fork(),
      count: this.#workloads.length,
      thinkingMs: THINKING_MS,
      step: async (context, client) => this.#workloads[client]?.step(context),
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
    for (const gateway of this.#gateways) cluster.boot(gateway);
    await this.#until(() => this.#areUp, 'the gateways do not start');
    await cluster.world.settle(this.#setUp(), LIMIT_MS);
    const churn = new Churn(cluster, { splitKeys: [], maxRegions: 12, longestCalmMs: 800, ...shapeOf(seed).churn });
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
    for (const store of cluster.stores) if (store.life?.store.failure !== undefined) cluster.powerCycle(store, 0);
    this.#clients.stop();
    await this.#until(() => this.#areUp && this.#clients.areDone, 'the clients do not finish');
    for (const workload of this.#workloads) await this.#verify(workload);
  }

  async #setUp(): Promise<void> {
    const session = this.#open();
    await query(session, 'CREATE DATABASE d');
    await query(session, 'USE d');
    for (const workload of this.#workloads) await workload.setUp(session);
  }

  #verify(workload: JobWorkload): Promise<void> {
    let left: string | undefined;
    const isDone = async (): Promise<boolean> => {
      const session = this.#open();
      await query(session, 'USE d');
      left = await workload.verify(session);
      return left === undefined;
    };
    return retry(this.cluster, 'the background jobs do not finish', isDone, () => left ?? '');
  }

  #open(): ClientSession {
    const life = this.#gateways[0]?.life;
    if (life === undefined) throw new Error('the first gateway is down');
    return this.#clients.open(life);
  }

  #crashGateway(random: SeededRandom): void {
    const gateway = this.#gateways[random.below(this.#gateways.length)];
    if (gateway !== undefined) this.cluster.powerCycle(gateway, random.below(LONGEST_ABSENCE_MS));
  }

  get #areUp(): boolean {
    return this.#gateways.every(({ life }) => life);
  }

  async #until(condition: () => boolean, failure: string): Promise<void> {
    check(await this.cluster.run(LIMIT_MS, condition), () => `${failure}: ${state(this.cluster)}`);
  }
}
