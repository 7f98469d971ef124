import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { pause, realEnv } from '../../../base/index.ts';
import { rowsOf, type SqlServer, startSqlServer } from '../session/sql-server.ts';
import { helperSettings } from '../support/helpers.ts';

const ROWS = 20_000;

describe('a query worker process', () => {
  let server: SqlServer;
  let client: Connection;

  before(async () => {
    server = await startSqlServer(undefined, { helpers: helperSettings });
    client = await server.connect();
    await client.query('create database d');
    await client.query('use d');
    await client.query('create table t (id int primary key, k int, s varchar(20), key (k))');
    const values = Array.from({ length: ROWS }, (_, i) => `(${i}, ${i % 100}, 'row ${i}')`);
    for (let i = 0; i < ROWS; i += 5000) await client.query(`insert into t values ${values.slice(i, i + 5000)}`);
  });

  after(() => server.close());

  it('a query worker returns results over the text and the binary protocol', async () => {
    const sql = 'select k, count(*) as n, max(s) as s from t where id >= ? group by k order by k limit 2';
    const expected = [
      { k: 0, n: 199, s: 'row 9900' },
      { k: 1, n: 199, s: 'row 9901' },
    ];
    const before = server.sql.offload?.queries ?? 0;
    assert.deepEqual(await rowsOf(client, sql.replace('?', '100')), expected);
    const [rows] = await client.execute(sql, [100]);
    assert.deepEqual(rows, expected);
    assert.equal(server.sql.offload?.queries, before + 2);
  });

  it('the rows that a query worker reads and sorts are counted once', async () => {
    for (const condition of ['', "where s <> ''"]) {
      await client.query('flush status');
      const before = server.sql.offload?.queries ?? 0;
      await client.query(`select s from t ${condition} order by s`);
      assert.equal(server.sql.offload?.queries, before + 1);
      const counts = await rowsOf(client, "show status where Variable_name in ('Handler_read_rnd_next', 'Sort_rows')");
      assert.deepEqual(
        counts.map(({ Value }) => Number(Value)),
        [ROWS, ROWS],
      );
    }
  });

  it('a query worker sends large results whole and in order', async () => {
    const rows = await rowsOf(client, 'select id, repeat(s, 20) as s from t order by id');
    assert.equal(rows.length, ROWS);
    assert.ok(rows.every(({ id, s }, i) => id === i && s === `row ${i}`.repeat(20)));
  });

  it('a query worker sees the uncommitted writes of the transaction', async () => {
    await client.query('begin');
    await client.query('delete from t where id < 10000');
    assert.deepEqual(await rowsOf(client, 'select count(*) as n from t'), [{ n: 10_000 }]);
    await client.query('rollback');
    assert.deepEqual(await rowsOf(client, 'select count(*) as n from t'), [{ n: ROWS }]);
  });

  it('a query worker passes user variables, warnings and FOUND_ROWS() back to the session', async () => {
    await client.query("set @x = 'a', time_zone = '+05:00', timestamp = 1000000000");
    const [row] = await rowsOf(
      client,
      'select now() as t, @x as x, @y := count(*) as y, k/0 as z from t where k = 7 group by k',
    );
    assert.deepEqual(
      { ...row, t: String(row?.['t']) },
      { t: String(new Date(2001, 8, 9, 6, 46, 40)), x: 'a', y: 200, z: null },
    );
    assert.deepEqual(await rowsOf(client, 'show warnings'), [
      { Level: 'Warning', Code: 1365, Message: 'Division by 0' },
    ]);
    assert.deepEqual(await rowsOf(client, 'select @y as y'), [{ y: 200 }]);
    await client.query('select sql_calc_found_rows id from t limit 5');
    assert.deepEqual(await rowsOf(client, 'select found_rows() as n'), [{ n: ROWS }]);
  });

  it('a query worker is replaced after SIGKILL, which fails the query but keeps the connection', async () => {
    const endless = client.query('select benchmark(1e15, sha2(1, 256))');
    const refused = assert.rejects(endless, { errno: 1105, message: /helper process .* SIGKILL/ });
    const [id] = server.sql.offload?.helpers.processIds ?? [];
    process.kill(Number(id), 'SIGKILL');
    await refused;
    assert.deepEqual(await rowsOf(client, 'select count(*) as n from t'), [{ n: ROWS }]);
    assert.notEqual(server.sql.offload?.helpers.processIds[0], id);
  });

  it('a query worker stops a query that never yields on KILL QUERY and on max_execution_time', async () => {
    const other = await server.connect();
    const endless = client.query('select benchmark(1e15, sha2(1, 256))');
    const interrupted = assert.rejects(endless, { errno: 1317 });
    await other.query(`kill query ${client.threadId}`);
    await interrupted;
    const limited = client.query('select /*+ max_execution_time(100) */ benchmark(1e15, sha2(1, 256))');
    await assert.rejects(limited, { errno: 3024 });
    assert.deepEqual(await rowsOf(client, 'select 1 as n'), [{ n: 1 }]);
  });

  it('a query with a slow REGEXP moves to a worker process, but fails if the match exceeds regexp_time_limit', async () => {
    const plain = await startSqlServer(undefined, { helpers: { ...helperSettings, isForced: false } });
    const connection = await plain.connect();
    const matching = (length: number): string =>
      `select @n := ifnull(@n, 0) + 1 as n, concat(repeat('a', ${length}), '!') regexp '^(a+)+$' as m`;
    try {
      assert.deepEqual(await rowsOf(connection, matching(8)), [{ n: 1, m: 0 }]);
      assert.equal(plain.sql.offload?.queries, 0);
      assert.deepEqual(await rowsOf(connection, matching(16)), [{ n: 2, m: 0 }]);
      assert.equal(plain.sql.offload?.queries, 1);
      await assert.rejects(connection.query(matching(60)), { errno: 3699 });
      assert.equal(plain.sql.offload?.queries, 1);
    } finally {
      await plain.close();
    }
  });

  it('a query worker runs REGEXP queries if regexp_time_limit is 0, and an endless one does not block others', async () => {
    const plain = await startSqlServer(undefined, { helpers: { ...helperSettings, isForced: false } });
    const [first, other] = [await plain.connect(), await plain.connect()];
    try {
      const pattern = "select concat(repeat('a', 60), '!') regexp '^(a+)+$'";
      await other.query('set global regexp_time_limit = 0');
      assert.deepEqual(await rowsOf(first, "select 'ab' regexp 'b$' as n"), [{ n: 1 }]);
      const interrupted = assert.rejects(first.query(pattern), { errno: 1317 });
      while (Number(plain.sql.offload?.queries) < 2) await other.query('select 1');
      assert.equal(plain.sql.offload?.helpers.processIds.length, 1);
      assert.deepEqual(await rowsOf(other, "select 'ab' regexp 'a$' as n"), [{ n: 0 }]);
      await other.query(`kill query ${first.threadId}`);
      await interrupted;
    } finally {
      await plain.close();
    }
  });

  it('a query moves to a worker process when it must compute on a large geometry, even after sending rows', async () => {
    const plain = await startSqlServer(undefined, { helpers: { ...helperSettings, isForced: false } });
    const [first, other] = [await plain.connect({ multipleStatements: true }), await plain.connect()];
    const line = (points: number, y: number): string =>
      `ST_GeomFromText('LINESTRING(${Array.from({ length: points }, (_, x) => `${x} ${y + (x % 2)}`)})')`;
    try {
      const small = Array.from({ length: 3000 }, (_, id) => `(${id}, POINT(0, ${-id}))`);
      await first.query('create database g; use g; create table t (id int primary key, g geometry)');
      await first.query(`insert into t values ${small}, (3000, ${line(3000, 7)}), (3001, POINT(3, 4))`);
      const distances = 'select id, st_distance(g, point(0, 0)) as d from t';
      assert.equal((await rowsOf(first, `${distances} where id < 3000`)).length, 3000);
      assert.equal(plain.sql.offload?.queries, 0);
      const expected = [...small.map((_, id) => ({ id, d: id })), { id: 3000, d: 7 }, { id: 3001, d: 5 }];
      assert.deepEqual(await rowsOf(first, distances), expected);
      assert.equal(plain.sql.offload?.queries, 1);
      const endless = first.query(`select st_frechetdistance(${line(90_000, 0)}, ${line(90_000, 5)})`);
      const interrupted = assert.rejects(endless, { errno: 1317 });
      while (Number(plain.sql.offload?.queries) < 2) await other.query('select 1');
      await other.query(`kill query ${first.threadId}`);
      await interrupted;
    } finally {
      await plain.close();
    }
  });

  it('when a query worker is killed, the other queries that it was running are retried', async () => {
    const fresh = await startSqlServer(undefined, { helpers: helperSettings });
    const first = await fresh.connect({ multipleStatements: true });
    await first.query('create database e; create table e.n (i int primary key, k int)');
    await first.query(`insert into e.n values ${Array.from({ length: 4000 }, (_, i) => `(${i}, ${i % 16})`)}`);
    const others = [first, await fresh.connect()];
    const pairs = 'select count(*) as n from e.n a join e.n b on a.k = b.k where a.i <> b.i';
    const answers = others.map((other) => rowsOf(other, pairs));
    const helpers = fresh.sql.offload?.helpers;
    await until(() => helpers?.runningQueryCount === 2);
    process.kill(Number(helpers?.processIds[0]), 'SIGKILL');
    const n = 4000 * 250 - 4000;
    assert.deepEqual(await Promise.all(answers), [[{ n }], [{ n }]]);
    await fresh.close();
  });

  it('a query worker pauses for a client that does not read, and stops the query when it disconnects', async () => {
    const lazy = await server.connect({ database: 'd' });
    const helpers = server.sql.offload?.helpers;
    const result = lazy.query('select id, repeat(s, 500) from t');
    result.catch(() => undefined);
    const { stream } = (lazy as unknown as { connection: { stream: Socket } }).connection;
    stream.pause();
    await until(() => helpers?.runningQueryCount === 1);
    assert.deepEqual(await rowsOf(client, 'select count(*) as n from t'), [{ n: ROWS }]);
    assert.equal(helpers?.runningQueryCount, 1);
    stream.destroy();
    await until(() => helpers?.runningQueryCount === 0);
  });

  it('a query worker receives only queries whose plan is estimated to be expensive', async () => {
    const choosy = await startSqlServer(undefined, { helpers: { ...helperSettings, isForced: false } });
    const other = await choosy.connect({ multipleStatements: true });
    await other.query('create database e; use e; create table n (i int primary key)');
    await other.query(`insert into n values ${Array.from({ length: 4000 }, (_, i) => `(${i})`)}`);
    for (const light of ['count(*) from n', '* from n order by i limit 3', '* from n where i = 7']) {
      await other.query(`select ${light}`);
    }
    assert.equal(choosy.sql.offload?.queries, 0);
    const pairs = 'select /*+ max_execution_time(100) */ count(*) from n a join n b join n c on a.i + b.i < c.i';
    await assert.rejects(other.query(pairs), { errno: 3024 });
    assert.equal(choosy.sql.offload?.queries, 1);
    await choosy.close();
  });

  it('if workers lack the memory to start, three queries fail with 1041 and the next runs in the server', async () => {
    const small = await startSqlServer(undefined, { helpers: { ...helperSettings, heapMegabytes: 12 } });
    const poor = await small.connect();
    await assert.rejects(poor.query('select 1 + 1'), { errno: 1041 });
    for (let i = 0; i < 2; i++) await assert.rejects(poor.query('select 1 + 1'), { errno: 1041 });
    // No helper ever starts there: the server does without.
    assert.deepEqual(await rowsOf(poor, 'select 1 + 1 as n'), [{ n: 2 }]);
    await small.close();
  });
});

async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await pause(realEnv.timers, 10);
}
