/** The faults of the cluster. They begin between statements, so that every statement has a definite outcome. */

import type { NodesComparison } from './nodes-comparison.ts';
import { dataStatement } from './statements.ts';
import { changeSetting, observeAll, STEPS } from './steps.ts';
import { NODES } from './three-nodes.ts';

const WRONG_CLOCK_MS = 2 * 3_600_000;

async function someSteps(run: NodesComparison): Promise<void> {
  for (let count = run.random.below(3); count >= 0; count--) await run.pick(STEPS)(run);
}

/** The sessions of the paused node stay open, and run statements at the moment at which it resumes. */
async function pauseNode(run: NodesComparison): Promise<void> {
  const node = run.pick(NODES);
  const client = await run.client(run.pick(['root', 'app']), 0, node);
  const isFenced = run.pick([true, false]);
  const { events } = run.cluster.machine(node);
  run.note(`node ${node} pauses`);
  events.freeze();
  await run.alignIdCounters();
  await someSteps(run);
  if (isFenced) await run.run(await run.client(), 'SET GLOBAL super_read_only = ON');
  else await changeSetting(run);
  run.note(`node ${node} resumes`);
  events.thaw();
  await run.run(client, dataStatement(run));
  await observeAll(run, node);
  if (isFenced) await run.run(await run.client(), 'SET GLOBAL read_only = OFF');
}

async function restartNode(run: NodesComparison): Promise<void> {
  const { cluster } = run;
  const [node, isClean] = [run.pick(NODES), run.pick([true, false])];
  run.note(`node ${node} ${isClean ? 'stops' : 'is killed'}`);
  if (isClean) await cluster.settle(cluster.layer(node).close());
  await cluster.crash(node, run.random.below(4000));
  await run.alignIdCounters();
  await someSteps(run);
  await cluster.untilAllRun();
  await observeAll(run, node);
}

/** Only persisted variables survive this, so the single server restarts too. */
async function restartAll(run: NodesComparison): Promise<void> {
  const { cluster, single } = run;
  await run.run(await run.client(), run.pick(['RESET PERSIST', 'SET PERSIST_ONLY wait_timeout = 3000']));
  run.note('all nodes are killed');
  for (const node of NODES) await cluster.crash(node, 1 + run.random.below(2000));
  await single.restart();
  await cluster.untilAllRun();
  await run.alignIdCounters();
  await observeAll(run, run.pick(NODES));
}

/** Without a majority of PD members, only a clock that is ahead can be recognized as wrong. */
async function shiftClock(run: NodesComparison): Promise<void> {
  const node = run.pick(NODES);
  const byMs = WRONG_CLOCK_MS * (run.cluster.shape === 'nodes' ? run.pick([1, -1]) : 1);
  run.note(`the clock of node ${node} jumps by ${byMs} ms`);
  run.cluster.machine(node).jumpClock(byMs);
  await run.cluster.run(run.random.below(4000));
  await someSteps(run);
  await observeAll(run, node);
  run.note(`the clock of node ${node} is corrected`);
  run.cluster.machine(node).jumpClock(-byMs);
}

export const FAULTS: readonly ((run: NodesComparison) => Promise<void>)[] = [
  pauseNode,
  pauseNode,
  restartNode,
  restartNode,
  restartAll,
  shiftClock,
  shiftClock,
];
