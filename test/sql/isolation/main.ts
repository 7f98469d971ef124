/** The command line of the isolation suites. `test/README.md` describes them. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../../support/random-run.ts';
import { generate } from './random/generate.ts';
import { describeTrial, runTrial, shrink } from './random/trial.ts';
import { printScenarios, SYSTEMS, type System } from './scenario-file.ts';
import { appliesTo, differences, loadScenarioFiles, record, runsOf, SCENARIO_FOLDER } from './scenario-suite.ts';
import { Target } from './target.ts';

const USAGE = `usage: npm run test:isolation -- scenarios [--rewrite] [WORD…] [TARGET]
       npm run test:isolation -- random [--seed N] [--count 100] [--minutes N] [--no-shrink] [TARGET]
TARGET is --on shoal (the default), --on cluster, --on nodes, --on mysql, --on tikv, or --url URL once for each gateway.
--on tikv uses the TiKV-only mode, unless --pd ADDRESS names the PD of a TiKV cluster or --url its gateways.
--jobs N plays several at a time.`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    on: { type: 'string', default: 'shoal' },
    url: { type: 'string', multiple: true },
    pd: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    rewrite: { type: 'boolean', default: false },
    ...RANDOM_RUN_OPTIONS,
    count: { type: 'string' },
    'no-shrink': { type: 'boolean', default: false },
  },
});

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

async function forEach<Item>(left: IterableIterator<Item>, run: (item: Item) => Promise<void>): Promise<void> {
  const worker = async (): Promise<void> => {
    for (const item of left) await run(item);
  };
  await Promise.all(Array.from({ length: Number(values.jobs) }, worker));
}

/** Returns the number of failures. */
async function runScenarios(target: Target, words: readonly string[]): Promise<number> {
  const files = loadScenarioFiles();
  const runs = [...files]
    .flatMap(([name, file]) => runsOf(name, file))
    .filter((run) => appliesTo(target, run) && (words.length === 0 || words.some((word) => run.title.includes(word))));
  if (runs.length === 0) throw new Error(`no scenario matches ${words.join(' ')}`);
  let failed = 0;
  await forEach(runs.values(), async (run) => {
    const check = async (): Promise<string[]> => {
      if (values.rewrite) await record(target, run);
      return differences(target, run);
    };
    const lines = await check().catch((error: unknown) => [String(error)]);
    if (lines.length === 0) return;
    failed++;
    print([`FAILED ${run.title}`, ...lines].join('\n  '));
  });
  if (values.rewrite)
    for (const [name, file] of files) writeFileSync(join(SCENARIO_FOLDER, name), printScenarios(file));
  print(`${runs.length} scenario runs on ${target.system}\n${runs.length - failed} passed, ${failed} failed`);
  return failed;
}

/** Returns the number of failures. */
async function runRandom(target: Target): Promise<number> {
  const run = new RandomRun({ ...values, steps: values.count, defaultSteps: 100 });
  const totals = { allowed: 0, undecided: 0, fault: 0, waits: 0, deadlocks: 0 };
  print(`seeds from ${run.seed} on ${target.system}`);
  await forEach(run.seeds(), async (seed) => {
    const trial = await runTrial(target, generate(seed));
    totals[trial.verdict.kind]++;
    totals.waits += trial.played.filter(({ waitedUntil }) => waitedUntil !== undefined).length;
    totals.deadlocks += trial.played.filter(({ outcome }) => outcome.startsWith('error 1213')).length;
    if (trial.verdict.kind !== 'fault') return;
    print(`FAILED ${describeTrial(seed, values['no-shrink'] ? trial : await shrink(target, trial))}`);
    print(`${repeatLine('test:isolation', { seed, count: 1 })}\n`);
  });
  print(
    Object.entries(totals)
      .map(([name, count]) => `${name}: ${count}`)
      .join(', '),
  );
  print(`${totals.allowed} passed, ${totals.fault} failed`);
  return totals.fault;
}

function openTarget(system: System | 'nodes'): Promise<Target> {
  if (values.url !== undefined) return Target.at(values.url, { isTikv: system === 'tikv' });
  if (system === 'nodes') return Target.onNodes();
  return values.pd === undefined ? Target.start(system) : Target.onTikv(values.pd);
}

const [command, ...words] = positionals;
const system = [...SYSTEMS, 'nodes' as const].find((each) => each === values.on);
const hasStrayPd = values.pd !== undefined && (system !== 'tikv' || values.url !== undefined);
if (system === undefined || hasStrayPd || (command !== 'scenarios' && command !== 'random')) {
  print(USAGE);
  process.exit(2);
}
const target = await openTarget(system);
try {
  const failed = await (command === 'random' ? runRandom(target) : runScenarios(target, words));
  process.exitCode = failed === 0 ? 0 : 1;
} finally {
  await target.close();
}
