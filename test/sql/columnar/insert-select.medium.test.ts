/** Tests when the query of a write reads columnar replicas, and that its rows, errors and locks are those of the row store. */

import assert from 'node:assert/strict';
import { after, before, mock, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { pause, realEnv } from '../../../base/index.ts';
import { ColumnarReplicas } from '../../../sql/columnar/columnar-replicas.ts';
import { ColumnarUnavailableError } from '../../../sql/offload/failure.ts';
import { rowsOf } from '../session/sql-server.ts';
import { type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';

const REPORT = 'SELECT shop, SUM(amount) FROM sale GROUP BY shop';
const LOCK_WAITS = 'SELECT 1 FROM performance_schema.data_lock_waits';

let server: ColumnarServer;
let client: Connection;
let other: Connection;

async function run(...statements: string[]): Promise<void> {
  for (const statement of statements) await client.query(statement);
}

before(async () => {
  server = await startColumnarServer();
  [client, other] = [await server.connect(), await server.connect()];
  await run(
    'CREATE DATABASE d',
    'USE d',
    'SET cte_max_recursion_depth = 20000',
    `CREATE TABLE sale (id INT PRIMARY KEY, shop INT, amount DECIMAL(7, 2), weight FLOAT, kind ENUM('b', 'a'),
       note VARCHAR(9), at TIMESTAMP(3))`,
    `INSERT INTO sale WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 15000)
       SELECT n, n % 7, NULLIF(n % 13, 0) / 4, n % 5 / 10, 1 + n % 2, CONCAT('n', n % 3), FROM_UNIXTIME(1e9 + n / 8) FROM r`,
    'CREATE TABLE shop (id INT PRIMARY KEY, name VARCHAR(9))',
    "INSERT INTO shop VALUES (1, 'one'), (2, 'two'), (3, 'two')",
    'CREATE TABLE total (shop INT PRIMARY KEY, amount DECIMAL(30, 12))',
    'ANALYZE TABLE sale, shop',
    'ALTER TABLE sale SET TIFLASH REPLICA 1',
  );
  await other.query('USE d');
  await untilAvailable(client);
});

after(() => server.close());

/** Runs a statement, and returns whether it has asked the replicas. */
async function readsReplicas(statement: string): Promise<boolean> {
  const waits = mock.method(ColumnarReplicas.prototype, 'untilCaughtUp');
  await run(statement).finally(() => waits.mock.restore());
  return waits.mock.callCount() > 0;
}

async function assertTotalsAreCurrent(): Promise<void> {
  const differences = `SELECT * FROM (${REPORT} FOR SHARE) fresh EXCEPT SELECT * FROM total`;
  assert.deepEqual(await rowsOf(client, differences), []);
}

async function explainsReplicas(statement: string): Promise<boolean> {
  return /columnar/i.test(JSON.stringify(await rowsOf(client, `EXPLAIN FORMAT=TREE ${statement}`)));
}

test('CREATE TABLE … SELECT stores the same rows from replicas as from the row store', async () => {
  for (const query of [
    'SELECT shop, AVG(amount) a, SUM(amount) / 7 b, MAX(weight) c, MIN(at) d, COUNT(DISTINCT note) e FROM sale GROUP BY 1',
    "SELECT kind, note, JSON_OBJECT('n', COUNT(*)) j, MAX(id) > 5 k FROM sale GROUP BY kind, note WITH ROLLUP",
    'SELECT name, SUM(amount) s FROM sale LEFT JOIN shop ON shop.id = shop GROUP BY name',
    'SELECT shop, COUNT(*) n FROM sale WHERE amount > (SELECT AVG(amount) FROM sale) GROUP BY shop',
    'SELECT * FROM (SELECT *, RANK() OVER (PARTITION BY shop ORDER BY id DESC) r FROM sale) ranked WHERE r < 400',
  ]) {
    for (const kind of ['TABLE', 'TEMPORARY TABLE']) {
      assert.ok(await readsReplicas(`CREATE ${kind} columns ${query}`), query);
      await run("SET tidb_isolation_read_engines = 'tikv'");
      assert.ok(!(await readsReplicas(`CREATE ${kind} expected ${query}`)));
      await run('SET tidb_isolation_read_engines = DEFAULT');
      const rows = async (table: string): Promise<string[]> =>
        (await rowsOf(client, `TABLE ${table}`)).map((row) => JSON.stringify(row)).sort();
      assert.deepEqual(await rows('columns'), await rows('expected'), query);
      await run('DROP TABLE columns, expected');
    }
  }
});

test('INSERT … SELECT stores the digits of a quotient that a query would not show', async () => {
  const insert = 'REPLACE INTO total SELECT shop, AVG(amount) + SUM(amount) / 7 FROM sale GROUP BY shop';
  assert.ok(await readsReplicas(insert));
  const actual = await rowsOf(client, 'TABLE total');
  await run("SET tidb_isolation_read_engines = 'tikv'", insert, 'SET tidb_isolation_read_engines = DEFAULT');
  assert.deepEqual(actual, await rowsOf(client, 'TABLE total'));
});

test('strict mode fails the query on replicas too', async () => {
  for (const [value, errno] of [
    ['amount / shop', 1365],
    ['CAST(note AS SIGNED)', 1292],
    ['note + 1', 1292],
  ] as const) {
    const insert = `REPLACE INTO total SELECT shop, SUM(${value}) FROM sale GROUP BY shop`;
    assert.ok(await explainsReplicas(insert));
    await assert.rejects(run(insert), { errno });
    assert.ok(!(await readsReplicas(insert.replace('REPLACE', 'INSERT IGNORE'))));
  }
});

test('under REPEATABLE READ, the source is locked, and a writer that was waited for is seen', async () => {
  await run('BEGIN', 'SELECT COUNT(*) FROM shop', 'DELETE FROM total');
  await other.query('BEGIN');
  await other.query('UPDATE sale SET amount = 999 WHERE id = 1');
  const inserted = readsReplicas(`INSERT INTO total ${REPORT}`);
  for (let polls = 0; (await rowsOf(other, LOCK_WAITS)).length === 0; polls++) {
    assert.ok(polls < 1000, 'the INSERT does not wait');
    await pause(realEnv.timers, 10);
  }
  await other.query('COMMIT');
  assert.ok(await inserted);
  await assert.rejects(other.query('SELECT id FROM sale WHERE id = 9 FOR UPDATE NOWAIT'), { errno: 3572 });
  await assertTotalsAreCurrent();
  await run('COMMIT');
});

test('locks that depend on the data need the row store, and READ COMMITTED needs none', async () => {
  const upsert = `INSERT INTO total SELECT * FROM (SELECT shop s, SUM(amount) a FROM sale
    WHERE id <> (SELECT MIN(id) - 9 FROM shop) GROUP BY shop) report ON DUPLICATE KEY UPDATE amount = a`;
  assert.deepEqual([await explainsReplicas(upsert), await readsReplicas(upsert)], [false, false]);
  await run("SET transaction_isolation = 'READ-COMMITTED'", 'BEGIN', 'UPDATE total SET amount = 0');
  assert.deepEqual([await explainsReplicas(upsert), await readsReplicas(upsert)], [true, true]);
  await other.query('SELECT id FROM sale WHERE id = 9 FOR UPDATE NOWAIT');
  await assertTotalsAreCurrent();
  await run('COMMIT', 'SET transaction_isolation = DEFAULT');
});

test('the row store is read after a write to the source, with a locking clause, and for a plain copy', async () => {
  await run('BEGIN', 'UPDATE sale SET amount = 555 WHERE id = 2');
  assert.ok(!(await readsReplicas(`REPLACE INTO total ${REPORT}`)));
  await assertTotalsAreCurrent();
  await run('ROLLBACK');
  assert.ok(!(await readsReplicas(`REPLACE INTO total ${REPORT} FOR UPDATE`)));
  assert.ok(!(await readsReplicas("REPLACE INTO total SELECT id, amount FROM sale WHERE note = 'none'")));
});

test('a prepared statement uses its parameters on the replicas', async () => {
  const insert = 'INSERT INTO total SELECT shop, COUNT(*) FROM sale WHERE shop < ? GROUP BY shop';
  for (const shops of [2, 5, 3, 4]) {
    await run('DELETE FROM total');
    await client.execute(insert, [shops]);
    assert.equal((await rowsOf(client, 'TABLE total')).length, shops);
  }
});

test('a copy whose order matters reads the row store, even if the session asks for replicas', async () => {
  const copy = 'SELECT id FROM sale WHERE id < 50';
  await run(
    'CREATE TABLE plain (id INT PRIMARY KEY)',
    'CREATE TABLE numbered (n INT AUTO_INCREMENT PRIMARY KEY, id INT)',
    'CREATE TABLE watched (id INT PRIMARY KEY)',
    "CREATE TRIGGER seen AFTER INSERT ON watched FOR EACH ROW SET @seen = CONCAT_WS(',', @seen, NEW.id)",
    "SET tidb_isolation_read_engines = 'tiflash'",
  );
  const reads = [];
  for (const write of ['INSERT plain', 'REPLACE plain', 'INSERT numbered (id)', 'INSERT watched'])
    reads.push(await readsReplicas(`${write} ${copy}`));
  reads.push(await readsReplicas(`INSERT plain ${copy} ON DUPLICATE KEY UPDATE id = plain.id`));
  await run('SET tidb_isolation_read_engines = DEFAULT');
  assert.deepEqual(reads, [true, false, false, false, false]);
});

test('the row store takes over if the replicas are unavailable', async () => {
  await run('DELETE FROM total');
  const unavailable = async (): Promise<never> => {
    throw new ColumnarUnavailableError('the replicas lag');
  };
  const waits = mock.method(ColumnarReplicas.prototype, 'untilCaughtUp', unavailable);
  await run(`CREATE TEMPORARY TABLE copy ${REPORT.replace('GROUP', 'WHERE id <> (SELECT -MIN(id) FROM shop) GROUP')}`);
  await run(`INSERT INTO total ${REPORT}`).finally(() => waits.mock.restore());
  assert.equal(waits.mock.callCount(), 2);
  await assertTotalsAreCurrent();
  assert.deepEqual(await rowsOf(client, 'TABLE total EXCEPT TABLE copy'), []);
});
