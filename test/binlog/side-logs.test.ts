/** Tests the additional binlogs: one for MariaDB replicas, and several that divide the tables among them. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { EVENT, type ParsedEvent, readEvents, readGtid, readQuery, readTableMap } from '../../binlog/index.ts';
import { CollectingClient, REQUEST } from './serve/collecting-client.ts';
import { eventLines } from './statements/event-lines.ts';
import { openLoggedServer } from './statements/logged-server.ts';

let server: Awaited<ReturnType<typeof openLoggedServer>>;

before(async () => {
  server = await openLoggedServer();
});

after(() => server.close());

async function run(...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await server.sql.query(statement);
}

async function eventsOf(log: string): Promise<readonly ParsedEvent[]> {
  const { file } = await server.binlog.status(undefined, log);
  assert.equal(file, `${log}.000001`);
  const client = new CollectingClient();
  await server.binlog.dump({ ...REQUEST, file, position: 4 }, client);
  return [...readEvents(client.files().get(file) ?? assert.fail())];
}

test('the binlog for MariaDB has JSON as text, and only collations and DDL that MariaDB supports', async () => {
  await run(
    'CREATE DATABASE d',
    'USE d',
    'CREATE TABLE t (id INT PRIMARY KEY, j JSON)',
    "INSERT INTO t VALUES (1, '{}')",
  );
  await run('SET GLOBAL binlog_mariadb = ON', `INSERT INTO t VALUES (2, '{"a": [1, 2.5]}')`);
  await run("CREATE TABLE u (v VARCHAR(9) COLLATE utf8mb4_0900_as_cs DEFAULT 'x_0900_y')", 'CREATE USER nobody');
  const events = await eventsOf('mariadb');
  const queries = events.filter(({ type }) => type === EVENT.query).map(({ body, flags }) => readQuery(body, flags));
  assert.deepEqual(
    queries.map(({ text, collations }) => [text, collations.join()]),
    [
      ['BEGIN', '45,45,45'],
      ["CREATE TABLE u (v VARCHAR(9) COLLATE utf8mb4_bin DEFAULT 'x_0900_y')", '45,45,45'],
    ],
  );
  const written = eventLines(events).find((line) => line.startsWith('write t'));
  assert.match(written ?? '', /^write t \(2,\{"a": \[1, 2\.5\]\}\) end /);
  await run('SET GLOBAL binlog_mariadb = OFF', 'DROP TABLE u');
  await assert.rejects(eventsOf('mariadb'));
});

test('when the binlog is split into parallel streams, the rows of a table go to one stream and DDL goes to all', async () => {
  const tables = Array.from({ length: 6 }, (_, i) => `s${i}`);
  await run('SET GLOBAL binlog_streams = 3');
  for (const table of tables) await run(`CREATE TABLE ${table} (id INT PRIMARY KEY)`);
  await run('BEGIN', ...tables.map((table) => `INSERT INTO ${table} VALUES (1)`), 'COMMIT');
  await run('SET timestamp = DEFAULT');
  const streams = await Promise.all(['stream1', 'stream2', 'stream3'].map(eventsOf));
  const tablesIn = (events: readonly ParsedEvent[]): readonly string[] =>
    events.filter(({ type }) => type === EVENT.tableMap).map(({ body }) => readTableMap(body).name);
  assert.deepEqual(streams.flatMap(tablesIn).sort(), tables);
  assert.ok(streams.every((events) => tablesIn(events).length > 0));
  const gtidsIn = (events: readonly ParsedEvent[]): readonly string[] =>
    events
      .filter(({ type }) => type === EVENT.gtid)
      .map(({ type, body }) => readGtid(type, body))
      .map(({ source, number }) => `${Buffer.from(source).toString('hex')}:${number}`);
  const [first = [], ...others] = streams.map(gtidsIn);
  const common = first.filter((gtid) => others.every((list) => list.includes(gtid)));
  assert.ok(common.length > 0);
  for (const events of streams) {
    const texts = events
      .filter(({ type }) => type === EVENT.query)
      .map(({ body, flags }) => readQuery(body, flags).text);
    assert.equal(texts.filter((text) => text.startsWith('CREATE TABLE')).length, tables.length);
  }
  const { rows } = await server.sql.query('SELECT NAME, FILE FROM information_schema.BINLOG_STREAMS ORDER BY NAME');
  assert.deepEqual(rows[2], ['stream3', 'stream3.000001']);
});
