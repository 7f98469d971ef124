/** A whole migration under load, with kill -9 of the command and of the target, the cutover and the way back. */

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { createConnection } from 'mysql2/promise';
import { MigrateProcess } from '../../support/migrate-process.ts';
import type { Server } from '../dumps/programs.ts';
import { requireEqual } from './contents.ts';
import { loadSakila, rowsOf, SOURCE_PASSWORD, type Source, type Target, waitUntil, withServer } from './servers.ts';
import { createShop, Workload } from './workload.ts';

const MAX_PAUSE_SECONDS = 15;
const WRITE_INTERVAL_MS = 500;
const EVENTS = 'SELECT STATUS FROM information_schema.EVENTS ORDER BY EVENT_NAME';

function step(text: string): void {
  console.log(`  ${text}`);
}

/** Waits until the command is loading the largest table. With one thread, the small ones are complete by then. */
function untilLargeTable(command: MigrateProcess, target: Target): Promise<void> {
  const loading = "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'LOAD DATA%`large`%'";
  return withServer(target.port, (server) =>
    waitUntil('the largest table is being copied', async () => {
      assert.ok(!command.hasEnded, command.output);
      return (await rowsOf(server, loading)).length > 0;
    }),
  );
}

/** On a busy machine, a load at a fixed rate would outrun the channel, and the migration would never catch up. */
export async function pauseIfBehind(target: Target): Promise<void> {
  const lagOf = async ({ connection }: Server): Promise<number> => {
    const [rows] = await connection.query('SHOW REPLICA STATUS');
    return Number((rows as Record<string, unknown>[])[0]?.['Seconds_Behind_Source'] ?? 0);
  };
  // The target is down while it is being restarted.
  const lagSeconds = await withServer(target.port, lagOf).catch(() => 0);
  await delay(Math.min(lagSeconds, MAX_PAUSE_SECONDS) * 1000);
}

async function copyWithCrashes(source: Source, target: Target): Promise<void> {
  const migrate = (...args: string[]): MigrateProcess => new MigrateProcess(target.port, args, SOURCE_PASSWORD);
  step('killing the command during the copy');
  const killed = migrate(source.url, '--threads', '1');
  await untilLargeTable(killed, target);
  killed.child.kill('SIGKILL');
  await withServer(target.port, (server) =>
    waitUntil(
      'the load has ended',
      async () => (await rowsOf(server, "SELECT IS_FREE_LOCK('shoal_migrate_0')")).join() === '1',
    ),
  );
  step('killing the target during the copy');
  const interrupted = migrate(source.url, '--threads', '1');
  await untilLargeTable(interrupted, target);
  await target.crash();
  assert.match(await interrupted.expect(1), /lost the connection to the target.*run the command again/);
  assert.match(await migrate('--cutover').expect(1), /the copy is not complete/);
  step('resuming the copy');
  const output = await migrate(source.url).expect(0);
  assert.match(output, /already there and are now up to date[\s\S]*Checksums are equal/);
  assert.ok(!output.includes(SOURCE_PASSWORD));
}

async function replicateWithCrash(target: Target): Promise<void> {
  const progress = (): Promise<string> =>
    withServer(target.port, async (server) => (await rowsOf(server, 'SELECT COUNT(*) FROM edges.ticks')).join());
  step('killing the target during replication');
  await target.crash();
  const before = await progress();
  await waitUntil('replication continues by itself', async () => (await progress()) !== before);
  const migrate = (...args: string[]): MigrateProcess => new MigrateProcess(target.port, args, SOURCE_PASSWORD);
  assert.match(await migrate().expect(0), /Checksums are equal/);
}

async function refuseEarlyCutover(source: Source, target: Target): Promise<void> {
  const command = new MigrateProcess(target.port, ['--cutover'], SOURCE_PASSWORD);
  while (!command.hasEnded) {
    await source.connection.query("INSERT INTO edges.ticks (note) VALUES ('late')");
    await delay(WRITE_INTERVAL_MS);
  }
  assert.match(await command.expect(1), /the source is still being written/);
}

export async function checkCutOver(source: Source, shoal: Server): Promise<void> {
  await requireEqual(source, shoal);
  assert.deepEqual(await rowsOf(shoal, EVENTS), [['ENABLED'], ['DISABLED']]);
  assert.deepEqual(await rowsOf(shoal, "SHOW DATABASES LIKE 'shoal%'"), []);
  assert.deepEqual(await rowsOf(shoal, 'SHOW REPLICA STATUS'), []);
  assert.deepEqual(await rowsOf(shoal, 'SELECT @@local_infile'), [['0']]);
  const app = await createConnection({ host: '127.0.0.1', port: shoal.port, user: 'app', password: "app's secret" });
  try {
    await app.query('SELECT * FROM edges.a_outer');
    const [results] = await app.query({ sql: 'CALL edges.greet()', rowsAsArray: true });
    const [expected] = await source.connection.query({ sql: 'CALL edges.greet()', rowsAsArray: true });
    assert.deepEqual((results as unknown[])[0], (expected as unknown[])[0]);
  } finally {
    app.destroy();
  }
}

export async function followBack(source: Source, shoal: Server, output: string, workload: Workload): Promise<void> {
  await source.connection.query(output.slice(output.indexOf('\n\n')).trim());
  await workload.runCycle(shoal);
  await shoal.connection.query('INSERT INTO edges.numbers () VALUES ()');
  assert.ok(Number(await rowsOf(shoal, 'SELECT MAX(id) FROM edges.numbers')) >= 500, 'the counter is kept');
  const [[gtids = ''] = []] = await rowsOf(shoal, 'SELECT @@GLOBAL.gtid_executed');
  await waitUntil('MySQL has followed Shoal', async () => {
    const [rows] = await source.connection.query('SHOW REPLICA STATUS');
    const [{ Last_SQL_Error: sql, Last_IO_Error: io } = {}] = rows as Record<string, string>[];
    assert.equal(`${sql}${io}`, '');
    return (await rowsOf(source, `SELECT GTID_SUBSET('${gtids}', @@GLOBAL.gtid_executed)`)).join() === '1';
  });
  await requireEqual(shoal, source);
}

export async function moveEverything(source: Source, target: Target): Promise<void> {
  const workload = new Workload(loadSakila(source));
  await createShop(source);
  let isDone = false;
  const underLoad = async (): Promise<void> => {
    await copyWithCrashes(source, target);
    await replicateWithCrash(target);
    await withServer(target.port, async (shoal) =>
      assert.ok(!(await rowsOf(shoal, EVENTS)).flat().includes('ENABLED')),
    );
  };
  const writing = withServer(source.port, (writer) =>
    workload.run(
      writer,
      () => isDone,
      () => pauseIfBehind(target),
    ),
  );
  await Promise.all([writing, underLoad().finally(() => (isDone = true))]);
  step(`cutting over after ${workload.rounds} transactions`);
  await refuseEarlyCutover(source, target);
  await source.connection.query('SET GLOBAL super_read_only = ON');
  const output = await new MigrateProcess(target.port, ['--cutover'], SOURCE_PASSWORD).expect(0);
  await withServer(target.port, async (shoal) => {
    await checkCutOver(source, shoal);
    step('following Shoal with MySQL');
    await followBack(source, shoal, output, workload);
  });
}
