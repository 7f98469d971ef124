/** Runs the features that depend on the storage through two gateways: on TiKV with `TEST_TIKV_DIR`, else in the TiKV-only mode. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { eventually } from '../ecosystem/sources/replica-pair.ts';
import { type ClusterProcesses, startCluster, TIKV_ONLY } from '../support/cluster-process.ts';
import { startServer } from '../support/server-process.ts';

const LARGE_ROWS = 6000;

let cluster: ClusterProcesses;
/** One connection to each gateway. */
let a: Connection;
let b: Connection;

async function connect(url = ''): Promise<Connection> {
  const connection = await createConnection({ uri: url, multipleStatements: true });
  connection.on('error', () => undefined);
  return connection;
}

/** Returns the rows as text, such as `1,a 2,b`. */
async function ask(connection: Connection, sql: string): Promise<string> {
  const [rows] = await connection.query({ sql, rowsAsArray: true, typeCast: (field) => field.string() });
  return (rows as unknown[]).join(' ');
}

function numbers(count: number): string {
  return `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`;
}

async function restartSecondGateway(): Promise<void> {
  await cluster.gateways[1]?.end('SIGKILL');
  await cluster.gateways[1]?.start();
  b = await connect(`${cluster.gateways[1]?.url}/moved`);
}

before(async () => {
  cluster = await startCluster({ stores: 1, gateways: 2, binlogs: 1, environment: TIKV_ONLY });
  [a, b] = await Promise.all([connect(cluster.gateways[0]?.url), connect(cluster.gateways[1]?.url)]);
});

after(async () => {
  for (const connection of [a, b]) connection.destroy();
  await cluster.stop();
});

// This runs first, because it needs an empty cluster. The other tests use its database.
test("a backup of Shoal's own stores is restored with its accounts and persisted variables", async (context) => {
  const server = await startServer();
  const old = await connect(server.url);
  context.after(() => old.end().then(server.stop));
  const target = `'local://${join(cluster.directory, 'backup')}'`;
  await old.query(`CREATE DATABASE moved; USE moved;
    CREATE TABLE item (id INT PRIMARY KEY AUTO_INCREMENT, name VARCHAR(40) NOT NULL, price DECIMAL(8,2), KEY (name));
    INSERT INTO item (name, price) VALUES ('tea', 3.20), ('scones', 4.80), ('é', NULL);
    CREATE VIEW cheap AS SELECT name FROM item WHERE price < 4;
    CREATE USER keeper IDENTIFIED BY 'secret'; GRANT SELECT, INSERT ON moved.* TO keeper;
    SET PERSIST wait_timeout = 4321; BACKUP DATABASE * TO ${target}`);
  await a.query(`RESTORE DATABASE * FROM ${target}; USE moved`);
  await b.query('USE moved');
  for (const sql of ['CHECKSUM TABLE item', 'SELECT name FROM cheap', 'SELECT @@GLOBAL.wait_timeout'])
    assert.equal(await ask(a, sql), await ask(old, sql));
  const keeper = await connect(`mysql://keeper:secret@127.0.0.1:${cluster.gateways[1]?.port}/moved`);
  await keeper.query("INSERT INTO item (name) VALUES ('new')");
  assert.equal(await ask(keeper, "SELECT id > 3 FROM item WHERE name = 'new'"), '1');
  await keeper.end();
});

test('a large transaction over several regions is visible as a whole or not at all', async () => {
  await a.query(`CREATE TABLE big (id INT PRIMARY KEY, v INT NOT NULL, pad CHAR(60), KEY (v));
    SPLIT TABLE big BETWEEN (0) AND (${LARGE_ROWS}) REGIONS 6; SET cte_max_recursion_depth = ${LARGE_ROWS}`);
  const insert = `INSERT INTO big ${numbers(LARGE_ROWS)} SELECT i, i % 100, REPEAT('x', 60) FROM n`;
  await a.query(`BEGIN; ${insert}`);
  assert.equal(await ask(b, 'SELECT COUNT(*) FROM big'), '0');
  await a.query('ROLLBACK');
  assert.equal(await ask(b, 'SELECT COUNT(*) FROM big'), '0');
  await a.query(insert);
  await b.query('UPDATE big SET v = v + 1');
  assert.equal(await ask(a, 'SELECT COUNT(*), SUM(v) FROM big'), `${LARGE_ROWS},${(LARGE_ROWS / 100) * 5050}`);
  assert.equal(await ask(a, 'SELECT COUNT(*) FROM big WHERE v = 100'), String(LARGE_ROWS / 100));
});

test('online DDL keeps the writes of another gateway', async () => {
  await a.query(`CREATE TABLE online (id INT PRIMARY KEY AUTO_INCREMENT, v INT);
    INSERT INTO online (v) ${numbers(600)} SELECT i FROM n`);
  let [isDone, added] = [false, 0];
  const write = async (): Promise<void> => {
    for (; !isDone; added++) await b.query('INSERT INTO online (v) VALUES (0)');
  };
  const alter = a.query(`ALTER TABLE online ADD INDEX by_v (v), ADD COLUMN size INT NOT NULL DEFAULT 7;
    ALTER TABLE online MODIFY v VARCHAR(10)`);
  await Promise.all([write(), alter.finally(() => (isDone = true))]);
  assert.ok(added > 0);
  assert.equal(await ask(b, "SELECT COUNT(*), MAX(size) FROM online FORCE INDEX (by_v) WHERE v = '0'"), `${added},7`);
  await b.query('ADMIN CHECK TABLE online');
});

test('a TTL job deletes the expired rows and their index entries', async () => {
  await a.query(`CREATE TABLE visit (id INT PRIMARY KEY, seen DATETIME, KEY (seen));
    INSERT INTO visit VALUES (1, NOW() - INTERVAL 2 DAY), (2, NOW()), (3, NOW() - INTERVAL 3 DAY);
    ALTER TABLE visit TTL = seen + INTERVAL 1 DAY TTL_JOB_INTERVAL = '1s'`);
  await eventually('the rows have expired', async () => (await ask(b, 'SELECT id FROM visit')) === '2');
  await b.query('ALTER TABLE visit REMOVE TTL; ADMIN CHECK TABLE visit');
});

test('stale reads return old data, and FLASHBACK restores rows and dropped tables', async () => {
  await a.query(
    "CREATE TABLE note (id INT PRIMARY KEY, v CHAR(1), KEY (v)); INSERT INTO note VALUES (1, 'a'), (2, 'b')",
  );
  await a.query('DO SLEEP(0.2)');
  const moment = await ask(a, 'SELECT NOW(6)');
  await b.query("DO SLEEP(0.2); DELETE FROM note WHERE id = 1; UPDATE note SET v = 'c'");
  assert.equal(await ask(a, `SELECT * FROM note AS OF TIMESTAMP '${moment}' ORDER BY id`), '1,a 2,b');
  await a.query(`FLASHBACK TABLE note TO TIMESTAMP '${moment}'; DROP TABLE note`);
  await assert.rejects(b.query('SELECT * FROM note'), { errno: 1146 });
  await b.query('FLASHBACK TABLE note; ADMIN CHECK TABLE note');
  assert.equal(await ask(a, 'SELECT * FROM note ORDER BY id'), '1,a 2,b');
});

test('when a SQL server is killed, its prepared XA transaction survives and its open one is rolled back', async () => {
  await a.query('CREATE TABLE account (id INT PRIMARY KEY, money INT); INSERT INTO account VALUES (1, 100), (2, 100)');
  await b.query("XA START 'x'; UPDATE account SET money = 101 WHERE id = 1; XA END 'x'; XA PREPARE 'x'");
  const holder = await connect(`${cluster.gateways[1]?.url}/moved`);
  await holder.query('BEGIN; UPDATE account SET money = 0 WHERE id = 2');
  await restartSecondGateway();
  assert.equal(await ask(b, 'SELECT money FROM account ORDER BY id'), '100 100');
  await a.query('UPDATE account SET money = money + 2 WHERE id = 2');
  assert.equal(await ask(a, 'XA RECOVER'), '1,1,0,x');
  await a.query("XA COMMIT 'x'");
  assert.equal(await ask(b, 'SELECT money FROM account ORDER BY id'), '101 102');
  assert.match(await ask(b, 'SHOW MASTER STATUS'), /^binlog/);
});

test("a statement that needs Shoal's own PD is refused with a pointer to pd-ctl", async () => {
  await assert.rejects(a.query('SHOW PLACEMENT'), /pd-ctl/);
});
