import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { Twins } from '../../ecosystem/copies/twins.ts';
import { rowsOf, startSqlServer } from './sql-server.ts';

const RANGES = 'PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (5000))';
const EXCHANGE = 'ALTER TABLE t EXCHANGE PARTITION p0 WITH TABLE e';

describe('changes of partitions', () => {
  let server: Awaited<ReturnType<typeof startSqlServer>>;
  let client: Connection;
  const run = async (...statements: string[]): Promise<void> => {
    for (const sql of statements) await client.query(sql);
  };

  before(async () => {
    server = await startSqlServer();
    client = await server.connect();
  });
  beforeEach(() => run('DROP DATABASE IF EXISTS d', 'CREATE DATABASE d', 'USE d'));
  after(() => server.close());

  for (const seed of [1, 2, 3, 4, 5, 6, 7, 8]) {
    it(`exchange the rows of equal tables with different histories, for seed ${seed}`, async () => {
      const twins = new Twins(seed, true);
      const query = async (sql: string): Promise<unknown> => (await client.query(sql))[0];
      await twins.begin(query);
      await twins.finish(query);
      await run('ADMIN CHECK TABLE twin_whole, twin_piece');
    });
  }

  it('do not take a hidden column for a declared one with the same id', async () => {
    await run(
      `CREATE TABLE t (id INT PRIMARY KEY, email CHAR(9), KEY k ((LOWER(email)))) ${RANGES}`,
      'ALTER TABLE t ADD city CHAR(9)',
      'CREATE TABLE e (id INT PRIMARY KEY, email CHAR(9), city CHAR(9) CHARSET utf8mb4 DEFAULT 1, KEY k ((LOWER(email))))',
      "INSERT INTO t VALUES (1, 'Ann', 'Oslo')",
      "INSERT INTO e VALUES (2, 'Bob', 'Rome')",
      EXCHANGE,
      'ADMIN CHECK TABLE t, e',
    );
    assert.deepEqual(await rowsOf(client, 'SELECT t.city t, e.city e FROM t, e'), [{ t: 'Rome', e: 'Oslo' }]);
  });

  it('do not give a new index the entries of one that the exchanged table has dropped', async () => {
    await run(
      `CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT) ${RANGES}`,
      'CREATE TABLE e (id INT PRIMARY KEY, a INT, b INT, KEY (a))',
      'INSERT INTO e VALUES (1, 10, 20)',
      'ALTER TABLE e DROP KEY a',
      EXCHANGE,
      'ALTER TABLE t ADD KEY (b)',
    );
    assert.deepEqual(await rowsOf(client, 'SELECT b FROM t FORCE INDEX (b) WHERE b > 0'), [{ b: 20 }]);
  });

  it('prevent a global index while a row is in the wrong partition', async () => {
    await run(
      `CREATE TABLE t (id INT PRIMARY KEY, v INT) ${RANGES} SELECT 11 id, 1 v`,
      'CREATE TABLE e (id INT PRIMARY KEY, v INT) SELECT 11 id, 1 v',
      `${EXCHANGE} WITHOUT VALIDATION`,
    );
    await assert.rejects(run('CREATE INDEX v ON t (v) GLOBAL'), { errno: 1737 });
    await run(EXCHANGE, 'CREATE INDEX v ON t (v) GLOBAL', 'ADMIN CHECK TABLE t');
  });

  for (const count of [3, 1100]) {
    it(`let an older snapshot read a table that has lost a partition of ${count} rows`, async () => {
      const rows = Array.from({ length: count }, (_, i) => `(${10 + i}, 2)`);
      await run(
        `CREATE TABLE t (id INT PRIMARY KEY, v INT, KEY (v) GLOBAL) ${RANGES}`,
        `INSERT INTO t VALUES (1, 1), ${rows}`,
      );
      const reader = await server.connect({ database: 'd' });
      await reader.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
      await run('ALTER TABLE t DROP PARTITION p1', 'UPDATE t SET v = 5');
      assert.deepEqual(await rowsOf(reader, 'SELECT v FROM t PARTITION (p0)'), [{ v: 1 }]);
      assert.deepEqual(await rowsOf(reader, 'SELECT COUNT(*) n FROM t FORCE INDEX (v) WHERE v < 3'), [
        { n: count + 1 },
      ]);
      await reader.end();
    });
  }
});
