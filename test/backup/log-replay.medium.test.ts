/** A restore from the binlog gives the definitions and rows that the source has. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { realEnv } from '../../base/index.ts';
import { tablesOf } from '../binlog/replay/replica.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { type BackedServer, openBackedServer, run, untilShipped } from './backed-server.ts';
import { BEFORE_SNAPSHOT, CHANGE_WITH_BYTES, DIFFICULT_CHANGES } from './difficult-changes.ts';

async function open(t: TestContext, digit: number): Promise<BackedServer> {
  const server = await openBackedServer(realEnv.disk, `${digit}2222222-2222-2222-2222-222222222222`);
  t.after(() => server[Symbol.asyncDispose]());
  return server;
}

test('a binlog backup restores although version 0.8.0 logged some of its events incorrectly', async (t) => {
  const target = await unpackDirectory(
    join(import.meta.dirname, '..', '..', '..', 'test', 'backup', 'difficult-0.8.0'),
  );
  t.after(() => rm(target, { recursive: true }));
  const server = await open(t, 1);
  for (const [what, database] of [
    ['*', 'gâteau'],
    ['`gâteau` AS partial', 'partial'],
  ]) {
    await run(server, `RESTORE DATABASE ${what} FROM '${target}' RESTORED_TS = 'end'`, `USE \`${database}\``);
    assert.deepEqual(
      await server.rows(
        'SELECT id, post, hour, plain.a, b FROM post, vote, visit, plain, keyed, link WHERE up IS NULL',
      ),
      ['4 4 1 7 50'],
    );
    assert.match((await server.backups.jobs()).at(-1)?.message ?? '', /gâteau\.plain with U\+FFFD/);
  }
  assert.equal(await server.countKeys('mshoal:replica:'), 0);
});

test('a point-in-time RESTORE TABLE correctly replays transactions that are too large to be read in one chunk', async (t) => {
  const server = await open(t, 1);
  const target = await mkdtemp(join(tmpdir(), 'shoal-log-replay-'));
  t.after(() => rm(target, { recursive: true }));
  await run(server, `BACKUP LOGS TO '${target}'`, `BACKUP DATABASE * TO '${target}'`, 'CREATE DATABASE d', 'USE d');
  await run(server, "CREATE TABLE t AS SELECT REPEAT(column_0, 300000) AS a FROM (VALUES ROW('x'), ROW('y')) AS v");
  await run(server, "XA START 'x'", 'INSERT INTO t TABLE t', "XA END 'x'", "XA PREPARE 'x'", "XA ROLLBACK 'x'");
  await untilShipped(server);
  await run(server, `RESTORE TABLE t AS copy FROM '${target}' RESTORED_TS = 'end'`);
  assert.deepEqual(await server.rows('SELECT COUNT(*), SUM(LENGTH(a)) FROM copy'), ['2 600000']);
});

test('a restore point between the phases of an XA transaction rolls it back with a warning', async (t) => {
  const [source, restored] = [await open(t, 1), await open(t, 2)];
  const target = await mkdtemp(join(tmpdir(), 'shoal-log-replay-'));
  t.after(() => rm(target, { recursive: true }));
  await run(source, `BACKUP LOGS TO '${target}'`, `BACKUP DATABASE * TO '${target}'`);
  await run(source, 'CREATE DATABASE d', 'CREATE TABLE d.t (a INT)');
  await run(source, "XA START 'x'", 'INSERT INTO d.t VALUES (1)', "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'");
  await untilShipped(source);
  const [, uuid, last] = /(\S+):1-(\d+)/.exec((await source.rows('SHOW MASTER STATUS')).join()) ?? [];
  await run(restored, `RESTORE DATABASE * FROM '${target}' RESTORED_GTID = '${uuid}:${Number(last) - 1}'`);
  assert.match((await restored.rows('SHOW WARNINGS')).join(), /XA transaction x'78',x'',1 is only prepared/);
  assert.deepEqual([await restored.rows('TABLE d.t'), await restored.rows('XA RECOVER')], [[], []]);
  assert.equal(await restored.countKeys('mshoal:replica:'), 0);
  await run(restored, `RESTORE TABLE d.t AS committed FROM '${target}' RESTORED_GTID = '${uuid}:${last}'`);
  assert.deepEqual([await restored.rows('SHOW WARNINGS'), await restored.rows('TABLE d.committed')], [[], ['1']]);
});

const DEFINITIONS = [
  "CREATE TABLE aged (at TIMESTAMP) PARTITION BY RANGE (UNIX_TIMESTAMP(at)) (PARTITION a VALUES LESS THAN (UNIX_TIMESTAMP('2030-01-01')))",
  "ALTER TABLE aged ADD PARTITION (PARTITION b VALUES LESS THAN (UNIX_TIMESTAMP('2031-01-01')))",
  'ALTER TABLE visit ADD CHECK (HOUR(at) = 1)',
  'CREATE TABLE ordered (id SERIAL) AUTO_ID_CACHE = 1',
  'ALTER TABLE vote SHARD_ROW_ID_BITS = 2, ADD note TEXT, SET TIFLASH REPLICA 1',
  'SET innodb_ft_enable_stopword = OFF',
  'CREATE FULLTEXT INDEX words ON vote (note)',
  "UPDATE vote SET note = 'about'",
  'CREATE TABLE back (id SERIAL, note TEXT, FULLTEXT (note)) AUTO_ID_CACHE = 1',
  "INSERT INTO back VALUES (1, 'about')",
  'SET innodb_ft_enable_stopword = ON',
  'DROP TABLE back',
  'FLASHBACK TABLE back',
  'CREATE DATABASE reports',
  'CREATE TABLE reports.sales (a INT)',
  'ALTER DATABASE reports SET TIFLASH REPLICA 1',
  'CREATE EVENT yearly ON SCHEDULE EVERY 1 YEAR DO DO 1',
];

test('boundary values, options and raw bytes in DDL are restored from a binlog backup', async (t) => {
  const [source, restored] = [await open(t, 1), await open(t, 2)];
  const target = await mkdtemp(join(tmpdir(), 'shoal-log-replay-'));
  t.after(() => rm(target, { recursive: true }));
  await run(
    source,
    ...BEFORE_SNAPSHOT,
    `BACKUP LOGS TO '${target}'`,
    `BACKUP DATABASE * TO '${target}'`,
    ...DIFFICULT_CHANGES,
    ...DEFINITIONS,
  );
  await source.sql.query(CHANGE_WITH_BYTES);
  await source.sql.query(Buffer.from("CREATE FUNCTION f() RETURNS TEXT NO SQL RETURN _latin1'\xe9' '!'", 'latin1'));
  await untilShipped(source);
  await run(restored, `RESTORE DATABASE * FROM '${target}' RESTORED_TS = 'end'`, 'USE `gâteau`');
  assert.deepEqual(await tablesOf(restored.sql), await tablesOf(source.sql));
  for (const [query, expected] of [
    ['SELECT HEX(flags), f() FROM plain', '80C3 é!'],
    ['SELECT GROUP_CONCAT(table_name ORDER BY 1) FROM information_schema.tiflash_replica', 'sales,vote'],
    ["SELECT COUNT(*) FROM vote WHERE MATCH (note) AGAINST ('about')", '1'],
    ["SELECT COUNT(*) FROM back WHERE MATCH (note) AGAINST ('about')", '1'],
    ['SELECT status FROM information_schema.events', 'ENABLED'],
  ] as const) {
    assert.deepEqual(await restored.rows(query), [expected], query);
  }
});
