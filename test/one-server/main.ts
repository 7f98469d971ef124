/**
 * Runs the same random sessions on one simulated server, and spread over three simulated nodes whose clocks differ and
 * which pause and restart. Results, generated ids, settings, privileges, jobs and the binlog must agree, and no
 * acknowledged row may be lost.
 *
 *   npm run test:one-server -- [--seed N] [--count N] [--minutes N] [--step NAME] [--threads] [--verbose]
 *
 * `--threads` compares two real servers instead, with one and with four SQL threads, and kills both. With `--step`, only that function of `STEPS` runs between the faults.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../support/random-run.ts';
import { Comparison } from './comparison.ts';
import { FAULTS } from './faults.ts';
import { NodesComparison } from './nodes-comparison.ts';
import { RealServer } from './real-server.ts';
import { SETUP } from './statements.ts';
import { observeAll, STEPS, type Step } from './steps.ts';
import { NODES, type Shape } from './three-nodes.ts';

const SHAPES: readonly Shape[] = ['nodes', 'nodes', 'nodes', 'tikv', 'nodes', 'roles'];
const FAULTS_PER_SEED = 4;
const STEPS_PER_FAULT = 12;
const MAX_CLOCK_OFFSET_MS = 400;
const REPORTED_LINES = 30;

interface Trial {
  readonly run: Comparison;
  compare(chosen: readonly Step[]): Promise<void>;
}

async function compareSessions(run: Comparison, chosen: readonly Step[], fault: () => Promise<void>): Promise<void> {
  for (const sql of SETUP) assert.match(await run.run(await run.client(), sql), /^OK/);
  for (let faults = 0; faults < FAULTS_PER_SEED; faults++) {
    for (let steps = 0; steps < STEPS_PER_FAULT; steps++) await run.pick(chosen)(run);
    await fault();
  }
  for (const node of NODES) await observeAll(run, node);
  await run.compareBinlogs();
}

function withNodes(seed: number, shape: Shape): Trial {
  const run = new NodesComparison(seed, shape);
  const compare = async (chosen: readonly Step[]): Promise<void> => {
    for (const node of NODES) run.cluster.machine(node).jumpClock(run.random.below(MAX_CLOCK_OFFSET_MS));
    await run.single.restart();
    await run.cluster.start();
    await compareSessions(run, chosen, () => run.pick(FAULTS)(run));
  };
  return { run, compare };
}

async function withThreads(seed: number): Promise<Trial> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-one-server-'));
  const servers = [new RealServer(1, join(directory, 'one')), new RealServer(4, join(directory, 'four'))] as const;
  const run = new Comparison(seed, ...servers);
  const restart = async (): Promise<void> => {
    run.note('both servers start');
    await Promise.all(servers.map((server) => server.restart()));
  };
  const compare = async (chosen: readonly Step[]): Promise<void> => {
    try {
      await restart();
      await compareSessions(run, chosen, restart);
    } finally {
      await Promise.all(servers.map((server) => server.close()));
      await rm(directory, { recursive: true });
    }
  };
  return { run, compare };
}

const { values } = parseArgs({
  options: {
    ...RANDOM_RUN_OPTIONS,
    count: { type: 'string' },
    step: { type: 'string' },
    threads: { type: 'boolean' },
    verbose: { type: 'boolean' },
  },
});
const chosen = STEPS.filter(({ name }) => values.step === undefined || values.step === name);
assert.ok(chosen.length > 0, `there is no step ${values.step}`);
const seeds = { passed: 0, failed: 0 };
for (const seed of new RandomRun({ ...values, steps: values.count, defaultSteps: SHAPES.length }).seeds()) {
  const shape = values.threads === true ? 'threads' : (SHAPES[seed % SHAPES.length] ?? 'nodes');
  const { run, compare } = shape === 'threads' ? await withThreads(seed) : withNodes(seed, shape);
  const title = `seed ${seed} (${shape})`;
  try {
    await compare(chosen);
    seeds.passed++;
    if (values.verbose === true) console.log(run.history.join('\n'));
    console.log(`ok ${title}: ${run.counts.compared} outcomes agree, of which ${run.counts.errors} are errors`);
  } catch (error) {
    process.exitCode = 1;
    seeds.failed++;
    console.log(run.history.slice(values.verbose === true ? 0 : -REPORTED_LINES).join('\n'));
    console.log(`not ok ${title}:`, error instanceof assert.AssertionError ? error.message : error);
    console.log(repeatLine('test:one-server', { seed, count: 1 }), shape === 'threads' ? '--threads' : '');
  }
}
console.log(`${seeds.passed} passed, ${seeds.failed} failed`);
