/**
 * Tests the BINLOG statement: which ones are rejected, and how row events are applied to tables with a different
 * definition.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { checksumOf } from '../../../binlog/format/place-events.ts';
import { EVENT, readEvents, SessionDecoder } from '../../../binlog/index.ts';
import { SqlError } from '../../../engine/index.ts';
import { rowsOf, startSqlServer } from '../../sql/session/sql-server.ts';
import { eventLines } from '../statements/event-lines.ts';
import { openLoggedServer } from '../statements/logged-server.ts';
import { binlogStatement, printLog } from './printed-log.ts';
import { openReplica, type Replica } from './replica.ts';

let source: Awaited<ReturnType<typeof openLoggedServer>>;
let replica: Replica;

before(async () => {
  source = await openLoggedServer();
  replica = await openReplica();
  await replica.query('CREATE DATABASE d');
  await source.log(['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(20))']);
});

after(async () => {
  await replica.close();
  await source.close();
});

async function refusal(sql: string): Promise<string> {
  const error = await replica.query(sql).then(
    () => undefined,
    (failure: unknown) => failure,
  );
  assert.ok(error instanceof SqlError, String(error));
  return `${error.errno} ${error.message}`;
}

async function printed(): Promise<readonly string[]> {
  return [...printLog(await source.file())].filter((statement) => statement.startsWith('BINLOG'));
}

/** Returns the BINLOG statements for what the source executes, preceded by the format description. */
async function logged(sql: string): Promise<readonly string[]> {
  const before = await printed();
  await source.log([sql]);
  return [...before.slice(0, 1), ...(await printed()).slice(before.length)];
}

async function rows(sql: string): Promise<string> {
  return (await replica.query(sql)).rows.map((row) => row.join()).join(' ');
}

test("BINLOG refuses input other than valid row events with MySQL's errors", async () => {
  assert.match(await refusal("BINLOG ''"), /^1149 /);
  assert.match(await refusal("BINLOG '!!!'"), /^1575 /);
  await source.log(["INSERT INTO t VALUES (1, 'a')"]);
  const file = await source.file();
  const [format, ...others] = [...readEvents(file)].map(({ type, at }) => ({
    type,
    event: file.subarray(at, at + file.readUInt32LE(at + 9)),
  }));
  const map = others.find(({ type }) => type === EVENT.tableMap)?.event ?? Buffer.alloc(0);
  assert.equal(
    await refusal(binlogStatement([map])),
    '1609 The BINLOG statement of type `Table_map` was not preceded by a format description BINLOG statement.',
  );
  await replica.query(binlogStatement([format?.event ?? Buffer.alloc(0)]));
  await replica.query(binlogStatement([map]));
  assert.match(await refusal(binlogStatement([map.subarray(0, 40)])), /^1149 /);
  const overlong = Buffer.from(map);
  // The length of the database name, which follows the header, the table id and the flags.
  overlong[19 + 6 + 2] = 200;
  overlong.writeUInt32LE(checksumOf(overlong), overlong.length - 4);
  assert.match(await refusal(binlogStatement([overlong])), /^1149 /);
  const query = others.find(({ type }) => type === EVENT.query)?.event ?? Buffer.alloc(0);
  assert.equal(
    await refusal(binlogStatement([query])),
    '1730 Only Format_description_log_event and row events are allowed in BINLOG statements (but Query was provided)',
  );
});

test('BINLOG fails on missing and duplicate rows, unless rbr_exec_mode is IDEMPOTENT', async () => {
  await replica.query('USE d');
  const [format = '', insert = ''] = await logged("INSERT INTO t VALUES (2, 'b'), (3, 'c')");
  const [, remove = ''] = await logged('DELETE FROM t WHERE id = 3');
  await replica.query(format);
  assert.equal(await refusal(insert), "1146 Table 'd.t' doesn't exist");
  await replica.query('CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(20), w INT DEFAULT 5)');
  await replica.query(insert);
  assert.equal(await refusal(insert), "1062 Duplicate entry '2' for key 't.PRIMARY'");
  await replica.query(remove);
  assert.equal(await refusal(remove), "1032 Can't find record in 't'");
  await replica.query("SET rbr_exec_mode = 'IDEMPOTENT'");
  await replica.query(remove);
  await replica.query("UPDATE t SET v = 'other'");
  await replica.query(insert);
  await replica.query("SET rbr_exec_mode = 'STRICT'");
  await replica.query("INSERT INTO t (v) VALUES ('next')");
  assert.equal(await rows('SELECT * FROM t ORDER BY id'), '2,b,5 3,c,5 4,next,5');
});

test('BINLOG fails with error 1677 on a column of another type, unless replica_type_conversions allows it', async () => {
  const [format = '', insert = ''] = await logged("INSERT INTO t VALUES (7, 'seven')");
  await replica.query('DROP TABLE IF EXISTS d.t');
  await replica.query('CREATE TABLE d.t (id BIGINT PRIMARY KEY, v VARCHAR(20))');
  await replica.query(format);
  assert.equal(
    await refusal(insert),
    "1677 Column 1 of table 'd.t' cannot be converted from type 'int' to type 'bigint'",
  );
  await replica.query("SET GLOBAL replica_type_conversions = 'ALL_NON_LOSSY'");
  await replica.query(insert);
  await replica.query('ALTER TABLE d.t MODIFY v VARCHAR(3)').catch(() => undefined);
  await replica.query('DELETE FROM d.t');
  await replica.query('ALTER TABLE d.t MODIFY v VARCHAR(3)');
  assert.match(await refusal(insert), /^1677 Column 2 /);
  await replica.query("SET GLOBAL replica_type_conversions = 'ALL_NON_LOSSY,ALL_LOSSY'");
  await replica.query(insert);
  await replica.query("SET GLOBAL replica_type_conversions = ''");
  assert.equal(await rows('SELECT * FROM d.t'), '7,sev');
});

test('replayed foreign key cascades are logged again with foreign key checks off', async () => {
  const [source, replica] = [await openLoggedServer(), await openLoggedServer()];
  const reference = 'FOREIGN KEY (a) REFERENCES a (id) ON DELETE CASCADE ON UPDATE CASCADE';
  await source.log(['CREATE DATABASE d', 'USE d', 'CREATE TABLE a (id INT PRIMARY KEY)']);
  await source.log([`CREATE TABLE b (id INT PRIMARY KEY, a INT, ${reference})`, 'INSERT INTO a VALUES (1), (2)']);
  await source.log([
    'INSERT INTO b VALUES (1, 1), (2, 2)',
    'UPDATE a SET id = 3 WHERE id = 1',
    'DELETE FROM a WHERE id = 2',
  ]);
  for (const statement of printLog(await source.file())) await replica.sql.query(statement);
  const rows = eventLines(readEvents(await replica.file())).filter((line) => /^(update|delete)/.test(line));
  assert.deepEqual(
    rows.map((line) => line.replace(/ [0-9a-f]{8}$/, '')),
    [
      'update b (1,1)>(1,3) without foreign keys end',
      'update a (1)>(3) end',
      'delete b (2,2) without foreign keys end',
      'delete a (2) end',
    ],
  );
  await replica.close();
  await source.close();
});

test('a failed BINLOG statement rolls back all of its events', async () => {
  await source.log(['CREATE TABLE a (id INT PRIMARY KEY)', 'CREATE TABLE b (id INT PRIMARY KEY)']);
  await source.log(['INSERT INTO a VALUES (1)', 'INSERT INTO b VALUES (1)']);
  const [format = '', both = ''] = await logged('UPDATE a, b SET a.id = 2, b.id = 2');
  for (const sql of ['CREATE TABLE d.a (id INT PRIMARY KEY)', 'CREATE TABLE d.b (id INT PRIMARY KEY)']) {
    await replica.query(sql);
  }
  await replica.query('INSERT INTO d.a VALUES (1)');
  await replica.query(format);
  assert.equal(await refusal(both), "1032 Can't find record in 'b'");
  assert.equal(await rows('SELECT * FROM d.a'), '1');
});

test('REPLICATION_APPLIER alone applies only the changes that the account could make itself', async (t) => {
  await source.log(['CREATE TABLE d.guarded (id INT PRIMARY KEY)']);
  const [format = '', insert = ''] = await logged('INSERT INTO d.guarded VALUES (1)');
  const server = await startSqlServer(undefined, { openDecoder: () => new SessionDecoder() });
  t.after(() => server.close());
  const root = await server.connect({ multipleStatements: true });
  await root.query('CREATE DATABASE d; CREATE TABLE d.guarded (id INT PRIMARY KEY)');
  await root.query('CREATE USER applier; GRANT REPLICATION_APPLIER ON *.* TO applier');
  const applier = await server.connect({ user: 'applier' });
  await applier.query(format);
  await assert.rejects(applier.query(insert), { errno: 1142 });
  await root.query('GRANT INSERT ON d.guarded TO applier');
  await applier.query(insert);
  assert.deepEqual(await rowsOf(root, 'SELECT * FROM d.guarded'), [{ id: 1 }]);
});
