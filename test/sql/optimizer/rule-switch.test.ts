import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

describe('shoal_disabled_optimizer_rules', () => {
  let sql: SqlHarness;

  before(async () => {
    sql = await SqlHarness.open();
    for (const statement of ['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (a BIGINT)', 'INSERT INTO t VALUES (2)'])
      await sql.query(statement);
  });

  after(() => sql.close());

  it('a disabled optimizer rule is not applied, even to a statement with a cached plan', async () => {
    // Only column pruning keeps the product from being computed.
    const query = 'SELECT a FROM (SELECT a, a * 9223372036854775807 AS unused FROM t) d';
    for (let run = 0; run < 3; run++) assert.deepEqual((await sql.query(query)).rows, [['2']]);
    await sql.query("SET shoal_disabled_optimizer_rules = 'COLUMN_PRUNING, decorrelate'");
    await assert.rejects(sql.query(query), { errno: 1690 });
    await sql.query('SET shoal_disabled_optimizer_rules = DEFAULT');
    assert.deepEqual((await sql.query(query)).rows, [['2']]);
  });

  it('a subquery over a range scan can be unnested without column pruning', async () => {
    const rows = Array.from({ length: 200 }, (_, i) => `(${i + 1}, ${(i + 1) % 7})`);
    await sql.query('CREATE TABLE p (id INT PRIMARY KEY, v INT)');
    await sql.query(`INSERT INTO p VALUES ${rows.join()}`);
    await sql.query('ANALYZE TABLE p');
    await sql.query("SET shoal_disabled_optimizer_rules = 'column_pruning'");
    const query = 'SELECT SUM((SELECT COUNT(*) FROM p b WHERE b.v > a.v)) FROM p a WHERE a.id > 100';
    assert.deepEqual((await sql.query(query)).rows, [['8513']]);
  });

  it('disabling an unknown optimizer rule fails', async () => {
    await assert.rejects(sql.query("SET shoal_disabled_optimizer_rules = 'decorrelate,pushdown'"), { errno: 1231 });
  });
});
