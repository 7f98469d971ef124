/**
 * Tests that a view returns the same result as its query. This cannot be a case file, because MySQL fails to read these
 * views back.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { openSql } from '../../../sql/index.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import { SqlHarness } from '../support/sql-harness.ts';

test('a view keeps the parentheses around IN and ALL subqueries that are operands', async () => {
  const { storage, close } = await openMemoryStore();
  const layer = await openSql({ env: realEnv, storage, version: '0.1.0', systemTimeZone: 'UTC', variables: {} });
  const session = SqlHarness.over(layer, 1);
  await session.query('CREATE DATABASE d');
  await session.query(
    'CREATE VIEW d.v AS SELECT 5 + (1 IN (SELECT 1)) a, (2 > ALL (SELECT 1)) * 7 b, 1 LIKE (1 IN (SELECT 1)) c',
  );
  assert.deepEqual((await session.query('SELECT * FROM d.v')).rows, [['6', '7', '1']]);
  await layer.close();
  await close();
});
