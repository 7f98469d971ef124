/**
 * `npm run bench -- memory [--baseline CHECKOUT] [--only stalled|streamed] [--clients 100] [--rounds 7]`
 *
 * `stalled` measures the resident memory of a server with a budget of 512 MiB while clients read none of their results.
 * `streamed` measures the CPU time of a server with the default budget for results that a client reads at full speed. With
 * `--baseline`, which is another built version, the two servers alternate in rounds, and the benchmark fails if this one
 * costs 10% more.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { defined, ResourceStack } from '../../base/index.ts';
import { Command } from '../../sql/protocol/mysql/wire/constants.ts';
import { DATABASE, deploy, largestMb, loadTables, type Server } from '../../test/memory/deployment.ts';
import { command, countUntilEof, withRawClient } from '../../test/memory/readers.ts';
import { type ServerProcess, startServer } from '../../test/support/server-process.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { median } from '../oltp/side-by-side.ts';

const STALL_MS = 12_000;
const MAX_BUDGET_RATIO = 1.5;
const MAX_CPU_RATIO = 1.1;
const WARM_UP_ROUNDS = 2;

const STALLED = [
  'SELECT * FROM small',
  'SELECT * FROM medium',
  'SELECT * FROM large FORCE INDEX (k) WHERE k >= 0 ORDER BY k',
];

/** The rows and the size of each, which together are about 40 MB. */
const STREAMED_TABLES = { narrow: [200_000, 200], small: [20_000, 2000], medium: [400, 100_000] } as const;
const STREAMED = Object.keys(STREAMED_TABLES).flatMap((table) => [
  `SELECT * FROM ${table}`,
  `SELECT * FROM ${table} FORCE INDEX (k) WHERE k >= 0 ORDER BY k`,
  `SELECT MAX(LENGTH(body) + id) FROM ${table}`,
]);
const REPETITIONS = 3;

async function measureStalled(checkout: string | undefined, clients: number): Promise<boolean> {
  const deployment = await deploy(false, checkout);
  try {
    await loadTables(deployment);
    let mostMb = 0;
    for (const sql of STALLED) {
      const beforeMb = largestMb(deployment);
      const stalledMb = delay(STALL_MS).then(() => largestMb(deployment));
      const stall = (): Promise<void> =>
        withRawClient(deployment.servers[0] as Server, async (client) => {
          client.pause();
          client.send(command(Command.QUERY, sql));
          await stalledMb;
        });
      await Promise.all(Array.from({ length: clients }, stall));
      const afterMb = await stalledMb;
      mostMb = Math.max(mostMb, afterMb);
      const ratio = (afterMb / deployment.budgetMb).toFixed(2);
      console.log(
        `${checkout ?? 'this version'}: ${beforeMb.toFixed(0)} to ${afterMb.toFixed(0)} MiB, ${ratio} of the budget: ${sql}`,
      );
    }
    return mostMb <= MAX_BUDGET_RATIO * deployment.budgetMb;
  } finally {
    await deployment.stop();
  }
}

async function loadStreamedTables({ url }: ServerProcess): Promise<void> {
  const connection = await createConnection({ uri: url, multipleStatements: true });
  await connection.query(`CREATE DATABASE ${DATABASE}; USE ${DATABASE}; SET cte_max_recursion_depth = 1000000`);
  for (const [table, [rows, rowBytes]] of Object.entries(STREAMED_TABLES)) {
    await connection.query(`CREATE TABLE ${table} (id INT PRIMARY KEY, k INT, body MEDIUMTEXT, KEY (k))`);
    for (let from = 0, step = rows / 20; from < rows; from += step) {
      await connection.query(`INSERT INTO ${table}
        WITH RECURSIVE n (i) AS (SELECT ${from} UNION ALL SELECT i + 1 FROM n WHERE i < ${from + step - 1})
        SELECT i, i * 7919 % ${rows}, REPEAT(SHA1(i), ${rowBytes / 40}) FROM n`);
    }
    await connection.query(`ANALYZE TABLE ${table}; SHOW MASTER STATUS`);
  }
  await connection.end();
}

async function streamingMs({ child, sqlPort }: ServerProcess, sql: string): Promise<number> {
  const cpuMs = (): number => defined(cpuMicros(child.pid), 'the system reports CPU time') / 1000;
  const beforeMs = cpuMs();
  await withRawClient({ sqlPort }, async (client) => {
    for (let done = 0; done < REPETITIONS; done++) {
      client.send(command(Command.QUERY, sql));
      await countUntilEof(client);
      await countUntilEof(client);
    }
  });
  return (cpuMs() - beforeMs) / REPETITIONS;
}

async function measureStreamed(checkouts: readonly (string | undefined)[], rounds: number): Promise<boolean> {
  const opened = new ResourceStack();
  try {
    const servers: ServerProcess[] = [];
    for (const checkout of checkouts) servers.push(opened.add(await startServer({ checkout }), (it) => it.stop()));
    for (const server of servers) await loadStreamedTables(server);
    let isGood = true;
    for (const sql of STREAMED) {
      const times = new Map(servers.map((server): [ServerProcess, number[]] => [server, []]));
      for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
        for (const server of round % 2 === 0 ? servers : servers.toReversed()) {
          const ms = await streamingMs(server, sql);
          if (round >= 0) times.get(server)?.push(ms);
        }
      }
      const [ours = 0, theirs] = [...times.values()].map(median);
      const comparison = theirs === undefined ? '' : `, ${(ours / theirs).toFixed(2)} of the baseline`;
      console.log(`${ours.toFixed(0)} ms of CPU${comparison}: ${sql}`);
      isGood &&= theirs === undefined || ours <= MAX_CPU_RATIO * theirs;
    }
    return isGood;
  } finally {
    await opened.close();
  }
}

export async function runMemory(argv: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      baseline: { type: 'string' },
      only: { type: 'string' },
      clients: { type: 'string', default: '100' },
      rounds: { type: 'string', default: '7' },
    },
  });
  const { baseline, only } = values;
  let isGood = true;
  if (only !== 'streamed') {
    isGood = await measureStalled(undefined, Number(values.clients));
    if (baseline !== undefined) await measureStalled(baseline, Number(values.clients));
  }
  if (only !== 'stalled') {
    const checkouts = baseline === undefined ? [undefined] : [undefined, baseline];
    isGood = (await measureStreamed(checkouts, Number(values.rounds))) && isGood;
  }
  return isGood ? 0 : 1;
}
