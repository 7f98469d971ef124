/**
 * Tests stored programs where time, several connections or the binlog matter. Their results are tested in
 * `cases/program-*.test`.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from 'mysql2/promise';
import { startLoggedServer } from '../support/logged-server.ts';
import { rowsOf, type SqlServer } from './sql-server.ts';

let server: SqlServer;
let admin: Connection;
before(async () => {
  server = await startLoggedServer();
  admin = await server.connect({ multipleStatements: true });
  await admin.query('CREATE DATABASE d; USE d; CREATE TABLE t (a INT); CREATE TABLE notes (a INT, b INT)');
});
after(() => server.close());

async function until(isSo: () => Promise<boolean>): Promise<void> {
  for (const end = Date.now() + 20_000; !(await isSo()); await sleep(50)) assert.ok(Date.now() < end);
}

async function errorOf(running: Promise<unknown>): Promise<number | undefined> {
  return running.then(
    () => undefined,
    (error: { readonly errno: number }) => error.errno,
  );
}

test('events run when they are due, and are dropped or disabled after their last run', async () => {
  await admin.query('CREATE EVENT again ON SCHEDULE EVERY 1 SECOND DO INSERT INTO t VALUES (1)');
  // This event inserts 2 only if it runs in the time zone of its definition.
  await admin.query("SET time_zone = '+02:00'");
  await admin.query(
    'CREATE EVENT once ON SCHEDULE AT NOW() + INTERVAL 1 SECOND DO INSERT INTO t VALUES (TIMESTAMPDIFF(HOUR, UTC_TIMESTAMP(), NOW()))',
  );
  await admin.query('SET time_zone = DEFAULT');
  await admin.query('CREATE EVENT kept ON SCHEDULE AT NOW() + INTERVAL 1 SECOND ON COMPLETION PRESERVE DO SET @a = 1');
  const count = async (a: number): Promise<number> =>
    Number((await rowsOf(admin, `SELECT COUNT(*) AS n FROM t WHERE a = ${a}`))[0]?.['n']);
  await until(async () => (await count(1)) > 1 && (await count(2)) === 1);
  const events = async (): Promise<string> =>
    (await rowsOf(admin, 'SELECT event_name AS e, status AS s FROM information_schema.events ORDER BY event_name'))
      .map(({ e, s }) => `${e} ${s}`)
      .join();
  await until(async () => (await events()) === 'again ENABLED,kept DISABLED');
  await admin.query('ALTER EVENT again DISABLE');
  assert.equal(await count(2), 1);
  await admin.query('DROP EVENT again; DROP EVENT kept');
});

test('an endless stored routine blocks no other session, and ends by KILL QUERY or MAX_EXECUTION_TIME', async () => {
  await admin.query(
    'CREATE PROCEDURE endless() BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @a = 1; l: LOOP SET @b = 1; END LOOP; END',
  );
  await admin.query(
    'CREATE FUNCTION endless() RETURNS INT DETERMINISTIC BEGIN l: LOOP SET @b = 1; END LOOP; RETURN 1; END',
  );
  const other = await server.connect();
  const called = errorOf(admin.query('CALL endless()'));
  assert.deepEqual(await rowsOf(other, 'SELECT 1'), [{ 1: 1 }]);
  await other.query(`KILL QUERY ${admin.threadId}`);
  assert.equal(await called, 1317);
  assert.equal(await errorOf(admin.query('SELECT /*+ MAX_EXECUTION_TIME(50) */ endless()')), 3024);
  await other.end();
});

test('a prepared CALL returns several result sets', async () => {
  await admin.query('CREATE PROCEDURE p(IN a INT, OUT b INT) BEGIN SELECT a; SELECT a + 1 AS c; SET b = a + 2; END');
  const [results] = await admin.execute('CALL p(?, @b)', [5]);
  assert.deepEqual(JSON.stringify((results as unknown[]).slice(0, 2)), '[[{"a":5}],[{"c":6}]]');
  assert.deepEqual(await rowsOf(admin, 'SELECT @b'), [{ '@b': 7 }]);
});

test('dropping a routine removes its grants', async () => {
  await admin.query('CREATE PROCEDURE granted() SELECT 1; CREATE USER somebody');
  await admin.query('GRANT EXECUTE ON PROCEDURE granted TO somebody');
  const grants = async (): Promise<number> => (await rowsOf(admin, 'SHOW GRANTS FOR somebody')).length;
  assert.equal(await grants(), 2);
  await admin.query('DROP PROCEDURE granted');
  assert.equal(await grants(), 1);
});

test('SHOW TRIGGERS lists triggers in execution order, so that dumps preserve it', async () => {
  const timesOfNames = { delta: 'AFTER DELETE', first: 'AFTER UPDATE', zeta: 'BEFORE INSERT', alpha: 'BEFORE INSERT' };
  await admin.query('CREATE TABLE watched (a INT)');
  for (const [name, time] of Object.entries(timesOfNames)) {
    await admin.query(`CREATE TRIGGER ${name} ${time} ON watched FOR EACH ROW SET @a = 1`);
  }
  await admin.query('CREATE TRIGGER middle BEFORE INSERT ON watched FOR EACH ROW PRECEDES alpha SET @a = 1');
  const shown = (await rowsOf(admin, "SHOW TRIGGERS LIKE 'watched'")).map(({ Trigger }) => Trigger);
  assert.deepEqual(shown, ['zeta', 'middle', 'alpha', 'first', 'delta']);
  await admin.query('DROP TABLE watched');
});

const LOGGED = [
  'CREATE TRIGGER tr AFTER INSERT ON t FOR EACH ROW INSERT INTO notes VALUES (NEW.a, 1)',
  'CREATE FUNCTION f() RETURNS INT DETERMINISTIC BEGIN INSERT INTO notes VALUES (5, 5); RETURN 1; END',
  'CREATE PROCEDURE called() BEGIN INSERT INTO t VALUES (8); SELECT f(); END',
  'CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO SET @a = 1',
  'INSERT INTO t VALUES (7)',
  'CALL called()',
  "ALTER EVENT e COMMENT 'x'",
  "ALTER PROCEDURE called COMMENT 'x'",
  'DROP EVENT e',
  'DROP FUNCTION IF EXISTS f',
  'DROP TRIGGER tr',
];

test('the binlog has stored program DDL with its definer, and the rows that triggers change', async () => {
  await admin.query('FLUSH LOGS');
  for (const sql of LOGGED) await admin.query(sql);
  const file = (await rowsOf(admin, 'SHOW MASTER STATUS'))[0]?.['File'];
  const events = (await rowsOf(admin, `SHOW BINLOG EVENTS IN '${file}'`)) as { Event_type: string; Info: string }[];
  const found = events.filter(({ Event_type }) => !['Format_desc', 'Previous_gtids', 'Gtid'].includes(Event_type));
  const texts = found.map(({ Event_type, Info }) =>
    `${Event_type} ${Info}`.replace(/ (\/\* xid=\d+ \*\/|flags: .*|table_id: \d+)/g, ''),
  );
  const rows = ['Query BEGIN', 'Table_map (d.t)', 'Table_map (d.notes)', 'Write_rows', 'Write_rows', 'Xid COMMIT'];
  const made = 'Query use `d`; CREATE DEFINER=`root`@`localhost`';
  assert.deepEqual(texts, [
    `${made} TRIGGER tr AFTER INSERT ON t FOR EACH ROW INSERT INTO notes VALUES (NEW.a, 1)`,
    `${made} FUNCTION \`f\`() RETURNS int\n    DETERMINISTIC\nBEGIN INSERT INTO notes VALUES (5, 5); RETURN 1; END`,
    `${made} PROCEDURE \`called\`()\nBEGIN INSERT INTO t VALUES (8); SELECT f(); END`,
    `${made} EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO SET @a = 1`,
    ...rows,
    ...rows,
    'Query BEGIN',
    'Table_map (d.notes)',
    'Write_rows',
    'Xid COMMIT',
    ...LOGGED.slice(6).map((sql) => `Query use \`d\`; ${sql}`),
  ]);
});
