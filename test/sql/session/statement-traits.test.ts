/** The traits of statements and functions take effect in every context. The expected errors are those of MySQL 8.0. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const statement of ['CREATE DATABASE d', 'USE d', 'CREATE USER u', 'CREATE TABLE t (id INT, token BLOB)']) {
    await sql.query(statement);
  }
});

after(() => sql.close());

function errno(statement: string): Promise<number> {
  return sql.query(statement).then(
    () => 0,
    (error: { errno: number }) => error.errno,
  );
}

async function value(query: string): Promise<string> {
  return String((await sql.query(query)).rows[0]);
}

const COMMITTING = [
  'SET DEFAULT ROLE NONE TO u',
  'CREATE RESOURCE GROUP g TYPE = USER',
  "GRANT PROXY ON ''@'' TO u",
  'ANALYZE TABLE t',
  'CHECK TABLE t',
  'FLUSH PRIVILEGES',
  'RESET REPLICA',
  'STOP REPLICA',
  'ALTER INSTANCE RELOAD TLS',
  'CREATE TABLE other (a INT)',
];

for (const statement of COMMITTING) {
  test(`${statement} commits, and is therefore refused in XA transactions and functions`, async () => {
    for (const step of ['DELETE FROM t', "XA START 'x'", 'INSERT INTO t (id) VALUES (1)']) await sql.query(step);
    assert.equal(await errno(statement), 1399);
    for (const step of ["XA END 'x'", "XA ROLLBACK 'x'"]) await sql.query(step);
    assert.equal(await value('SELECT COUNT(*) FROM t'), '0');

    assert.notEqual(await errno(`CREATE FUNCTION f() RETURNS INT DETERMINISTIC BEGIN ${statement}; RETURN 1; END`), 0);

    for (const step of ['BEGIN', 'INSERT INTO t (id) VALUES (1)', statement, 'ROLLBACK']) await sql.query(step);
    assert.equal(await value('SELECT COUNT(*) FROM t'), '1');
  });
}

test('a procedure that a function calls cannot commit', async () => {
  await sql.query('CREATE PROCEDURE p() SET DEFAULT ROLE NONE TO u');
  await sql.query('CREATE FUNCTION calls_p() RETURNS INT DETERMINISTIC BEGIN CALL p(); RETURN 1; END');
  assert.equal(await errno('SELECT calls_p()'), 1422);
});

test('a READ ONLY session refuses changes of resource groups', async () => {
  await sql.query('SET SESSION TRANSACTION READ ONLY');
  assert.equal(await errno('CREATE RESOURCE GROUP refused TYPE = USER'), 1792);
  await sql.query('SET SESSION TRANSACTION READ WRITE');
});

test('a subquery that generates random values runs for each row', async () => {
  for (const step of ['DELETE FROM t', 'INSERT INTO t (id) VALUES (1), (2), (3)']) await sql.query(step);
  await sql.query('UPDATE t SET token = (SELECT RANDOM_BYTES(16))');
  assert.equal(await value('SELECT COUNT(DISTINCT token) FROM t'), '3');
});

test('table definitions refuse functions that wait or depend on the session', async () => {
  for (const call of ["SOURCE_POS_WAIT('f', a, 0)", 'SCHEMA()', 'ICU_VERSION()']) {
    assert.equal(await errno(`CREATE TABLE w (a INT, b TEXT AS (${call}))`), 3763, call);
    assert.equal(await errno(`CREATE TABLE w (a INT, CHECK (${call} > 0))`), 3814, call);
  }
});
