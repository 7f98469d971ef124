import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { SqlHarness } from '../../sql/support/sql-harness.ts';
import { AgedTables, ModelViolation, type RunSql } from './aged-tables.ts';
import { type ChangeKind, PLANNERS } from './table-changes.ts';

const SIZES = { rows: 100, tables: 4, partitions: 4 };

async function openSession(context: TestContext): Promise<RunSql> {
  const harness = await SqlHarness.open();
  context.after(() => harness.close());
  return async (sql) => (await harness.query(sql)).rows;
}

test('the model follows every kind of change', async (context) => {
  const run = await openSession(context);
  const [tables, random] = [new AgedTables(SIZES), new SeededRandom(1)];
  for (const kind of Object.keys(PLANNERS) as ChangeKind[]) {
    for (let count = 0; count < 6; count++) {
      await tables.change(run, random, count % 2 === 0 ? [kind] : undefined);
      assert.ok(await tables.verify(run));
    }
  }
});

test('the model follows upserts and cascades', async (context) => {
  const run = await openSession(context);
  const [tables, random] = [new AgedTables(SIZES), new SeededRandom(3)];
  for (let count = 0; count < 7; count++) await tables.change(run, random, ['relate']);
  const childrenBefore = tables.model?.get('past.child')?.rows.size ?? 0;
  await tables.change(run, random, ['cascade']);
  assert.ok(tables.model!.get('past.child')!.rows.size < childrenBefore);
  assert.ok(await tables.verify(run));
});

test('a statement without an answer may have run or not, but a lost row is found', async (context) => {
  const run = await openSession(context);
  const [tables, random] = [new AgedTables(SIZES), new SeededRandom(2)];
  for (const isRun of [true, false, true, false, true]) {
    const cutOff: RunSql = async (sql) => {
      if (isRun) await run(sql);
      throw new Error('connection lost');
    };
    await assert.rejects(tables.change(cutOff, random), /connection lost/);
    assert.ok(!tables.isDecided);
    assert.ok(await tables.verify(run));
  }
  await run('DELETE FROM past.t0 LIMIT 1');
  await assert.rejects(tables.verify(run), ModelViolation);
});
