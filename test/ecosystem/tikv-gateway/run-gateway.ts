/**
 * `npm run test:ecosystem -- tikv-gateway [WORDS…]`: runs SQL gateways over mocktikv, the test stores of TiKV's Go
 * client, with a server that implements PD's API. The SQL cases must give their usual results. Then two gateways work
 * concurrently, fail and restart. Needs Go, and the network for the first run.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { askForCase, openForCases } from '../../sql/cases/case-client.ts';
import { parseCases } from '../../sql/cases/case-file.ts';
import { buildForeignCluster, startForeignCluster } from './foreign-cluster.ts';
import { Gateway, run } from './gateways.ts';
import { moveBackup } from './moving.ts';
import { scenarios } from './scenarios.ts';

const cases = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'cases');
/** Files of cases that touch storage in ways of their own. */
const FILES = [
  ...['alter-columns', 'alter-together', 'bits-and-collations', 'column-types', 'defaults-and-nulls', 'foreign-key'],
  ...[
    'full-text',
    'functional-index',
    'generated-columns',
    'grouping',
    'handler',
    'insert',
    'join-forms',
    'joins',
    'json',
  ],
  ...[
    'key-orders',
    'multi-table-writes',
    'padded-keys',
    'partition-changes',
    'partitions',
    'program-triggers',
    'ranges',
  ],
  ...['subqueries', 'temporary-tables', 'update-delete', 'updatable-views', 'upserts', 'windows', 'zero-dates'],
];

async function answersOf(file: string, gateway: Gateway): Promise<void> {
  const connection = await openForCases(gateway.url);
  try {
    for (const record of parseCases(readFileSync(join(cases, `${file}.test`), 'utf8'))) {
      const found = await askForCase(connection, record);
      if (found.join('\n') === record.expected.join('\n')) continue;
      throw new Error(`${record.sql}\n  expected: ${record.expected.join('\n')}\n  answered: ${found.join('\n')}`);
    }
  } finally {
    await connection.end();
  }
}

/** Prints `N passed, N failed` and returns the exit code. */
export async function runTikvGateway(words: readonly string[]): Promise<number> {
  const built = buildForeignCluster();
  if ('missing' in built) {
    console.error(built.missing);
    return 2;
  }
  const cluster = await startForeignCluster(built.program);
  const gateways = [new Gateway(cluster.pd), new Gateway(cluster.pd)] as const;
  const count = { passed: 0, failed: 0 };
  const attempt = async (name: string, work: () => Promise<void>): Promise<void> => {
    if (words.length > 0 && !words.some((word) => name.includes(word))) return;
    const startMs = performance.now();
    const problem = await work().then(
      () => undefined,
      (error: unknown) => (error instanceof Error ? (error.stack ?? error.message) : String(error)),
    );
    count[problem === undefined ? 'passed' : 'failed']++;
    const took = `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
    console.log(
      problem === undefined ? `ok ${name} (${took})` : `not ok ${name}\n  ${problem.replaceAll('\n', '\n  ')}`,
    );
  };
  try {
    await Promise.all(gateways.map((gateway) => gateway.start()));
    // This runs first, because it needs a cluster without tables.
    await attempt('a backup of our own stores moves there', () => moveBackup(gateways[0]));
    for (const file of FILES) await attempt(`cases of ${file}`, () => answersOf(file, gateways[0]));
    for (const [i, [name, scenario]] of Object.entries(scenarios).entries()) {
      await attempt(name, async () => {
        const database = `smoke${i}`;
        const connection = await gateways[0].connect();
        await run(connection, `CREATE DATABASE ${database}`);
        await connection.end();
        await scenario({ gateways, database });
      });
    }
  } finally {
    await Promise.all(gateways.map((gateway) => gateway.remove()));
    await cluster.stop();
  }
  console.log(`${count.passed} passed, ${count.failed} failed`);
  return count.failed === 0 && count.passed > 0 ? 0 : 1;
}
