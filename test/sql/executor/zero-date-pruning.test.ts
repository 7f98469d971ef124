import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Shoal } from '../../../embedded/index.ts';

test('conditions on both a date and its YEAR keep the partition that holds dates with zero parts', async () => {
  await using db = await Shoal.create();
  await db.run(`SET sql_mode = '';
    CREATE TABLE t (d DATE) PARTITION BY RANGE (YEAR(d))
      (PARTITION p0 VALUES LESS THAN (2024), PARTITION p1 VALUES LESS THAN MAXVALUE);
    INSERT INTO t VALUES ('2024-00-00'), ('2024-01-00'), ('2024-01-01')`);
  const { rows } = await db.query("SELECT COUNT(*) AS n FROM t WHERE YEAR(d) = 2024 AND d <= '2024-01-00'");
  assert.deepEqual(rows, [{ n: 2 }]);
});
