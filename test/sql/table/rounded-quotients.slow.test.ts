/**
 * `rounded-quotients/` is the data directory of a version that rounded every quotient at once. Its table is
 *
 *   t (id, a, b, s DECIMAL(12,8) AS (a/b) STORED, v DECIMAL(12,8) AS (a/b) VIRTUAL, UNIQUE by_s (s), KEY by_v (v), KEY by_percent ((a/b*100)))
 *
 * with the quotients 1/3, 2/3, 1/7 and 1/9. Today's version computes other values, and still has to find the old index entries.
 */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { Shoal } from '../../../embedded/index.ts';
import { unpackDirectory } from '../../support/packed-directory.ts';

const packed = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'table', 'rounded-quotients');

test('UPDATE and DELETE remove index entries on a/b that an older Shoal version computed with different rounding', async (t) => {
  const dataDir = await unpackDirectory(packed);
  const shoal = await Shoal.create({ dataDir });
  const connection = await createConnection({ uri: (await shoal.listen()).url, rowsAsArray: true });
  t.after(async () => {
    await connection.end();
    await shoal.close();
    await rm(dataDir, { recursive: true });
  });
  const values = async (sql: string): Promise<unknown[]> => ((await connection.query(sql))[0] as unknown[]).flat();
  const assertIndexesHold = async (quotients: readonly string[], ids: readonly number[]): Promise<void> => {
    assert.deepEqual(await values('SELECT s FROM d.t FORCE INDEX (by_s) WHERE s > 0 ORDER BY s'), quotients);
    assert.deepEqual(await values('SELECT v FROM d.t FORCE INDEX (by_v) WHERE v > 0 ORDER BY v'), quotients);
    assert.deepEqual(
      await values('SELECT id FROM d.t FORCE INDEX (by_percent) WHERE a/b*100 > 0 ORDER BY a/b*100'),
      ids,
    );
  };

  await assertIndexesHold(['0.11110000', '0.14290000', '0.33330000', '0.66670000'], [4, 3, 1, 2]);
  await connection.query('DELETE FROM d.t WHERE id = 2');
  await connection.query('UPDATE d.t SET a = 6 WHERE id = 3');
  await assertIndexesHold(['0.11110000', '0.33330000', '0.85714286'], [4, 1, 3]);

  // The manual recommends these statements to recompute all rows.
  await connection.query('ALTER TABLE d.t ADD COLUMN recompute INT AS (0)');
  await connection.query('ALTER TABLE d.t DROP COLUMN recompute');
  await assertIndexesHold(['0.11111111', '0.33333333', '0.85714286'], [4, 1, 3]);
  // The old entry was 33.3300, and the expression itself has more digits than its new entry.
  const range = 'a/b*100 BETWEEN 33.3333 AND 33.3334';
  assert.deepEqual(await values(`SELECT id FROM d.t FORCE INDEX (by_percent) WHERE ${range}`), [1]);
});
