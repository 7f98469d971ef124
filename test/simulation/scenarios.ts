/** The registry of simulation scenarios. */

import { AGED_MARKS } from './aged/past.ts';
import { planAged, runAged } from './aged/run.ts';
import { planBinlogCluster, runBinlogCluster } from './binlog/cluster-run.ts';
import { STEP_MARKS } from './binlog/cluster-steps.ts';
import { planBinlog, runBinlog } from './binlog/run.ts';
import { planCluster } from './cluster/faults.ts';
import { NODE_MARKS, RANGE_MARKS, REGION_MARKS, TRANSACTION_MARKS } from './cluster/marks.ts';
import { runRegions } from './cluster/regions-run.ts';
import { planHungDisks, runTransactions } from './cluster/transactions-run.ts';
import { COLUMNAR_MARKS, runColumnar } from './columnar/run.ts';
import { DRIVER_MARKS, planDrivers, runDrivers } from './drivers/run.ts';
import { planHistory, runHistory } from './history/run.ts';
import { HISTORY_MARKS } from './history/workload.ts';
import { ID_MARKS, planIds, runIds } from './ids/run.ts';
import { JOB_MARKS, planJobs, runJobs } from './jobs/run.ts';
import { planLocks, runLocks } from './locks/run.ts';
import { LOCK_MARKS } from './locks/workload.ts';
import { planOneStore, runOneStore } from './one-store/run.ts';
import { OPERATION_MARKS, planOperations, runOperations } from './operations/run.ts';
import { NODE_FAULTS, PARTIAL_FAULTS, planPartial, runPartial } from './partial/run.ts';
import { planProgress, runProgress } from './progress/run.ts';
import { planReplicated, runReplicated } from './replicated/run.ts';
import type { Outcome } from './support/outcome.ts';
import type { RunPlan } from './support/plan.ts';

export interface Scenario {
  readonly name: string;
  /** The default duration of the fault phase, in virtual seconds. */
  readonly seconds?: number;
  /** The same seed makes the same plan. */
  plan(seed: number, seconds: number): RunPlan;
  /** The same plan makes the same run. */
  run(plan: RunPlan): Promise<Outcome>;
  /** The coverage marks that its runs should reach. */
  readonly marks: readonly string[];
}

export const SCENARIOS: readonly Scenario[] = [
  { name: 'one-store', plan: planOneStore, run: (plan) => runOneStore(plan), marks: [] },
  { name: 'replicated', plan: planReplicated, run: (plan) => runReplicated(plan), marks: [] },
  { name: 'drivers', seconds: 20, plan: planDrivers, run: (plan) => runDrivers(plan), marks: DRIVER_MARKS },
  { name: 'binlog', seconds: 5, plan: planBinlog, run: (plan) => runBinlog(plan), marks: [] },
  {
    name: 'binlog-cluster',
    seconds: 4,
    plan: planBinlogCluster,
    run: (plan) => runBinlogCluster(plan),
    marks: [...REGION_MARKS, ...TRANSACTION_MARKS, ...STEP_MARKS],
  },
  {
    name: 'binlog-tikv',
    seconds: 4,
    plan: planBinlogCluster,
    run: (plan) => runBinlogCluster(plan, { isTikvOnly: true }),
    marks: [...REGION_MARKS, ...TRANSACTION_MARKS, ...STEP_MARKS],
  },
  {
    name: 'columnar',
    seconds: 12,
    plan: planCluster,
    run: (plan) => runColumnar(plan),
    marks: [...COLUMNAR_MARKS, ...REGION_MARKS],
  },
  {
    name: 'columnar-tikv',
    seconds: 12,
    plan: planCluster,
    run: (plan) => runColumnar(plan, undefined, { isTikvOnly: true }),
    marks: [...COLUMNAR_MARKS, ...REGION_MARKS],
  },
  {
    name: 'operations',
    seconds: 5,
    plan: planOperations,
    run: (plan) => runOperations(plan),
    marks: [...OPERATION_MARKS, ...REGION_MARKS],
  },
  {
    name: 'locks',
    seconds: 6,
    plan: planLocks,
    run: (plan) => runLocks(plan),
    marks: [...LOCK_MARKS, ...RANGE_MARKS, ...REGION_MARKS],
  },
  {
    name: 'locks-tikv',
    seconds: 4,
    plan: planLocks,
    run: (plan) => runLocks(plan, { isTikvOnly: true, raceShare: 0.5 }),
    marks: [...LOCK_MARKS, ...REGION_MARKS],
  },
  {
    name: 'locks-nodes',
    seconds: 4,
    plan: planLocks,
    run: (plan) => runLocks(plan, { hasNodes: true }),
    marks: [...LOCK_MARKS, ...RANGE_MARKS, ...REGION_MARKS, ...NODE_MARKS],
  },
  { name: 'progress', plan: planProgress, run: (plan) => runProgress(plan), marks: [] },
  { name: 'progress-tikv', plan: planProgress, run: (plan) => runProgress(plan, { isTikvOnly: true }), marks: [] },
  { name: 'jobs', seconds: 6, plan: planJobs, run: runJobs, marks: JOB_MARKS },
  { name: 'ids', seconds: 12, plan: planIds, run: (plan) => runIds(plan), marks: ID_MARKS },
  { name: 'ids-tikv', seconds: 12, plan: planIds, run: (plan) => runIds(plan, { isTikvOnly: true }), marks: ID_MARKS },
  { name: 'ids-nodes', seconds: 12, plan: planIds, run: (plan) => runIds(plan, { hasNodes: true }), marks: ID_MARKS },
  { name: 'history', seconds: 40, plan: planHistory, run: (plan) => runHistory(plan), marks: HISTORY_MARKS },
  { name: 'aged', seconds: 40, plan: planAged, run: (plan) => runAged(plan), marks: AGED_MARKS },
  {
    name: 'aged-nodes',
    seconds: 40,
    plan: planAged,
    run: (plan) => runAged(plan, { hasNodes: true }),
    marks: AGED_MARKS,
  },
  { name: 'partial', plan: planPartial, run: runPartial, marks: PARTIAL_FAULTS },
  {
    name: 'partial-nodes',
    plan: (seed, seconds) => planPartial(seed, seconds, NODE_FAULTS),
    run: (plan) => runPartial(plan, { hasNodes: true }),
    marks: NODE_FAULTS,
  },
  { name: 'regions', plan: planCluster, run: (plan) => runRegions(plan), marks: REGION_MARKS },
  {
    name: 'cluster',
    plan: planCluster,
    run: (plan) => runTransactions(plan),
    marks: [...REGION_MARKS, ...TRANSACTION_MARKS],
  },
  {
    name: 'nodes',
    seconds: 6,
    plan: planCluster,
    run: (plan) => runTransactions(plan, { hasNodes: true }),
    marks: [...REGION_MARKS, ...TRANSACTION_MARKS, ...NODE_MARKS],
  },
  {
    name: 'hung-disks',
    seconds: 20,
    plan: planHungDisks,
    run: (plan) => runTransactions(plan, { hasNodes: true, hangsDisks: true }),
    marks: [],
  },
];

export function scenarioNamed(name: string): Scenario {
  const scenario = SCENARIOS.find((one) => one.name === name);
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
  return scenario;
}
