/** Tests GROUP BY on many computed values with the smallest memory budget, which leaves the replica process little heap. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { startServer } from '../../support/server-process.ts';
import { untilAvailable } from './columnar-server.ts';

const ROWS = 150_000;
const SMALL_ROWS = 30_000;

describe('columnar aggregation by a computed key under a memory budget of 512 MiB', () => {
  let server: Awaited<ReturnType<typeof startServer>>;
  let client: Connection;

  const firstValue = async (sql: string): Promise<unknown> =>
    ((await client.query({ sql, rowsAsArray: true }))[0] as unknown[][])[0]?.[0];

  before(async () => {
    server = await startServer({ extraArguments: ['--memory-budget-mb', '512'] });
    client = await createConnection(server.url);
    await client.query('CREATE DATABASE d');
    await client.query('USE d');
    await client.query(`SET cte_max_recursion_depth = ${ROWS}`);
    for (const [table, rows] of Object.entries({ t: ROWS, small: SMALL_ROWS })) {
      await client.query(`CREATE TABLE ${table} (id INT PRIMARY KEY, v CHAR(40))`);
      await client.query(`INSERT INTO ${table}
        WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${rows}) SELECT i, SHA1(i) FROM n`);
      await client.query(`ALTER TABLE ${table} SET TIFLASH REPLICA 1`);
    }
    await untilAvailable(client);
    await client.query("SET tidb_isolation_read_engines = 'tiflash'");
  });

  after(async () => {
    await client.end();
    await server.stop();
  });

  for (const [kind, key] of [
    ['string', "INSERT(v, 5, 0, 'é😀')"],
    ['binary string', 'UNHEX(REPEAT(v, 2))'],
  ]) {
    it(`spills to disk without leaving the columnar engine if the key is a ${kind}`, async () => {
      const query = `SELECT COUNT(*) FROM (SELECT ${key} AS k FROM t GROUP BY k) AS g`;
      assert.equal(await firstValue(query), ROWS);
      assert.match(String(await firstValue(`EXPLAIN ANALYZE ${query}`)), /Group aggregate.* engine=columnar spilled=/);
    });
  }

  it('frees the JSON keys that filled the heap before the row engine takes over', async () => {
    const groups = 'SELECT JSON_ARRAY(UPPER(REPEAT(v, 22))) AS k FROM small GROUP BY k';
    assert.equal(await firstValue(`SELECT COUNT(*) FROM (${groups}) AS g`), SMALL_ROWS);
  });
});
