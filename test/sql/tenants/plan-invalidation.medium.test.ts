/** Tests that a schema change invalidates exactly the cached plans that depend on it, on every gateway. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SqlError } from '../../../engine/index.ts';
import { SqlPlanner } from '../../../sql/compiler/sql-planner.ts';
import { MIN_ROWS_FOR_ONLINE_DDL } from '../../../sql/execution/ddl/online-index.ts';
import { type GatewaySession, openTwoGateways } from '../gateways/two-gateways.ts';

const SCHEMA = `DROP DATABASE IF EXISTS e; DROP DATABASE IF EXISTS d; CREATE DATABASE d; CREATE DATABASE e; USE d;
  CREATE TABLE t (id INT PRIMARY KEY, v INT, KEY (v)); INSERT INTO t VALUES (1, 10);
  CREATE TABLE e.u (id INT PRIMARY KEY, v INT, KEY (v)); INSERT INTO e.u VALUES (1, 20)`;
const CHILD = 'ALTER TABLE e.u ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES d.t (id)';
const TRIGGER = "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SIGNAL SQLSTATE '45000'";
const SELECT = 'SELECT v FROM t WHERE id = 1';
const INSERT = 'INSERT INTO t VALUES (2, 10)';
const DELETE = 'DELETE FROM t WHERE id = 1';
const functionOf = (name: string, body: string): string =>
  `CREATE FUNCTION ${name}() RETURNS INT DETERMINISTIC RETURN ${body}`;

/** An outcome is the text of the rows, or an error number. */
type Outcome = string | number;

const CASES: readonly (readonly [setup: string, statement: string, before: Outcome, change: string, after: Outcome])[] =
  [
    ['', 'SELECT * FROM t', '1,10', 'ALTER TABLE t ADD w INT DEFAULT 7', '1,10,7'],
    ['', SELECT, '10', 'TRUNCATE t', ''],
    ['', SELECT, '10', 'DROP TABLE t', 1146],
    ['', SELECT, '10', 'RENAME TABLE t TO x, e.u TO t, x TO e.u', '20'],
    ['', SELECT, '10', 'DROP TABLE t; CREATE VIEW t AS SELECT * FROM e.u', '20'],
    ['', 'SELECT v FROM e.u', '20', 'DROP DATABASE e', 1049],
    ['', 'SELECT (SELECT MAX(v) FROM e.u) FROM t', '20', 'TRUNCATE e.u', ''],
    ['', 'SELECT v FROM t FORCE INDEX (v)', '10', 'ALTER TABLE t ALTER INDEX v INVISIBLE', 1176],
    ['ALTER TABLE t PARTITION BY HASH (id)', SELECT, '10', 'ALTER TABLE t EXCHANGE PARTITION p0 WITH TABLE e.u', '20'],
    ['', INSERT, '', 'ALTER TABLE t ADD UNIQUE (v)', 1062],
    ['', INSERT, '', 'ALTER TABLE t ADD CHECK (id < 2)', 3819],
    ['', INSERT, '', TRIGGER, 1644],
    [TRIGGER, INSERT, 1644, 'DROP TRIGGER g', ''],
    ['CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW INSERT INTO e.u VALUES (1, 1)', INSERT, 1062, 'TRUNCATE e.u', ''],
    ['', DELETE, '', CHILD, 1451],
    [CHILD, DELETE, 1451, 'ALTER TABLE e.u DROP FOREIGN KEY k', ''],
    [CHILD, DELETE, 1451, 'TRUNCATE e.u', ''],
    [CHILD, DELETE, 1451, 'DROP DATABASE e', ''],
    [
      `${CHILD} ON DELETE CASCADE`,
      DELETE,
      '',
      'CREATE TABLE e.w (id INT, FOREIGN KEY (id) REFERENCES e.u (id)); INSERT INTO e.w VALUES (1)',
      1451,
    ],
    [
      `${CHILD}; SET foreign_key_checks = 0; DROP TABLE t; SET foreign_key_checks = 1`,
      'INSERT INTO e.u VALUES (2, 2)',
      1452,
      'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (2)',
      '',
    ],
    [
      'CREATE VIEW e.i AS SELECT v FROM t; CREATE VIEW o AS SELECT v FROM e.i',
      'SELECT v FROM o',
      '10',
      'ALTER VIEW e.i AS SELECT v FROM e.u',
      '20',
    ],
    ['CREATE VIEW o AS SELECT v FROM e.u', 'SELECT v FROM o', '20', 'DROP TABLE e.u', 1356],
    [
      'CREATE VIEW o AS SELECT * FROM t',
      'UPDATE o SET v = 0',
      '',
      'ALTER VIEW o AS SELECT * FROM t WHERE v > 0 WITH CHECK OPTION',
      1369,
    ],
    [functionOf('f', '1'), 'SELECT f()', '1', `DROP FUNCTION f; ${functionOf('f', '2')}`, '2'],
    [`${functionOf('e.g', '1')}; ${functionOf('f', 'e.g()')}`, 'SELECT f()', '1', 'DROP FUNCTION e.g', 1305],
    [
      'CREATE VIEW o AS SELECT v FROM secret.s',
      'SELECT v FROM o',
      '5',
      'ALTER SQL SECURITY INVOKER VIEW o AS SELECT v FROM secret.s',
      1356,
    ],
    [functionOf('f', '(SELECT v FROM secret.s)'), 'SELECT f()', '5', 'ALTER FUNCTION f SQL SECURITY INVOKER', 1142],
    ['GRANT SELECT ON secret.s TO app', 'SELECT v FROM secret.s', '5', 'REVOKE SELECT ON secret.s FROM app', 1142],
  ];

async function outcomeOf(session: GatewaySession, sql: string): Promise<Outcome> {
  try {
    return (await session.query(sql)).join(' ');
  } catch (error) {
    if (error instanceof SqlError) return error.errno;
    throw error;
  }
}

async function run(session: GatewaySession, script: string): Promise<void> {
  for (const sql of script.split(';')) if (sql.trim() !== '') await session.query(sql.trim());
}

/** Returns a function that returns how many statements were planned during `work`. */
function planCounter({ mock }: TestContext): (work: () => Promise<unknown>) => Promise<number> {
  const spies = [mock.method(SqlPlanner.prototype, 'plan'), mock.method(SqlPlanner.prototype, 'planBehind')];
  return async (work) => {
    for (const spy of spies) spy.mock.resetCalls();
    await work();
    return spies.reduce((sum, spy) => sum + spy.mock.callCount(), 0);
  };
}

test('a cached plan survives unrelated DDL, and follows each change that concerns it', async (context) => {
  const countPlans = planCounter(context);
  const { a, b, close } = await openTwoGateways();
  const admin = a.session();
  await run(
    admin,
    `SET GLOBAL innodb_stats_auto_recalc = OFF; CREATE USER app; GRANT ALL ON d.* TO app; GRANT ALL ON e.* TO app;
    CREATE DATABASE secret; CREATE TABLE secret.s AS SELECT 5 AS v; CREATE PROCEDURE secret.p() DO 1`,
  );
  const withTemporary = await b.login('app');
  const sessions = [await a.login('app'), await b.login('app'), withTemporary];
  for (const [setup, statement, before, change, after] of CASES) {
    await run(admin, `${SCHEMA}; ${setup}`);
    await withTemporary.query('CREATE TEMPORARY TABLE IF NOT EXISTS d.scratch (id INT)');
    for (const session of sessions) await run(session, `USE d; PREPARE s FROM '${statement}'`);
    const expect = async (outcome: Outcome): Promise<void> => {
      for (const session of sessions) {
        for (const sql of [statement, 'EXECUTE s']) {
          await session.query('BEGIN');
          assert.equal(await outcomeOf(session, sql), outcome, `${sql}, around ${change}`);
          await session.query('ROLLBACK');
        }
      }
    };
    await expect(before);
    await expect(before);
    await run(admin, 'CREATE TABLE other (id INT); CREATE TRIGGER h BEFORE INSERT ON other FOR EACH ROW DO 1');
    assert.equal(await countPlans(() => expect(before)), 0, `${statement}, before ${change}`);
    await run(admin, change);
    await expect(after);
  }
  await close();
});

test('a temporary table hides a table from cached plans, except inside views', async () => {
  const { a, close } = await openTwoGateways();
  const [session, other] = [a.session(), a.session()];
  const sql = 'SELECT t.v, o.v FROM t LEFT JOIN o ON TRUE';
  await run(session, `${SCHEMA}; CREATE VIEW o AS SELECT v FROM t; PREPARE s FROM '${sql}'`);
  for (const [changer, change, expected] of [
    [session, '', '10,10'],
    [session, 'CREATE TEMPORARY TABLE t AS SELECT 1 AS v', '1,10'],
    [other, 'TRUNCATE d.t; INSERT INTO d.t VALUES (1, 11)', '1,11'],
    [session, 'DROP TEMPORARY TABLE t', '11,11'],
    [session, 'CREATE TEMPORARY TABLE t AS SELECT 2 AS v', '2,11'],
  ] as const) {
    await run(changer, change);
    for (const text of [sql, sql, sql, 'EXECUTE s']) assert.equal(await outcomeOf(session, text), expected, change);
  }
  await close();
});

test('a transaction uses a cached plan only if its tables are unchanged since the snapshot', async (context) => {
  const countPlans = planCounter(context);
  const { a, close } = await openTwoGateways();
  const [old, fresh] = [a.session(), a.session()];
  const changed = 'SELECT v FROM e.u';
  await run(fresh, SCHEMA);
  await run(old, `USE d; PREPARE s FROM '${changed}'; BEGIN; ${SELECT}; ${SELECT}`);
  await run(fresh, `TRUNCATE e.u; ${changed}; ${changed}; PREPARE s FROM '${changed}'; EXECUTE s`);
  assert.equal(await countPlans(() => old.query(SELECT)), 0);
  for (const sql of [changed, 'EXECUTE s']) assert.equal(await outcomeOf(old, sql), 1412);
  await old.query('ROLLBACK');
  await close();
});

test('cached cascades maintain an index of the child table in every state of its online creation', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const [admin, writer] = [a.session(), b.session()];
  const rows = Array.from({ length: MIN_ROWS_FOR_ONLINE_DDL + 10 }, (_, i) => `(${i + 2}, ${i})`).join();
  await run(
    admin,
    `${SCHEMA}; INSERT INTO t VALUES ${rows}; INSERT INTO e.u VALUES ${rows}; ${CHILD} ON UPDATE CASCADE`,
  );
  let id = 0;
  const write = (): Promise<unknown> => writer.query(`UPDATE d.t SET id = -id WHERE id = ${++id}`);
  while (id < 3) await write();
  const states = new Set<string | undefined>();
  const altered = admin.start('ALTER TABLE e.u ADD INDEX added (v, id)');
  while (!states.has('public')) {
    states.add(
      b.layer.catalog
        .snapshot()
        .table('e', 'u')
        ?.indexes.find(({ name }) => name === 'added')?.state,
    );
    await write();
    await world.run(2);
  }
  await world.settle(altered);
  assert.ok(states.size > 3, [...states].join());
  await admin.query('ADMIN CHECK TABLE e.u');
  assert.equal(await outcomeOf(admin, 'SELECT COUNT(*) FROM e.u FORCE INDEX (added) WHERE id < 0'), String(id));
  await close();
});

test('one text keeps its plans for any number of databases and types of literals', async (context) => {
  const countPlans = planCounter(context);
  const { a, close } = await openTwoGateways();
  const session = a.session();
  await session.query('SET GLOBAL innodb_stats_auto_recalc = OFF');
  for (let i = 0; i < 40; i++) await run(session, `CREATE DATABASE d${i}; CREATE TABLE d${i}.t AS SELECT ${i} AS v`);
  const texts = [1, 2, 4, 8, 16, 32].map((length) => `'${'1'.repeat(length)}'`);
  const queryAll = async (): Promise<void> => {
    for (let i = 0; i < 40; i++) {
      await session.query(`USE d${i}`);
      assert.equal(await outcomeOf(session, 'SELECT v FROM t'), String(i));
    }
    for (const low of texts)
      for (const high of texts) await session.query(`SELECT v FROM t WHERE v > ${low} AND v < ${high}`);
  };
  await queryAll();
  await queryAll();
  assert.equal(await countPlans(queryAll), 0);
  await close();
});
