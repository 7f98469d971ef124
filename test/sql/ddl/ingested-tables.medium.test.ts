/** CREATE TABLE … SELECT and table copies ingest their rows: what that costs, and what happens if it is disturbed. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { BASELINE_FEATURE_VERSION, featuresAt, type RegionId, realEnv, yieldNow } from '../../../base/index.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import type { SqlHarness } from '../support/sql-harness.ts';
import { openWatchedStore, type WatchedServer } from './watched-store.ts';

const ROWS = 12_000;
const BY_RANGE = 'PARTITION BY RANGE (b) (PARTITION low VALUES LESS THAN (40), PARTITION high VALUES LESS THAN (100))';
const CREATE = 'CREATE TABLE c (PRIMARY KEY (a, b), KEY (v)) SELECT * FROM t';

/** Starts a server with the table t. Its column u is unique, and v is not. */
async function open(t: TestContext, rows = ROWS, keys = 'PRIMARY KEY (a, b), KEY (v)') {
  const store = await openWatchedStore();
  t.after(() => store.close());
  const server = await store.startServer();
  await server.sql.query(`SET cte_max_recursion_depth = ${rows}`);
  await server.sql.query(`CREATE TABLE t (a INT, b INT, u INT, v INT, ${keys})
    WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < ${rows - 1})
    SELECT i DIV 100 a, i % 100 b, i u, i * 7919 % 1000 v FROM n`);
  return { store, server, sql: server.sql };
}

/** Also checks that the table's indexes agree with its rows. */
async function contentsOf(sql: SqlHarness, table: string): Promise<unknown> {
  await sql.query(`ADMIN CHECK TABLE ${table}`);
  return (await sql.query(`SELECT COUNT(*), SUM(CRC32(CONCAT_WS('-', a, b, u, v))) FROM ${table}`)).rows;
}

/** Runs `act` before the ingest request with this number. Later requests wait for it. */
function atIngest(server: WatchedServer, number: number, act: (send: () => unknown) => unknown): void {
  let left = number;
  let acted: unknown;
  server.beforeIngest = (send) => {
    if (--left === 0) acted = Promise.resolve(send).then(act);
    return acted;
  };
}

async function untilJobsEnd(sql: SqlHarness): Promise<void> {
  const running = "SELECT 1 FROM information_schema.DDL_JOBS WHERE STATE = 'running'";
  while ((await sql.query(running)).rows.length > 0) await yieldNow(realEnv.timers);
}

// A row has about 45 bytes, an entry of an index about 50, and one in the map of handles about 65.
for (const { statement, bytesPerRow, checksKeys = false } of [
  { statement: CREATE, bytesPerRow: 110 },
  { statement: 'CREATE TABLE c SELECT * FROM t', bytesPerRow: 50 },
  { statement: 'CREATE TABLE c (PRIMARY KEY (b, a)) SELECT * FROM t', bytesPerRow: 50, checksKeys: true },
  { statement: `ALTER TABLE t ${BY_RANGE}`, bytesPerRow: 110 },
  { statement: 'ALTER TABLE t MODIFY v VARCHAR(9), ADD UNIQUE (u)', bytesPerRow: 190, checksKeys: true },
  { statement: 'ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (u)', bytesPerRow: 160 },
  { statement: 'ALTER TABLE t ADD id INT AUTO_INCREMENT, ADD KEY (id)', bytesPerRow: 170 },
]) {
  test(`each row is written once, in batches and without a commit: ${statement}`, async (t) => {
    const costs = [];
    for (const rows of [2000, 8000]) {
      const { server, sql } = await open(t, rows);
      const expected = await contentsOf(sql, 't');
      server.requests.clear();
      server.writtenBytes = 0;
      await sql.query(statement);
      const requests = [...server.requests].filter(([method]) => method !== 'ingest');
      costs.push({
        bytes: server.writtenBytes,
        ingests: server.requests.get('ingest') ?? 0,
        commits: server.requests.get('prewrite') ?? 0,
        others: requests.reduce((sum, [, count]) => sum + count, 0),
      });
      assert.deepEqual(await contentsOf(sql, statement.startsWith('ALTER') ? 't' : 'c'), expected);
    }
    const [small, large] = costs as [(typeof costs)[0], (typeof costs)[0]];
    const seen = JSON.stringify(costs);
    t.diagnostic(seen);
    assert.ok(large.bytes - small.bytes < 6000 * bytesPerRow, seen);
    assert.ok(large.ingests > small.ingests && large.ingests - small.ingests < 6000 / 200, seen);
    // Progress reports commit too.
    assert.ok(large.commits - small.commits < 6, seen);
    assert.ok(large.others - small.others < 6000 / (checksKeys ? 50 : 100), seen);
  });
}

test('a duplicate is found in any earlier batch, also if the rows are identical', async (t) => {
  const { store, server, sql } = await open(t);
  for (const u of [0, ROWS / 2, ROWS - 1])
    for (const key of ['PRIMARY KEY (u)', 'UNIQUE (u)']) {
      const query = `SELECT u FROM t UNION ALL SELECT ${u}`;
      await assert.rejects(sql.query(`CREATE TABLE c (${key}) ${query}`), { message: new RegExp(`entry '${u}'`) });
    }
  await sql.query('INSERT INTO t SELECT 999, b, u, v FROM t WHERE u = 5');
  const expected = await contentsOf(sql, 't');
  for (const change of ['DROP PRIMARY KEY, ADD PRIMARY KEY (u)', 'DROP a, ADD UNIQUE (u), DROP PRIMARY KEY'])
    await assert.rejects(sql.query(`ALTER TABLE t ${change}`), { message: /Duplicate entry '5'/ });
  assert.deepEqual(await contentsOf(sql, 't'), expected);
  assert.equal(await store.leakedKeys(server), 0);
});

/** They change rows at both ends of the table, so some are already copied. A unique value moves to a later row. */
const WRITES = [
  'UPDATE t SET v = v + 1 WHERE a IN (0, 119)',
  'DELETE FROM t WHERE a IN (1, 118)',
  'UPDATE t SET u = -1 WHERE u = 7',
  'UPDATE t SET u = 7 WHERE u = 11000',
  'UPDATE t SET a = 200, b = 99 - b WHERE a = 2',
  'INSERT INTO t VALUES (1, 3, 11801, 0), (0, 500, -2, 0)',
  'DELETE FROM t WHERE b = 500',
];

for (const { keys = 'PRIMARY KEY (a, b), KEY (v)', first, change } of [
  { change: BY_RANGE },
  { change: 'PARTITION BY KEY (a) PARTITIONS 5' },
  { change: 'MODIFY v BIGINT UNSIGNED, ADD UNIQUE (u)' },
  { change: 'DROP PRIMARY KEY, ADD PRIMARY KEY (u)' },
  { keys: 'KEY (v)', change: BY_RANGE },
  { keys: 'KEY (v)', first: 'PARTITION BY HASH (b) PARTITIONS 3', change: BY_RANGE },
  { first: 'PARTITION BY HASH (b) PARTITIONS 3', change: 'MODIFY v VARCHAR(9)' },
  {
    first: 'PARTITION BY RANGE (b) (PARTITION p VALUES LESS THAN (9), PARTITION q VALUES LESS THAN (999))',
    change: 'REORGANIZE PARTITION q INTO (PARTITION r VALUES LESS THAN (50), PARTITION s VALUES LESS THAN (999))',
  },
]) {
  test(`a copy has the writes that were made while it was ingested: ${keys}; ${first ?? ''}; ${change}`, async (t) => {
    // The first is during the rows, and the second during the index.
    for (const ingest of [1, 14]) {
      const { store, server, sql } = await open(t, ROWS, keys);
      if (first !== undefined) await sql.query(`ALTER TABLE t ${first}`);
      let expected: unknown;
      atIngest(server, ingest, async () => {
        for (const write of WRITES) await server.other.query(write);
        expected = await contentsOf(server.other, 't');
      });
      await sql.query(`ALTER TABLE t ${change}`);
      assert.deepEqual(await contentsOf(sql, 't'), expected);
      assert.equal(await store.leakedKeys(server), 0);
    }
  });
}

for (const statement of [CREATE, `ALTER TABLE t ${BY_RANGE}`, 'ALTER TABLE t DROP PRIMARY KEY, ORDER BY v']) {
  test(`KILL QUERY and a full disk leave nothing behind: ${statement}`, async (t) => {
    const { store, server, sql } = await open(t);
    const expected = [await contentsOf(sql, 't'), (await sql.query('SHOW CREATE TABLE t')).rows];
    const faults = [
      { errno: 1317, act: () => sql.session.kill('query') },
      { errno: 1021, act: () => Promise.reject(new RegionError('disk-full', 1 as RegionId, 'the disk is full')) },
    ];
    for (const { errno, act } of faults)
      for (const ingest of [2, 14]) {
        atIngest(server, ingest, act);
        await assert.rejects(sql.query(statement), { errno });
        assert.deepEqual([await contentsOf(sql, 't'), (await sql.query('SHOW CREATE TABLE t')).rows], expected);
        assert.deepEqual((await sql.query('SHOW TABLES')).rows, [['t']]);
        assert.equal(await store.leakedKeys(server), 0);
      }
  });

  test(`a request that was executed before its leader changed is repeated: ${statement}`, async (t) => {
    const { server, sql } = await open(t);
    const expected = await contentsOf(sql, 't');
    let requests = 0;
    server.beforeIngest = async (send) => {
      if (++requests % 4 !== 0) return;
      await send();
      throw new RegionError('not-leader', 1 as RegionId, 'the leader has changed');
    };
    await sql.query(statement);
    assert.deepEqual(await contentsOf(sql, statement === CREATE ? 'c' : 't'), expected);
  });
}

test('the rows of CREATE TABLE … SELECT are deleted after a crash', async (t) => {
  const { store, server, sql } = await open(t);
  atIngest(server, 5, server.crash);
  await assert.rejects(sql.query(CREATE));
  const next = await store.startServer();
  await next.sql.layer.catalog.hiddenTables.collect();
  assert.deepEqual((await next.sql.query('SHOW TABLES')).rows, [['t']]);
  assert.equal(await store.leakedKeys(next), 0);
});

for (const change of [BY_RANGE, 'DROP PRIMARY KEY, ADD UNIQUE (u)']) {
  test(`a copy starts again after a crash, and ignores a late request of its first owner: ${change}`, async (t) => {
    const { store, server, sql } = await open(t);
    let expected: unknown;
    let sendLate = (): unknown => assert.fail('no request was held back');
    atIngest(server, 1, async (send) => {
      sendLate = send;
      for (const write of WRITES) await server.other.query(write);
      expected = await contentsOf(server.other, 't');
      server.crash();
    });
    await assert.rejects(sql.query(`ALTER TABLE t ${change}`));
    const next = await store.startServer();
    await untilJobsEnd(next.sql);
    await sendLate();
    const { rows } = await next.sql.query("ADMIN SHOW DDL JOBS 1 WHERE STATE = 'synced' AND ROW_COUNT = 11801");
    assert.equal(rows.length, 1);
    assert.deepEqual(await contentsOf(next.sql, 't'), expected);
    assert.equal(await store.leakedKeys(next), 0);
  });
}

test('a copy that has started again is resumed after a second crash', async (t) => {
  const { store, server, sql } = await open(t);
  atIngest(server, 1, server.crash);
  await assert.rejects(sql.query(`ALTER TABLE t ${BY_RANGE}`));
  const second = await store.startServer();
  await new Promise<void>((resolve) => {
    second.beforePrewrite = () => second.writtenBytes > 300_000 && resolve();
  });
  second.crash();
  const third = await store.startServer();
  // The copy runs meanwhile, and must not see the row that fits no partition.
  for (const write of ['BEGIN', ...WRITES, 'COMMIT']) await third.other.query(write);
  const expected = await contentsOf(third.other, 't');
  await untilJobsEnd(third.sql);
  assert.equal(third.requests.get('ingest'), undefined);
  assert.deepEqual((await third.sql.query('SELECT COUNT(*) FROM t PARTITION (low)')).rows, [['4721']]);
  assert.deepEqual(await contentsOf(third.sql, 't'), expected);
  assert.equal(await store.leakedKeys(third), 0);
});

test('a copy is not ingested while a gateway of the previous release could take it over', async (t) => {
  const { server, sql } = await open(t, 2000);
  const expected = await contentsOf(sql, 't');
  t.mock.method(sql.layer.catalog.features, 'has', featuresAt(BASELINE_FEATURE_VERSION).has);
  server.requests.clear();
  await sql.query(`ALTER TABLE t ${BY_RANGE}`);
  assert.equal(server.requests.get('ingest'), undefined);
  assert.deepEqual(await contentsOf(sql, 't'), expected);
});
