/** Tests the `sys` schema where results depend on the server, on accounts, or on a user database with the same name. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import type { DatabaseId } from '../../../base/index.ts';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

let server: SqlServer;
let root: Connection;

before(async () => {
  server = await startSqlServer();
  root = await server.connect();
  await root.query('CREATE DATABASE d');
});
after(() => server.close());

test('every sys view can be read, and has the columns that information_schema lists', async () => {
  const views = await rowsOf(
    root,
    `SELECT table_name AS name, GROUP_CONCAT(column_name ORDER BY ordinal_position) AS columns
    FROM information_schema.columns WHERE table_schema = 'sys' GROUP BY table_name`,
  );
  assert.equal(views.length, 101);
  for (const { name, columns } of views) {
    const [, fields] = await root.query(`SELECT * FROM sys.\`${name}\``);
    assert.equal(fields.map((field) => field.name).join(','), columns, String(name));
  }
});

test('sys views show current sessions and statement statistics', async () => {
  // Under mysql2's default collation, LIKE on a formatted column is an illegal mix, as in MySQL.
  await root.query('SET NAMES utf8mb4');
  await root.query('CREATE TABLE d.t (a INT)');
  await root.query('USE d');
  await root.query('SELECT a + 1, a + 2, a + 3, a + 4, a + 5, a + 6, a + 7 FROM t WHERE a > 100');
  await assert.rejects(root.query('SELECT none FROM t'));
  const session = `SELECT user, db, command, current_statement AS text FROM sys.session WHERE conn_id = CONNECTION_ID()`;
  assert.deepEqual(await rowsOf(root, session), [
    {
      user: 'root@localhost',
      db: 'd',
      command: 'Query',
      text: 'SELECT user, db, command, curr ... HERE conn_id = CONNECTION_ID()',
    },
  ]);
  assert.deepEqual(
    await rowsOf(
      root,
      "SELECT query, exec_count AS count FROM sys.statement_analysis WHERE db = 'd' AND query LIKE '%> ?'",
    ),
    [{ query: 'SELECT `a` + ? , `a` + ? , `a` ... `a` + ? FROM `t` WHERE `a` > ?', count: 1 }],
  );
  assert.deepEqual(
    await rowsOf(
      root,
      'SELECT query, errors, error_pct AS share FROM sys.statements_with_errors_or_warnings WHERE errors > 0',
    ),
    [{ query: 'SELECT NONE FROM `t`', errors: 1, share: '100.0000' }],
  );
  await root.query('CREATE TABLE ids (id INT PRIMARY KEY, a INT)');
  for (const rest of ['', ' WHERE a > 5', ' WHERE id = 5', ' WHERE id > 5', ' LIMIT 5']) {
    await root.query(`SELECT a FROM ids${rest}`);
  }
  const scans = "SELECT query FROM sys.statements_with_full_table_scans WHERE query LIKE '%`ids`%' ORDER BY query";
  assert.deepEqual(await rowsOf(root, scans), [
    { query: 'SELECT `a` FROM `ids`' },
    { query: 'SELECT `a` FROM `ids` WHERE `a` > ?' },
  ]);
  const [summary] = await rowsOf(root, "SELECT * FROM sys.x$user_summary WHERE user = 'root'");
  assert.ok(Number(summary?.['statements']) > 0 && Number(summary?.['statement_latency']) > 0);
  assert.deepEqual([summary?.['current_connections'], summary?.['file_ios']], ['1', null]);
  await root.query('CALL sys.ps_truncate_all_tables(FALSE)');
  assert.deepEqual(await rowsOf(root, 'SELECT * FROM sys.statements_with_errors_or_warnings'), []);
});

test('reading a sys view needs privileges on the view and on its underlying tables', async () => {
  await root.query("CREATE USER reader@'%'");
  const reader = await server.connect({ user: 'reader' });
  await assert.rejects(reader.query('USE sys'), { errno: 1044 });
  await assert.rejects(reader.query('SELECT * FROM sys.version'), { errno: 1142 });
  await root.query("GRANT SELECT ON sys.* TO reader@'%'");
  assert.equal((await rowsOf(reader, 'SELECT * FROM sys.version')).length, 1);
  await assert.rejects(reader.query('SELECT * FROM sys.x$waits_global_by_latency'), { errno: 1356 });
  await root.query("GRANT SELECT ON performance_schema.* TO reader@'%'");
  await reader.query('SELECT * FROM sys.x$waits_global_by_latency');
  await assert.rejects(reader.query("SELECT sys.quote_identifier('a')"), { errno: 1370 });
  await root.query("GRANT EXECUTE ON sys.* TO reader@'%'");
  assert.deepEqual(await rowsOf(reader, "SELECT sys.quote_identifier('a') AS a"), [{ a: '`a`' }]);
});

test('DDL on the sys schema is refused, even for root', async () => {
  await assert.rejects(root.query('CREATE DATABASE sys'), { errno: 1007 });
  const refused = [
    'DROP DATABASE sys',
    'ALTER DATABASE sys CHARACTER SET latin1',
    'CREATE TABLE sys.t (a INT)',
    'CREATE OR REPLACE VIEW sys.version AS SELECT 1',
    'ALTER VIEW sys.version AS SELECT 1',
    'CREATE FUNCTION sys.f() RETURNS INT DETERMINISTIC RETURN 1',
    'DROP VIEW sys.version',
    'DROP FUNCTION sys.quote_identifier',
    'RENAME TABLE d.t TO sys.t',
  ];
  for (const statement of refused) await assert.rejects(root.query(statement), { errno: 1044 }, statement);
});

test('a user database named sys from an earlier version hides the built-in one until it is dropped', async () => {
  const older = await startSqlServer();
  await older.sql.catalog.changeSchema((schema) =>
    schema.putDatabase({
      id: schema.allocateId() as DatabaseId,
      name: 'sys',
      charset: 'utf8mb4',
      collation: 'utf8mb4_0900_ai_ci',
    }),
  );
  const connection = await older.connect({ database: 'sys' });
  await connection.query('CREATE TABLE version (a INT)');
  await connection.query('INSERT INTO version VALUES (7)');
  assert.deepEqual(await rowsOf(connection, 'SELECT * FROM sys.version'), [{ a: 7 }]);
  assert.deepEqual(await rowsOf(connection, 'SHOW TABLES'), [{ Tables_in_sys: 'version' }]);
  assert.deepEqual(await rowsOf(connection, "SHOW FUNCTION STATUS WHERE Db = 'sys'"), []);
  await assert.rejects(connection.query("SELECT sys.quote_identifier('a')"), { errno: 1305 });
  await connection.query('DROP DATABASE sys');
  assert.equal((await rowsOf(connection, 'SELECT * FROM sys.version')).length, 1);
  await older.close();
});
