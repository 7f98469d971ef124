/**
 * Tests columns that were created before language-specific collations had their own index order. They keep the order of
 * the collation family until the table is copied. The adjacent folder is a data directory from such a version, with
 * these columns in a unique and a primary key.
 */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { Shoal } from '../../../embedded/index.ts';
import { unpackDirectory } from '../../support/packed-directory.ts';

const packed = join(
  import.meta.dirname,
  ...['..', '..', '..', '..', 'test', 'sql', 'languages', 'columns-from-before'],
);

test('columns created before Shoal had language-specific collations keep their order until rebuilt', async () => {
  const dataDir = await unpackDirectory(packed);
  let db = await Shoal.create({ dataDir });
  const words = async (sql: string): Promise<unknown[]> => (await db.query<{ w: string }>(sql)).rows.map(({ w }) => w);
  const inSwedish = 'SELECT w FROM words.swedish ORDER BY w';

  assert.deepEqual(await words(inSwedish), ['ål', 'bok', 'ö', 'zebra']);
  assert.deepEqual(await words("SELECT w FROM words.swedish FORCE INDEX (by_w) WHERE w > 'c'"), ['ö', 'zebra']);
  await db.query("INSERT INTO words.swedish VALUES (5, 'ärta'), (6, 'arm')");
  assert.deepEqual(await words("SELECT w FROM words.swedish FORCE INDEX (by_w) WHERE w = 'ärta'"), ['ärta']);
  await assert.rejects(db.query("INSERT INTO words.swedish VALUES (7, 'al')"), /Duplicate entry/);
  assert.deepEqual(await words('SELECT w FROM words.czech ORDER BY w'), ['cena', 'chleba', 'dům', 'hora']);

  // A new column has the current order, and the two can be compared.
  await db.query('CREATE TABLE words.today (w VARCHAR(20) COLLATE utf8mb4_swedish_ci PRIMARY KEY)');
  await db.query('INSERT INTO words.today SELECT w FROM words.swedish');
  await db.query("INSERT INTO words.today VALUES ('al')");
  const sorted = ['arm', 'bok', 'zebra', 'ål', 'ärta', 'ö'];
  assert.deepEqual(await words('SELECT w FROM words.today ORDER BY w'), ['al', ...sorted]);
  assert.deepEqual(await words('SELECT t.w FROM words.today t JOIN words.swedish s ON t.w = s.w ORDER BY t.w'), sorted);

  await db.query('ALTER TABLE words.swedish MODIFY w VARCHAR(20) COLLATE utf8mb4_swedish_ci');
  await db.query("INSERT INTO words.swedish VALUES (7, 'al')");
  assert.deepEqual(await words(inSwedish), ['al', ...sorted]);
  await db.query('ALTER TABLE words.czech CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_cs_0900_ai_ci');
  assert.deepEqual(await words('SELECT w FROM words.czech ORDER BY w'), ['cena', 'dům', 'hora', 'chleba']);

  await db.close();
  db = await Shoal.create({ dataDir });
  assert.deepEqual(await words(inSwedish), ['al', ...sorted]);
  assert.deepEqual(await words("SELECT w FROM words.swedish FORCE INDEX (by_w) WHERE w > 'z'"), sorted.slice(2));
  await db.close();
  await rm(dataDir, { recursive: true, force: true });
});
