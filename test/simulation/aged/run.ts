/**
 * Simulates a cluster that has a past before the faults begin, and keeps ageing under them. `past.ts` has the steps and
 * the models of the rows and of every node's binlog.
 */

import { type Key, SeededRandom, type TableId } from '../../../base/index.ts';
import { tablePrefix } from '../../../engine/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { Churn } from '../cluster/churn.ts';
import { ClusterFaults, planCluster } from '../cluster/faults.ts';
import { requireRest, state } from '../cluster/rest.ts';
import { ClusterWorld } from '../cluster/world.ts';
import { check, type Outcome, outcomeOf } from '../support/outcome.ts';
import type { RunPlan } from '../support/plan.ts';
import { AgedDeployment } from './deployment.ts';
import { SimulatedPast } from './past.ts';

const FIRST_CHANGES = 16;
/** Only every n-th planned fault is injected, because the steps crash processes too. */
const FAULT_STRIDE = 3;
const LIMIT_MS = 600_000;
/** Region boundaries between the ids that the tables of a run will get. */
const SPLIT_KEYS: readonly Key[] = Array.from({ length: 20 }, (_, at) => regionKeyOf(tablePrefix((8 * at) as TableId)));

export function planAged(seed: number, seconds: number): RunPlan {
  const plan = planCluster(seed, seconds);
  return { ...plan, faults: plan.faults.filter((_, at) => at % FAULT_STRIDE === 0) };
}

export function runAged(plan: RunPlan, { hasNodes = false }: { readonly hasNodes?: boolean } = {}): Promise<Outcome> {
  const dice = new SeededRandom(plan.seed ^ 0x71374491);
  const cluster = new ClusterWorld({
    seed: plan.seed,
    stores: 3,
    drivers: hasNodes ? 3 : 1,
    hasNodes,
    cacheBytes: dice.below(2) << 20,
    splitLimits: {},
    schedule: {},
    regionHeartbeatSeconds: 60,
    keepsLogs: dice.below(3) > 0,
  });
  const deployment = new AgedDeployment(cluster);
  const past = new SimulatedPast(deployment);
  const progress = { nowMs: () => cluster.nowMs, acknowledged: () => past.steps };
  return outcomeOf(plan.seed, cluster.trace, progress, () => live(plan, deployment, past));
}

async function live(
  { seconds, faults: planned }: RunPlan,
  deployment: AgedDeployment,
  past: SimulatedPast,
): Promise<void> {
  const { cluster } = deployment;
  await deployment.start();
  await untilDone(cluster, 'the first changes do not end', past.begin(FIRST_CHANGES));
  const churn = new Churn(cluster, {
    splitKeys: SPLIT_KEYS,
    maxRegions: 4,
    longestCalmMs: 8000,
    merges: true,
    movesReplicas: false,
  });
  const hosts = [...deployment.gateways, ...deployment.binlogNodes].map(({ host }) => host);
  const faults = new ClusterFaults(cluster, churn, hosts, planned);
  const endMs = cluster.nowMs + seconds * 1000;
  const age = async (): Promise<void> => {
    while (cluster.nowMs < endMs) await past.step();
  };
  const aged = age().catch((error: unknown) => cluster.fail(error));
  await cluster.run(seconds * 1000);
  cluster.trace.note('healed');
  churn.stop();
  faults.end();
  for (const store of cluster.stores) if (store.life?.store.failure !== undefined) cluster.powerCycle(store, 0);
  await untilDone(cluster, 'the last step does not end', aged);
  await untilDone(cluster, 'the last checks do not end', past.finish());
  for (const process of [...deployment.gateways, ...deployment.binlogNodes])
    if (cluster.nodeOn(process.host) === undefined) cluster.switchOff(process);
  if (cluster.nodes.length === 0) await requireRest(cluster);
  else cluster.checks.look({ compareContents: true });
}

async function untilDone(cluster: ClusterWorld, failure: string, work: Promise<void>): Promise<void> {
  let isDone = false;
  work.then(
    () => {
      isDone = true;
    },
    (error: unknown) => cluster.fail(error),
  );
  check(await cluster.run(LIMIT_MS, () => isDone), () => `${failure}: ${state(cluster)}`);
}
