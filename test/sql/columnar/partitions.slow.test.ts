/** Tests columnar replicas of partitioned tables, and ALTER DATABASE … SET TIFLASH REPLICA. */

import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { defined, pause, realEnv } from '../../../base/index.ts';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';
import { startSeveralNodes } from './memory-nodes.ts';

const RANGES = `partition by range (day) (
  partition p0 values less than (10), partition p1 values less than (20), partition p2 values less than (30))`;

let server: ColumnarServer;
let client: Connection;

async function connect(to: Pick<ColumnarServer, 'connect'>): Promise<Connection> {
  const connection = await to.connect();
  await connection.query('create database if not exists d');
  await connection.query('use d');
  return connection;
}

before(async () => {
  server = await startColumnarServer(undefined, { automatic: { memoryBytes: 1 << 26, diskBytes: 1 << 26 } });
  client = await connect(server);
});
after(() => server.close());

async function create(on: Connection, name: string, partitioning: string, key = ', primary key (id, day)') {
  await on.query(`create table ${name} (id int, day int, tag varchar(9)${key}) ${partitioning}`);
  const rows = Array.from({ length: 90 }, (_, id) => `(${id}, ${id % 30}, 't${(id * 7) % 11}')`);
  await on.query(`insert into ${name} values ${rows.join()}`);
  await on.query(`alter table ${name} set tiflash replica 1`);
  await untilAvailable(on);
}

async function compare(on: Connection, name: string): Promise<void> {
  await answerOf(on, `select * from ${name}`);
  await answerOf(on, `select tag, count(*), sum(id) from ${name} where day >= 12 and tag <> 't3' group by tag`);
  await answerOf(on, `select count(*) from ${name} a join ${name} b on a.tag = b.tag and a.id = b.day`);
}

/** Returns the number of packs that the query's scan considered, which is one for each partition with rows. */
async function packsOf(sql: string, values: readonly number[] = []): Promise<number> {
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  const [rows] = await client.execute(`explain analyze ${sql}`, [...values]);
  await client.query('set tidb_isolation_read_engines = default');
  return Number(/(\d+) packs/.exec(JSON.stringify(rows))?.[1]);
}

test('a scan reads only the partitions that its conditions and its PARTITION clause select', async () => {
  await create(client, 'sub', RANGES.replace('(day) (', '(day) subpartition by hash (id) subpartitions 2 ('));
  assert.equal(await packsOf('select sum(id) from sub'), 6);
  assert.equal(await packsOf('select sum(id) from sub where day >= 20'), 2);
  assert.equal(await packsOf('select sum(id) from sub where day < ? and id in (?, ?)', [20, 2, 4]), 2);
  assert.equal(await packsOf('select sum(id) from sub partition (p0, p2sp1)'), 3);
  await answerOf(client, 'select * from sub partition (p0, p2sp1)');
  await answerOf(client, 'select max(tag), count(*) from sub partition (p0) where day > 10');
  await answerOf(client, 'select id, (select max(b.id) from sub b where b.day = a.id limit 1) from sub a');
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  for (const day of [5, 25, 15, 99]) {
    const [rows] = await client.execute('select count(*) as n from sub where day = ?', [day]);
    assert.deepEqual(rows, [{ n: day < 30 ? 3 : 0 }]);
  }
  await client.query('set tidb_isolation_read_engines = default');
});

test('a columnar replica stays correct when rows move between partitions and after partition DDL', async () => {
  await create(client, 't', RANGES);
  await create(client, 'plain', '');
  await client.query('delete from plain where day >= 10 or id < 30');
  const changes = [
    'update t set day = (day + 13) % 30 where id % 4 = 0',
    'alter table t add partition (partition p3 values less than (40))',
    "insert into t values (100, 35, 'new'), (101, 5, 'new')",
    'alter table t truncate partition p1',
    "insert into t values (102, 15, 'new'), (103, 35, 'new')",
    'alter table t reorganize partition p2, p3 into (partition q values less than (25), partition r values less than (50))',
    'alter table t exchange partition p0 with table plain',
    "insert into plain values (104, 1, 'swap')",
    "update t set tag = 'all'  where id % 3 = 0",
    'alter table t exchange partition p0 with table plain',
    'alter table t drop partition q',
    'alter table t add column extra int default 7',
  ];
  for (const sql of changes) {
    await client.query(sql);
    // A change of partitions does not make the replica unavailable.
    await compare(client, 't');
  }
  for (const change of ['partition by key (id) partitions 5', 'coalesce partition 2', 'remove partitioning']) {
    await client.query(`alter table t ${change}`);
    await untilAvailable(client);
    await client.query('update t set id = id + 1000 where id % 2 = 0');
    await compare(client, 't');
  }
  await compare(client, 'plain');
  assert.deepEqual(server.failures, []);
});

test('a partitioned table on two columnar nodes stays correct after row moves and TRUNCATE PARTITION', async (context) => {
  const nodes = await startSeveralNodes(2);
  context.after(() => nodes.close());
  const other = await connect(nodes);
  await create(other, 't', RANGES);
  await other.query('update t set day = (day + 13) % 30 where id % 4 = 0');
  await other.query('alter table t truncate partition p1');
  await other.query("insert into t values (102, 15, 'new')");
  await compare(other, 't');
  await answerOf(other, 'select * from t partition (p2) where day = 21');
  assert.deepEqual(nodes.failures, []);
});

test('an exchanged partition does not show the values of a dropped column', async () => {
  await create(client, 'receiver', RANGES);
  await create(client, 'giver', '');
  await client.query('alter table giver add column gone int');
  await client.query('delete from giver where day >= 10');
  await client.query('update giver set gone = 5');
  await client.query('alter table giver drop column gone');
  await client.query('alter table receiver exchange partition p0 with table giver');
  await compare(client, 'receiver');
  await client.query('alter table receiver add column fresh int');
  assert.deepEqual(await answerOf(client, 'select count(fresh) as n from receiver'), [{ n: 0 }]);
});

test('an automatically created columnar replica contains the rows of all partitions', async () => {
  await client.query(`create table auto (id int, day int) ${RANGES}`);
  await client.query('insert into auto values (1, 1), (2, 11), (3, 21)');
  server.sql.columnar?.replicas.note([defined(server.sql.catalog.snapshot().table('d', 'auto'), 'it exists').id], 1e9);
  await untilAvailable(client);
  assert.equal((await answerOf(client, 'select * from auto')).length, 3);
});

test('columnar replicas of partitions are reloaded from disk, and the files of dropped partitions are removed', async () => {
  await client.query('drop database d');
  client = await connect(server);
  await create(client, 'kept', RANGES, '');
  await client.query('alter table kept drop partition p0');
  const saved = async (): Promise<boolean> => {
    const names = await readdir(server.directory, { recursive: true }).catch((): string[] => []);
    const tables = names.filter((name) => /^table-\d+$/.test(name));
    return tables.length === 2 && tables.every((table) => names.includes(`${table}/manifest`));
  };
  const endMs = realEnv.clock.monotonicMs() + 60_000;
  while (!(await saved())) {
    assert.ok(realEnv.clock.monotonicMs() < endMs, 'the files of the two partitions did not appear');
    await pause(realEnv.timers, 10);
  }
  await client.query('update kept set day = 29 where day = 11');
  server = await server.again();
  client = await connect(server);
  await untilAvailable(client);
  assert.equal(server.sql.columnar?.replicas.resumedCount, 1);
  await compare(client, 'kept');
  await answerOf(client, 'select _tidb_rowid, id from kept');
});

test('ALTER DATABASE sets the replicas of its tables, but not of views, temporary tables or later tables', async () => {
  const counts = async () =>
    (
      await rowsOf(
        client,
        "select * from information_schema.tiflash_replica where table_schema = 'e' order by table_name",
      )
    ).map((row) => `${row['TABLE_NAME']} ${row['REPLICA_COUNT']}`);
  await client.query('create database e');
  await client.query('use e');
  await client.query('create table a (id int)');
  await client.query('create table b (id int) partition by hash (id) partitions 300');
  await client.query('create view v as select * from a');
  await client.query('create temporary table own (id int)');
  await client.query('insert into b values (1), (299)');
  await client.query('alter database e set tiflash replica 2');
  await client.query('create table later (id int)');
  assert.deepEqual(await counts(), ['a 2', 'b 2']);
  await untilAvailable(client);
  assert.equal((await answerOf(client, 'select * from b')).length, 2);
  await client.query('alter database set tiflash replica 0');
  assert.deepEqual(await counts(), []);
  await assert.rejects(client.query('alter database nowhere set tiflash replica 1'), { errno: 1049 });
  await assert.rejects(client.query('alter database e charset latin1 set tiflash replica 1'), { errno: 1064 });
  await assert.rejects(client.query('alter database information_schema set tiflash replica 1'), { errno: 1044 });
});

test('removing a large partition of a table with a global index leaves the replica available', async () => {
  await create(client, 'wide', RANGES, ', primary key (id) global');
  for (const action of ['truncate', 'drop']) {
    await client.query(`insert into wide values ${Array.from({ length: 1000 }, (_, i) => `(${100 + i}, 5, 'old')`)}`);
    await client.query(`alter table wide ${action} partition p0`);
    assert.deepEqual(await answerOf(client, 'select count(*) as n from wide'), [{ n: 60 }]);
  }
  assert.deepEqual(server.failures, []);
});
