/**
 * Tests rebalancing under load: stores join a playground and receive their share of regions, and one leaves without
 * affecting clients.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { freePorts } from '../support/free-ports.ts';
import { PlaygroundProcess } from '../support/playground-process.ts';
import { type RoleProcess, startRole } from '../support/role-process.ts';
import { createAccounts, isBalanced, TransferClients } from '../support/transfer-clients.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const run = promisify(execFile);
const REGIONS = 25;
/** The allowed deviation from the mean. A difference of one always counts as balanced. */
const TOLERANCE = 0.1;
const POLL_MS = 200;

interface Store {
  readonly id: number;
  readonly state: string;
  readonly regions: number;
  readonly leaders: number;
}

let directory: string;
let playground: PlaygroundProcess;
let urls: readonly string[];
let driver: string;
let sql: Connection;
let clients: TransferClients | undefined;
const added: RoleProcess[] = [];

async function ctl(...words: readonly string[]): Promise<string> {
  const { stdout } = await run(process.execPath, [
    mainScript,
    'ctl',
    '--data-dir',
    directory,
    '--pd',
    driver,
    ...words,
  ]);
  return stdout;
}

async function stores(): Promise<readonly Store[]> {
  const [rows] = await sql.query(
    'SELECT STORE_ID, STORE_STATE_NAME, REGION_COUNT, LEADER_COUNT FROM information_schema.tikv_store_status ORDER BY 1',
  );
  return (rows as [number, string, number, number][]).map(([id, state, regions, leaders]) => ({
    id,
    state,
    regions,
    leaders,
  }));
}

function isEven(counts: readonly number[]): boolean {
  const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
  return counts.every((count) => Math.abs(count - mean) <= Math.max(1, mean * TOLERANCE));
}

/** Waits until `count` stores are up and each has its share of all replicas and leaders. */
async function untilEven(count: number): Promise<void> {
  for (;;) {
    const up = (await stores()).filter(({ state }) => state === 'Up');
    const isComplete = up.reduce((sum, { leaders }) => sum + leaders, 0) >= REGIONS;
    const counts = [up.map(({ regions }) => regions), up.map(({ leaders }) => leaders)];
    if (up.length === count && isComplete && counts.every(isEven)) return;
    await delay(POLL_MS);
  }
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-balance-'));
  playground = await PlaygroundProcess.start(['--data-dir', directory, '--pd', '1', '--binlog', '0']);
  urls = ['sql-1', 'sql-2'].map((name) => `mysql://root@127.0.0.1:${playground.part(name).port}`);
  driver = `127.0.0.1:${playground.part('pd-1').port}`;
  await createAccounts(urls[0] ?? '');
  sql = await createConnection({ uri: urls[0] ?? '', rowsAsArray: true });
  await sql.query('CREATE TABLE d.filler (id INT PRIMARY KEY, v INT)');
  await sql.query(`SPLIT TABLE d.filler BETWEEN (0) AND (1000000) REGIONS ${REGIONS}`);
});

after(async () => {
  await clients?.stop();
  sql.destroy();
  await Promise.all(added.map((store) => store.end('SIGKILL')));
  await playground.end('SIGTERM');
  await rm(directory, { recursive: true, force: true });
});

test('regions rebalance without client errors when two stores join and one leaves', async () => {
  clients = new TransferClients({ urls, clients: 4, perConnection: 20 });
  const ports = await freePorts(2);
  for (const port of ports) {
    const place = ['--addr', `127.0.0.1:${port}`, '--status-port', '0', '--data-dir', join(directory, `more-${port}`)];
    added.push(await startRole('store', ['--pd', driver, '--token', (await ctl('token')).trim(), ...place]));
  }
  await untilEven(5);
  const [first] = await stores();
  await ctl('store', 'remove', String(first?.id));
  while ((await stores()).some(({ id }) => id === first?.id)) await delay(POLL_MS);
  await untilEven(4);
  const before = clients.transfers;
  while (clients.transfers < before + 20) await delay(POLL_MS);
  await clients.stop();
  assert.deepEqual([clients.surprises, clients.lost], [[], []]);
  assert.ok(await isBalanced(urls[1] ?? ''));
  assert.equal(playground.log.includes('has exited'), false, playground.log);
});
