/** Tests FLASHBACK TABLE and FLASHBACK DATABASE after DROP and TRUNCATE. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { recordRange } from '../../../engine/index.ts';
import { isEmptyRange } from '../../../sql/schema/table/table-scan.ts';
import { openClockedServer } from './clocked-server.ts';

const MINUTE_MS = 60_000;
const BIN = 'SELECT table_schema, table_name, statement, table_rows FROM information_schema.RECYCLE_BIN';

async function open(t: TestContext) {
  const server = await openClockedServer(t);
  await server.run(`CREATE DATABASE d; USE d;
    CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, v VARCHAR(20), CONSTRAINT named CHECK (v <> ''), KEY (v), FULLTEXT (v));
    CREATE TRIGGER up BEFORE INSERT ON t FOR EACH ROW SET NEW.v = UPPER(NEW.v);
    INSERT INTO t (v) VALUES ('apple'), ('pear'), ('plum'); DELETE FROM t WHERE id = 3`);
  const warnings = async (): Promise<string> => (await server.run('SHOW WARNINGS')).join('\n');
  return { ...server, warnings };
}

test('FLASHBACK recovers a dropped table with AUTO_INCREMENT, triggers and statistics, and GC keeps it', async (t) => {
  const { run, check, pass, start } = await open(t);
  await run('ANALYZE TABLE t UPDATE HISTOGRAM ON v');
  const shown = await run('SHOW CREATE TABLE t');
  await check(`DROP TABLE t; ${BIN}`, 'd t DROP TABLE 2');
  await pass(9 * MINUTE_MS);
  const next = await start();
  await next.check('USE d; RECOVER TABLE t; SHOW CREATE TABLE t', ...shown);
  await next.check(BIN);
  await next.check("SELECT table_rows FROM information_schema.TABLES WHERE table_name = 't'", '2');
  await next.check('SELECT column_name FROM information_schema.COLUMN_STATISTICS', 'v');
  await next.pass(60 * MINUTE_MS);
  await next.check("INSERT INTO t (v) VALUES ('fig'); SELECT * FROM t ORDER BY id", '1 APPLE', '2 PEAR', '4 FIG');
  await next.check("SELECT id FROM t WHERE MATCH (v) AGAINST ('pear')", '2');
  await next.check('CHECK TABLE t', 'd.t check status OK');
});

test('FLASHBACK recovers partitions, hidden row ids and spatial indexes', async (t) => {
  const { run, check, pass } = await open(t);
  await run(`CREATE TABLE p (n INT) PARTITION BY HASH (n) PARTITIONS 3; INSERT INTO p VALUES (1), (2), (3);
    CREATE TABLE g (at POINT NOT NULL SRID 0, SPATIAL (at)); INSERT INTO g VALUES (POINT(1, 1));
    DROP TABLE p, g; CREATE DATABASE e; FLASHBACK TABLE p TO e.q; FLASHBACK TABLE g`);
  await pass(60 * MINUTE_MS);
  await check('INSERT INTO e.q VALUES (1), (2); SELECT COUNT(*), SUM(n) FROM e.q', '5 9');
  await check('SELECT COUNT(*) FROM g FORCE INDEX (at) WHERE MBRIntersects(at, POINT(1, 1))', '1');
});

test('FLASHBACK undoes TRUNCATE under the same table name if the table is empty, or else under a new name', async (t) => {
  const { run, check, fails, pass, warnings } = await open(t);
  await check(
    "TRUNCATE t; FLASHBACK TABLE t; INSERT INTO t (v) VALUES ('fig'); SELECT MAX(id), COUNT(*) FROM t",
    '4 3',
  );
  await fails("TRUNCATE t; INSERT INTO t (v) VALUES ('new'); FLASHBACK TABLE t", 1050, /TO with another name/);
  await run('FLASHBACK TABLE t TO saved');
  assert.match(await warnings(), /'named' is recovered as 'saved_chk_1'/);
  await run("INSERT INTO saved (v) VALUES ('lime'); INSERT INTO t (v) VALUES ('lime')");
  await pass(60 * MINUTE_MS);
  await check('SELECT v FROM saved ORDER BY id', 'APPLE', 'PEAR', 'FIG', 'lime');
  await check('SELECT v FROM t ORDER BY id', 'NEW', 'LIME');
  await fails('TRUNCATE t; ALTER TABLE t ADD w INT; FLASHBACK TABLE t', 1050);
});

test('dropped tables of the same name are recovered newest first, and never under a name in use', async (t) => {
  const { run, check, fails, warnings } = await open(t);
  await fails('DROP TABLE t; CREATE TABLE t (n INT); FLASHBACK TABLE t', 1050);
  await run('INSERT INTO t VALUES (7); DROP TABLE t');
  await fails('CREATE TABLE t (n INT, FOREIGN KEY (n) REFERENCES t (n)) SELECT 1 / 0 AS n', 1365);
  await check('FLASHBACK TABLE t; SELECT * FROM t', '7');
  await run('CREATE TRIGGER up AFTER DELETE ON t FOR EACH ROW SET @x = 1; FLASHBACK TABLE t TO older');
  assert.match(await warnings(), /trigger of 't' was not recovered, because another trigger has its name/);
  await check('SELECT COUNT(*) FROM older', '2');
  await fails('FLASHBACK TABLE t TO oldest', 1105, /Can't find dropped\/truncated table 'd.t'/);
  await fails('CREATE TEMPORARY TABLE own (n INT); DROP TABLE own; FLASHBACK TABLE own', 1105);
});

test('foreign keys from and to a recovered table are enforced again', async (t) => {
  const { run, fails, warnings } = await open(t);
  await run(`CREATE TABLE c (id INT PRIMARY KEY, t INT REFERENCES t (id), up INT REFERENCES c (id));
    INSERT INTO c VALUES (1, 1, NULL); DROP TABLE c; RENAME TABLE t TO parent; FLASHBACK TABLE c TO child`);
  assert.match(await warnings(), /not checked against the foreign key 'child_ibfk_1'.*'d.parent'/);
  await fails('DELETE FROM parent', 1451);
  await fails('INSERT INTO child VALUES (2, 1, 1); INSERT INTO child VALUES (3, 1, 9)', 1452);
  await run('SET foreign_key_checks = 0; DROP TABLE parent; SET foreign_key_checks = 1; FLASHBACK TABLE parent');
  await fails('DELETE FROM parent', 1451);
  await fails('DROP TABLE child; ALTER TABLE parent MODIFY id BIGINT; FLASHBACK TABLE child', 3780);
});

test('FLASHBACK DATABASE recovers all objects, and updates their references if it renames the database', async (t) => {
  const { run, check, fails, pass, warnings } = await open(t);
  await run(`CREATE TABLE c (t INT REFERENCES t (id)); CREATE FUNCTION f() RETURNS INT DETERMINISTIC RETURN 5;
    CREATE VIEW v AS SELECT (d.id) + d.f() + f() AS n, 'd.t' AS s FROM t AS d; CREATE VIEW w AS SELECT MAX(n) AS n FROM v;
    CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2030-01-01' DO DELETE FROM d.t`);
  await check('DROP DATABASE d; FLASHBACK DATABASE d; SELECT n FROM d.w', '12');
  await check('SELECT event_schema, status FROM information_schema.EVENTS', 'd ENABLED');
  await fails('DROP DATABASE d; CREATE DATABASE d; FLASHBACK DATABASE d', 1007, /TO with another name/);
  await run('FLASHBACK DATABASE d TO copy');
  assert.match(await warnings(), /event 'e' is disabled/);
  await pass(60 * MINUTE_MS);
  await check("INSERT INTO copy.t (v) VALUES ('fig'); INSERT INTO copy.c VALUES (4); SELECT n FROM copy.w", '14');
  await check('SELECT DISTINCT s, v FROM copy.v, copy.t WHERE id = 4', 'd.t FIG');
  await fails('INSERT INTO copy.c VALUES (9)', 1452, /`copy`.`c`/);
  await fails('FLASHBACK DATABASE d TO again', 1105);
});

test('a single table can be recovered from a dropped database', async (t) => {
  const { run, check, fails, warnings } = await open(t);
  await fails('CREATE TABLE s (n INT); CREATE DATABASE e; DROP DATABASE d; FLASHBACK TABLE d.t', 1049);
  await run('FLASHBACK TABLE d.t TO e.t; FLASHBACK DATABASE d');
  assert.match(await warnings(), /'t' is left out/);
  await check('SHOW TABLES FROM d', 's');
  await check('SELECT COUNT(*) FROM e.t', '2');
});

test('FLASHBACK omits a placement policy that has been dropped in the meantime', async (t) => {
  const { run, warnings } = await open(t);
  await run('CREATE PLACEMENT POLICY p FOLLOWERS = 2; ALTER TABLE t PLACEMENT POLICY = p');
  await run('DROP TABLE t; DROP PLACEMENT POLICY p; FLASHBACK TABLE t');
  assert.match(await warnings(), /policy 'p' no longer exists/);
  assert.doesNotMatch((await run('SHOW CREATE TABLE t')).join(), /PLACEMENT/);
});

test('a table with a TTL does not delete its expired rows after FLASHBACK recovers it', async (t) => {
  const { run, warnings } = await open(t);
  await run('CREATE TABLE e (at DATETIME) TTL = at + INTERVAL 1 DAY; DROP TABLE e; FLASHBACK TABLE e');
  assert.match(await warnings(), /TTL_ENABLE = 'OFF'/);
  assert.match((await run('SHOW CREATE TABLE e')).join(), /TTL_ENABLE='OFF'/);
});

test('a dropped table cannot be recovered after the GC life time, even if that is then raised', async (t) => {
  const { run, check, fails, pass, layer, storage } = await open(t);
  const table = layer.catalog.snapshot().table('d', 't') ?? assert.fail();
  await run('DROP DATABASE d');
  await pass(10 * MINUTE_MS + 1);
  await check(`SET GLOBAL tidb_gc_life_time = '1h'; ${BIN}`);
  await fails('FLASHBACK DATABASE d', 1105, /within tidb_gc_life_time/);
  await pass(120 * MINUTE_MS);
  assert.ok(await isEmptyRange(storage.snapshot(await storage.currentTs()), recordRange(table.id)));
});

test('FLASHBACK fails if the rows of the dropped table are purged while it runs', async (t) => {
  const { run, fails, layer, storage } = await open(t);
  const { catalog } = layer;
  await run('DROP TABLE t');
  // The placement hook runs between the edit and the commit of a schema change.
  const placement = catalog.placement ?? assert.fail();
  t.mock.method(placement, 'prepareSchemaChange', async () => catalog.discarded.collect(await storage.currentTs()));
  await fails('FLASHBACK TABLE t', 1105);
  await fails('SELECT * FROM t', 1146);
});

test('a table cannot be recovered once GC has begun to delete its rows', async (t) => {
  const { run, fails, layer, storage } = await open(t);
  await run('DROP TABLE t');
  const destroy = t.mock.method(storage, 'destroyRange', () => fails('FLASHBACK TABLE t', 1105));
  await layer.catalog.discarded.collect(await storage.currentTs());
  assert.equal(destroy.mock.callCount(), 1);
});
