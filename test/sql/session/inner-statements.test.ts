/** Tests statements nested in a running statement, as in the body of a trigger or function. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { bigintType, SqlError, type TypedValue } from '../../../engine/index.ts';
import { parse } from '../../../parser/index.ts';
import { StoredProgramHost } from '../../../sql/session/commands/programs/body-host.ts';
import type { SessionPrograms } from '../../../sql/session/commands/programs/session-programs.ts';
import { CapturingWriter } from '../../../sql/session/state/capture.ts';
import type { StatementRun } from '../../../sql/session/state/statement-run.ts';
import type { ExecutablePlan } from '../../../sql/statement/statement-context.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { startStoreServer } from '../support/store-server.ts';

type Run = (sql: string, ...parameters: number[]) => ReturnType<StoredProgramHost['query']>;
type Body = (run: Run, inner: StoredProgramHost) => Promise<void>;

function integer(value: number): TypedValue {
  return { value, type: bigintType() };
}

/** Every write of the table `watched` runs `body` before it does anything else, every query once it reads. */
function withBody(harness: SqlHarness, body: Body): void {
  const { session } = harness.session;
  const { planner } = session;
  const watching = (plan: ExecutablePlan): ExecutablePlan => ({
    ...plan,
    columns: plan.columns,
    isWrite: plan.isWrite,
    needs: plan.needs,
    cacheable: false,
    literalUses: [],
    execute: (context) => {
      const runBody = (): ValueOrPromise<void> =>
        (session.programs as SessionPrograms).runNested(() => {
          const inner = new StoredProgramHost(session, {
            outer: context as StatementRun,
            writer: new CapturingWriter(),
          });
          const run: Run = (sql, ...parameters) => {
            const source = Buffer.from(sql);
            const statement = { statement: parse(source, {}), source, parameterCount: parameters.length };
            return inner.query(statement, parameters.map(integer), 1);
          };
          return body(run, inner);
        });
      if (plan.isWrite) return chain(runBody(), () => plan.execute(context));
      return chain(plan.execute(context), (outcome) => chain(runBody(), () => outcome));
    },
  });
  const original = planner.plan.bind(planner);
  planner.plan = function* (statement, source, request) {
    const made = yield* original(statement, source, request);
    return Buffer.from(source).includes('watched') ? watching(made) : made;
  };
}

async function opened(harness: SqlHarness): Promise<SqlHarness> {
  for (const sql of [
    'CREATE DATABASE d',
    'USE d',
    'CREATE TABLE watched (id INT PRIMARY KEY)',
    'CREATE TABLE log (id INT PRIMARY KEY, n INT)',
  ])
    await harness.query(sql);
  return harness;
}

test('nested statements see earlier writes, and commit or roll back with the outer statement', async () => {
  const harness = await opened(await SqlHarness.open());
  const counts: unknown[] = [];
  withBody(harness, async (run) => {
    await run('INSERT INTO log VALUES (?, 1)', counts.length + 1);
    const { rows } = await run('SELECT COUNT(*) FROM log');
    counts.push(rows[0]?.[0]);
  });
  await harness.query('INSERT INTO watched VALUES (1)');
  await harness.query('INSERT INTO watched VALUES (2)');
  assert.deepEqual(counts, [1, 2]);
  assert.deepEqual((await harness.query('SELECT * FROM log')).rows, [
    ['1', '1'],
    ['2', '1'],
  ]);
  await assert.rejects(harness.query('INSERT INTO watched VALUES (3), (1)'), { errno: 1062 });
  assert.deepEqual((await harness.query('SELECT COUNT(*) FROM log')).rows, [['2']]);
  await harness.close();
});

test('a failed nested statement rolls back only its own changes', async () => {
  const harness = await opened(await SqlHarness.open());
  withBody(harness, async (run) => {
    await run('INSERT INTO log VALUES (1, 1)');
    await assert.rejects(run('INSERT INTO log VALUES (2, 2), (1, 2)'), { errno: 1062 });
    await run('UPDATE log SET n = n + 10');
  });
  await harness.query('BEGIN');
  await harness.query('INSERT INTO watched VALUES (1)');
  await harness.query('COMMIT');
  assert.deepEqual((await harness.query('SELECT * FROM log')).rows, [['1', '11']]);
  await harness.close();
});

test('nested statements have their own diagnostics area', async () => {
  const harness = await opened(await SqlHarness.open());
  const said: unknown[] = [];
  withBody(harness, async (run, inner) => {
    await run("SELECT CAST('x' AS SIGNED)");
    said.push(inner.diagnostics.warnings[0]?.errno);
    await run('SET @seen = @@warning_count');
    said.push(inner.diagnostics.warningCount);
  });
  await harness.query('INSERT INTO watched VALUES (1)');
  assert.deepEqual(said, [1292, 0]);
  assert.deepEqual((await harness.query('SHOW WARNINGS')).rows, []);
  assert.deepEqual((await harness.query('SELECT @seen')).rows, [['1']]);
  await harness.close();
});

test('nested statements read the snapshot of the outer query', async () => {
  const server = await startStoreServer();
  const harness = await opened(SqlHarness.over(server.sql));
  const other = SqlHarness.over(server.sql, 2);
  const seen: unknown[] = [];
  withBody(harness, async (run) => {
    await other.query('INSERT INTO d.log VALUES (7, 7)');
    seen.push((await run('SELECT COUNT(*) FROM log')).rows[0]?.[0]);
    await run('INSERT INTO log VALUES (8, 8)');
    seen.push((await run('SELECT COUNT(*) FROM log')).rows[0]?.[0]);
  });
  await harness.query('SELECT * FROM watched');
  assert.deepEqual(seen, [0, 1]);
  assert.deepEqual((await harness.query('SELECT COUNT(*) FROM log')).rows, [['2']]);
  await server.close();
});

test('a nested statement is not executed again after it pauses in SLEEP(), and may not commit', async () => {
  const harness = await opened(await SqlHarness.open());
  withBody(harness, async (run) => {
    await run('SET @n = IFNULL(@n, 0) + 1');
    await run('SELECT SLEEP(0.001), @n := @n + 10');
    await assert.rejects(run('COMMIT'), { errno: 1422 });
    await assert.rejects(run('CREATE TABLE other (a INT)'), { errno: 1422 });
  });
  await harness.query('INSERT INTO watched VALUES (1)');
  assert.deepEqual((await harness.query('SELECT @n')).rows, [['11']]);
  await harness.close();
});

test('statements nested beyond the depth limit fail with error 1436', async () => {
  const harness = await opened(await SqlHarness.open());
  let depth = 0;
  withBody(harness, async (run) => {
    depth++;
    await run('SELECT COUNT(*) FROM watched');
  });
  await assert.rejects(
    harness.query('SELECT * FROM watched'),
    (error) => error instanceof SqlError && error.errno === 1436,
  );
  assert.equal(depth, 128);
  assert.deepEqual((await harness.query('SELECT 1')).rows, [['1']]);
  await harness.close();
});
