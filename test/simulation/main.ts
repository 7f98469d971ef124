/**
 * `npm run sim -- [--seed=N] [--count=K] [--minutes=M] [--seconds=V] [--scenario=NAME] [--jobs=J] [--replay=FILE]`: runs
 * each scenario of the deterministic simulator for K seeds starting at N, or for its share of M minutes. Each run has V
 * virtual seconds of faults, and J run at a time. For a failing seed it prints the violation, the end of the trace and
 * the command to repeat it. The run is then shrunk and saved in `regressions/`.
 */

import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { parseArgs } from 'node:util';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../support/random-run.ts';
import { SCENARIOS, type Scenario, scenarioNamed } from './scenarios.ts';
import type { Outcome } from './support/outcome.ts';
import type { RunPlan } from './support/plan.ts';
import { Pool } from './support/pool.ts';
import { readRegression, writeRegression } from './support/regression.ts';
import { shrink } from './support/shrink.ts';

const { values } = parseArgs({
  options: {
    ...RANDOM_RUN_OPTIONS,
    count: { type: 'string' },
    seconds: { type: 'string' },
    scenario: { type: 'string' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    replay: { type: 'string' },
    help: { type: 'boolean' },
    'shrink-seconds': { type: 'string', default: '60' },
  },
});
const budget = { ...values, steps: values.count, defaultSteps: 20 };
const firstSeed = new RandomRun(budget).seed;
const seconds = values.seconds === undefined ? undefined : Number(values.seconds);
const jobs = Number(values.jobs);
const shrinkMs = Number(values['shrink-seconds']) * 1000;
const scenarios = SCENARIOS.filter(({ name }) => values.scenario === undefined || values.scenario === name);
const isValid = [seconds ?? 0, shrinkMs].every(Number.isFinite) && jobs >= 1 && scenarios.length > 0;
if (values.help === true || !isValid) {
  process.stderr.write(
    `usage: sim [--seed=N] [--count=K] [--minutes=M] [--seconds=V] [--scenario=${SCENARIOS.map(({ name }) => name).join('|')}] [--jobs=J] [--replay=FILE]\n`,
  );
  process.exit(isValid ? 0 : 2);
}
const pool = new Pool(jobs);
let passed = 0;
let failed = 0;

function commit(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim();
  } catch {
    return 'unknown';
  }
}

function indented(lines: readonly string[]): string {
  return lines.map((line) => `    ${line}\n`).join('');
}

/** Prints the failure, shrinks the plan and saves the smallest one. */
async function report(scenario: string, plan: RunPlan, outcome: Outcome): Promise<void> {
  const again = repeatLine('sim', { scenario, seed: plan.seed, count: 1 });
  process.stdout.write(
    `\nFAILED ${scenario} seed ${plan.seed} at commit ${commit()} (trace ${outcome.fingerprint})\n` +
      `  ${outcome.failure}\n${indented(outcome.tail.slice(-16))}${again}\n`,
  );
  const endMs = performance.now() + shrinkMs;
  const smallest = await shrink(plan, outcome, {
    run: (candidate) => pool.run(scenario, candidate),
    hasTime: () => performance.now() < endMs,
  });
  const failure = (smallest.outcome.failure ?? '').split('\n')[0] ?? '';
  const path = writeRegression({ scenario, failure, commit: commit(), ...smallest.plan });
  process.stdout.write(
    `  ${smallest.runs} runs later: ${smallest.plan.seconds} seconds and ${smallest.plan.faults.length} faults are enough\n` +
      `${indented(smallest.outcome.tail.slice(-24))}${repeatLine('sim', { replay: relative(process.cwd(), path) }, [])}\n\n`,
  );
}

/** The rarest last. */
function describeMarks(reached: ReadonlyMap<string, { readonly runs: number; readonly times: number }>): string {
  const ordered = [...reached].sort(([, a], [, b]) => b.runs - a.runs || b.times - a.times);
  return ordered.map(([mark, { runs, times }]) => `  ${mark}: ${times} times in ${runs} runs\n`).join('');
}

/** Progress is printed after this many runs. */
const RUNS_PER_NEWS = 50;

async function runSeeds({ name, plan: planOf, marks, seconds: usual = 10 }: Scenario): Promise<void> {
  const startedMs = performance.now();
  const usageBefore = process.cpuUsage();
  const reached = new Map(marks.map((mark) => [mark, { runs: 0, times: 0 }]));
  let virtualMs = 0;
  let acknowledged = 0;
  const minutes = values.minutes && (Number(values.minutes) / scenarios.length).toFixed(4);
  const seeds = new RandomRun({ ...budget, seed: String(firstSeed), minutes }).seeds();
  let finished = 0;
  let failures = 0;
  const news = (): string => {
    const speed = virtualMs / (performance.now() - startedMs);
    return `${name}: ${finished} runs, ${failures} failed, ${speed.toFixed(0)} virtual seconds per second\n`;
  };
  const lane = async (): Promise<void> => {
    for (const seed of seeds) {
      const plan = planOf(seed, seconds ?? usual);
      const outcome = await pool.run(name, plan);
      virtualMs += outcome.virtualMs;
      acknowledged += outcome.acknowledged;
      for (const [mark, times] of outcome.marks) {
        const sum = reached.get(mark);
        if (sum !== undefined) reached.set(mark, { runs: sum.runs + 1, times: sum.times + times });
      }
      if (outcome.failure === undefined) passed++;
      else {
        failed++;
        failures++;
        await report(name, plan, outcome);
      }
      if (++finished % RUNS_PER_NEWS === 0) process.stdout.write(news());
    }
  };
  await Promise.all(Array.from({ length: jobs }, lane));
  const realSeconds = (performance.now() - startedMs) / 1000;
  const { user, system } = process.cpuUsage(usageBefore);
  const cpuSeconds = (user + system) / 1e6;
  const perSecond = (spent: number): string => (virtualMs / 1000 / spent).toFixed(0);
  process.stdout.write(
    `${name}: ${finished} runs from seed ${firstSeed}, ${Math.round(virtualMs / 1000)} virtual seconds in ${realSeconds.toFixed(1)} ` +
      `(${perSecond(realSeconds)} per second; ${perSecond(cpuSeconds)} per second of a core, ` +
      `${(cpuSeconds / finished).toFixed(2)} s of it per run), ${acknowledged} operations acknowledged\n`,
  );
  process.stdout.write(describeMarks(reached));
}

async function replay(path: string): Promise<void> {
  const { scenario, ...plan } = readRegression(path);
  const outcome = await scenarioNamed(scenario).run(plan);
  process.stdout.write(`${indented(outcome.tail)}${outcome.failure ?? 'passed'}\n`);
  if (outcome.failure === undefined) passed++;
  else failed++;
}

if (values.replay !== undefined) await replay(values.replay);
else for (const scenario of scenarios) await runSeeds(scenario);
await pool.close();
process.stdout.write(`${passed} passed, ${failed} failed\n`);
process.exit(failed === 0 ? 0 : 1);
