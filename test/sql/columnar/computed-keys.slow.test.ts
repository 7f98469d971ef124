/** Tests queries on many or long values with the smallest memory budget, which leaves the replica process little heap. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { startServer } from '../../support/server-process.ts';
import { untilAvailable } from './columnar-server.ts';

const ROWS = 150_000;
const SMALL_ROWS = 30_000;
const WIDE_ROWS = 10_000;

describe('columnar queries under a memory budget of 512 MiB', () => {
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
    await client.query('CREATE TABLE wide (id INT PRIMARY KEY, body TEXT, doc JSON)');
    for (let last = 1000; last <= WIDE_ROWS; last += 1000) {
      await client.query(`INSERT INTO wide SELECT id, REPEAT(v, 150), JSON_ARRAY(REPEAT(v, 150))
        FROM small WHERE id BETWEEN ${last - 999} AND ${last}`);
    }
    await client.query('ALTER TABLE wide SET TIFLASH REPLICA 1');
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

  for (const [kind, rows] of Object.entries({
    'stored strings': 'SELECT body AS k FROM wide',
    'stored JSON documents': 'SELECT doc AS k FROM wide',
    'computed strings': `SELECT UPPER(REPEAT(v, 150)) AS k FROM small WHERE id <= ${WIDE_ROWS}`,
    'computed JSON documents': `SELECT JSON_ARRAY(UPPER(REPEAT(v, 150))) AS k FROM small WHERE id <= ${WIDE_ROWS}`,
  })) {
    for (const [action, query] of Object.entries({
      groups: `SELECT COUNT(*) FROM (${rows} GROUP BY k) AS g`,
      counts: `SELECT COUNT(DISTINCT k) FROM (${rows}) AS r`,
      sorts: `SELECT MAX(n) FROM (SELECT ROW_NUMBER() OVER (ORDER BY k) AS n FROM (${rows}) AS r) AS s`,
      joins: `SELECT COUNT(*) FROM (${rows}) AS a JOIN (${rows}) AS b USING (k)`,
    })) {
      it(`${action} ${kind} of 6 KB that together exceed the heap`, async () => {
        assert.equal(await firstValue(query), WIDE_ROWS);
      });
    }
  }

  it('skips an offset of computed strings that together exceed the heap', async () => {
    const value = await firstValue('SELECT UPPER(REPEAT(v, IF(id % 2000 < 1900, 1, 2500))) FROM small LIMIT 15000, 1');
    assert.match(String(value), /^[0-9A-F]+$/);
  });

  it('frees the JSON keys that filled the heap before the row engine takes over', async () => {
    const groups = 'SELECT JSON_ARRAY(UPPER(REPEAT(v, 22))) AS k FROM small GROUP BY k';
    assert.equal(await firstValue(`SELECT COUNT(*) FROM (${groups}) AS g`), SMALL_ROWS);
  });
});
