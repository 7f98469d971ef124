/**
 * `npm run test:chaos -- [--rounds 200] [--minutes N] [--clients 8] [--seed N] [--large]`
 *
 * The crash recovery test. Each round runs transfers on 8 connections concurrently with copying ALTERs, kills the
 * server with SIGKILL at a random moment, restarts it on the same directory and audits the data. Acknowledged commits
 * are tracked across all rounds, and the database keeps growing. `--large` adds large commits on a table that exceeds the caches. For `--cluster`, see cluster/main.ts.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { SeededRandom } from '../../base/index.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../support/random-run.ts';
import { startServer } from '../support/server-process.ts';
import { isOnTikv } from '../support/tikv.ts';
import { audit } from './audit.ts';
import { checked } from './cluster/client.ts';
import { runCluster } from './cluster/main.ts';
import { GlobalIndexes } from './global-indexes.ts';
import { LargeTable, SMALL_CACHES } from './large-table.ts';
import { runLargeTransactions } from './large-transactions.ts';
import { Tolerance } from './tolerance.ts';
import { createSchema, type Progress, runAlters, runClient } from './transfers.ts';

const argv = process.argv.slice(2);
const MIN_LIFE_MS = 30;
const MAX_LIFE_MS = 500;
const MAX_LARGE_LIFE_MS = 1500;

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
  const dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-chaos-'));
  const progress: Progress = { acknowledged: new Set(), nextId: 1, deadlocks: 0 };
  const large = flags.large ? new LargeTable() : undefined;
  const options = { dataDirectory, environment: large === undefined ? {} : SMALL_CACHES };
  let server = await startServer(options);
  await createSchema(server.url);
  await large?.create(server.url);
  const globalIndexes = new GlobalIndexes(seed, tolerance);
  await checked(server.url, tolerance, (query) => globalIndexes.create(query));
  let slowestStartMs = 0;
  const runRound = async (): Promise<void> => {
    const { url } = server;
    const clients = Array.from({ length: Number(flags.clients) }, () => runClient(url, random.fork(), progress));
    const everyone = Promise.all([...clients, runAlters(url, random.fork()), large?.update(url, random.fork())]);
    const members = globalIndexes.run([url], random.fork(), everyone);
    // The time counts from the first commit, so that every round has something to lose on a slow machine too.
    const firstCommit = new Promise<void>((resolve) => (progress.onAcknowledged = resolve));
    const lifeMs = MIN_LIFE_MS + random.below(large === undefined ? MAX_LIFE_MS : MAX_LARGE_LIFE_MS);
    await Promise.race([everyone, firstCommit.then(() => delay(lifeMs))]);
    tolerance.allow([{ kind: 'server down', url }]);
    await server.kill();
    await everyone;
    await members;
    tolerance.allow([]);
    const startedAt = performance.now();
    server = await startServer(options);
    slowestStartMs = Math.max(slowestStartMs, performance.now() - startedAt);
    const problems = await audit(server.url, progress.acknowledged);
    problems.push(...((await large?.audit(server.url)) ?? []));
    if (problems.length > 0) throw new Error(problems.join('\n  '));
    await checked(server.url, tolerance, (query) => globalIndexes.verify(query));
    tolerance.check();
  };
  let round = 0;
  while (run.hasMore(round)) {
    round++;
    try {
      await runRound();
    } catch (error) {
      console.log(`round ${round} of seed ${seed}, data kept in ${dataDirectory}:\n  ${String(error)}`);
      console.log(repeatLine('test:chaos', { seed, rounds: round }));
      await server.kill();
      console.log(`${round - 1} passed, 1 failed`);
      return 1;
    }
    if (round % 10 === 0)
      console.log(`round ${round}: ${progress.acknowledged.size} transfers acknowledged, all there`);
  }
  await server.stop();
  await rm(dataDirectory, { recursive: true, force: true });
  console.log(
    `${progress.acknowledged.size} acknowledged transfers, ${progress.deadlocks} deadlocks, slowest restart ${slowestStartMs.toFixed(0)} ms`,
  );
  console.log(`${globalIndexes.schemaChanges} changes of the table with global indexes`);
  if (large !== undefined) console.log(`${large.commits} large commits`);
  console.log(`${round} passed, 0 failed`);
  return 0;
}

if (argv.includes('--nodes') && argv.includes('--large')) process.exitCode = await runLargeTransactions(argv);
else
  process.exitCode =
    isOnTikv || argv.includes('--cluster') || argv.includes('--nodes') ? await runCluster(argv) : await main();
