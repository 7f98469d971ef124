/** Tests that `shoal start --cores 4` behaves as one server. Consecutive connections are on different SQL threads. */

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { canMoveSockets } from '../../base/index.ts';
import { type ServerProcess, startServer } from '../support/server-process.ts';
import { eventually } from '../upgrade/followers.ts';
import { DashboardClient } from './dashboard/dashboard-client.ts';
import { columnOf, threadConnections } from './thread-connections.ts';

const THREADS = 4;
let directory: string;
let server: ServerProcess;
let clients: Connection[] = [];

async function connect(options = {}): Promise<Connection> {
  const connection = await createConnection({ uri: server.url, multipleStatements: true, ...options });
  return connection.on('error', () => undefined);
}

async function restart(how: 'stop' | 'kill', cores = THREADS): Promise<void> {
  await server?.[how]();
  const nodeArguments = ['--import', new URL('./end-thread.js', import.meta.url).href];
  server = await startServer({ dataDirectory: directory, extraArguments: ['--cores', `${cores}`], nodeArguments });
  clients = [];
  while (clients.length < THREADS) clients.push(await connect());
  await clients[0]!.query('CREATE DATABASE IF NOT EXISTS d');
  for (const client of clients) await client.query('USE d');
}

async function one(client: Connection, sql: string): Promise<unknown> {
  return (await columnOf(client, sql))[0];
}

async function statusOf(client: Connection, name: string): Promise<number> {
  const sql = `SELECT variable_value FROM performance_schema.global_status WHERE variable_name = '${name}'`;
  return Number(await one(client, sql));
}

async function metricOf(name: string): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${server.statusPort}/metrics`)).text();
  return Number(
    text
      .split('\n')
      .find((line) => line.startsWith(name))
      ?.split(' ')[1],
  );
}

describe('SQL threads', { skip: !canMoveSockets() && 'this Node.js cannot move sockets' }, () => {
  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'shoal-threads-'));
    await restart('stop', 1);
    await clients[0]!.query(
      'CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, v INT, KEY (v)); INSERT INTO t (v) VALUES (0)',
    );
    await restart('stop');
  });

  after(async () => {
    await server.stop();
    await rm(directory, { recursive: true });
  });

  test('connections are spread, and each sees what another has been acknowledged', async () => {
    assert.deepEqual(await threadConnections(server), [0, 1, 1, 1, 1]);
    for (let step = 1; step <= 40; step++) {
      const [writer, reader] = [clients[step % THREADS]!, clients[(step + 1) % THREADS]!];
      await writer.query(`UPDATE t SET v = ${step} WHERE id = 1; INSERT INTO t (v) VALUES (NULL)`);
      assert.equal(await one(reader, 'SELECT v FROM t WHERE id = 1'), step);
      assert.equal(await one(reader, 'SELECT MAX(id) FROM t'), step + 1);
    }
    const [a, b, c] = clients as [Connection, Connection, Connection];
    await a.query("ALTER TABLE t ADD w INT DEFAULT 7; SET GLOBAL long_query_time = 3; CREATE USER u IDENTIFIED BY 'p'");
    assert.equal(await one(b, 'SELECT w + @@global.long_query_time FROM t WHERE id = 1'), 10);
    await b.query('GRANT SELECT ON d.t TO u');
    const user = await connect({
      uri: undefined,
      port: server.sqlPort,
      user: 'u',
      password: 'p',
      ssl: { rejectUnauthorized: false },
    });
    assert.equal(await one(user, 'SELECT COUNT(*) FROM d.t'), 41);
    await c.query('REVOKE SELECT ON d.t FROM u');
    await assert.rejects(user.query('SELECT * FROM d.t'), { errno: 1142 });
    await user.end();
  });

  test('every thread plans with the statistics of ANALYZE TABLE at once', async () => {
    await clients[0]!.query('CREATE TABLE s (a INT, KEY (a))');
    for (const rows of [3, 6]) {
      await clients[0]!.query('INSERT INTO s VALUES (1), (2), (3)');
      await clients[1]!.query('ANALYZE TABLE s');
      for (const client of clients) {
        const [plan] = await client.query<RowDataPacket[]>('EXPLAIN FORMAT = TRADITIONAL SELECT * FROM s');
        assert.equal(Number(plan[0]!['rows']), rows);
      }
    }
  });

  test('reads send no message, and a transaction sends one for each locking statement and one for its commit', async () => {
    const sent = (): Promise<number> => metricOf('shoal_node_requests{store="remote"');
    const served = (): Promise<number> => metricOf('shoal_node_requests{store="local"');
    const countDuring = async (sql: string, times: number): Promise<number> => {
      const [sentBefore, servedBefore] = [await sent(), await served()];
      const reads = 'SELECT v FROM t WHERE id = 1;'.repeat(times);
      await clients[0]!.query(sql.repeat(times) + reads);
      await eventually(async () => assert.ok((await served()) >= servedBefore + times));
      return (await sent()) - sentBefore;
    };
    // Threads store their row counts meanwhile.
    await eventually(async () => assert.ok((await countDuring('SELECT SUM(v) FROM t WHERE id < 30;', 500)) < 50));
    const messages = await countDuring('BEGIN; UPDATE t SET v = v + 1 WHERE id = 1; COMMIT;', 200);
    assert.ok(messages < 2.4 * 200, `${messages} messages`);
    await clients[0]!.query('CREATE TABLE upserted (id INT PRIMARY KEY, n INT)');
    const rows = Array.from({ length: 200 }, (_, id) => `(${id}, 0)`);
    const upserts = await countDuring(`INSERT INTO upserted VALUES ${rows} ON DUPLICATE KEY UPDATE n = n + 1;`, 20);
    assert.ok(upserts < 20 * 20, `${upserts} messages for upserts`);
  });

  test('ids and row order are those of one server', async () => {
    await clients[0]!.query('CREATE TABLE heap (a INT); CREATE TABLE ids (id INT PRIMARY KEY AUTO_INCREMENT)');
    for (let step = 0; step < 8; step++)
      await clients[step % THREADS]!.query(
        `INSERT INTO heap VALUES (${2 * step}), (${2 * step + 1}); INSERT INTO ids VALUES ()`,
      );
    assert.deepEqual(await columnOf(clients[0]!, 'SELECT a FROM heap'), [...Array(16).keys()]);
    await clients[1]!.query('DELETE FROM ids WHERE id > 2; ALTER TABLE ids AUTO_INCREMENT = 5');
    await clients[2]!.query('INSERT INTO ids VALUES (NULL), (7)');
    await clients[3]!.query('INSERT INTO ids VALUES (), ()');
    await clients[0]!.query('DELETE FROM ids WHERE id = 9');
    await restart('kill');
    await clients[1]!.query('INSERT INTO ids VALUES ()');
    assert.deepEqual(await columnOf(clients[0]!, 'SELECT id FROM ids'), [1, 2, 5, 7, 8, 10]);
    assert.deepEqual(clients.map(({ threadId }) => threadId).sort(), [1, 2, 3, 4]);
  });

  test('failed logins and the resource limits of an account count on all threads', async () => {
    await clients[0]!.query(`
      CREATE USER guessed IDENTIFIED BY 'right' FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME 1;
      CREATE USER few WITH MAX_USER_CONNECTIONS 2;
      CREATE USER hourly WITH MAX_QUERIES_PER_HOUR 3`);
    const opened: Connection[] = [];
    const errorOf = async (user: string, password = ''): Promise<number | undefined> => {
      const uri = Object.assign(new URL(server.url), { username: user, password }).href;
      try {
        opened.push(await connect({ uri }));
        await opened.at(-1)!.query('DO 1');
        return undefined;
      } catch (error) {
        // This moves the next attempt to another thread.
        opened.push(await connect());
        return (error as { errno: number }).errno;
      }
    };
    const errors = [];
    for (const password of ['a', 'b', 'c', 'right']) errors.push(await errorOf('guessed', password));
    for (const user of ['few', 'few', 'few', 'hourly', 'hourly', 'hourly', 'hourly']) errors.push(await errorOf(user));
    await Promise.all(opened.map((connection) => connection.end()));
    assert.deepEqual(errors, [
      1045,
      1045,
      3955,
      3955,
      undefined,
      undefined,
      1226,
      undefined,
      undefined,
      undefined,
      1226,
    ]);
  });

  test('locks, deadlocks, GET_LOCK, XA, KILL and the process list span the threads', async () => {
    const [a, b, c] = clients as [Connection, Connection, Connection];
    await a.query('BEGIN; UPDATE t SET v = 1 WHERE id = 1');
    await b.query('BEGIN; UPDATE t SET v = 2 WHERE id = 2');
    const waiting = a.query('UPDATE t SET v = 1 WHERE id = 2');
    await eventually(async () =>
      assert.equal(await one(c, 'SELECT COUNT(*) FROM performance_schema.data_lock_waits'), 1),
    );
    const outcomes = await Promise.allSettled([waiting, b.query('UPDATE t SET v = 2 WHERE id = 1')]);
    assert.deepEqual(
      outcomes.flatMap((each) => (each.status === 'rejected' ? each.reason.errno : [])),
      [1213],
    );
    for (const client of [a, b]) await client.query('ROLLBACK');
    assert.deepEqual([await one(a, "SELECT GET_LOCK('l', 0)"), await one(b, "SELECT GET_LOCK('l', 0)")], [1, 0]);
    const queued = one(b, "SELECT GET_LOCK('l', 60)");
    const waiters = "SELECT COUNT(*) FROM performance_schema.metadata_locks WHERE lock_status = 'PENDING'";
    await eventually(async () => assert.equal(await one(c, waiters), 1));
    assert.equal(await one(c, "SELECT IS_USED_LOCK('l')"), a.threadId);
    assert.deepEqual([await one(a, "SELECT RELEASE_LOCK('l')"), await queued], [1, 1]);
    await a.query("XA START 'x'; UPDATE t SET w = 8 WHERE id = 1; XA END 'x'; XA PREPARE 'x'");
    assert.equal(await one(c, 'SELECT w FROM t WHERE id = 1'), 7);
    await b.query("XA COMMIT 'x'");
    assert.equal(await one(c, 'SELECT w FROM t WHERE id = 1'), 8);
    const sleeping = one(b, 'SELECT SLEEP(600)');
    const sleeper = "SELECT id FROM information_schema.processlist WHERE info = 'SELECT SLEEP(600)'";
    await eventually(async () => assert.equal(await one(c, sleeper), b.threadId));
    await c.query(`KILL QUERY ${b.threadId}`);
    assert.equal(await sleeping, 1);
  });

  test('limits, counters, summaries, metrics and logs are those of the whole server', async () => {
    const [a, b] = clients as [Connection, Connection];
    await a.query("SET GLOBAL general_log_file = 'log/all.log', general_log = ON");
    await b.query('TRUNCATE performance_schema.events_statements_summary_by_digest');
    const before = await statusOf(a, 'Com_do');
    for (const client of clients) await client.query("DO 'everywhere'");
    assert.deepEqual(
      [await statusOf(b, 'Com_do'), await statusOf(b, 'Threads_connected')],
      [before + THREADS, THREADS],
    );
    const digests =
      "SELECT count_star FROM performance_schema.events_statements_summary_by_digest WHERE digest_text = 'DO ?'";
    assert.deepEqual(await columnOf(b, digests), [THREADS]);
    await a.query('SET GLOBAL general_log = OFF; FLUSH GENERAL LOGS');
    assert.equal((await readFile(join(directory, 'log/all.log'), 'utf8')).match(/everywhere/g)?.length, THREADS);
    await eventually(async () => assert.equal(await metricOf('shoal_sql_connections '), THREADS));
    assert.equal(await one(b, 'SELECT COUNT(*) FROM information_schema.cluster_info'), 1);
    await a.query(`SET GLOBAL max_connections = ${THREADS}`);
    const administrator = await connect();
    await assert.rejects(connect(), { errno: 1040 });
    await administrator.query('SET GLOBAL max_connections = DEFAULT');
    await administrator.end();
  });

  test('the dashboard lists a slow query once', async () => {
    await clients[0]!.query("SET GLOBAL slow_query_log = ON; SET long_query_time = 0; DO 'slow'");
    await clients[0]!.query('SET long_query_time = DEFAULT; FLUSH SLOW LOGS');
    const { queries } = await (await DashboardClient.open(server.statusPort)).view('slow');
    assert.equal(queries.filter(({ statement }) => statement.text === "DO 'slow'").length, 1);
  });

  test('performance_schema and the statements about a connection cover all threads', async () => {
    const [a, b, c] = clients as [Connection, Connection, Connection];
    const schema = 'performance_schema';
    for (const table of ['table_io_waits_summary_by_table', 'events_errors_summary_global_by_error'])
      await a.query(`TRUNCATE ${schema}.${table}`);
    await b.query(`TRUNCATE ${schema}.events_statements_summary_global_by_event_name; FLUSH STATUS`);
    for (const client of clients) {
      await client.query('DO 1; INSERT INTO heap VALUES (0)');
      await assert.rejects(client.query('SELECT missing'), { errno: 1054 });
    }
    for (const query of [
      'COUNT(*) FROM @.processlist',
      "current_connections FROM @.users WHERE user = 'root'",
      'COUNT(DISTINCT thread_id) FROM @.events_statements_history',
      "count_insert FROM @.table_io_waits_summary_by_table WHERE object_name = 'heap'",
      'sum_error_raised FROM @.events_errors_summary_global_by_error WHERE first_seen <= last_seen',
      `count_star FROM @.events_statements_summary_global_by_event_name
         WHERE event_name = 'statement/sql/do' AND avg_timer_wait BETWEEN min_timer_wait AND max_timer_wait`,
    ])
      assert.equal(Number(await one(c, `SELECT ${query.replace('@', schema)}`)), THREADS, query);
    const parts = `SELECT event_name FROM ${schema}.memory_summary_global_by_event_name`;
    assert.ok((await columnOf(c, parts)).includes('memory/shoal/range_cache'));
    await a.query(
      `CREATE USER watcher; GRANT SELECT ON ${schema}.* TO watcher; CREATE RESOURCE GROUP g RU_PER_SEC = 1000000`,
    );
    const watcher = await connect({
      uri: Object.assign(new URL(server.url), { username: 'watcher', password: '' }).href,
    });
    assert.deepEqual(await columnOf(watcher, `SELECT id FROM ${schema}.processlist`), [watcher.threadId]);
    await watcher.end();
    await a.query(`SET RESOURCE GROUP g FOR ${b.threadId}`);
    await b.query('SELECT SUM(v) FROM t');
    assert.ok((await columnOf(c, 'SELECT resource_group_name FROM information_schema.resource_use')).includes('g'));
    await b.query('SET RESOURCE GROUP `default`; DROP RESOURCE GROUP g');
    const sleeping = b.query('SELECT SLEEP(600) FROM t');
    await eventually(async () => void (await a.query(`EXPLAIN FOR CONNECTION ${b.threadId}`)));
    await Promise.allSettled([sleeping, a.query(`KILL QUERY ${b.threadId}`)]);
  });

  test('scans, lookups and counts follow the inserts and deletes of other threads', async () => {
    const [writer, reader] = clients as [Connection, Connection];
    const rows =
      'WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 900) SELECT n, n % 7, n FROM r';
    await writer.query(`CREATE TABLE queue (id INT PRIMARY KEY, k INT, v INT, KEY (k)); INSERT INTO queue ${rows}`);
    const all = Array.from({ length: 900 }, (_, at) => at + 1);
    for (const [sql, ids] of [
      ['DELETE FROM queue WHERE id <= 600', all.slice(600)],
      ['INSERT INTO queue VALUES (301, 0, 301)', [301, ...all.slice(600)]],
      ['OPTIMIZE TABLE queue; DELETE FROM queue WHERE id > 700', [301, ...all.slice(600, 700)]],
    ] as const) {
      await writer.query(sql);
      for (let round = 0; round < 2; round++) {
        assert.deepEqual(await columnOf(reader, 'SELECT id FROM queue ORDER BY id LIMIT 2'), ids.slice(0, 2));
        assert.equal(await one(reader, 'SELECT id FROM queue ORDER BY id DESC LIMIT 1'), ids.at(-1));
        assert.equal(await one(reader, 'SELECT COUNT(*) FROM queue'), ids.length);
        const byIndex = await columnOf(reader, 'SELECT v FROM queue FORCE INDEX (k) WHERE k IN (0, 3) ORDER BY v');
        assert.deepEqual(
          byIndex,
          ids.filter((id) => id % 7 === 0 || id % 7 === 3),
        );
      }
    }
  });

  test('every thread uses the one binlog, the one columnar replica and the backups', async () => {
    const [a, b] = clients as [Connection, Connection];
    await a.query('ALTER TABLE t SET TIFLASH REPLICA 1');
    for (const [at, client] of clients.entries()) {
      await eventually(async () =>
        assert.equal(await one(client, 'SELECT available FROM information_schema.tiflash_replica'), 1),
      );
      await clients[(at + 1) % THREADS]!.query(`UPDATE t SET w = ${100 + at}`);
      const gtids = await one(client, 'SELECT @@global.gtid_executed');
      assert.equal(await one(clients[(at + 2) % THREADS]!, 'SELECT @@global.gtid_executed'), gtids);
      await client.query("SET tidb_isolation_read_engines = 'tiflash'");
      assert.equal(await one(client, 'SELECT MIN(w) FROM t'), 100 + at);
      await client.query('SET tidb_isolation_read_engines = DEFAULT');
    }
    const file = await one(a, 'SHOW BINARY LOG STATUS');
    assert.ok((await columnOf(b, `SHOW BINLOG EVENTS IN '${file}'`)).length > 500);
    await assert.rejects(b.query("SHOW BINLOG EVENTS IN 'binlog.999999'"), { errno: 1220 });
    await a.query(`OPTIMIZE TABLE t; BACKUP DATABASE * TO 'local://${directory}/backup'`);
    await b.query(`RESTORE TABLE d.t AS restored FROM 'local://${directory}/backup'`);
    assert.equal(await one(a, 'SELECT SUM(w) FROM restored'), await one(a, 'SELECT SUM(w) FROM t'));
  });

  test('each thread in turn runs an expensive query in the large helper, and keeps none afterwards', async () => {
    const memoryOf = `SELECT LENGTH(REPLACE(REPEAT('ab', 10000000), 'a', 'x'))`;
    const before = await metricOf('shoal_helper_queries');
    for (const client of clients) assert.equal(await one(client, memoryOf), 20_000_000);
    await eventually(async () => assert.equal(await metricOf('shoal_helper_queries'), before + THREADS));
    await eventually(async () => assert.equal(await metricOf('shoal_helper_processes'), 1));
  });

  test('KILL waits for a thread that is busy', async () => {
    const [busy, killer] = clients as [Connection, Connection];
    const sleeping = one(busy, 'SELECT SLEEP(600)');
    const sleeper = "SELECT id FROM information_schema.processlist WHERE info = 'SELECT SLEEP(600)'";
    await eventually(async () => assert.equal(await one(killer, sleeper), busy.threadId));
    const order = join(directory, 'block-thread-1');
    await writeFile(order, '');
    await eventually(() => assert.rejects(readFile(order)));
    await killer.query(`KILL QUERY ${busy.threadId}`);
    assert.equal(await sleeping, 1);
  });

  test('a thread that dies loses only its connections, whose transactions roll back', async () => {
    const [dying, ...others] = clients as [Connection, Connection];
    await dying.query("BEGIN; UPDATE t SET w = -1 WHERE id = 1; DO GET_LOCK('of the dead', 0)");
    const lost = assert.rejects(dying.query('DO SLEEP(600)'), { fatal: true });
    await writeFile(join(directory, 'end-thread-1'), '');
    await lost;
    for (const client of others) await client.query('UPDATE t SET w = w + 1 WHERE id = 1');
    assert.equal(await one(others[0], 'SELECT w FROM t WHERE id = 1'), 106);
    assert.equal(await one(others[0], "SELECT GET_LOCK('of the dead', 60)"), 1);
    await others[0].query('ALTER TABLE t ADD KEY (w)');
    await eventually(async () => assert.deepEqual(await threadConnections(server), [0, 1, 1, 1, 0]));
  });

  test('after kill -9, the directory opens with any number of cores', async () => {
    for (const cores of [1, THREADS, THREADS, 2]) {
      const [writer] = clients.slice(-1) as [Connection];
      await writer.query('SET GLOBAL long_query_time = 4; INSERT INTO t (v) VALUES (-5)');
      const id = Number(await one(writer, 'SELECT LAST_INSERT_ID()'));
      await writer.query('BEGIN; DELETE FROM t');
      await restart('kill', cores);
      assert.deepEqual(await columnOf(clients[0]!, 'SELECT MAX(id) FROM t UNION ALL SELECT @@long_query_time'), [
        id,
        10,
      ]);
      await clients[1]!.query('ADMIN CHECK TABLE t');
    }
  });
});
