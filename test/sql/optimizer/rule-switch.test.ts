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

  it('disabling an unknown optimizer rule fails', async () => {
    await assert.rejects(sql.query("SET shoal_disabled_optimizer_rules = 'decorrelate,pushdown'"), { errno: 1231 });
  });
});
