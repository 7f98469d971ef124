/** Tests that DDL which rewrites a table's rows logs only its statement and no row events. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT } from '../../../binlog/index.ts';
import { openLoggedServer } from './logged-server.ts';

const CHANGES = [
  'ALTER TABLE %s ADD COLUMN c INT NOT NULL DEFAULT 7, ADD INDEX (v)',
  'ALTER TABLE %s MODIFY v BIGINT',
  'ALTER TABLE %s ADD UNIQUE INDEX u (id, v)',
  'ALTER TABLE %s ADD COLUMN g INT AS (id + 1) STORED FIRST',
  'ALTER TABLE %s DROP PRIMARY KEY, ADD PRIMARY KEY (id, c)',
  'ALTER TABLE %s CONVERT TO CHARACTER SET latin1',
  'ALTER TABLE %s DROP COLUMN g',
  'OPTIMIZE TABLE %s',
];

test('ALTER TABLE is logged as one statement without row events, for small and large tables', async () => {
  const server = await openLoggedServer();
  try {
    // Small tables and large ones are changed in different ways.
    await server.log(['CREATE DATABASE d', 'USE d', 'SET cte_max_recursion_depth = 9999']);
    for (const [table, rows] of [
      ['small', 5],
      ['large', 1500],
    ] as const) {
      const numbers = `WITH RECURSIVE n AS (SELECT 1 i UNION ALL SELECT i + 1 FROM n WHERE i < ${rows})`;
      await server.log([`CREATE TABLE ${table} (id INT PRIMARY KEY, v INT, t VARCHAR(9))`]);
      await server.log([`INSERT INTO ${table} ${numbers} SELECT i, i, 'x' FROM n`]);
      for (const change of CHANGES) {
        const events = await server.log([change.replace('%s', table)]);
        // Skips the two events that begin every dump.
        const types = events.slice(2).map(({ type }) => type);
        assert.deepEqual(types, [EVENT.gtid, EVENT.query], `${table}: ${change}`);
      }
      const events = await server.log([`DELETE FROM ${table} WHERE id = 3`]);
      assert.deepEqual(events.filter(({ type }) => type === EVENT.deleteRows).length, 1);
    }
  } finally {
    await server.close();
  }
});
