/** The work of a resumed copy and of a cutover does not depend on how many rows were copied before. */

import assert from 'node:assert/strict';
import type { Server } from '../dumps/programs.ts';
import { migrate } from './bad-input.ts';
import { rowsOf, type Source, type Target, waitUntil, withServer } from './servers.ts';

const ROWS = 240_000;
const TOTALS = 'SELECT COUNT(*), SUM(CRC32(CONCAT(kind, id, code, note))) FROM large.item';

async function countOf(server: Server, sql: string): Promise<number> {
  return Number((await rowsOf(server, sql))[0]?.at(-1));
}

async function growthOf(source: Source, counter: string, work: () => Promise<unknown>): Promise<number> {
  const read = () => countOf(source, `SHOW GLOBAL STATUS LIKE '${counter}'`);
  const before = await read();
  await work();
  return (await read()) - before;
}

export function moveLargeTable(source: Source, target: Target): Promise<void> {
  return withServer(target.port, async (shoal) => {
    await source.connection.query(`CREATE DATABASE large; SET cte_max_recursion_depth = ${ROWS};
      CREATE TABLE large.item (kind VARCHAR(9), id INT, code INT UNIQUE, note TEXT, PRIMARY KEY (kind, id));
      INSERT INTO large.item WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < ${ROWS})
        SELECT ELT(1 + n % 3, 'a', 'B', 'é'), n, n, REPEAT(MD5(n), 6) FROM s`);
    const copiedRows = () => countOf(shoal, 'SELECT COUNT(*) FROM large.item').catch(() => 0);
    const killed = migrate(shoal, source.url, '--databases', 'large');
    await waitUntil('most rows are copied', async () => (await copiedRows()) > 200_001);
    killed.child.kill('SIGKILL');
    assert.ok((await copiedRows()) < ROWS);

    // A row in the first range takes the unique value of one in the second.
    await source.connection.query(`DELETE FROM large.item WHERE kind = 'é' AND id = 125000;
      UPDATE large.item SET code = 125000 WHERE kind = 'a' AND id = 3`);
    const sentBytes = await growthOf(source, 'Bytes_sent', () => migrate(shoal).expect(0));
    assert.ok(sentBytes < (ROWS * 200) / 4, `the source sent ${sentBytes} bytes`);

    await shoal.connection.query("UPDATE large.item SET note = '' WHERE kind = 'a' AND id = 6");
    assert.match(await migrate(shoal, '--cutover').expect(1), /large\.item has different checksums/);
    await migrate(shoal, '--resync').expect(0);

    await source.connection.query("UPDATE large.item SET note = 'new' WHERE kind = 'b' AND id < 1000");
    const readRows = await growthOf(source, 'Innodb_rows_read', () => migrate(shoal, '--cutover').expect(0));
    assert.ok(readRows < ROWS / 10, `the cutover read ${readRows} rows`);
    assert.deepEqual(await rowsOf(shoal, TOTALS), await rowsOf(source, TOTALS));
  });
}
