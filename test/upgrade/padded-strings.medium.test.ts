/**
 * Tests tables with PAD SPACE keys that Shoal 0.14.5 wrote. Each table of the snapshot has the rows (1, 'k\n'), (2, 'k'),
 * (3, 'm\r') and (4, 'm'). The partition `low` of `ranged` has the bound 'm', and that version put row 3 above it.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Shoal, Snapshot } from '../../embedded/index.ts';

const SNAPSHOT = join(import.meta.dirname, '..', '..', '..', 'test', 'upgrade', 'padded-strings-0.14.5.snapshot');

async function valuesOf(db: Shoal, sql: string): Promise<string> {
  return (await db.query(sql)).rows.flatMap((row) => Object.values(row)).join();
}

test('indexes and partitions of Shoal 0.14.5 return their rows in comparison order', async () => {
  await using db = await Shoal.create({ from: await Snapshot.load(SNAPSHOT) });
  for (const table of ['clustered_key', 'secondary_key', 'ranged']) {
    assert.equal(await valuesOf(db, `SELECT id FROM ${table} ORDER BY s`), '1,2,3,4');
    assert.equal(await valuesOf(db, `SELECT id FROM ${table} ORDER BY s DESC LIMIT 3`), '4,3,2');
    assert.equal(await valuesOf(db, `SELECT id FROM ${table} WHERE s > 'k' ORDER BY s LIMIT 1`), '3');
    assert.equal(await valuesOf(db, `SELECT id FROM ${table} WHERE s = 'm\r'`), '3');
    assert.equal(await valuesOf(db, `SELECT COUNT(*) FROM ${table} WHERE s < 'm'`), '3');
    assert.equal(await valuesOf(db, `SELECT MIN(s), MAX(s) FROM ${table}`), 'k\n,m');
    await assert.rejects(db.query(`INSERT INTO ${table} VALUES (5, 'm\r')`), { errno: 1062 });
    await db.query(`BATCH ON s LIMIT 2 UPDATE ${table} SET id = id + 10`);
    assert.equal(await valuesOf(db, `SELECT id FROM ${table} ORDER BY id`), '11,12,13,14');
    await db.query(`ADMIN CHECK TABLE ${table}`);
  }
});

test('the migration moves the rows of Shoal 0.14.5 into the partitions where MySQL has them', async () => {
  await using db = await Shoal.create({ from: await Snapshot.load(SNAPSHOT) });
  await db.query('ADMIN CHECK TABLE ranged');
  assert.equal(await valuesOf(db, 'SELECT id FROM ranged PARTITION (low) ORDER BY id'), '1,2,3');
});
