/**
 * `npm run test:pushdown -- [--pd ADDRESS] [--queries N] [--minutes N] [--seed N] [--random-only]`: checks that pushdown
 * to TiKV changes no outcome. With `--minutes`, it runs the queries for consecutive seeds until the time is over.
 *
 * It starts a gateway on the TiKV cluster of that PD, or without `--pd` on a store in the TiKV-only mode. It works in the
 * databases `pushdown_cases` and `pushdown_random`, which it replaces and then drops.
 */

import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../../../support/random-run.ts';
import { type GatewayProcess, startTikvGateway } from '../../../support/tikv-gateway.ts';
import { checkCases, checkRandomQueries } from './checks.ts';
import type { Client, Counts, Rows } from './session.ts';

async function countsOf({ statusPort }: GatewayProcess): Promise<Counts> {
  const [response] = await once(get(`http://127.0.0.1:${statusPort}/metrics`), 'response');
  const text = await readText(response as IncomingMessage);
  const count = (result: string): number =>
    Number(new RegExp(`^shoal_coprocessor_requests\\{result="${result}"\\} (\\d+)`, 'm').exec(text)?.[1]);
  return { evaluated: count('evaluated'), fallback: count('fallback') };
}

/** The values of its rows are the bytes that the gateway has sent. */
async function connectTo(gateway: GatewayProcess): Promise<Client> {
  const connection = await createConnection({
    host: '127.0.0.1',
    port: gateway.port,
    user: 'root',
    charset: 'utf8mb4_0900_ai_ci',
    rowsAsArray: true,
    disableEval: true,
    typeCast: (field) => field.buffer()?.toString('latin1') ?? null,
  });
  return {
    async query(text) {
      const [rows] = await connection.query(text);
      return Array.isArray(rows) ? (rows as unknown as Rows) : [];
    },
    counts: () => countsOf(gateway),
    close: () => connection.end(),
  };
}

const { values } = parseArgs({
  options: {
    pd: { type: 'string' },
    queries: { type: 'string', default: '1000' },
    ...RANDOM_RUN_OPTIONS,
    'random-only': { type: 'boolean', default: false },
  },
});
const run = new RandomRun({ ...values, defaultSteps: 1 });
const queries = Number(values.queries);
if (!Number.isSafeInteger(queries) || queries < 0) {
  console.error(
    'usage: npm run test:pushdown -- [--pd ADDRESS] [--queries N] [--minutes N] [--seed N] [--random-only]',
  );
  process.exit(2);
}

const gateway = await startTikvGateway(values.pd);
const connect = (): Promise<Client> => connectTo(gateway);
try {
  const parts = values['random-only'] ? [] : [await checkCases(connect, console.log)];
  for (const seed of queries > 0 ? run.seeds() : []) {
    const failures = await checkRandomQueries(connect, { seed, queries }, console.log);
    if (failures.length > 0) failures.push(repeatLine('test:pushdown', { seed }));
    parts.push(failures);
  }
  for (const failure of parts.flat()) console.error(failure);
  const failed = parts.filter((failures) => failures.length > 0).length;
  console.log(`${parts.length - failed} passed, ${failed} failed`);
  process.exitCode = failed > 0 ? 1 : 0;
} finally {
  await gateway.stop();
}
