/** A restore into a server that has had tables. No table id is used twice. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type KeyRange, MemoryDisk, withResolvers } from '../../base/index.ts';
import { type BackedServer, openBackedServer, refusal, run } from './backed-server.ts';

const UUID = '11111111-2222-4333-8444-555555555555';
const BACKUP = "BACKUP DATABASE * TO '/b' COMPRESSION_LEVEL = 0";
const RESTORE = "RESTORE DATABASE * FROM '/b'";
const SCHEMA = [
  'CREATE DATABASE d',
  'CREATE DATABASE other',
  'CREATE TABLE other.moved (id INT AUTO_INCREMENT PRIMARY KEY, v INT)',
  'INSERT INTO other.moved (v) VALUES (1), (2), (3)',
  'DELETE FROM other.moved WHERE id = 3',
  'RENAME TABLE other.moved TO d.moved',
  'USE d',
  'CREATE TABLE copied (id INT PRIMARY KEY, v INT, KEY (v))',
  'CREATE TRIGGER doubled BEFORE INSERT ON copied FOR EACH ROW SET NEW.v = 2 * NEW.v',
  'ALTER TABLE copied MODIFY v BIGINT, ALGORITHM = COPY',
  'INSERT INTO copied VALUES (1, 1), (2, 2)',
  'ANALYZE TABLE copied UPDATE HISTOGRAM ON v',
  'CREATE TABLE parts (k INT, v INT, UNIQUE KEY by_v (v) GLOBAL) PARTITION BY HASH (k) PARTITIONS 3',
  'INSERT INTO parts VALUES (1, 10), (2, 20), (3, 30)',
  'CREATE VIEW total AS SELECT SUM(v) FROM copied',
];
const STATE = [
  'CHECKSUM TABLE d.moved, d.copied, d.parts',
  'CHECK TABLE d.moved, d.copied, d.parts',
  'SELECT k FROM d.parts FORCE INDEX (by_v) WHERE v = 20',
  'SELECT * FROM d.total',
  'SELECT table_name, histogram FROM information_schema.column_statistics',
];

async function open(context: TestContext): Promise<{ disk: MemoryDisk; server: BackedServer }> {
  const disk = new MemoryDisk();
  const server = await openBackedServer(disk, UUID);
  context.after(() => server[Symbol.asyncDispose]());
  await run(server, ...SCHEMA, BACKUP);
  return { disk, server };
}

async function stateOf(server: BackedServer): Promise<readonly (readonly string[])[]> {
  const state: (readonly string[])[] = [];
  for (const sql of STATE) state.push(await server.rows(sql));
  return state;
}

test('a round of garbage collection that runs beside a restore deletes only the dropped tables', async (context) => {
  const { server } = await open(context);
  const [before, keys] = [await stateOf(server), await server.countKeys('t')];
  await run(server, 'DROP DATABASE d', 'DROP DATABASE other');
  const { storage, discarded } = server.layer.catalog;
  const [listed, restored] = [withResolvers(), withResolvers()];
  const destroyRange = storage.destroyRange.bind(storage);
  context.mock.method(storage, 'destroyRange', async (range: KeyRange) => {
    listed.resolve();
    await restored.promise;
    return destroyRange(range);
  });
  const round = discarded.collect();
  await listed.promise;
  await run(server, RESTORE);
  restored.resolve();
  await round;
  assert.deepEqual(await stateOf(server), before);
  assert.equal(await server.countKeys('t'), keys);
});

test('counters and triggers follow their tables to the new ids', async (context) => {
  const { server } = await open(context);
  await run(server, 'DROP DATABASE d', 'DROP DATABASE other', RESTORE);
  await run(server, 'INSERT INTO d.moved (v) VALUES (4)', 'INSERT INTO d.copied VALUES (3, 3)');
  await run(server, 'INSERT INTO d.parts VALUES (1, 11)');
  assert.deepEqual(await server.rows('SELECT id FROM d.moved'), ['1', '2', '4']);
  assert.deepEqual(await server.rows('SELECT v FROM d.copied ORDER BY id'), ['2', '4', '6']);
  assert.deepEqual(await server.rows('SELECT v FROM d.parts WHERE k = 1 ORDER BY v'), ['10', '11']);
});

test('a restore leaves the past of the server readable', async (context) => {
  const { server } = await open(context);
  await run(server, 'DELETE FROM d.copied WHERE id = 1', 'DROP DATABASE d', 'DROP DATABASE other', RESTORE);
  await run(server, 'FLASHBACK DATABASE d TO former');
  assert.deepEqual(await server.rows('SELECT id FROM former.copied'), ['2']);
  assert.deepEqual(await server.rows('SELECT id FROM d.copied ORDER BY id'), ['1', '2']);
});

test('a failed restore leaves no rows, and the next one succeeds', async (context) => {
  const { disk, server } = await open(context);
  const before = await stateOf(server);
  await run(server, 'DROP DATABASE d', 'DROP DATABASE other');
  await server.layer.catalog.discarded.collect();
  const path = `/b/copies/${await disk.list('/b/copies')}/000001.data`;
  const intact = Buffer.from((await disk.readFile(path)) ?? []);
  // Only the end block is damaged, so the rows have been written when the restore fails.
  await disk.replaceFile(path, Buffer.concat([intact.subarray(0, -1), Buffer.of(~intact.readInt8(intact.length - 1))]));
  assert.match(await refusal(server, RESTORE), /is damaged/);
  assert.equal(await server.countKeys('t'), 0);
  await disk.replaceFile(path, intact);
  await run(server, RESTORE);
  await server.layer.catalog.discarded.collect();
  assert.deepEqual(await stateOf(server), before);
});
