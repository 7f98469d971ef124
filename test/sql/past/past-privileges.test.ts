/** Reading the past needs the privilege both now and at that time. */

import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer } from '../session/sql-server.ts';
import { startStoreServer } from '../support/store-server.ts';

const TOO_LATE = /at the requested time\. Reading the past needs the privilege both now and then/;

let server: SqlServer;
let root: Connection;
let number = 0;
/** The database and the two accounts of the running test. */
let [db, old, late] = ['', '', ''];

before(async () => {
  server = await startStoreServer();
  root = await server.connect({ dateStrings: true });
});

after(async () => {
  assert.deepEqual(server.internalErrors, []);
  await server.close();
});

beforeEach(async () => {
  number++;
  [db, old, late] = [`db${number}`, `old${number}`, `late${number}`];
  await run(root, `CREATE DATABASE ${db}`, `USE ${db}`, `CREATE USER ${old}, ${late}`);
  await run(root, 'CREATE TABLE note (id INT PRIMARY KEY, v TEXT)', "INSERT INTO note VALUES (1, 'private')");
});

/** Returns the first column of the last statement's rows. */
async function run(connection: Connection, ...statements: readonly string[]): Promise<unknown[]> {
  let rows: unknown[] = [];
  for (const sql of statements) [rows] = (await connection.query({ sql, rowsAsArray: true })) as [unknown[], never];
  if (Array.isArray(rows) && /^CALL/.test(statements.at(-1) ?? '')) rows = rows[0] as unknown[];
  return Array.isArray(rows) ? rows.map((row) => (row as unknown[])[0]) : [];
}

/** Returns a quoted time after all earlier statements and before all later ones. */
async function mark(): Promise<string> {
  const now = async (): Promise<string> => (await rowsOf(root, 'SELECT NOW(3) AS at'))[0]?.['at'] as string;
  const next = async (time: string): Promise<string> => {
    for (let later = time; ; later = await now()) if (later > time) return later;
  };
  const time = await next(await now());
  await next(time);
  return `'${time}'`;
}

async function markAndMask(): Promise<string> {
  const time = await mark();
  await run(root, "UPDATE note SET v = 'masked'");
  return time;
}

async function runAs(user: string, ...statements: readonly string[]): Promise<unknown[]> {
  const connection = await server.connect({ user, database: db });
  try {
    return await run(connection, ...statements);
  } finally {
    await connection.end();
  }
}

test('every kind of read needs the grant of that time', async () => {
  await run(root, 'CREATE VIEW notes AS SELECT v FROM note', `GRANT ALL ON ${db}.* TO ${old}`);
  const time = await markAndMask();
  await run(root, `GRANT ALL ON ${db}.* TO ${late}`, 'CREATE TABLE copy (v TEXT)');
  const [asOf, snapshot] = [`AS OF TIMESTAMP ${time}`, `SET tidb_snapshot = ${time}`];
  const reads = [
    [`SELECT v FROM note ${asOf}`],
    [`SELECT v FROM notes ${asOf}`],
    [`SELECT (SELECT v FROM note ${asOf})`],
    [snapshot, 'SELECT v FROM note WHERE id = 1'],
    [snapshot, 'SET @v = (SELECT v FROM note)', 'SELECT @v'],
    [snapshot, 'SELECT v INTO @v FROM note', 'SELECT @v'],
    ["PREPARE s FROM 'SELECT v FROM note WHERE id = 1'", 'EXECUTE s', snapshot, 'EXECUTE s'],
    ["PREPARE s FROM 'SELECT v FROM note AS OF TIMESTAMP ?'", `SET @t = ${time}`, 'EXECUTE s USING @t'],
    [`START TRANSACTION READ ONLY ${asOf}`, 'SELECT v FROM note'],
    [`SET TRANSACTION READ ONLY ${asOf}`, 'SELECT v FROM note'],
    [`INSERT INTO copy SELECT v FROM note ${asOf}`, 'SELECT DISTINCT v FROM copy'],
    [`INSERT INTO copy SELECT v FROM notes ${asOf}`, 'SELECT DISTINCT v FROM copy'],
    [`INSERT IGNORE INTO note SELECT 1, '' FROM note ${asOf}`, "SELECT 'private'"],
    [`CREATE TABLE counted SELECT 'private' FROM note ${asOf}`, 'TABLE counted'],
    [`CREATE TABLE made SELECT v FROM note ${asOf}`, 'SELECT v FROM made'],
    [`CREATE TEMPORARY TABLE own SELECT v FROM note ${asOf}`, 'SELECT v FROM own'],
    [`FLASHBACK TABLE note TO TIMESTAMP ${time}`, 'SELECT v FROM note'],
  ];
  for (const statements of reads) {
    await assert.rejects(runAs(late, ...statements), { errno: 1142, message: TOO_LATE }, String(statements));
    assert.deepEqual(await runAs(old, ...statements), ['private'], String(statements));
  }
  for (const sql of ['CHECKSUM TABLE note', 'SHOW CREATE TABLE note', 'DESCRIBE note', 'EXPLAIN TABLE note']) {
    await assert.rejects(runAs(late, snapshot, sql), { message: TOO_LATE }, sql);
    await runAs(old, snapshot, sql);
  }
  await assert.rejects(runAs(late, 'HANDLER note OPEN', snapshot, 'HANDLER note READ FIRST'), { message: TOO_LATE });
  await run(root, `REVOKE SELECT ON ${db}.* FROM ${old}`);
  await assert.rejects(runAs(old, `SELECT v FROM note ${asOf}`), { errno: 1142, message: /'note'$/ });
});

test('the system tables of the past list only what the account saw then', async () => {
  await run(
    root,
    'CREATE TABLE open (id INT)',
    'CREATE PROCEDURE p() DO 1',
    'CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1',
  );
  await run(root, 'CREATE TRIGGER g BEFORE DELETE ON note FOR EACH ROW DO 1', `GRANT SELECT ON open TO ${late}`);
  const snapshot = `SET tidb_snapshot = ${await mark()}`;
  await run(root, `GRANT ALL ON ${db}.* TO ${late}`, `GRANT SHOW_ROUTINE ON *.* TO ${late}`);
  assert.deepEqual(await runAs(late, snapshot, 'SHOW TABLES'), ['open']);
  const listed = (table: string, column: string): Promise<unknown[]> =>
    runAs(late, snapshot, `SELECT 1 FROM information_schema.${table} WHERE ${column} = '${db}'`);
  assert.deepEqual(await listed('COLUMNS', 'TABLE_SCHEMA'), [1]);
  assert.deepEqual(await listed('ROUTINES', 'ROUTINE_SCHEMA'), []);
  assert.deepEqual(await listed('TRIGGERS', 'TRIGGER_SCHEMA'), []);
  assert.deepEqual(await listed('EVENTS', 'EVENT_SCHEMA'), []);
  for (const sql of ['SHOW CREATE PROCEDURE p', 'SHOW CREATE TRIGGER g', 'SHOW CREATE EVENT e']) {
    await assert.rejects(runAs(late, snapshot, sql), sql);
    await runAs(late, sql);
  }
});

test('column grants count as they were', async () => {
  await run(root, `GRANT SELECT (id) ON note TO ${late}`);
  const asOf = `AS OF TIMESTAMP ${await markAndMask()}`;
  await run(root, `GRANT ALL ON ${db}.* TO ${late}`, 'CREATE TABLE copy (v TEXT)');
  assert.deepEqual(await runAs(late, `SELECT id FROM note ${asOf}`), [1]);
  await runAs(late, `INSERT INTO copy SELECT id FROM note ${asOf}`);
  for (const prefix of ['', 'INSERT INTO copy ', 'CREATE TABLE made '])
    for (const query of [`SELECT v FROM note ${asOf}`, `SELECT id FROM note ${asOf} WHERE v LIKE 'p%'`])
      await assert.rejects(runAs(late, prefix + query), { errno: 1143, message: TOO_LATE }, prefix + query);
  await assert.rejects(runAs(late, `FLASHBACK TABLE note TO ${asOf.slice('AS OF '.length)}`), { message: TOO_LATE });
});

test('roles count if they were granted and had the privilege', async (t) => {
  await run(root, 'CREATE ROLE reader, hollow, everyone', `GRANT SELECT ON ${db}.* TO reader, everyone`);
  await run(root, `GRANT reader TO ${old}`, `GRANT hollow TO ${late}`);
  const read = `SELECT v FROM note AS OF TIMESTAMP ${await markAndMask()}`;
  await run(root, `GRANT SELECT ON ${db}.* TO ${old}, hollow`, `REVOKE reader FROM ${old}`, `GRANT reader TO ${late}`);
  await run(root, "SET PERSIST mandatory_roles = 'everyone'", `SET DEFAULT ROLE ALL TO ${late}`);
  t.after(() => run(root, "SET PERSIST mandatory_roles = ''"));
  assert.deepEqual(await runAs(old, read), ['private']);
  await assert.rejects(runAs(late, 'SET ROLE ALL', read), { message: TOO_LATE });
  await run(root, `CREATE USER newcomer`, `GRANT INSERT ON note TO newcomer`);
  const later = `SELECT v FROM note AS OF TIMESTAMP ${await mark()}`;
  assert.deepEqual(await runAs('newcomer', 'SET ROLE everyone', later), ['masked']);
});

test('an account keeps its past when it is renamed, and leaves none to a namesake', async () => {
  await run(root, `GRANT SELECT ON ${db}.* TO ${old}, ${late}`);
  const read = `SELECT v FROM note AS OF TIMESTAMP ${await markAndMask()}`;
  await run(root, `DROP USER ${late}`, `CREATE USER ${late}`, `GRANT SELECT ON ${db}.* TO ${late}`);
  await assert.rejects(runAs(late, read), { message: TOO_LATE });
  await run(root, `RENAME USER ${old} TO swapping, ${late} TO ${old}, swapping TO ${late}`);
  assert.deepEqual(await runAs(late, read), ['private']);
  await assert.rejects(runAs(old, read), { message: TOO_LATE });
});

test('SELECT on *.* covers all times', async () => {
  const read = `SELECT v FROM note AS OF TIMESTAMP ${await markAndMask()}`;
  await run(root, `GRANT SELECT ON *.* TO ${late}`);
  assert.deepEqual(await runAs(late, read), ['private']);
});

test("the caller of a routine cannot send the definer's privileges into the past", async () => {
  await run(
    root,
    'CREATE PROCEDURE p() SELECT v FROM note',
    'CREATE FUNCTION f() RETURNS TEXT READS SQL DATA RETURN (SELECT v FROM note)',
    'CREATE PROCEDURE calls_f() SQL SECURITY INVOKER BEGIN DECLARE x TEXT DEFAULT f(); SELECT x; END',
    'CREATE PROCEDURE replaced() SELECT id FROM note',
    'CREATE PROCEDURE calls_replaced() CALL replaced()',
    'CREATE VIEW through AS SELECT f()',
    `GRANT EXECUTE, SELECT ON ${db}.* TO ${old}`,
    'CREATE USER viewer',
    'GRANT SELECT ON through TO viewer',
  );
  const time = await markAndMask();
  const snapshot = `SET tidb_snapshot = ${time}`;
  await run(root, `GRANT EXECUTE, SELECT ON ${db}.* TO ${late}`);
  await run(root, 'DROP PROCEDURE replaced', 'CREATE PROCEDURE replaced() SELECT v FROM note');
  for (const start of [snapshot, `START TRANSACTION READ ONLY AS OF TIMESTAMP ${time}`]) {
    for (const sql of ['CALL p()', 'SELECT f()', 'CALL calls_f()']) {
      await assert.rejects(runAs(late, start, sql), { errno: 1370, message: TOO_LATE }, sql);
      assert.deepEqual(await runAs(old, start, sql), ['private'], sql);
    }
    for (const sql of ['CALL replaced()', 'CALL calls_replaced()'])
      await assert.rejects(runAs(old, start, sql), { errno: 1370, message: /not defined the same way then/ }, sql);
  }
  assert.deepEqual(await runAs('viewer', snapshot, 'TABLE through'), ['private']);
  // A definer may share the past on purpose.
  await run(
    root,
    `CREATE PROCEDURE by_clause() SELECT v FROM note AS OF TIMESTAMP ${time}`,
    `CREATE PROCEDURE by_variable() BEGIN ${snapshot}; CALL p(); END`,
  );
  for (const sql of ['CALL by_clause()', 'CALL by_variable()']) assert.deepEqual(await runAs(late, sql), ['private']);
  await assert.rejects(runAs(late, 'CALL by_variable()', 'CALL p()'), { message: TOO_LATE });
});

test('the recycle bin holds only what the account could read when it was dropped', async () => {
  await run(root, 'CREATE TABLE emptied SELECT v FROM note', `GRANT ALL ON ${db}.* TO ${old}`);
  await mark();
  await run(root, 'TRUNCATE TABLE emptied', `DROP DATABASE ${db}`, `CREATE DATABASE ${db}`);
  await run(root, `GRANT ALL ON ${db}.* TO ${late}`, `GRANT ALL ON back.* TO ${late}, ${old}`);
  const count = 'SELECT COUNT(*) FROM information_schema.RECYCLE_BIN';
  assert.deepEqual([await runAs(late, count), await runAs(old, count)], [[0], [4]]);
  const jobs = 'SELECT DISTINCT TABLE_NAME FROM information_schema.DDL_JOBS WHERE TABLE_NAME <> ""';
  assert.deepEqual([await runAs(late, jobs), await runAs(old, jobs)], [[], ['emptied']]);
  for (const sql of ['FLASHBACK TABLE note', 'RECOVER TABLE emptied', `FLASHBACK DATABASE ${db} TO back`])
    await assert.rejects(runAs(late, sql), { errno: 1105, message: /Can't find dropped/ }, sql);
  assert.deepEqual(await runAs(old, `FLASHBACK DATABASE ${db} TO back`, 'SELECT v FROM back.note'), ['private']);
});
