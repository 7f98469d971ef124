/**
 * `npm run test:chaos -- [--rounds 200] [--minutes N] [--clients 8] [--seed N] [--large]`
 *
 * The crash recovery test. Each round runs transfers on 8 connections concurrently with copying ALTERs, kills the
 * server with SIGKILL at a random moment, restarts it on the same directory and audits the data. Acknowledged commits
 * are tracked across all rounds, and the database keeps growing and ageing (see ageing.ts).
 * `--large` adds large commits on a table that exceeds the caches. For `--cluster`, see cluster/main.ts.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { SeededRandom } from '../../base/index.ts';
import { beginPast } from '../support/past/ageing-steps.ts';
import { Deployment } from '../support/past/deployment.ts';
import { Past, withSession } from '../support/past/past.ts';
import { ServerTime } from '../support/past/server-time.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../support/random-run.ts';
import { isOnTikv } from '../support/tikv.ts';
import { Ageing } from './ageing.ts';
import { audit } from './audit.ts';
import { checked } from './cluster/client.ts';
import { runCluster } from './cluster/main.ts';
import { GlobalIndexes } from './global-indexes.ts';
import { runHeavyStatements } from './heavy-statements.ts';
import { LargeTable, SMALL_CACHES } from './large-table.ts';
import { runLargeTransactions } from './large-transactions.ts';
import { runTableBuilds } from './table-builds.ts';
import { Tolerance } from './tolerance.ts';
import { createSchema, type Progress, runAlters, runClient } from './transfers.ts';

const argv = process.argv.slice(2);
const MIN_LIFE_MS = 30;
const MAX_LIFE_MS = 500;
const MAX_LARGE_LIFE_MS = 1500;
const ROUNDS_PER_AGEING_STEP = 2;

async function main(): Promise<number> {
  const { values: flags } = parseArgs({
    options: {
      rounds: { type: 'string' },
      clients: { type: 'string', default: '8' },
      ...RANDOM_RUN_OPTIONS,
      large: { type: 'boolean', default: false },
    },
  });
  const run = new RandomRun({ ...flags, steps: flags.rounds, defaultSteps: 200 });
  const { seed } = run;
  console.log(`seed ${seed}, kill -9 under ${flags.clients} clients`);
  const tolerance = new Tolerance();
  const random = new SeededRandom(seed);
  const directory = await mkdtemp(join(tmpdir(), 'shoal-chaos-'));
  const progress: Progress = { acknowledged: new Set(), nextId: 1, deadlocks: 0 };
  const large = flags.large ? new LargeTable() : undefined;
  const time = new ServerTime(directory);
  const server = new Deployment({ directory, time, environment: large === undefined ? {} : SMALL_CACHES });
  const past = new Past({ deployment: server, time, directory, random: random.fork() });
  const ageing = new Ageing(past, tolerance);
  const globalIndexes = new GlobalIndexes(seed, tolerance);
  const setUp = async (): Promise<void> => {
    await server.startServer();
    await beginPast(past);
    await createSchema(server.url);
    await large?.create(server.url);
    await withSession(server.url, (query) => globalIndexes.create(query));
  };
  let slowestStartMs = 0;
  let lastAgeing = '';
  const runRound = async (round: number): Promise<void> => {
    if (round % ROUNDS_PER_AGEING_STEP === 0) lastAgeing = await ageing.step();
    const { url } = server;
    const clients = Array.from({ length: Number(flags.clients) }, () => runClient(url, random.fork(), progress));
    const everyone = Promise.all([...clients, runAlters(url, random.fork()), large?.update(url, random.fork())]);
    const members = globalIndexes.run([url], random.fork(), everyone);
    const changes = ageing.changeDuring(everyone);
    // The time counts from the first commit, so that every round has something to lose on a slow machine too.
    const firstCommit = new Promise<void>((resolve) => (progress.onAcknowledged = resolve));
    const lifeMs = MIN_LIFE_MS + random.below(large === undefined ? MAX_LIFE_MS : MAX_LARGE_LIFE_MS);
    await Promise.race([Promise.all([everyone, changes]), firstCommit.then(() => delay(lifeMs))]);
    tolerance.allow([{ kind: 'server down', url }]);
    await server.end('SIGKILL');
    await Promise.all([everyone, members, changes]);
    tolerance.allow([]);
    const startedAt = performance.now();
    await server.startServer();
    slowestStartMs = Math.max(slowestStartMs, performance.now() - startedAt);
    const problems = await audit(server.url, progress.acknowledged);
    problems.push(...((await large?.audit(server.url)) ?? []));
    if (problems.length > 0) throw new Error(problems.join('\n  '));
    await checked(server.url, tolerance, (query) => globalIndexes.verify(query));
    await past.verify();
    tolerance.check();
  };
  let round = 0;
  try {
    await setUp();
    while (run.hasMore(round)) {
      await runRound(++round);
      if (round % 10 === 0)
        console.log(`round ${round}: ${progress.acknowledged.size} transfers acknowledged, all there`);
    }
  } catch (error) {
    const after = past.takeEvents() || lastAgeing;
    console.log(`round ${round} of seed ${seed}, after ${after}, data kept in ${directory}:\n  ${String(error)}`);
    console.log(repeatLine('test:chaos', { seed, rounds: round }));
    await server.end('SIGKILL');
    console.log(`${Math.max(0, round - 1)} passed, 1 failed`);
    return 1;
  }
  await server.end('SIGTERM');
  await rm(directory, { recursive: true, force: true });
  console.log(
    `${progress.acknowledged.size} acknowledged transfers, ${progress.deadlocks} deadlocks, slowest restart ${slowestStartMs.toFixed(0)} ms`,
  );
  console.log(`${globalIndexes.schemaChanges} changes of the table with global indexes`);
  console.log(`${past.binlog.size} transactions have kept their bytes in the binlog`);
  if (large !== undefined) console.log(`${large.commits} large commits`);
  console.log(`${round} passed, 0 failed`);
  return 0;
}

if (argv.includes('--heavy')) process.exitCode = await runHeavyStatements(argv);
else if (argv.includes('--nodes') && argv.includes('--large')) process.exitCode = await runLargeTransactions(argv);
else if (argv.includes('--nodes') && argv.includes('--builds')) process.exitCode = await runTableBuilds(argv);
else
  process.exitCode =
    isOnTikv || argv.includes('--cluster') || argv.includes('--nodes') ? await runCluster(argv) : await main();
