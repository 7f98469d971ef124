/**
 * `gbk-0.14.5` is a data directory in which version 0.14.5 stored '安', '赵' and '鑫' in two tables of the database `d`:
 * `names (k VARCHAR(9) CHARSET gbk PRIMARY KEY, g VARCHAR(9) CHARSET gb18030 UNIQUE)`, and `parts`, which is partitioned
 * by KEY on its column `k`. Their keys are in the order of the character codes.
 */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { Shoal } from '../../../embedded/index.ts';
import { unpackDirectory } from '../../support/packed-directory.ts';

const packed = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'languages', 'gbk-0.14.5');

test('gbk and gb18030 columns of an earlier version sort by pinyin', async (t) => {
  const dataDir = await unpackDirectory(packed);
  t.after(() => rm(dataDir, { recursive: true }));
  await using db = await Shoal.create({ dataDir });
  const textOf = async (sql: string): Promise<string> => (await db.query(sql)).rows.flatMap(Object.values).join('');
  const checkLookups = async (): Promise<void> => {
    assert.equal(
      await textOf("SELECT k FROM names WHERE k = '鑫' UNION ALL SELECT k FROM names WHERE g = '赵'"),
      '鑫赵',
    );
    for (const name of '安赵鑫') assert.equal(await textOf(`SELECT k FROM parts WHERE k = '${name}'`), name);
    await db.query('ADMIN CHECK TABLE names, parts');
  };
  await db.query('USE d');
  await checkLookups();
  for (const column of ['k', 'g']) assert.equal(await textOf(`SELECT k FROM names ORDER BY ${column}`), '安鑫赵');

  await db.query('CREATE TABLE child (k VARCHAR(9) CHARSET gbk, FOREIGN KEY (k) REFERENCES names (k))');
  await db.query("INSERT INTO child VALUES ('鑫')");
  assert.equal(await textOf('SELECT g FROM child JOIN names USING (k)'), '鑫');
  await assert.rejects(db.query("DELETE FROM names WHERE k = '鑫'"), { errno: 1451 });
});
