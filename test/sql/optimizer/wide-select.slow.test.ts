import assert from 'node:assert/strict';
import { it } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

const ITEMS = 16_000;
/** Comparing each item with all earlier ones exceeds this ratio at that length. */
const MAX_RATIO = 6;

it('many same-named select items or aggregates are resolved about as fast as other select items', async (context) => {
  const sql = await SqlHarness.open();
  context.after(() => sql.close());
  const cpuOf = async (item: (i: number) => string): Promise<number> => {
    const text = `SELECT ${Array.from({ length: ITEMS }, (_, i) => item(i)).join()} FROM (SELECT 1 AS a) t`;
    const start = process.cpuUsage();
    await sql.session.prepare(Buffer.from(text));
    return process.cpuUsage(start).user;
  };
  const limit = MAX_RATIO * (await cpuOf((i) => `a = ${i} AS c${i}`));
  assert.ok((await cpuOf((i) => `a = ${i} AS c`)) < limit, 'equally named items are too slow');
  assert.ok((await cpuOf((i) => `SUM(a = ${i}) AS c${i}`)) < limit, 'aggregates are too slow');
});
