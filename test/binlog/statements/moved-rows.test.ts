/** Tests that a row that moves between partitions appears in the binlog as an update of one row in one table. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventLines } from './event-lines.ts';
import { openLoggedServer } from './logged-server.ts';

test('a row that moves between partitions is logged as an update', async () => {
  const server = await openLoggedServer();
  try {
    const ranges = '(PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (20))';
    await server.log([
      'CREATE DATABASE d',
      'USE d',
      `CREATE TABLE r (id INT PRIMARY KEY, v INT) PARTITION BY RANGE (id) ${ranges}`,
      'INSERT INTO r VALUES (2, 2), (16, 3)',
    ]);
    const lines = eventLines(await server.log(['UPDATE r SET id = 17 - id']));
    assert.match(lines.join('\n'), /\nupdate r \(2,2\)>\(15,2\) \(16,3\)>\(1,3\) end/);
  } finally {
    await server.close();
  }
});
