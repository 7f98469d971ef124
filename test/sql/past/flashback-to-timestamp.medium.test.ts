/** Tests FLASHBACK TABLE … TO TIMESTAMP. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { eventually } from '../../ecosystem/sources/replica-pair.ts';
import { openClockedServer } from './clocked-server.ts';

async function open(t: TestContext, script: string) {
  const server = await openClockedServer(t);
  await server.run(`CREATE DATABASE d; USE d; ${script}`);
  await server.mark();
  /** Makes the mistake, undoes it, and returns the statement's summary. */
  const undo = async (table: string, mistake: string): Promise<string> => {
    const rows = async (): Promise<readonly string[]> => (await server.run(`SELECT * FROM ${table}`)).toSorted();
    const before = await rows();
    await server.run(mistake);
    const { info } = await server.sql.query(`FLASHBACK TABLE ${table} TO TIMESTAMP @t`);
    assert.deepEqual(await rows(), before, mistake);
    await server.check(`CHECK TABLE ${table}`, `d.${table} check status OK`);
    await server.check(`SELECT COUNT(*) FROM ${table}`, String(before.length));
    return info;
  };
  return { ...server, undo };
}

test('FLASHBACK TO TIMESTAMP writes only the differences, without triggers or ON UPDATE', async (t) => {
  const { undo, check } = await open(
    t,
    `CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, v VARCHAR(9), g INT AS (u * 2), FULLTEXT (v),
       at TIMESTAMP(3) DEFAULT NOW(3) ON UPDATE NOW(3));
     INSERT INTO t (id, u, v) VALUES (1, 1, 'one'), (2, 2, 'two'), (3, 3, 'three'), (4, NULL, 'four');
     CREATE TRIGGER counts AFTER INSERT ON t FOR EACH ROW SET @fired = @fired + 1; SET @fired = 0`,
  );
  assert.equal(await undo('t', 'DO 0'), 'Inserted: 0  Updated: 0  Deleted: 0');
  const mistake =
    "UPDATE t SET v = 'ONE' WHERE id = 1; DELETE FROM t WHERE id = 2; INSERT INTO t (id, u) VALUES (9, 2)";
  assert.equal(await undo('t', mistake), 'Inserted: 1  Updated: 1  Deleted: 1');
  assert.equal(await undo('t', 'UPDATE t SET u = u + 1 ORDER BY u DESC'), 'Inserted: 3  Updated: 0  Deleted: 3');
  await undo('t', "SET time_zone = '+05:00'; UPDATE t SET id = id + 10; SET time_zone = 'UTC'");
  await check('SELECT @fired', '1');
});

test('FLASHBACK TO TIMESTAMP works across TRUNCATE, rebuilds and new indexes, with every kind of row key', async (t) => {
  const definitions = {
    heap: '(id INT, v INT)',
    counted: '(id INT PRIMARY KEY AUTO_INCREMENT, v INT)',
    named: '(id VARCHAR(9) PRIMARY KEY, v INT)',
    parts: '(id INT, v INT, PRIMARY KEY (id, v)) PARTITION BY HASH (v) PARTITIONS 3',
    loose: '(id INT, v INT) PARTITION BY HASH (v) PARTITIONS 3',
  };
  const create = ([name, definition]: readonly string[]): string =>
    `CREATE TABLE ${name} ${definition}; INSERT INTO ${name} VALUES (1, 1), (2, 2), (3, 2)`;
  const { undo, run, check } = await open(t, Object.entries(definitions).map(create).join(';'));
  for (const name of Object.keys(definitions)) {
    await undo(name, `UPDATE ${name} SET v = v + 1 WHERE id = 1; DELETE FROM ${name} WHERE id = 3`);
    await undo(name, `ALTER TABLE ${name} ADD INDEX (v); UPDATE ${name} SET v = 0; ALTER TABLE ${name} FORCE`);
    await undo(name, `TRUNCATE ${name}; INSERT INTO ${name} VALUES (2, 5)`);
    await check(`INSERT INTO ${name} VALUES (7, 1), (8, 2); SELECT COUNT(*) FROM ${name}`, '5');
  }
  await run('TRUNCATE counted; FLASHBACK TABLE counted TO TIMESTAMP @t; INSERT INTO counted (v) VALUES (0)');
  await check('SELECT LAST_INSERT_ID()', '4');
});

test('FLASHBACK TO TIMESTAMP of a large table inside a transaction can be rolled back', async (t) => {
  const { run, check, reader } = await open(
    t,
    `CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE); SET cte_max_recursion_depth = 2000;
     INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1500) SELECT i, i FROM n`,
  );
  await run('UPDATE t SET u = -u; UPDATE t SET u = 1501 + u; BEGIN; FLASHBACK TABLE t TO TIMESTAMP @t');
  await check('SELECT COUNT(*) FROM t WHERE id = u', '1500');
  assert.deepEqual((await reader.query('SELECT COUNT(*) FROM d.t WHERE id = u')).rows, [['0']]);
  await assert.rejects(reader.query('SELECT * FROM d.t WHERE id = 5 FOR UPDATE NOWAIT'), { errno: 3572 });
  await check('ROLLBACK; SELECT COUNT(*) FROM t WHERE id = u', '0');
});

test('under READ COMMITTED, other sessions cannot insert into a table during its FLASHBACK', async (t) => {
  const { run, reader } = await open(t, 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (9)');
  await run('SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; FLASHBACK TABLE t TO TIMESTAMP @t');
  let isInserted = false;
  const inserting = reader.query('INSERT INTO d.t VALUES (20)').then(() => (isInserted = true));
  await eventually(
    'the insert waits or ends',
    async () => isInserted || (await run('SELECT 1 FROM performance_schema.data_lock_waits')).length > 0,
  );
  assert.equal(isInserted, false);
  await run('COMMIT');
  await inserting;
});

test('FLASHBACK TO TIMESTAMP checks foreign keys only after it has restored all tables', async (t) => {
  const { run, check, fails } = await open(
    t,
    `CREATE TABLE p (id INT PRIMARY KEY, u INT UNIQUE); CREATE TABLE c (p INT REFERENCES p (id) ON DELETE CASCADE);
     INSERT INTO p VALUES (1, 1); INSERT INTO c VALUES (1)`,
  );
  await check('UPDATE p SET u = 2; FLASHBACK TABLE p TO TIMESTAMP @t; SELECT * FROM c', '1');
  await fails('DELETE FROM p; FLASHBACK TABLE c TO TIMESTAMP @t', 1452);
  assert.match((await run('FLASHBACK TABLE p TO TIMESTAMP @t; SHOW WARNINGS')).join(), /to 'd.c' are not undone/);
  await fails('INSERT INTO p VALUES (2, 2); INSERT INTO c VALUES (2); FLASHBACK TABLE p TO TIMESTAMP @t', 1451);
  await check('SELECT COUNT(*) FROM p', '2');
  await check('FLASHBACK TABLE c, p TO TIMESTAMP @t; SELECT * FROM p, c', '1 1 1');
});

test('a flashback that cannot be done is refused and changes nothing', async (t) => {
  const { run, check, fails, pass } = await open(
    t,
    'CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 1), (2, 1); CREATE VIEW v AS TABLE t',
  );
  const back = (tables: string): string => `FLASHBACK TABLE ${tables} TO TIMESTAMP @t`;
  await fails(`UPDATE t SET v = id + 1; ALTER TABLE t ADD UNIQUE (v); ${back('t')}`, 1062);
  await fails(`ALTER TABLE t ADD CHECK (v > 1); ${back('t')}`, 1412, /'d.t': its CHECK constraints changed/);
  await fails(`ALTER TABLE t ADD w INT; ${back('t')}`, 1412, /its columns changed.*AS OF TIMESTAMP/);
  await check('SELECT v FROM t ORDER BY id', '2', '3');
  await fails(`CREATE TABLE late (n INT); ${back('late')}`, 1146, /at the requested time/);
  await fails(back('v'), 1347);
  await fails(back('nothing'), 1146);
  await fails('FLASHBACK TABLE t TO TIMESTAMP NOW() + INTERVAL 1 DAY', 9006);
  await fails(`FLASHBACK TABLE t TO TSO ${'9'.repeat(30)}`, 9006);
  await fails("FLASHBACK TABLE t TO TIMESTAMP 'soon'", 8135);
  await fails(`LOCK TABLES t WRITE; ${back('t')}`, 1192);
  await run('UNLOCK TABLES');
  await pass(3_600_000);
  await fails(back('t'), 8055, /table 't'.*tidb_gc_life_time/);
});

test('FLASHBACK TO TIMESTAMP works across TRUNCATE PARTITION and changes of functional indexes', async (t) => {
  const { undo, check } = await open(
    t,
    `CREATE TABLE p (id INT, v INT) PARTITION BY RANGE (id) SUBPARTITION BY KEY (v) SUBPARTITIONS 2
       (PARTITION low VALUES LESS THAN (2), PARTITION high VALUES LESS THAN MAXVALUE);
     CREATE TABLE f (id INT PRIMARY KEY, v INT, KEY negated ((-v)));
     INSERT INTO p VALUES (1, 10), (2, 20); INSERT INTO f TABLE p`,
  );
  await undo('p', 'ALTER TABLE p TRUNCATE PARTITION low');
  await undo('f', 'CREATE UNIQUE INDEX doubled ON f ((v * 2)); UPDATE f SET v = 7 WHERE id = 1');
  await undo('f', 'DROP INDEX negated ON f; DELETE FROM f WHERE id = 2');
  await check('SELECT id FROM f FORCE INDEX (doubled) WHERE v * 2 = 40', '2');
});
