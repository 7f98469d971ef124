/**
 * Tests columns that were created before language-specific collations had their own index order. The adjacent
 * folder is a data directory from such a version, with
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

test("columns created before Shoal had language-specific collations get their language's order", async () => {
  const dataDir = await unpackDirectory(packed);
  let db = await Shoal.create({ dataDir });
  const words = async (sql: string): Promise<unknown[]> => (await db.query<{ w: string }>(sql)).rows.map(({ w }) => w);
  const inSwedish = 'SELECT w FROM words.swedish ORDER BY w';

  assert.deepEqual(await words(inSwedish), ['bok', 'zebra', 'ål', 'ö']);
  assert.deepEqual(await words('SELECT w FROM words.czech ORDER BY w'), ['cena', 'dům', 'hora', 'chleba']);
  await db.query("INSERT INTO words.swedish VALUES (5, 'ärta'), (6, 'arm'), (7, 'al')");
  await assert.rejects(db.query("INSERT INTO words.swedish VALUES (8, 'ÅL')"), /Duplicate entry/);
  await db.query('ADMIN CHECK TABLE words.swedish, words.czech');
  const sorted = ['arm', 'bok', 'zebra', 'ål', 'ärta', 'ö'];

  await db.close();
  db = await Shoal.create({ dataDir });
  assert.deepEqual(await words(inSwedish), ['al', ...sorted]);
  assert.deepEqual(await words("SELECT w FROM words.swedish FORCE INDEX (by_w) WHERE w > 'z'"), sorted.slice(2));
  await db.close();
  await rm(dataDir, { recursive: true, force: true });
});
