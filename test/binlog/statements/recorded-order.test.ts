/** Tests the binlog of a server whose change feed has no statement order, as on TiKV. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventLines } from './event-lines.ts';
import { type LoggedServerOptions, openLoggedServer } from './logged-server.ts';

const TABLES = [
  'CREATE DATABASE d',
  'USE d',
  'CREATE TABLE child (id INT PRIMARY KEY, parent INT)',
  'CREATE TABLE parent (id INT PRIMARY KEY, name VARCHAR(10) UNIQUE)',
  'CREATE TABLE path (name VARBINARY(3000) PRIMARY KEY)',
  'ALTER TABLE child ADD FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE ON UPDATE CASCADE',
];

/** A replica could apply none of these transactions in key order. */
const CHANGES = [
  ...['BEGIN', "INSERT INTO parent VALUES (2, 'b'), (1, 'a')", 'INSERT INTO child VALUES (1, 2), (2, 1)', 'COMMIT'],
  ...['BEGIN', "UPDATE parent SET name = 'x' WHERE id = 2", "UPDATE parent SET name = 'b' WHERE id = 1"],
  ...["UPDATE parent SET name = 'a' WHERE id = 2", 'COMMIT'],
  'UPDATE parent SET id = id + 1 ORDER BY id DESC',
  ...['BEGIN', 'DELETE FROM parent WHERE id = 3', 'SAVEPOINT s', "INSERT INTO parent VALUES (0, 'y')", 'ROLLBACK TO s'],
  ...["INSERT INTO parent VALUES (0, 'a')", 'COMMIT'],
  ...["XA START 'x'", "INSERT INTO parent VALUES (9, 'z')", 'INSERT INTO child VALUES (9, 9)', "XA END 'x'"],
  ...["XA PREPARE 'x'", "XA COMMIT 'x'"],
  // This transaction needs many order records, and those for the slice with the long keys have format 1.
  'BEGIN',
  "INSERT INTO path VALUES (REPEAT('b', 3000)), (REPEAT('a', 3000))",
  `INSERT INTO parent VALUES ${Array.from({ length: 600 }, (_, i) => `(${1000 - i}, 'n${i}')`)}`,
  ...['INSERT INTO child VALUES (5, 500)', 'UPDATE parent SET name = NULL WHERE id > 990', 'COMMIT'],
];

async function eventsOf(options: LoggedServerOptions): Promise<readonly string[]> {
  const server = await openLoggedServer(options);
  try {
    for (const statement of TABLES) await server.sql.query(statement);
    const run = async (): Promise<void> => {
      for (const statement of CHANGES) await server.sql.query(statement);
    };
    return eventLines(await server.log([], run));
  } finally {
    await server.close();
  }
}

test('binlog events are the same when the order of writes comes from metadata records, in memory or spilled to disk', async () => {
  const expected = await eventsOf({});
  assert.deepEqual(await eventsOf({ hasOrderRecords: true }), expected);
  assert.deepEqual(await eventsOf({ hasOrderRecords: true, memoryBytes: 1 << 16 }), expected);
});
