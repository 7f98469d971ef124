/** Tests resource groups over the wire: their DDL, the assignment of sessions, quotas and runaway statements. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

let server: SqlServer;
let root: Connection;

before(async () => {
  server = await startSqlServer();
  root = await server.connect({ multipleStatements: true });
  await root.query('CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(2000))');
  await root.query("INSERT INTO t VALUES (1, 'a'), (2, REPEAT('b', 2000))");
});
after(() => server.close());

const GROUPS = `SELECT name AS name, ru_per_sec AS ru, priority AS priority, burstable AS burst, query_limit AS query_limit,
  resource_group_type AS type, thread_priority AS thread FROM information_schema.resource_groups WHERE name LIKE 'g%' ORDER BY name`;

test('resource groups can be created with the syntax of TiDB and of MySQL', async () => {
  await root.query(`CREATE RESOURCE GROUP IF NOT EXISTS g1 RU_PER_SEC = 500 PRIORITY = HIGH BURSTABLE
    QUERY_LIMIT = (EXEC_ELAPSED = '1m30s', ACTION = KILL, WATCH = SIMILAR DURATION = '10m')`);
  await root.query('CREATE RESOURCE GROUP g2 TYPE = USER VCPU = 0 THREAD_PRIORITY = 5 DISABLE');
  await root.query('ALTER RESOURCE GROUP g1 PRIORITY = LOW, BURSTABLE = FALSE');
  await root.query('ALTER RESOURCE GROUP g2 ENABLE');
  const limit = "EXEC_ELAPSED='1m30s', ACTION=KILL, WATCH=SIMILAR DURATION='10m'";
  assert.deepEqual(await rowsOf(root, GROUPS), [
    { name: 'g1', ru: '500', priority: 'LOW', burst: 'NO', query_limit: limit, type: 'USER', thread: 0 },
    { name: 'g2', ru: 'UNLIMITED', priority: 'MEDIUM', burst: 'YES', query_limit: null, type: 'USER', thread: 5 },
  ]);
  const shown = (await rowsOf(root, 'SHOW CREATE RESOURCE GROUP g1'))[0]?.['Create Resource Group'];
  assert.equal(shown, `CREATE RESOURCE GROUP \`g1\` RU_PER_SEC=500, PRIORITY=LOW, QUERY_LIMIT=(${limit})`);
  await root.query('DROP RESOURCE GROUP g1');
  await root.query(String(shown));
  assert.equal((await rowsOf(root, 'SHOW CREATE RESOURCE GROUP g1'))[0]?.['Create Resource Group'], shown);
  for (const [sql, errno] of [
    ['CREATE RESOURCE GROUP G1 RU_PER_SEC = 1', 3650],
    ['ALTER RESOURCE GROUP none RU_PER_SEC = 1', 3651],
    ['DROP RESOURCE GROUP none', 3651],
    ['SET RESOURCE GROUP none', 3651],
    ['ALTER USER root@localhost RESOURCE GROUP none', 3651],
    ['DROP RESOURCE GROUP `default`', 3655],
    ['CREATE RESOURCE GROUP g3 TYPE = USER VCPU = 9999', 3652],
    ['CREATE RESOURCE GROUP g3 TYPE = USER THREAD_PRIORITY = -5', 3654],
    ['CREATE RESOURCE GROUP g3 RU_PER_SEC = 0', 8247],
    ["CREATE RESOURCE GROUP g3 QUERY_LIMIT = (EXEC_ELAPSED = '5 apples' ACTION = KILL)", 8247],
    ['CREATE RESOURCE GROUP g3 COLOUR = 5', 8247],
  ] as const) {
    await assert.rejects(root.query(sql), { errno }, sql);
  }
  await root.query('DROP RESOURCE GROUP IF EXISTS none; DROP RESOURCE GROUP g1; DROP RESOURCE GROUP g2 FORCE');
  assert.deepEqual(await rowsOf(root, GROUPS), []);
});

async function unitsOf(group: string): Promise<number> {
  const rows = await rowsOf(
    root,
    'SELECT resource_group_name AS name, request_units AS units FROM information_schema.resource_use',
  );
  return Number(rows.find(({ name }) => name === group)?.['units'] ?? 0);
}

test('a statement is charged to the resource group of its account, its session or its hint', async () => {
  await root.query('CREATE RESOURCE GROUP app RU_PER_SEC = 1000000; CREATE RESOURCE GROUP other RU_PER_SEC = 1000000');
  await root.query(
    'CREATE USER app RESOURCE GROUP app; GRANT ALL ON d.* TO app; GRANT RESOURCE_GROUP_USER ON *.* TO app',
  );
  const app = await server.connect({ user: 'app', database: 'd' });
  await app.query('SELECT * FROM t');
  const read = await unitsOf('app');
  assert.ok(read > 0.1);
  await app.execute("INSERT INTO t VALUES (3, REPEAT('c', 2000))");
  const written = (await unitsOf('app')) - read;
  assert.ok(written > 1, `${written}`);
  assert.equal(await unitsOf('other'), 0);
  await app.query('SELECT /*+ RESOURCE_GROUP(other) */ * FROM t');
  assert.deepEqual((await app.query('SHOW WARNINGS'))[0], [], 'the hint is not reported as ignored');
  const hinted = await unitsOf('other');
  assert.ok(hinted > 0);
  await app.query('SET RESOURCE GROUP other');
  await app.query('SELECT * FROM t');
  assert.ok((await unitsOf('other')) > hinted);
  await root.query('REVOKE RESOURCE_GROUP_USER ON *.* FROM app');
  const unprivileged = await server.connect({ user: 'app', database: 'd' });
  const before = await unitsOf('other');
  await unprivileged.query('SELECT /*+ RESOURCE_GROUP(other) */ * FROM t');
  assert.match(String((await rowsOf(unprivileged, 'SHOW WARNINGS'))[0]?.['Message']), /RESOURCE_GROUP_USER/);
  assert.equal(await unitsOf('other'), before, 'an account cannot leave its group without the privilege');
  await root.query('DROP USER app; DROP RESOURCE GROUP app; DROP RESOURCE GROUP other');
});

test('a resource group that exceeds RU_PER_SEC is throttled, and KILL QUERY ends the wait', async () => {
  await root.query(
    'CREATE RESOURCE GROUP slow RU_PER_SEC = 10; CREATE USER slow RESOURCE GROUP slow; GRANT ALL ON d.* TO slow',
  );
  const slow = await server.connect({ user: 'slow', database: 'd' });
  // About 200 units, which the group earns in 20 seconds.
  const rows = Array.from({ length: 100 }, (_, i) => `(${i + 4}, REPEAT('d', 2000))`);
  await slow.query(`REPLACE INTO t VALUES ${rows.join()}`);
  const waiting = slow.query('SELECT 2');
  const throttled = "SELECT 1 FROM information_schema.processlist WHERE state = 'Waiting for its resource group'";
  while ((await rowsOf(root, throttled)).length === 0);
  await Promise.all([assert.rejects(waiting, { errno: 1317 }), root.query(`KILL QUERY ${slow.threadId}`)]);
  await root.query('ALTER RESOURCE GROUP slow BURSTABLE');
  await slow.query('SELECT 3');
  await root.query('DROP USER slow; DROP RESOURCE GROUP slow');
});

test('the QUERY_LIMIT of a resource group kills a runaway query, and its WATCH option refuses similar ones', async () => {
  await root.query(
    `CREATE RESOURCE GROUP short QUERY_LIMIT = (EXEC_ELAPSED = '100ms', ACTION = KILL, WATCH = SIMILAR DURATION = '1h')`,
  );
  const client = await server.connect({ database: 'd' });
  await client.query('SET RESOURCE GROUP short');
  await assert.rejects(client.query('SELECT SLEEP(20) FROM t WHERE id = 1'), { errno: 8253 });
  const watches = 'SELECT id AS id, action AS action, watch AS watch FROM information_schema.runaway_watches';
  for (let known = 0; known === 0;) known = (await rowsOf(root, watches)).length;
  await assert.rejects(client.query('SELECT SLEEP(0) FROM t WHERE id = 2'), { errno: 8254 });
  await client.query('SELECT 1');
  const [watch] = await rowsOf(root, watches);
  await root.query('CREATE USER nobody');
  assert.deepEqual(await rowsOf(await server.connect({ user: 'nobody' }), watches), []);
  assert.deepEqual(watch, { id: 1, action: 'KILL', watch: 'SIMILAR' });
  await root.query('QUERY WATCH REMOVE 1');
  await client.query('SELECT SLEEP(0) FROM t WHERE id = 2');
  await root.query("QUERY WATCH ADD RESOURCE GROUP short ACTION KILL SQL TEXT EXACT TO 'SELECT 5'");
  await assert.rejects(client.query('SELECT 5'), { errno: 8254 });
  await client.query('SELECT 6');
  const found = 'SELECT match_type AS m, action AS a, sample_sql AS s FROM mysql.tidb_runaway_queries';
  assert.deepEqual(await rowsOf(root, found), [
    { m: 'identify', a: 'kill', s: 'SELECT SLEEP(20) FROM t WHERE id = 1' },
    { m: 'watch', a: 'kill', s: 'SELECT SLEEP(0) FROM t WHERE id = 2' },
    { m: 'watch', a: 'kill', s: 'SELECT 5' },
  ]);
});

test('statements beyond innodb_thread_concurrency wait, and KILL ends the wait', async () => {
  await root.query('SET GLOBAL innodb_thread_concurrency = 1; DROP RESOURCE GROUP short; CREATE USER worker');
  const clients = [1, 2, 3].map(() => server.connect({ user: 'worker' }));
  const [first, second, third] = (await Promise.all(clients)) as [Connection, Connection, Connection];
  const running = first.query('SELECT SLEEP(60)');
  const states = async (): Promise<number> =>
    (await rowsOf(root, "SELECT 1 FROM information_schema.processlist WHERE state = 'Waiting for its resource group'"))
      .length;
  while ((await rowsOf(root, "SELECT 1 FROM information_schema.processlist WHERE state = 'User sleep'")).length < 1);
  const [waiting, killed] = [second.query('SELECT 1 AS one'), third.query('SELECT 2')];
  const failed = assert.rejects(killed, { errno: 1317 });
  while ((await states()) < 2);
  await root.query(`KILL QUERY ${third.threadId}`);
  await failed;
  await root.query(`KILL QUERY ${first.threadId}`);
  await running;
  assert.deepEqual((await waiting)[0], [{ one: 1 }]);
  await root.query('SET GLOBAL innodb_thread_concurrency = 0');
});
