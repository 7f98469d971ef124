/** Tests that the AST cache of prepared statements is bounded, and that eviction is invisible to clients. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseMeasured } from '../../../parser/index.ts';
import { CachedPreparedStatement, PreparedAstCache } from '../../../sql/plan-cache/prepared-statement-memory.ts';
import { SqlHarness } from '../support/sql-harness.ts';

test('trees that were not used go first, and are made again', () => {
  const text = Buffer.from('SELECT ? + 1');
  const { memoryBytes, statement } = parseMeasured(text, {});
  const trees = new PreparedAstCache(3 * memoryBytes);
  const parsed: string[] = [];
  const keep = (name: string): CachedPreparedStatement => {
    const parse = () => {
      parsed.push(name);
      return parseMeasured(text, {});
    };
    const kept = new CachedPreparedStatement(text, parse, trees);
    kept.keep(undefined);
    return kept;
  };
  const [used, unused] = [keep('used'), keep('unused')];
  keep('third');
  assert.deepEqual(used.statement, statement);
  keep('fourth');
  parsed.length = 0;
  assert.deepEqual([used.statement, unused.statement], [statement, statement]);
  assert.deepEqual(parsed, ['unused']);
});

test('parser_max_mem_size refuses what would take more, also to prepare', async () => {
  const sql = await SqlHarness.open();
  const long = `SELECT 7 IN (${Array.from({ length: 60_000 }, (_, i) => i)})`;
  assert.deepEqual((await sql.query(long)).rows, [['1']]);
  await sql.query('SET parser_max_mem_size = 10000000');
  const refusal = {
    errno: 3170,
    message: "Memory capacity of 10000000 bytes for 'parser_max_mem_size' exceeded. Parser bailed out for this query.",
  };
  await assert.rejects(sql.query(long), refusal);
  await assert.rejects(sql.query(`PREPARE s FROM '${long}'`), refusal);
  await sql.close();
});
