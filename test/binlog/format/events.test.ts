/**
 * Tests that events read from a MySQL 9.7 binlog (made by `mysql-9.7.sql`) are encoded again to the same bytes. Its
 * statements ran with full, minimal and noblob row images.
 */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { DatabaseId, TableId } from '../../../base/index.ts';
import {
  DamagedLog,
  EVENT,
  EventBuffer,
  MAGIC,
  readEvents,
  rowImageColumnsOf,
  tableFormat,
} from '../../../binlog/index.ts';
import { fieldTypes, plainColumn, tableWithDefaults } from '../../../engine/index.ts';
import { rewriteEvents } from '../../conformance/binlog/rewrite-events.ts';

const file = await readFile(join(import.meta.dirname, '../../../../test/binlog/format/mysql-9.7.binlog'));

test('events are written as MySQL writes them', () => {
  const types = new Set<number>();
  for (const { type, at, original, ours } of rewriteEvents(file)) {
    types.add(type);
    assert.equal(ours.toString('hex'), original.toString('hex'), `type ${type} at ${at}`);
  }
  const { query, rotate, xid, tableMap, writeRows, updateRows, deleteRows, gtid, previousGtids } = EVENT;
  assert.deepEqual(
    types,
    new Set([query, rotate, xid, tableMap, writeRows, updateRows, deleteRows, gtid, previousGtids]),
  );
});

test('reading a truncated or corrupt event fails', () => {
  const last = [...readEvents(file)].at(-1)?.at ?? 0;
  assert.throws(() => [...readEvents(file.subarray(0, file.length - 1))], DamagedLog);
  assert.throws(() => [...readEvents(file.subarray(0, last + 5))], DamagedLog);
  const changed = Buffer.from(file);
  changed[last - 30]! ^= 1;
  assert.throws(() => [...readEvents(changed)], /does not match its checksum/);
  assert.deepEqual([...readEvents(Buffer.from(MAGIC))], []);
  assert.equal(new EventBuffer(1).length, 0);
});

test('row images have the columns that binlog_row_image selects', () => {
  const columns = [fieldTypes.int(), fieldTypes.text(), fieldTypes.varchar(5), fieldTypes.json()].map((type, i) =>
    plainColumn(i, `c${i}`, type),
  );
  const id = {
    id: 1 as TableId,
    databaseId: 1 as DatabaseId,
    name: 't',
    charset: 'utf8mb4',
    collation: 'utf8mb4_0900_ai_ci',
  };
  const table = { ...tableFormat('d', tableWithDefaults({ ...id, columns })), primaryKey: [{ column: 0, prefix: 0 }] };
  const [before, after] = [
    [1, 'long', 'a', null],
    [1, 'long', 'b', null],
  ];
  const all = [0, 1, 2, 3];
  assert.deepEqual(rowImageColumnsOf(table, { before, after }, { image: 'full' }), { before: all, after: all });
  assert.deepEqual(rowImageColumnsOf(table, { before, after }, { image: 'minimal' }), { before: [0], after: [2] });
  assert.deepEqual(rowImageColumnsOf(table, { before, after }, { image: 'noblob' }), {
    before: [0, 2, 3],
    after: [0, 2, 3],
  });
  assert.deepEqual(rowImageColumnsOf(table, { before, after: null }, { image: 'minimal' }).before, [0]);
  const withoutKey = { ...table, primaryKey: [] };
  assert.deepEqual(rowImageColumnsOf(withoutKey, { before, after: null }, { image: 'minimal' }).before, all);
});
