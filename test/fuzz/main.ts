/**
 * Runs random statements on Shoal and on MySQL 8.0, which is started unless its address is given.
 *
 *   npm run fuzz -- diff [--minutes 10 | --statements N] [--seed N] [--round N] [--first] [--oddness 12] [--excused] [--mysql URL]
 *                        [--columns]      reads columnar replicas
 *                        [--only general,parameters,computed,indexes,text]      runs only these kinds of rounds
 *   npm run fuzz -- equivalence [--minutes 10 | --statements N] [--seed N] [--round N] [--first] [--shoal URL]      needs no MySQL
 *   npm run fuzz -- cache [--minutes 10 | --statements N] [--seed N] [--round N] [--first] [--nodes | --shoal URL]      needs no MySQL
 *   npm run fuzz -- plans [--minutes N | --statements 1500] [--seed N] [--mysql URL] [--shoal URL [--loaded]]      compares rows examined
 *                         [--engines]      compares the work of the chosen engine with the other's, without MySQL
 *   npm run fuzz -- cascades [--minutes 10 | --statements N] [--seed N] [--round N] [--mysql URL] [--nodes | --shoal URL]
 *   npm run fuzz -- planted [--mysql URL]      checks that the fuzzer finds the faults in `planted.ts`
 */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Shoal } from '../../embedded/index.ts';
import { startCluster } from '../support/cluster-process.ts';
import { startMySql } from '../support/mysql-server.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../support/random-run.ts';
import { isOnTikv, TIKV_STORES } from '../support/tikv.ts';
import { openServer, type Servers } from './answers.ts';
import { APPLICATION_SUBJECTS, runApplicationRounds } from './application/rounds.ts';
import { CascadeComparison } from './cascades.ts';
import { NAMED_ZONES, systemZoneOf } from './conditions.ts';
import { Equivalence } from './equivalence/equivalence.ts';
import { openVariants } from './equivalence/variants.ts';
import { Differ } from './general/diff.ts';
import { openOverColumns } from './over-columns.ts';
import { CacheComparison } from './plan-cache/comparison.ts';
import { comparePlans } from './plans/compare.ts';
import { compareEngines } from './plans/engines.ts';
import { PLANTED } from './planted.ts';
import type { Finding } from './progress.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...RANDOM_RUN_OPTIONS,
    statements: { type: 'string' },
    round: { type: 'string' },
    engines: { type: 'boolean', default: false },
    first: { type: 'boolean', default: false },
    oddness: { type: 'string', default: '12' },
    shoal: { type: 'string' },
    mysql: { type: 'string' },
    loaded: { type: 'boolean', default: false },
    excused: { type: 'boolean', default: false },
    columns: { type: 'boolean', default: false },
    nodes: { type: 'boolean', default: false },
    only: { type: 'string' },
  },
});
/** Statements in which a planted fault has to show. */
const PLANTED_STATEMENTS = 4000;
const PLANTED_SEED = '1';

const DEFAULT_MINUTES = '10';
const DEFAULT_PLAN_STATEMENTS = 1500;
/** The exit code of a run that found a difference. Node exits with 1 if the fuzzer itself fails. */
const FOUND_DIFFERENCES = 2;

const isTimedByDefault = positionals[0] !== 'plans' && values.statements === undefined;
const randomRun = new RandomRun({
  seed: positionals[0] === 'planted' ? PLANTED_SEED : values.seed,
  minutes: values.minutes ?? (isTimedByDefault ? DEFAULT_MINUTES : undefined),
  steps: values.statements,
  defaultSteps: DEFAULT_PLAN_STATEMENTS,
});
const { seed } = randomRun;
const systemTimeZone = systemZoneOf(seed);
console.log(`seed ${seed}, in ${systemTimeZone}`);

function print({ sql, difference: { aspect, ours, theirs }, definitions, conditions, round, excuse }: Finding): void {
  console.log(`${aspect}, round ${round}${excuse === undefined ? '' : `, excused as ${excuse}`}`);
  console.log(`  ${sql}\n  Shoal: ${ours}\n  MySQL: ${theirs}`);
  for (const definition of [conditions, ...definitions]) console.log(`  ${definition}`);
}

interface Urls {
  readonly shoal: string;
  readonly mysql: string;
}

function withServers<T>(mysql: string, run: (servers: Servers, urls: Urls) => Promise<T>): Promise<T> {
  return withShoal(async (url) => {
    const ours = await (values.columns ? openOverColumns : openServer)('Shoal', url);
    return await run({ ours, theirs: await openServer('MySQL', mysql) }, { shoal: url, mysql });
  });
}

async function runRounds(
  test: Pick<Differ | Equivalence | CacheComparison | CascadeComparison, 'progress' | 'round'>,
): Promise<void> {
  const { progress } = test;
  const isOver = (): boolean => !randomRun.hasMore(progress.statements) || (values.first && progress.failed > 0);
  for (let round = Number(values.round ?? 0); !isOver(); round++) {
    const failedBefore = progress.failed;
    let hasPassed = false;
    try {
      await test.round(seed, round, isOver);
      hasPassed = progress.failed === failedBefore;
    } finally {
      if (!hasPassed) console.log(repeatLine('fuzz', { seed, round, statements: undefined }));
    }
    if (values.round !== undefined) break;
  }
}

/** Runs `work` on the server that `--shoal` names, on a gateway over TiKV, on three nodes, or else on a server in this process. */
async function withShoal<T>(work: (url: string) => Promise<T>): Promise<T> {
  if (values.shoal !== undefined) return await work(values.shoal);
  if (isOnTikv || values.nodes) {
    const environment = { TZ: systemTimeZone, SHOAL_BINLOG_MODE: 'off' };
    const cluster = await startCluster({
      ...(isOnTikv ? { stores: TIKV_STORES, gateways: 1 } : { nodes: 3 }),
      environment,
    });
    try {
      return await work(cluster.gateways[0]?.url ?? '');
    } finally {
      await cluster.stop();
    }
  }
  await using shoal = await Shoal.create({ timeZone: systemTimeZone });
  return await work((await shoal.listen()).url);
}

async function compareVariants(url: string): Promise<number> {
  const test = new Equivalence(await openVariants(url), console.log);
  await runRounds(test);
  const { statements, refused, empty, failed } = test.progress;
  console.log(`${statements} statements: ${refused} refused, ${empty} without rows`);
  console.log(`${Math.max(0, statements - failed)} passed, ${failed} failed`);
  return failed;
}

async function compareWithUncached(url: string): Promise<number> {
  const test = await CacheComparison.open(url, console.log);
  await runRounds(test);
  const { statements, fromCache, failed } = test.progress;
  console.log(`${statements} statements: ${fromCache} with a cached plan`);
  console.log(`${statements - failed} passed, ${failed} failed`);
  return failed;
}

async function compareCascades(urls: Urls): Promise<number> {
  const test = new CascadeComparison(urls);
  await runRounds(test);
  const { statements, failed } = test.progress;
  console.log(`${Math.max(0, statements - failed)} passed, ${failed} failed`);
  return failed;
}

async function compare(servers: Servers, { shoal, mysql }: Urls): Promise<number> {
  const report = (finding: Finding): void => {
    if (finding.excuse === undefined || values.excused) print(finding);
  };
  const differ = new Differ(servers, Number(values.oddness), report);
  const { progress } = differ;
  const subjects = values.only?.split(',') ?? ['general', ...(values.columns ? [] : APPLICATION_SUBJECTS)];
  const unknown = subjects.find((subject) => subject !== 'general' && !APPLICATION_SUBJECTS.includes(subject));
  if (unknown !== undefined) throw new Error(`there are no rounds of the kind ${unknown}`);
  const sessions = {
    ours: await openServer('Shoal', shoal),
    theirs: await openServer('MySQL', mysql),
    contender: await openServer('Shoal', shoal),
  };
  await runRounds({
    progress,
    round: async (_seed, round, isOver) => {
      if (subjects.includes('general')) await differ.round(seed, round, isOver);
      await runApplicationRounds(seed, subjects, { servers: sessions, round, progress, report, isOver });
    },
  });
  const kinds = [...progress.excused].sort(([, a], [, b]) => b - a);
  for (const [kind, times] of kinds) console.log(`excused ${times}: ${kind}`);
  const excused = kinds.reduce((sum, [, times]) => sum + times, 0);
  const { statements, refused, failed } = progress;
  const share = ((100 * excused) / Math.max(1, statements)).toFixed(1);
  console.log(`${statements} statements: ${refused} refused by MySQL, ${excused} excused (${share}%)`);
  console.log(`${statements - excused - failed} passed, ${failed} failed`);
  return failed;
}

/** Runs the fuzzer with each fault in a process of its own. The same statements pass without a fault. */
function missedPlants(mysql: string): number {
  const words = [
    '--first',
    '--seed',
    PLANTED_SEED,
    '--statements',
    String(PLANTED_STATEMENTS),
    '--only',
    'general',
    '--mysql',
    mysql,
  ];
  const missed = PLANTED.filter(({ name }, i) => {
    const { status } = spawnSync(
      process.execPath,
      ['--import', join(import.meta.dirname, 'plant.js'), join(import.meta.dirname, 'main.js'), 'diff', ...words],
      { env: { ...process.env, SHOAL_FUZZ_PLANT: String(i) }, stdio: ['ignore', 'ignore', 'inherit'] },
    );
    console.log(`${status === FOUND_DIFFERENCES ? 'found' : 'MISSED'}: ${name}`);
    return status !== FOUND_DIFFERENCES;
  });
  console.log(`${PLANTED.length - missed.length} passed, ${missed.length} failed`);
  return missed.length;
}

const OPTIONS = ['--innodb-autoinc-lock-mode=0', '--performance-schema=OFF'];

if (positionals[0] === 'equivalence') process.exit((await withShoal(compareVariants)) === 0 ? 0 : FOUND_DIFFERENCES);
if (positionals[0] === 'cache') process.exit((await withShoal(compareWithUncached)) === 0 ? 0 : FOUND_DIFFERENCES);
const planRun = { run: randomRun, isLoaded: values.loaded };
if (positionals[0] === 'plans' && values.engines) {
  process.exit((await withShoal(async (url) => compareEngines(await openServer('Shoal', url), planRun))) ? 0 : 1);
}
// The server stops when this process exits.
const mysql = values.mysql ?? (await startMySql(OPTIONS, { systemTimeZone, timeZones: NAMED_ZONES })).url;
if (positionals[0] === 'plans') {
  process.exit((await withServers(mysql, (servers) => comparePlans(servers, planRun))) ? 0 : 1);
}
if (positionals[0] === 'cascades')
  process.exit((await withShoal((shoal) => compareCascades({ shoal, mysql }))) === 0 ? 0 : FOUND_DIFFERENCES);
const failures = positionals[0] === 'planted' ? missedPlants(mysql) : await withServers(mysql, compare);
process.exit(failures === 0 ? 0 : FOUND_DIFFERENCES);
