/** Tests FLASHBACK with two gateways, and for accounts with few privileges. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type GatewaySession, openTwoGateways } from './two-gateways.ts';

async function run(session: GatewaySession, script: string): Promise<readonly string[]> {
  let rows: readonly string[] = [];
  for (const sql of script.split(';')) rows = (await session.query(sql)).map((row) => row.join(' '));
  return rows;
}

const TABLE =
  'CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY AUTO_INCREMENT, v INT); INSERT INTO d.t (v) VALUES (1)';

test('both gateways can use a recovered table, and only one of two FLASHBACK statements for it succeeds', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const [left, right] = [a.session(), b.session()];
  await run(left, TABLE);
  for (const mistake of [
    'DROP TABLE d.t; FLASHBACK TABLE d.t',
    'TRUNCATE d.t; FLASHBACK TABLE d.t',
    'DROP DATABASE d; FLASHBACK DATABASE d',
  ]) {
    await run(right, `INSERT INTO d.t (v) VALUES (1); ${mistake}`);
    await run(left, 'INSERT INTO d.t (v) VALUES (1)');
  }
  await run(left, 'DROP TABLE d.t');
  const attempts = [left.start('FLASHBACK TABLE d.t TO one'), right.start('FLASHBACK TABLE d.t TO other')];
  const outcomes = await world.settle(Promise.allSettled(attempts));
  assert.deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  const [name] = await run(left, 'SHOW TABLES FROM d');
  assert.deepEqual(await run(right, `SELECT COUNT(*) FROM d.${name}`), ['7']);
  await close();
});

test('FLASHBACK TABLE TO TIMESTAMP waits for a writer on the other gateway, and undoes its change too', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const [left, right] = [a.session(), b.session()];
  await run(left, TABLE);
  const ts = await world.settle(Promise.resolve(a.storage.currentTs()));
  await run(right, 'INSERT INTO d.t (v) VALUES (2); BEGIN; UPDATE d.t SET v = 9; INSERT INTO d.t (v) VALUES (3)');
  const flashback = left.start(`FLASHBACK TABLE d.t TO TSO ${ts}`);
  await world.run(500);
  await run(right, 'COMMIT');
  await world.settle(flashback);
  assert.deepEqual(await run(right, 'SELECT * FROM d.t'), ['1 1']);
  await close();
});

test('an account can list and recover only the dropped tables that it may read and create', async () => {
  const { a, close } = await openTwoGateways();
  const root = a.session();
  await run(
    root,
    `${TABLE}; CREATE TABLE d.secret (n INT); CREATE TRIGGER d.x AFTER DELETE ON d.t FOR EACH ROW SET @x = 1`,
  );
  await run(
    root,
    'CREATE USER u; GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP ON d.t TO u; GRANT SELECT (n) ON d.secret TO u',
  );
  const ts = await a.storage.currentTs();
  const user = await a.login('u');
  const refused = (script: string, errno: number) => assert.rejects(run(user, script), { errno }, script);
  await refused(`FLASHBACK TABLE d.t TO TSO ${ts}`, 1142);
  await run(root, 'DROP TABLE d.t, d.secret');
  assert.deepEqual(await run(user, 'SELECT table_name FROM information_schema.RECYCLE_BIN'), ['t']);
  for (const name of ['secret', 'nothing']) {
    await refused(`FLASHBACK TABLE d.${name} TO t`, 1142);
    await refused(`FLASHBACK TABLE d.${name} TO TSO ${ts}`, 1142);
    await refused('CREATE TABLE d.t SELECT * FROM d.nothing AS OF TIMESTAMP NOW(6)', 1142);
  }
  await refused(`SET tidb_snapshot = '${ts}'; SHOW CREATE TABLE d.secret`, 1142);
  await refused('SHOW CREATE TRIGGER d.x', 1227);
  await refused("SET tidb_snapshot = ''; FLASHBACK TABLE d.t", 1142);
  await run(root, 'GRANT TRIGGER ON d.* TO u');
  await refused('FLASHBACK TABLE d.t', 1227);
  await run(root, 'GRANT SET_USER_ID, SYSTEM_USER ON *.* TO u');
  assert.deepEqual(await run(await a.login('u'), 'FLASHBACK TABLE d.t; SELECT v FROM d.t'), ['1']);
  await close();
});

test('a grant on a view does not allow historical reads of an earlier object with the same name', async () => {
  const { a, close } = await openTwoGateways();
  const root = a.session();
  await run(
    root,
    `${TABLE}; CREATE TABLE d.replaced SELECT v FROM d.t; CREATE TABLE d.own (v INT); CREATE USER u; GRANT INSERT ON d.own TO u;
    GRANT CREATE, INSERT ON d.copy TO u;
    CREATE VIEW d.same AS SELECT v FROM d.t; CREATE VIEW d.narrowed AS SELECT v FROM d.t; CREATE VIEW d.above AS SELECT v FROM d.narrowed`,
  );
  for (const name of ['same', 'narrowed', 'above', 'replaced']) await run(root, `GRANT SELECT ON d.${name} TO u`);
  const [time] = await run(root, 'DO SLEEP(0.1); SET @t = NOW(3); DO SLEEP(0.1); SELECT @t');
  await run(
    root,
    'ALTER VIEW d.narrowed AS SELECT 0 AS v; DROP TABLE d.replaced; CREATE VIEW d.replaced AS SELECT 0 AS v',
  );
  const asUser = async (script: string) => run(await a.login('u'), script);
  const read = (name: string): string => `SELECT v FROM d.${name} AS OF TIMESTAMP '${time}'`;
  assert.deepEqual(await asUser(read('same')), ['1']);
  for (const [name, errno] of Object.entries({ narrowed: 1356, above: 1356, replaced: 1044 })) {
    const snapshot = `SET tidb_snapshot = '${time}'`;
    for (const script of [
      read(name),
      `INSERT INTO d.own ${read(name)}`,
      `CREATE TABLE d.copy ${read(name)}`,
      `PREPARE s FROM 'TABLE d.${name}'; EXECUTE s; ${snapshot}; EXECUTE s`,
      `${snapshot}; SET @v = (TABLE d.${name})`,
      `START TRANSACTION READ ONLY AS OF TIMESTAMP '${time}'; TABLE d.${name}`,
    ])
      await assert.rejects(asUser(script), { errno }, script);
  }
  await run(root, 'GRANT SELECT ON d.t TO u');
  assert.deepEqual(await asUser(read('above')), ['1']);
  await close();
});

test('with tidb_read_staleness, a grant on another gateway takes effect after that time, also in a routine', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const root = a.session();
  await run(root, `${TABLE}; CREATE PROCEDURE d.p() SELECT v FROM d.t; CREATE USER u`);
  await world.run(6000);
  await run(root, 'GRANT SELECT, EXECUTE ON d.* TO u');
  const user = await b.login('u');
  assert.deepEqual(await run(user, 'SELECT v FROM d.t; SET tidb_read_staleness = -5; SHOW TABLES FROM d'), ['t']);
  await assert.rejects(run(user, 'SELECT v FROM d.t'), { errno: 1142 });
  await assert.rejects(run(user, 'CALL d.p()'), { errno: 1370 });
  await world.run(6000);
  assert.deepEqual(await run(user, 'SELECT v FROM d.t'), ['1']);
  await run(user, 'CALL d.p()');
  await close();
});
