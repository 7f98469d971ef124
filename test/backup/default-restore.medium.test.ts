/** A restore that is given no moment brings back everything that the target has. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MemoryDisk } from '../../base/index.ts';
import { mysqlVersionKey } from '../../sql/metadata/meta-keys.ts';
import { changeKeys } from '../../sql/metadata/metadata-transaction.ts';
import { type BackedServer, openBackedServer, refusal, run, untilShipped } from './backed-server.ts';

const [OLD, NEW] = ['11111111-2222-4333-8444-555555555555', '99999999-2222-4333-8444-555555555555'];
const [LOGS, FULL, ALL] = ["BACKUP LOGS TO '/b'", "BACKUP DATABASE * TO '/b'", "RESTORE DATABASE * FROM '/b'"];

async function open(context: TestContext, ...statements: readonly string[]) {
  const disk = new MemoryDisk();
  const [source, fresh] = [await openBackedServer(disk, OLD), await openBackedServer(disk, NEW)];
  context.after(async () => {
    for (const server of [source, fresh]) await server[Symbol.asyncDispose]();
  });
  await run(source, 'CREATE DATABASE d', create('t'), insert('t', 1), ...statements);
  return { disk, source, fresh };
}

const create = (table: string): string => `CREATE TABLE d.${table} (id INT PRIMARY KEY)`;
const insert = (table: string, id: number): string => `INSERT INTO d.${table} VALUES (${id})`;

async function ids(server: BackedServer, table = 'd.t'): Promise<string> {
  return (await server.rows(`SELECT id FROM ${table} ORDER BY id`)).join();
}

async function warningsOf(server: BackedServer, statement: string): Promise<string> {
  await run(server, statement);
  return (await server.rows('SHOW WARNINGS')).join('\n');
}

test('the binlog is replayed to its end, unless a backup is selected', async (context) => {
  const { source, fresh } = await open(context, LOGS, FULL, insert('t', 2));
  await run(
    source,
    "RESTORE TABLE d.t AS latest FROM '/b'",
    "RESTORE TABLE d.t AS early FROM '/b' BACKUP_TS = 'newest'",
  );
  assert.deepEqual([await ids(source, 'd.latest'), await ids(source, 'd.early')], ['1,2', '1']);
  await untilShipped(source);
  assert.equal(await warningsOf(fresh, ALL), '');
  assert.equal(await ids(fresh), '1,2');
});

test('a gap is refused with the choices, and nothing is restored', async (context) => {
  const unlogged = ['DO SLEEP(0.01)', 'SET sql_log_bin = 0', insert('t', 3)];
  const { fresh } = await open(context, LOGS, FULL, insert('t', 2), ...unlogged, 'STOP BACKUP LOGS');
  const message = await refusal(fresh, ALL);
  assert.match(message, /without the binlog.*give its TSO to --until or RESTORED_TS.*Nothing was restored/);
  await run(fresh, `${ALL} RESTORED_TS = '${/TSO (\d+)/.exec(message)?.[1]}'`);
  assert.equal(await ids(fresh), '1,2');
});

test('a binlog that does not continue the backup is not left out silently', async (context) => {
  const { fresh } = await open(context, FULL, 'RESET MASTER', LOGS, insert('t', 2), 'STOP BACKUP LOGS');
  assert.match(await refusal(fresh, ALL), /the binlog was reset/);
  await run(fresh, `${ALL} BACKUP_TS = 'newest'`);
  assert.equal(await ids(fresh), '1');
});

test('each dropped table comes back as it was before its own drop', async (context) => {
  const { source } = await open(context, LOGS, FULL, create('u'), create('kept'), insert('t', 2), insert('u', 1));
  await run(source, 'DROP VIEW IF EXISTS d.nothing', 'DROP TABLE d.t', 'FLUSH BINARY LOGS', insert('u', 2));
  await run(source, 'DROP TABLE d.u', 'DROP TABLE IF EXISTS d.t', insert('kept', 7));
  const warnings = await warningsOf(source, "RESTORE TABLE d.u, d.kept AS copy, d.t FROM '/b'");
  assert.match(warnings, /`d`.`u` is restored as it was before it was dropped at .*\n.*`d`.`t` is restored/);
  assert.deepEqual([await ids(source), await ids(source, 'd.u'), await ids(source, 'd.copy')], ['1,2', '1,2', '7']);

  await run(source, insert('t', 3), 'DO SLEEP(0.01)', 'DROP DATABASE d', "RESTORE TABLE d.t FROM '/b'");
  assert.equal(await ids(source), '1,2,3');
  const again = await warningsOf(source, "RESTORE DATABASE d AS now FROM '/b'");
  assert.match(again, /`d` was dropped and created again/);
  await run(source, `RESTORE DATABASE d AS former FROM '/b' RESTORED_TS = '${/TSO (\d+)/.exec(again)?.[1]}'`);
  assert.deepEqual([await source.rows('SHOW TABLES FROM now'), await ids(source, 'former.kept')], [['t'], '7']);
});

test('a table or database is found although later backups no longer have it', async (context) => {
  const other = ['CREATE DATABASE e', 'CREATE TABLE e.t (id INT)', 'INSERT INTO e.t VALUES (5)'];
  const { source } = await open(context, LOGS, FULL, insert('t', 2), 'RENAME TABLE d.t TO d.u', FULL, ...other);
  await run(source, insert('u', 3), 'DROP TABLE d.u', 'DROP DATABASE e', FULL, FULL);
  await run(source, "RESTORE TABLE d.t, d.u FROM '/b'", "RESTORE DATABASE e FROM '/b'");
  assert.deepEqual([await ids(source), await ids(source, 'd.u'), await ids(source, 'e.t')], ['1,2', '1,2,3', '5']);
  assert.match(
    await refusal(source, "RESTORE TABLE d.typo FROM '/b'"),
    /`d`.`typo` is not in the backup .*any other moment/,
  );
});

test('the drop is found whatever character set its client used', async (context) => {
  const { source } = await open(context, create('é'), LOGS, FULL, insert('é', 1), 'SET NAMES latin1');
  await source.sql.query(Buffer.from('DROP TABLE d.é', 'latin1'));
  await run(source, 'SET NAMES utf8mb4', "RESTORE TABLE d.é FROM '/b'");
  assert.equal(await ids(source, 'd.é'), '1');
});

test('without a binlog, a dropped table comes from the last backup that has it, unless a later one is damaged', async (context) => {
  const { disk, source } = await open(context, FULL, insert('t', 2), FULL, 'DROP TABLE d.t', FULL);
  assert.match(await warningsOf(source, "RESTORE TABLE d.t FROM '/b'"), /because no later backup has it/);
  assert.equal(await ids(source), '1,2');
  await disk.replaceFile(`/b/copies/${(await disk.list('/b/copies'))[1]}/000001.data`, Buffer.from('damaged'));
  assert.match(await refusal(source, "RESTORE TABLE d.t AS u FROM '/b'"), /is damaged.*Nothing was restored/);
});

test('a table that was dropped after a gap is refused', async (context) => {
  const unlogged = ['SET sql_log_bin = 0', insert('t', 2), 'SET sql_log_bin = 1', 'DO SLEEP(0.01)'];
  const { source } = await open(context, LOGS, FULL, ...unlogged, 'DROP TABLE d.t', FULL);
  assert.match(await refusal(source, "RESTORE TABLE d.t FROM '/b'"), /changed without the binlog/);
});

for (const when of ['before', 'after'] as const)
  test(`the restored server announces the MySQL version that its source chose ${when} the backup`, async (context) => {
    const { source, fresh } = await open(context, ...(when === 'after' ? [LOGS, FULL] : []));
    await changeKeys(source.layer.catalog.storage, [{ key: mysqlVersionKey, value: Buffer.from('8.0') }]);
    await run(source, when === 'after' ? 'STOP BACKUP LOGS' : FULL);
    const versions = 'SELECT VERSION(), @@version, @@innodb_version';
    assert.match((await fresh.rows(versions)).join(), /^8\.4\.\S+ 8\.4\.\S+ 8\.4\.\d+$/);
    await run(fresh, ALL);
    assert.match((await fresh.rows(versions)).join(), /^8\.0\.\S+ 8\.0\.\S+ 8\.0\.\d+$/);
  });

test('a second target for the binlog is refused until the first is stopped', async (context) => {
  const { disk, source } = await open(context, `${LOGS} RETENTION = '14d'`);
  const second = "BACKUP LOGS TO '/other'";
  assert.match(await refusal(source, second), /already backed up to another target, local:\/\/\/b.*STOP BACKUP LOGS/);
  assert.equal(await disk.readFile('/other/shoal-backup.json'), undefined);
  await run(source, LOGS);
  const status = await source.backups.logStatus();
  assert.deepEqual([status?.target, status?.schedule?.retentionMs], ['local:///b', 14 * 86_400_000]);
  await run(source, 'STOP BACKUP LOGS');
  const racing = await Promise.allSettled(['/x', '/y'].map((target) => source.backups.shipLog(target)));
  assert.deepEqual(racing.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
});
