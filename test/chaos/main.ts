/**
 * `npm run test:chaos -- [--rounds 200] [--clients 8] [--seed N] [--large]`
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
import { startServer } from '../support/server-process.ts';
import { isOnTikv } from '../support/tikv.ts';
import { audit } from './audit.ts';
import { checked } from './cluster/client.ts';
import { runCluster } from './cluster/main.ts';
import { GlobalIndexes } from './global-indexes.ts';
import { LargeTable, SMALL_CACHES } from './large-table.ts';
import { createSchema, type Progress, runAlters, runClient } from './transfers.ts';

const argv = process.argv.slice(2);
const MIN_LIFE_MS = 30;
const MAX_LIFE_MS = 500;
const MAX_LARGE_LIFE_MS = 1500;

async function main(): Promise<number> {
  const { values: flags } = parseArgs({
    options: {
      rounds: { type: 'string', default: '200' },
      clients: { type: 'string', default: '8' },
      seed: { type: 'string' },
      large: { type: 'boolean', default: false },
    },
  });
  const seed = Number(flags.seed ?? Math.floor(Math.random() * 2 ** 31));
  const rounds = Number(flags.rounds);
  console.log(`seed ${seed}, ${rounds} rounds of kill -9 under ${flags.clients} clients`);
  const random = new SeededRandom(seed);
  const dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-chaos-'));
  const progress: Progress = { acknowledged: new Set(), nextId: 1, deadlocks: 0 };
  const large = flags.large ? new LargeTable() : undefined;
  const options = { dataDirectory, environment: large === undefined ? {} : SMALL_CACHES };
  let server = await startServer(options);
  await createSchema(server.url);
  await large?.create(server.url);
  const globalIndexes = new GlobalIndexes(seed);
  await checked(server.url, (query) => globalIndexes.create(query));
  let slowestStartMs = 0;
  for (let round = 1; round <= rounds; round++) {
    const { url } = server;
    const clients = Array.from({ length: Number(flags.clients) }, () => runClient(url, random.fork(), progress));
    const everyone = Promise.all([...clients, runAlters(url, random.fork()), large?.update(url, random.fork())]);
    const members = globalIndexes.run([url], random.fork(), everyone);
    await Promise.race([
      everyone,
      delay(MIN_LIFE_MS + random.below(large === undefined ? MAX_LIFE_MS : MAX_LARGE_LIFE_MS)),
    ]);
    await server.kill();
    await everyone;
    await members;
    const startedAt = performance.now();
    server = await startServer(options);
    slowestStartMs = Math.max(slowestStartMs, performance.now() - startedAt);
    const problems = await audit(server.url, progress.acknowledged);
    problems.push(...((await large?.audit(server.url)) ?? []));
    await checked(server.url, (query) => globalIndexes.verify(query)).catch((error: unknown) =>
      problems.push(String(error)),
    );
    if (problems.length > 0) {
      console.log(`round ${round} of seed ${seed}, data kept in ${dataDirectory}:`);
      for (const problem of problems) console.log(`  ${problem}`);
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
  console.log(`${rounds} passed, 0 failed`);
  return 0;
}

process.exitCode =
  isOnTikv || argv.includes('--cluster') || argv.includes('--nodes') ? await runCluster(argv) : await main();
