/**
 * Tests the general, slow and audit logs: file formats for MySQL's tools, log tables, access control and password
 * redaction.
 */

import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

const PASSWORD = 'Hunter2-of-the-test';

let datadir: string;
let server: SqlServer;
let root: Connection;

before(async () => {
  datadir = `${await mkdtemp(join(tmpdir(), 'shoal-logs-'))}/`;
  server = await startSqlServer(undefined, { variables: { datadir } });
  root = await server.connect({ multipleStatements: true });
  await root.query('CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, v INT)');
  await root.query('INSERT INTO t VALUES (1, 1), (2, 2), (3, 3), (4, 4)');
});

after(async () => {
  await server.close();
  await rm(datadir, { recursive: true });
});

/** Flushes the logs and returns the file's contents. */
async function fileOf(name: string): Promise<string> {
  await server.sql.context.logs.reopen();
  return readFile(`${datadir}log/${name}`, 'utf8');
}

test('slow queries are logged to a file in MySQL format, and to the slow log tables of MySQL and TiDB', async () => {
  await root.query("SET GLOBAL log_output = 'FILE,TABLE', slow_query_log = ON; SET long_query_time = 0");
  await root.query('SELECT v FROM t WHERE v > 1 ORDER BY v');
  await root.execute('SELECT v FROM t WHERE id = ?', [3]);
  await root.query('SET long_query_time = 10; SELECT 7');
  await root.query('SET GLOBAL slow_query_log = OFF');
  const text = await fileOf('slow.log');
  assert.match(
    text,
    /^\/shoal, Version: .*started with:\nTcp port: 3306 {2}Unix socket: -\nTime +Id Command +Argument\n# Time: /,
  );
  const entry = new RegExp(
    String.raw`# Time: \d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z\n# User@Host: root\[root\] @ localhost \[\] {2}Id: +\d+\n` +
      String.raw`# Query_time: \d+\.\d{6} {2}Lock_time: 0\.000000 Rows_sent: 3 {2}Rows_examined: 4\n` +
      String.raw`use d;\nSET timestamp=\d+;\nSELECT v FROM t WHERE v > 1 ORDER BY v;\n`,
  );
  assert.match(text, entry);
  assert.match(text, /Rows_examined: 1\nuse d;\nSET timestamp=\d+;\nSELECT v FROM t WHERE id = 3;\n/);
  assert.doesNotMatch(text, /SELECT 7/);
  const logged =
    'SELECT CONVERT(sql_text USING utf8mb4) AS text, rows_sent AS sent, rows_examined AS read_, db FROM mysql.slow_log WHERE rows_examined > 0';
  const expected = [
    { text: 'SELECT v FROM t WHERE v > 1 ORDER BY v', sent: 3, read_: 4, db: 'd' },
    { text: 'SELECT v FROM t WHERE id = 3', sent: 1, read_: 1, db: 'd' },
  ];
  assert.deepEqual(await rowsOf(root, logged), expected);
  const slow = `SELECT User, DB, Result_rows, Prepared, Succ, Digest = STATEMENT_DIGEST(Query) AS same, Query_time < 5 AS fast
    FROM information_schema.slow_query WHERE Query LIKE '%id = 3;' AND Time > NOW() - INTERVAL 1 HOUR`;
  const row = { User: 'root', DB: 'd', Result_rows: 1, Prepared: 1, Succ: 1, same: 1, fast: 1 };
  assert.deepEqual(await rowsOf(root, slow), [row]);
  assert.deepEqual(await rowsOf(root, slow.replace('slow_query', 'cluster_slow_query')), [row]);
  await root.query('TRUNCATE TABLE mysql.slow_log');
  assert.deepEqual(await rowsOf(root, logged), []);
});

test('log_queries_not_using_indexes logs full scans, except those below min_examined_row_limit', async () => {
  await root.query('SET GLOBAL slow_query_log = ON, log_queries_not_using_indexes = ON');
  await root.query('SELECT v FROM t WHERE v = 1; SELECT v FROM t WHERE id = 1');
  await root.query('SET min_examined_row_limit = 5; SELECT v FROM t WHERE v = 2');
  await root.query(
    'SET GLOBAL slow_query_log = OFF, log_queries_not_using_indexes = OFF; SET min_examined_row_limit = 0',
  );
  const texts = await rowsOf(root, 'SELECT Query FROM information_schema.slow_query');
  assert.deepEqual(texts.slice(-1), [{ Query: 'SELECT v FROM t WHERE v = 1;' }]);
});

test('the general log has everything that clients send', async () => {
  await root.query("SET GLOBAL log_output = 'FILE,TABLE', general_log = ON");
  const other = await server.connect({ database: 'd' });
  await other.execute('SELECT v FROM t WHERE id = ?', [2]);
  await other.query(`CREATE USER general IDENTIFIED BY '${PASSWORD}'`);
  await other.query('SET sql_log_off = 1');
  await other.query('SELECT 8');
  await other.end();
  for (let open = 2; open > 1;) open = (await rowsOf(root, 'SHOW PROCESSLIST')).length;
  await root.query('SET GLOBAL general_log = OFF');
  const text = await fileOf('general.log');
  assert.match(text, /Z\t +\d+ Connect\troot@localhost on d using TCP\/IP\n/);
  assert.match(text, / Prepare\tSELECT v FROM t WHERE id = \?\n.* Execute\tSELECT v FROM t WHERE id = 2\n/);
  assert.match(text, / Query\tCREATE USER general IDENTIFIED BY <secret>\n/);
  assert.doesNotMatch(text, /SELECT 8|Hunter/);
  const commands = await rowsOf(
    root,
    'SELECT command_type AS c FROM mysql.general_log WHERE user_host LIKE "root[root]%"',
  );
  assert.deepEqual(new Set(commands.map(({ c }) => c)), new Set(['Connect', 'Prepare', 'Execute', 'Query', 'Quit']));
});

test('the audit log records actions with their accounts', async () => {
  await root.query("SET GLOBAL audit_log_policy = 'ALL'");
  await root.query(
    `CREATE USER clerk IDENTIFIED BY '${PASSWORD}'; GRANT SELECT ON d.* TO clerk; SELECT 1; DROP TABLE IF EXISTS none`,
  );
  await root.query("PREPARE s FROM 'CREATE TABLE made (a INT)'; EXECUTE s");
  await assert.rejects(server.connect({ user: 'clerk', password: 'wrong' }), { errno: 1045 });
  const clerk = await server.connect({ user: 'clerk', password: PASSWORD, database: 'd' });
  await assert.rejects(clerk.query('DROP TABLE t'), { errno: 1142 });
  await clerk.query('SELECT v FROM t');
  await clerk.query('SET sort_buffer_size = 100000');
  await assert.rejects(clerk.query('SELECT * FROM information_schema.audit_log'), { errno: 1227 });
  await root.query("SET GLOBAL audit_log_include_commands = 'dml', audit_log_exclude_accounts = \"'clerk'@'%'\"");
  await root.query('INSERT INTO t VALUES (5, 5)');
  await root.query('CREATE TABLE unseen (a INT)');
  await root.query("SET GLOBAL audit_log_policy = 'NONE'");
  const events = await rowsOf(
    root,
    `SELECT user AS user, event AS event, command AS command, status AS status, query AS query FROM information_schema.audit_log WHERE command <> 'set_option' OR user <> 'root' OR command IS NULL`,
  );
  const described = events.map(({ user, event, command, status, query }) =>
    [user, event, command, status, event === 'status' ? query : ''].join(' ').trim(),
  );
  assert.deepEqual(described, [
    'root startup',
    'root status create_user 0 CREATE USER clerk IDENTIFIED BY <secret>',
    'root status grant 0 GRANT SELECT ON d.* TO clerk',
    'root status drop_table 0 DROP TABLE IF EXISTS none',
    'root status create_table 0 CREATE TABLE made (a INT)',
    'clerk connect  1045',
    'clerk connect  0',
    'clerk status drop_table 1142 DROP TABLE t',
    'root settings',
    'root settings',
    'root status insert 0 INSERT INTO t VALUES (5, 5)',
    'root shutdown',
  ]);
  const lines = (await fileOf('audit.log')).trimEnd().split('\n');
  const connect = lines.map((line) => JSON.parse(line)).find(({ event }) => event === 'connect');
  assert.deepEqual(connect.account, { user: 'clerk', host: 'localhost' });
  assert.deepEqual([connect.class, connect.connection_data.status], ['connection', 1045]);
  for (const name of await readdir(`${datadir}log`)) {
    assert.doesNotMatch(await readFile(`${datadir}log/${name}`, 'utf8'), /Hunter/, name);
  }
});

test('the audit log rotates by size, and keeps audit_log_rotations old files', async () => {
  await root.query(
    "SET GLOBAL audit_log_rotate_on_size = 2000, audit_log_rotations = 2, audit_log_include_commands = ''",
  );
  await root.query("SET GLOBAL audit_log_policy = 'QUERIES'");
  for (let i = 0; i < 40; i++) await root.query(`SELECT ${i}`);
  await root.query("SET GLOBAL audit_log_policy = 'NONE'");
  await server.sql.context.logs.reopen();
  const names = (await readdir(`${datadir}log`)).filter((name) => name.startsWith('audit.log'));
  assert.deepEqual(names.sort(), ['audit.log', 'audit.log.1', 'audit.log.2']);
  const [{ text }] = (await rowsOf(
    root,
    "SELECT MAX(id), MAX(query) AS text FROM information_schema.audit_log WHERE query LIKE 'SELECT 3%'",
  )) as [{ text: string }];
  assert.equal(text, 'SELECT 39');
});

test('invalid log settings and log paths outside the allowed directory are refused', async () => {
  for (const [sql, errno] of [
    ["SET GLOBAL log_output = 'DISK'", 1231],
    ["SET GLOBAL slow_query_log_file = '/etc/passwd'", 1231],
    ["SET GLOBAL slow_query_log_file = '../outside.log'", 1231],
    ["SET GLOBAL general_log_file = 'log/my.cnf'", 1231],
    ["SET GLOBAL audit_log_policy = 'SOME'", 1231],
    ["SET GLOBAL audit_log_file = 'x'", 1238],
  ] as const) {
    await assert.rejects(root.query(sql), { errno }, sql);
  }
  await root.query("SET GLOBAL slow_query_log_file = 'log/other.log'");
  await root.query('CREATE USER operator; GRANT SYSTEM_VARIABLES_ADMIN ON *.* TO operator');
  const operator = await server.connect({ user: 'operator' });
  await operator.query('SET GLOBAL slow_query_log = OFF');
  await assert.rejects(operator.query("SET GLOBAL audit_log_policy = 'NONE'"), { errno: 1227 });
});
