/** Kills real servers at random points of their migrations. `SHOAL_TEST_SEED` repeats the delays of a run. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { SeededRandom } from '../../base/index.ts';
import { DashboardClient } from '../cli/dashboard/dashboard-client.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { type ServerProcess, startServer } from '../support/server-process.ts';
import { eventually } from './followers.ts';
import { checksumsOf, connect, FIXTURES, rowsOf } from './stored-contents.ts';

const PROGRAM = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const MAX_KILLS = 8;
const CHECKSUMS = JSON.parse(await readFile(join(FIXTURES, 'migrations', 'checksums.json'), 'utf8'));
const seed = Number(process.env['SHOAL_TEST_SEED'] ?? Date.now() % 1_000_000);
const random = new SeededRandom(seed);

/** Kills a server some time after its migration has begun. Returns whether that had finished by then. */
async function killWhileMigrating(dataDirectory: string, delayMs: number): Promise<boolean> {
  const args = ['start', '--data-dir', dataDirectory, '--sql-port', '0', '--status-port', '0', '--json'];
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SHOAL_TEST_')));
  const child = spawn(process.execPath, [PROGRAM, ...args], { stdio: ['ignore', 'pipe', 'pipe'], env });
  const exited = once(child, 'exit');
  let [hasBegun, hasFinished] = [false, false];
  // The last kill may have come between the last commit and its line in the log.
  child.stdout.on('data', () => hasBegun || child.kill('SIGKILL'));
  for await (const line of createInterface({ input: child.stderr })) {
    hasFinished ||= line.includes('all tables are migrated');
    if (!line.includes('writes to them wait')) continue;
    hasBegun = true;
    void delay(delayMs).then(() => child.kill('SIGKILL'));
  }
  assert.deepEqual(await exited, [null, 'SIGKILL']);
  return hasFinished || !hasBegun;
}

async function startAfterKills(t: TestContext, fixture: string, maxDelayMs: number): Promise<ServerProcess> {
  const dataDirectory = await unpackDirectory(join(FIXTURES, 'migrations', fixture));
  let kills = 0;
  while (kills < MAX_KILLS && !(await killWhileMigrating(dataDirectory, kills && random.below(maxDelayMs)))) kills++;
  t.diagnostic(`seed ${seed}: ${kills} kills during the migration`);
  assert.ok(kills > 0);
  const server = await startServer({ dataDirectory, environment: { SHOAL_HTTP_TRUSTED_PROXIES: '127.0.0.1' } });
  t.after(() => server.kill().then(() => rm(dataDirectory, { recursive: true, maxRetries: 5 })));
  return server;
}

test('the migration of a directory of 0.1.0 survives SIGKILL', async (t) => {
  const connection = await connect(await startAfterKills(t, 'data-0.1.0', 300));
  await connection.query('ADMIN CHECK TABLE early.texts, early.swedish');
  assert.deepEqual(await checksumsOf(connection, 'early'), CHECKSUMS['data-0.1.0']);
  assert.deepEqual(await rowsOf(connection, "SELECT COUNT(*) FROM early.swedish WHERE name > 'zz'"), [['500']]);
  await connection.end();
});

test('the migration of a directory of 0.19.0 survives SIGKILL, and health names what is left to the user', async (t) => {
  const server = await startAfterKills(t, 'data-0.19.0', 1500);
  const connection = await connect(server);
  await connection.query('ADMIN CHECK TABLE large.names, large.twins, large.links');
  await eventually(async () => {
    const response = await fetch(`http://127.0.0.1:${server.statusPort}/status`);
    const { migration } = (await response.json()) as { migration: unknown };
    assert.deepEqual(migration, { tablesLeft: 0, rowsCopied: 0, tablesToRepair: 5 });
  });
  for (const database of ['large', 'mixed'])
    assert.deepEqual(await checksumsOf(connection, database), CHECKSUMS[`${database}-0.19.0`]);
  assert.deepEqual(await rowsOf(connection, "SELECT n FROM large.names WHERE name = 'k11999'"), [['11999']]);
  const dashboard = await DashboardClient.open(server.statusPort);
  const { state, problems } = await dashboard.view('status');
  assert.equal(state, 'degraded');
  assert.deepEqual(problems.map((text) => text.replace('Since its migration, the table ', '')).sort(), [
    'large.twins has duplicates in its key former_primary.',
    'mixed.beyond_bounds has lost its partitions.',
    'mixed.descending_bounds has lost its partitions.',
    'mixed.kana has duplicates in its key k.',
    'mixed.keyed_later has duplicates in its key k.',
  ]);
  await connection.query("CREATE USER watcher IDENTIFIED BY 'w'");
  await connection.query('GRANT PROCESS ON *.* TO watcher');
  const remote = { authorization: `Basic ${btoa('watcher:w')}`, 'x-forwarded-for': '10.1.1.1' };
  const watched = await (await DashboardClient.open(server.statusPort, remote)).view('status');
  assert.deepEqual(watched.problems, ['A table that this account cannot see needs a repair.']);
  assert.doesNotMatch(JSON.stringify(watched), /twins|mixed/);
  await connection.end();
});
