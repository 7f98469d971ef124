/** Tests that a restore proves its chain, and that a running server reports a broken one and repairs it. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { logBackupProblems } from '../../backup/log-health.ts';
import { BackupError } from '../../backup/target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { MAX_OWN_CLAIMS } from '../../backup/writer-claim.ts';
import { MemoryDisk } from '../../base/index.ts';
import { MIN_ROWS_FOR_ONLINE_DDL } from '../../sql/execution/ddl/online-index.ts';
import { openMemoryStore } from '../sql/support/memory-store.ts';
import { SqlHarness } from '../sql/support/sql-harness.ts';
import { eventually } from '../upgrade/followers.ts';
import { type BackedServer, openBackedServer, refusal, run, untilShipped } from './backed-server.ts';

const [OLD, NEW] = ['11111111-2222-4333-8444-555555555555', '99999999-2222-4333-8444-555555555555'];
const FULL = "BACKUP DATABASE * TO '/b'";
const TO_END = "RESTORE DATABASE * FROM '/b' RESTORED_TS = 'end'";
const IDS = 'SELECT id FROM d.t ORDER BY id';

async function open(context: TestContext, ...statements: readonly string[]) {
  const [disk, store] = [new MemoryDisk(), await openMemoryStore()];
  const [source, fresh] = [await openBackedServer(disk, OLD, store), await openBackedServer(disk, NEW)];
  context.after(async () => {
    for (const server of [source, fresh]) await server[Symbol.asyncDispose]();
  });
  await run(source, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, price DECIMAL(5,2))', ...statements);
  const health = async (): Promise<string> => JSON.stringify(await logBackupProblems(store.storage));
  const faults = async (): Promise<string> => (await verifyTarget(new DirectoryTarget(disk, '/b'))).faults.join('\n');
  return { disk, source, fresh, health, faults };
}

const insert = (id: number): string => `INSERT INTO d.t VALUES (${id}, 1.25)`;

const ONLINE_ROWS = `INSERT INTO d.t VALUES ${Array.from({ length: MIN_ROWS_FOR_ONLINE_DDL }, (_, i) => `(${-i}, 1.25)`)}`;

/** Returns the statement that restores the moment which a refusal offers. */
function offeredBy(message: string): string {
  return `RESTORE DATABASE * FROM '/b' RESTORED_TS = '${/TSO (\d+)/.exec(message)?.[1]}'`;
}

async function databasesOf(server: BackedServer): Promise<readonly string[]> {
  return server.rows("SHOW DATABASES LIKE 'd'");
}

test('a purge while the binlog backup is stopped is a gap, which everything names', async (context) => {
  const { source, fresh, health, faults } = await open(
    context,
    "BACKUP LOGS TO '/b'",
    FULL,
    insert(1),
    'STOP BACKUP LOGS',
  );
  await eventually(async () => assert.equal(source.backups.shipped, undefined));
  await run(
    source,
    insert(2),
    'FLUSH BINARY LOGS',
    "PURGE BINARY LOGS TO 'binlog.000002'",
    insert(3),
    "BACKUP LOGS TO '/b'",
  );
  await untilShipped(source);
  const message = await refusal(fresh, TO_END);
  assert.match(message, new RegExp(`lacks the transactions ${OLD}:4, because .*binlog.000001 is truncated`));
  assert.deepEqual(await databasesOf(fresh), []);
  assert.match(await faults(), /there is a gap after .*take a new backup/);
  await eventually(async () => assert.match(await health(), /a part of it is missing/));
  await run(source, FULL);
  await eventually(async () => assert.equal(await health(), '[]'));
  const periods = await fresh.rows("SHOW BACKUPS FROM '/b'");
  assert.deepEqual(
    periods.map((row) => row.includes('lacks the transactions')),
    [true, false],
  );
  await run(fresh, offeredBy(message));
  assert.deepEqual(await fresh.rows(IDS), ['1']);
});

test('a server can return to a target after it has used many others', async (context) => {
  const { source, fresh } = await open(context, FULL);
  for (let day = 0; day <= MAX_OWN_CLAIMS; day++) await run(source, `BACKUP DATABASE * TO '/day${day}'`);
  await run(source, insert(1), FULL);
  await run(fresh, "RESTORE DATABASE * FROM '/b'");
  assert.deepEqual(await fresh.rows(IDS), ['1']);
});

test('each kind of unlogged change ends the chain, and harmless ones do not', async (context) => {
  const { source, fresh } = await open(
    context,
    'CREATE TABLE d.u (id INT)',
    "BACKUP LOGS TO '/b'",
    FULL,
    'SET sql_log_bin = 0',
  );
  await run(
    source,
    'ANALYZE TABLE d.t',
    'CREATE TEMPORARY TABLE d.own (id INT)',
    'INSERT INTO d.own VALUES (1)',
    'DELETE FROM d.t',
  );
  await untilShipped(source);
  assert.doesNotMatch((await fresh.rows("SHOW BACKUPS FROM '/b'")).join(), /without the binlog/);
  const changes = [
    [insert(1)],
    ['ALTER TABLE d.t ADD INDEX (price)'],
    ['CREATE USER anna'],
    ['CREATE PROCEDURE d.p() DO 1'],
    ['TRUNCATE d.u'],
    ["RESTORE TABLE d.t AS copy FROM '/b' BACKUP_TS = 'newest'"],
    ["XA START 'x'", insert(2), "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'"],
  ];
  for (const statements of changes) await run(source, 'DO SLEEP(0.01)', ...statements, FULL);
  await run(source, 'DO SLEEP(0.01)', insert(3), 'SET sql_log_bin = 1', insert(4));
  await untilShipped(source);
  const periods = await fresh.rows("SHOW BACKUPS FROM '/b'");
  assert.deepEqual(
    periods.map((row) => row.includes('without the binlog')),
    [...changes.map(() => true), true],
  );
  for (const sql of [
    TO_END,
    `RESTORE DATABASE * FROM '/b' RESTORED_GTID = '${OLD}:4'`,
    TO_END.replace('DATABASE *', 'TABLE d.t'),
  ])
    assert.match(await refusal(fresh, sql), /changed without the binlog.*IGNORE_UNLOGGED/);
  await run(fresh, `${TO_END} IGNORE_UNLOGGED = 1`);
  assert.match((await fresh.rows('SHOW WARNINGS')).join(), /without the binlog after the backup are missing/);
  assert.deepEqual(await fresh.rows(IDS), ['1', '2', '4']);
});

test('after a reset, the end is refused until a new backup, and a repeated GTID must be narrowed down', async (context) => {
  const { source, fresh, health } = await open(context, "BACKUP LOGS TO '/b'", FULL, insert(1));
  await untilShipped(source);
  await run(source, 'RESET MASTER', insert(2));
  await eventually(async () => assert.match(await health(), /the binlog was reset/));
  assert.match(await refusal(fresh, TO_END), /the binlog was reset at .*Nothing was restored/);
  await run(source, FULL, insert(3), insert(4));
  await untilShipped(source);
  assert.match(
    await refusal(fresh, `RESTORE DATABASE * FROM '/b' RESTORED_GTID = '${OLD}:3'`),
    /names several transactions/,
  );
  assert.match(await refusal(fresh, `RESTORE DATABASE * FROM '/b' RESTORED_GTID = '${OLD}:9'`), /does not contain/);
  await run(fresh, TO_END);
  assert.deepEqual(await fresh.rows(IDS), ['1', '2', '3', '4']);
});

test('a schedule takes a full backup when the chain breaks, and health reports a failing retention', async (context) => {
  const { disk, source, fresh, health } = await open(context, "BACKUP LOGS TO '/b' RETENTION = '1d'");
  const untilBackups = (count: number): Promise<void> =>
    eventually(async () => {
      const records = await source.backups.jobs();
      const { shipped } = source.backups;
      const states = records.map(({ state }) => state);
      const completed = states.filter((state) => state === 'Completed');
      assert.deepEqual([completed.length, shipped?.gap], [count, undefined], `${states}: ${shipped?.message}`);
    });
  await untilBackups(1);
  await run(source, 'SET sql_log_bin = 0', insert(1), 'SET sql_log_bin = 1');
  await untilBackups(2);
  context.mock.method(source.backups, 'purge', () => Promise.reject(new BackupError('injected')));
  await run(source, 'RESET MASTER', insert(2));
  await untilBackups(3);
  await eventually(async () => assert.match(await health(), /Old backups cannot be deleted/));
  assert.equal((await disk.list('/b/copies')).length, 3);
  await untilShipped(source);
  await run(fresh, TO_END);
  assert.deepEqual(await fresh.rows(IDS), ['1', '2']);
});

test('a damaged backup is skipped only if the binlog leads to the same moment, and the marker may be lost', async (context) => {
  const { disk, source, fresh } = await open(
    context,
    "BACKUP LOGS TO '/b'",
    FULL,
    insert(1),
    FULL,
    insert(2),
    FULL,
    insert(3),
  );
  await run(source, 'STOP BACKUP LOGS');
  const [, second, third] = await disk.list('/b/copies');
  await disk.replaceFile(`/b/copies/${second}/manifest.json`, Buffer.from('{'));
  const data = Buffer.from((await disk.readFile(`/b/copies/${third}/000001.data`)) ?? []);
  data[data.length >> 1]! ^= 1;
  await disk.replaceFile(`/b/copies/${third}/000001.data`, data);
  await disk.remove('/b/shoal-backup.json');
  assert.match(
    await refusal(fresh, "RESTORE DATABASE * FROM '/b' BACKUP_TS = 'newest'"),
    /000001.data is damaged.*BACKUP_TS/,
  );
  await run(fresh, TO_END);
  assert.match((await fresh.rows('SHOW WARNINGS')).join(), /an older backup was used/);
  assert.deepEqual(await fresh.rows(IDS), ['1', '2', '3']);
  await run(source, FULL);
});

test('a full backup does not need its block index, even for a single table', async (context) => {
  const { disk, fresh } = await open(context, insert(1), FULL);
  await disk.replaceFile(`/b/copies/${await disk.list('/b/copies')}/000001.index`, Buffer.from('{'));
  await run(fresh, "RESTORE TABLE d.t FROM '/b'");
  assert.deepEqual(await fresh.rows(IDS), ['1']);
});

test('a damaged binlog event is found before the restore changes anything', async (context) => {
  const { disk, source, fresh } = await open(
    context,
    "BACKUP LOGS TO '/b'",
    FULL,
    insert(1),
    'DO SLEEP(0.01)',
    insert(2),
  );
  await run(source, 'STOP BACKUP LOGS');
  const path = `/b/log/${await disk.list('/b/log')}/binlog.000001`;
  const bytes = Buffer.from((await disk.readFile(path)) ?? []);
  bytes[bytes.length - 40]! ^= 1;
  await disk.replaceFile(path, bytes);
  const message = await refusal(fresh, TO_END);
  assert.deepEqual(await databasesOf(fresh), []);
  await run(fresh, offeredBy(message));
  assert.deepEqual(await fresh.rows(IDS), ['1']);
});

for (const [alter, isKilled] of [
  ['MODIFY price INT', true],
  ['ADD INDEX by_price (price)', false],
] as const)
  test(`a backup during ALTER TABLE … ${alter} holds the table as it was before`, async (context) => {
    const { source, fresh } = await open(context, ONLINE_ROWS, "BACKUP LOGS TO '/b'");
    const [writer, admin] = [SqlHarness.over(source.layer, 2), SqlHarness.over(source.layer, 3)];
    for (const sql of ['BEGIN', insert(2)]) await writer.query(sql);
    const altering = admin.query(`ALTER TABLE d.t ${alter}`).catch(() => undefined);
    const running = "SELECT COUNT(*) FROM information_schema.ddl_jobs WHERE state = 'running'";
    await eventually(async () => assert.deepEqual(await source.rows(running), ['1']));
    await run(source, FULL);
    if (isKilled) await Promise.all([run(source, 'KILL QUERY 3'), altering]);
    await writer.query('COMMIT');
    await altering;
    for (const { session } of [writer, admin]) await session.close();
    await run(source, insert(3), 'STOP BACKUP LOGS');
    await run(fresh, TO_END);
    assert.deepEqual(await fresh.rows(running), ['0']);
    for (const sql of ['SHOW CREATE TABLE d.t', 'SELECT * FROM d.t', 'CHECK TABLE d.t'])
      assert.deepEqual(await fresh.rows(sql), await source.rows(sql));
  });
