import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PlanChecker } from './plan-checker.ts';

it('GROUP BY EXTRACT is estimated to have as many groups as the date part has values', async (context) => {
  const row = "n, DATE '2020-01-01' + INTERVAL n DAY";
  const sql = await PlanChecker.open([
    { name: 't', columns: 'id INT, day DATE', keys: 'PRIMARY KEY (id)', row, rowCount: 400 },
  ]);
  context.after(() => sql.close());
  for (const [unit, groups] of Object.entries({ MONTH: 12, QUARTER: 4 })) {
    const [plan] = await sql.rows(`EXPLAIN FORMAT=TREE SELECT EXTRACT(${unit} FROM day), COUNT(*) FROM t GROUP BY 1`);
    assert.equal(Number(/rows=(\d+)/.exec(plan ?? '')?.[1]), groups, plan);
  }
});
