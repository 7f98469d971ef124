import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Host, realEnv } from '../../../base/index.ts';
import { TrackedSchema } from '../../../binlog/translate/followed-schema.ts';
import { eventLines } from '../statements/event-lines.ts';
import { openLoggedServer } from '../statements/logged-server.ts';

const TIGHT: Host = { ...realEnv.host, heapUsedBytes: () => realEnv.host.heapLimitBytes };
const ROOMY: Host = { ...realEnv.host, heapUsedBytes: () => 0 };
const STATEMENTS = [
  'CREATE DATABASE d',
  'USE d',
  "CREATE TABLE parent (id INT PRIMARY KEY, kind ENUM('a', 'b') DEFAULT 'b')",
  'CREATE TABLE child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE)',
  'CREATE TABLE parts (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2',
  'INSERT INTO parent (id) VALUES (1), (2)',
  'INSERT INTO child VALUES (10, 1), (20, 2)',
  'INSERT INTO parts VALUES (1), (2)',
  'ALTER TABLE child ADD price DECIMAL(5, 2) DEFAULT 1.5, RENAME TO item',
  'DELETE FROM parent WHERE id = 1',
  'UPDATE item SET price = 2',
  'DROP TABLE parts',
];

test('the binlog has the same events if its table definitions keep leaving a tight heap', async (t) => {
  const logs: (readonly string[])[] = [];
  for (const binlogHost of [ROOMY, TIGHT]) {
    const server = await openLoggedServer({ binlogHost });
    t.after(() => server.close());
    logs.push(eventLines(await server.log(STATEMENTS)));
  }
  assert.match(String(logs[0]), /1\.50/);
  assert.deepEqual(logs[1], logs[0]);
});

test('a tracked table definition is released only if the heap is tight', async (t) => {
  const server = await openLoggedServer();
  t.after(() => server.close());
  await server.log(STATEMENTS);
  const snapshot = server.catalog.snapshot();
  const { id } = snapshot.baseTable('d', 'item');
  for (const host of [ROOMY, TIGHT]) {
    const schema = new TrackedSchema(snapshot.databases.values());
    const before = schema.table(id);
    schema.releaseIfHeapIsTight(host);
    const after = schema.table(id);
    assert.equal(after?.info === before?.info, host === ROOMY);
    assert.equal(after?.number, before?.number);
  }
});
