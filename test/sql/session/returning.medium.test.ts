/** Tests RETURNING over the wire: metadata, stored values, privileges, retries and the binlog. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { Connection, FieldPacket } from 'mysql2/promise';
import { startLoggedServer } from '../support/logged-server.ts';
import { rowsOf } from './sql-server.ts';

const server = await startLoggedServer();
after(() => server.close());
const root = await server.connect({ multipleStatements: true, dateStrings: true, supportBigNumbers: true });
await root.query('CREATE DATABASE d; USE d');

async function valuesOf(connection: Connection, sql: string): Promise<unknown[][]> {
  return (await rowsOf(connection, sql)).map(Object.values);
}

function described(fields: readonly FieldPacket[]): unknown[] {
  return fields.map((field) => {
    const { db, table, orgTable, name, orgName, columnType, columnLength, decimals, flags, characterSet } = field;
    return [db, table, orgTable, name, orgName, columnType, columnLength, decimals, flags, characterSet];
  });
}

test('the columns and values are those that SELECT returns, in both protocols', async () => {
  await root.query(`
    CREATE TABLE typed (id BIGINT(2) UNSIGNED AUTO_INCREMENT PRIMARY KEY, c CHAR(5) UNIQUE, b BINARY(3), f FLOAT,
      d DECIMAL(6,2), e ENUM('x', 'y'), s SET('x', 'y'), j JSON, dt DATETIME(1), ts TIMESTAMP, tm TIME, y YEAR, bits BIT(9),
      l VARCHAR(3) CHARSET latin1, p POINT, z INT(4) ZEROFILL, g DOUBLE AS (f * 2));
    CREATE VIEW shown AS SELECT c AS text, id, d FROM typed;
    SET time_zone = '+02:00'`);
  const row = `(NULL, 'a  ', 'b', 0.1, 1.005, 2, 'Y,x', '{"b": 1.0,  "a": 2}', '2020-1-1 1:1:1.26', 20200101, 50.6, 5, 300,
    'é', POINT(1, 2), '7', DEFAULT)`;
  for (const method of ['query', 'execute'] as const) {
    const run = async (sql: string): Promise<unknown> => {
      const [rows, fields] = await root[method as 'query'](sql);
      return [rows, described(fields)];
    };
    for (const [table, values] of [
      ['typed', row],
      ['shown', "('a', NULL, 1)"],
    ]) {
      const list = "*, d / 3, id + 1 AS next, 'text', NULL";
      const select = `SELECT ${list} FROM ${table}`;
      assert.deepEqual(await run(`INSERT INTO ${table} VALUES ${values} RETURNING ${list}`), await run(select));
      assert.deepEqual(await run(`UPDATE ${table} SET d = 2.226 RETURNING ${list}`), await run(select));
      const before = await run(select);
      assert.deepEqual(await run(`DELETE FROM ${table} RETURNING ${list}`), before);
    }
  }
});

test('a virtual column is returned in the time zone of the session', async () => {
  await root.query(`CREATE TABLE zoned (at TIMESTAMP, h INT AS (HOUR(at))); SET time_zone = '+00:00';
    INSERT INTO zoned (at) VALUES ('2020-01-01 01:00'); SET time_zone = '+02:00'`);
  assert.deepEqual(await valuesOf(root, 'DELETE FROM zoned RETURNING h'), [[3]]);
});

test('COM_STMT_PREPARE reports the columns, and the list may have placeholders', async () => {
  await root.query('CREATE TABLE prepared (id INT AUTO_INCREMENT PRIMARY KEY, v INT)');
  const statement = await root.prepare('INSERT INTO prepared (v) VALUES (?) RETURNING id, v + ? AS sum');
  const { columns } = Reflect.get(statement, 'statement') as { columns: FieldPacket[] };
  assert.deepEqual(
    columns.map(({ name }) => name),
    ['id', 'sum'],
  );
  for (const id of [1, 2, 3]) assert.deepEqual((await statement.execute([id, 10]))[0], [{ id, sum: id + 10 }]);
});

test('cached plans name their columns after their own literals', async () => {
  await root.query('CREATE TABLE cached (v INT)');
  for (const n of [1, 1, 1, 2]) {
    const rows = await rowsOf(root, `INSERT INTO cached VALUES (5) RETURNING v + ${n}`);
    assert.deepEqual(rows, [{ [`v + ${n}`]: 5 + n }]);
  }
});

test('the statement summary counts the returned rows as both sent and affected', async () => {
  await root.query('CREATE TABLE counted (v INT)');
  await root.query('INSERT INTO counted VALUES (1), (2) RETURNING v');
  const sql = `SELECT sum_rows_sent, sum_rows_affected FROM performance_schema.events_statements_summary_by_digest
    WHERE digest_text LIKE 'INSERT%counted%'`;
  assert.equal(String(await valuesOf(root, sql)), '2,2');
});

test('large results spill, and have each row once on every path of INSERT', async () => {
  const session = await server.connect({ database: 'd', multipleStatements: true });
  await session.query('CREATE TABLE big (id INT PRIMARY KEY, v INT); SET tmp_table_size = 1024');
  const ids = Array.from({ length: 1500 }, (_, i) => [i]);
  const rows = ids.map(([id]) => `(${id}, 0)`).join();
  for (const sql of [
    `INSERT INTO big VALUES ${rows}`,
    'UPDATE big SET v = 1',
    `INSERT INTO big VALUES ${rows} ON DUPLICATE KEY UPDATE v = 2`,
    'DELETE FROM big',
  ])
    assert.deepEqual(await valuesOf(session, `${sql} RETURNING id`), ids);
  await session.query('BEGIN');
  assert.deepEqual(await valuesOf(session, `INSERT INTO big VALUES ${rows} RETURNING id`), ids);
  await session.query('ROLLBACK');
  assert.deepEqual(await valuesOf(session, "SHOW STATUS LIKE 'Created_tmp_disk_tables'"), [
    ['Created_tmp_disk_tables', '5'],
  ]);
});

test('SELECT is required on the returned columns, at each execution', async () => {
  await root.query(`CREATE TABLE secret (id INT, pin INT); CREATE VIEW pins AS SELECT pin FROM secret;
    CREATE SQL SECURITY INVOKER VIEW own_pins AS SELECT pin FROM secret;
    CREATE USER app; GRANT INSERT, UPDATE, DELETE, EXECUTE ON d.* TO app;
    CREATE DEFINER = app PROCEDURE as_app() DELETE FROM secret RETURNING pin;
    CREATE PROCEDURE as_root() INSERT INTO secret VALUES (1, 7) RETURNING pin`);
  const app = await server.connect({ user: 'app', database: 'd' });
  const writes = (table: string): string[] => [
    `INSERT INTO ${table} (pin) VALUES (1) RETURNING`,
    `REPLACE INTO ${table} (pin) VALUES (1) RETURNING`,
    `UPDATE ${table} SET pin = 1 RETURNING`,
    `DELETE FROM ${table} RETURNING`,
  ];
  const refuses = async (table: string, list: string, errno: number): Promise<void> => {
    for (const sql of writes(table)) await assert.rejects(app.query(`${sql} ${list}`), { errno }, `${sql} ${list}`);
  };
  await refuses('secret', 'id', 1143);
  await refuses('secret', '*', 1143);
  await refuses('secret', '(SELECT n FROM (SELECT COUNT(*) AS n FROM secret AS other) AS counted)', 1142);
  await refuses('pins', 'pin', 1143);
  await root.query('GRANT SELECT (id) ON secret TO app; GRANT SELECT ON pins TO app; GRANT SELECT ON own_pins TO app');
  await refuses('secret', '*', 1142);
  await refuses('secret', 'id + pin', 1143);
  await refuses('secret', '(SELECT pin)', 1143);
  await refuses('own_pins', 'pin', 1356);
  for (const sql of writes('pins')) await app.query(`${sql} *`);
  await assert.rejects(root.query('CALL as_app()'), { errno: 1143 });
  await app.query('CALL as_root()');
  for (const sql of writes('secret')) await app.execute(`${sql} id`);
  await root.query('REVOKE SELECT (id) ON secret FROM app');
  for (const sql of writes('secret')) await assert.rejects(app.execute(`${sql} id`), { errno: 1143 });
});

test('the binlog has the clauses of stored programs in comments that MySQL skips', async () => {
  const logged = async (sql: string): Promise<string> => {
    await root.query(sql);
    return String((await rowsOf(root, 'SHOW BINLOG EVENTS')).at(-1)?.['Info']).replace(/ \/\* xid=.*/, '');
  };
  assert.match(
    await logged("CREATE PROCEDURE p1() BEGIN DO '/*T!', '/*!'; DELETE FROM t RETURNING *; END"),
    /DELETE FROM t \/\*T! RETURNING \* \*\/; END$/,
  );
  assert.match(
    await logged("CREATE PROCEDURE p2() UPDATE t SET v = '' RETURNING CAST(v AS VECTOR(3)), 1"),
    /v = '' \/\*T! RETURNING CAST\(v AS VECTOR\(3\)\), 1 \*\/$/,
  );
  assert.match(
    await logged('CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM t /*T! RETURNING a */'),
    /DELETE FROM t \/\*T! RETURNING a \*\/$/,
  );
  assert.match(
    await logged('ALTER EVENT e DO /*!50106 INSERT INTO t SELECT 1 RETURNING a */'),
    /SELECT 1 \*\/ \/\*T! RETURNING a \*\/ \/\*! \*\/$/,
  );
});
