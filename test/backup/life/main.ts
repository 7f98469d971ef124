/** `npm run test:backup-life`: runs random lives of a server with backups, and compares restores with a record. See README.md. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { SeededRandom } from '../../../base/index.ts';
import { startObjectStore } from '../../ecosystem/s3/seaweed.ts';
import { ModelViolation } from '../../support/past/aged-tables.ts';
import { AGEING_POOL, AGEING_STEPS, beginPast, verifyAndPerhapsCrash } from '../../support/past/ageing-steps.ts';
import { ServerTime } from '../../support/past/server-time.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../../support/random-run.ts';
import { Life } from './life.ts';
import { runStep, SCHEMA, STEPS, type StepName } from './steps.ts';
import { bucketTarget, directoryTarget } from './storage.ts';

const { values: flags } = parseArgs({
  options: {
    ...RANDOM_RUN_OPTIONS,
    lives: { type: 'string' },
    steps: { type: 'string', default: '20' },
    restores: { type: 'string', default: '16' },
    only: { type: 'string' },
    on: { type: 'string', default: 'directory' },
    checkout: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
});

const SETUPS = ['directory', 's3', 'nodes', 'nodes-s3'];
const setups = flags.on.split(',');
const only = flags.only?.split(',');
for (const name of setups) if (!SETUPS.includes(name)) throw new Error(`--on takes ${SETUPS.join(', ')}`);
const allNames = Object.keys({ ...STEPS, ...AGEING_STEPS });
for (const name of only ?? []) if (!allNames.includes(name)) throw new Error(`--only takes ${allNames.join(', ')}`);

const run = new RandomRun({ ...flags, steps: flags.lives, defaultSteps: 1 });
const store = setups.some((name) => name.endsWith('s3')) ? await startObjectStore() : undefined;
const counts = { equal: 0, refused: 0, wrong: 0 };

/** Draws without replacement, so that a life has many kinds of steps. */
function* stepNames(random: SeededRandom): Generator<StepName> {
  const names = only ?? [...Object.keys(STEPS), 'damage', 'rotate', ...AGEING_POOL];
  for (let left = [...names], count = Number(flags.steps); count > 0 && names.length > 0; count--) {
    if (left.length === 0) left = [...names];
    yield left.splice(random.below(left.length), 1)[0] as StepName;
  }
}

function describeStep({ step, past }: Life): string {
  const events = past.takeEvents();
  return events === '' ? step : `${step} (${events})`;
}

async function live(life: Life): Promise<void> {
  const { random } = life.options;
  await life.server.run(...SCHEMA);
  await beginPast(life.past);
  await life.adopt();
  for (const name of stepNames(random.fork())) {
    life.step = name;
    await runStep(life, name);
    if (life.isOver) return;
    await verifyAndPerhapsCrash(life.past);
    await life.mark();
    const line = describeStep(life);
    if (flags.verbose) console.log(`  ${Math.round(process.uptime())} s: ${line}`);
  }
  life.step = 'end';
  await life.compareEnd();
  const moments = life.records.flatMap((record) => record.moments.map((moment) => [record, moment] as const));
  for (let count = 0; count < Number(flags.restores) && moments.length > 0; count++) {
    const [record, moment] = moments.splice(random.below(moments.length), 1)[0]!;
    await (count % 4 === 0 ? life.compareWhole(record, moment) : life.compareDatabase(record, moment));
  }
}

async function runLife(seed: number, setup: string): Promise<void> {
  const parent = await mkdtemp(join(tmpdir(), 'shoal-life-'));
  const random = new SeededRandom(seed);
  const [isEncrypted, isScheduled] = [random.below(3) === 0, random.below(2) === 0];
  const before = { ...counts };
  const report = (outcome: keyof typeof counts, text: string): void => {
    counts[outcome]++;
    if (outcome === 'wrong' || flags.verbose)
      console.log(`${outcome === 'wrong' ? 'not ok' : `  ${outcome}:`} ${text}`);
  };
  console.log(`seed ${seed} on ${setup}${isEncrypted ? ', encrypted' : ''}${isScheduled ? ', with a schedule' : ''}`);
  const target = await (store !== undefined && setup.endsWith('s3')
    ? bucketTarget(store, String(seed))
    : directoryTarget(parent));
  const checkout = flags.checkout && resolve(flags.checkout);
  const life = await Life.open({
    parent,
    checkout,
    hasNodes: setup.startsWith('nodes'),
    time: new ServerTime(parent),
    random,
    target,
    isEncrypted,
    isScheduled,
    report,
  });
  try {
    await live(life);
  } catch (error) {
    report(
      'wrong',
      `the step ${describeStep(life)} failed: ${error instanceof Error && !(error instanceof ModelViolation) ? error.stack : error}`,
    );
  } finally {
    await life.close();
    await rm(parent, { recursive: true, force: true, maxRetries: 5 });
  }
  if (counts.wrong > before.wrong) console.log(repeatLine('test:backup-life', { seed, lives: 1, on: setup }));
}

try {
  for (const seed of run.seeds()) await runLife(seed, setups[(seed - run.seed) % setups.length]!);
} finally {
  await store?.stop();
}
console.log(
  `${counts.equal} restores equalled the record, and ${counts.refused} were refused after the test had broken their chain`,
);
console.log(`${counts.equal + counts.refused} passed, ${counts.wrong} failed`);
process.exitCode = counts.wrong === 0 ? 0 : 1;
