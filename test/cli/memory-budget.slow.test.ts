import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { startServer } from '../support/server-process.ts';

const BUDGET_BYTES = 512 * 2 ** 20;

test('a server with its child processes stays within a budget of 512 MiB on a larger machine', async (t) => {
  const server = await startServer({
    extraArguments: ['--memory-budget-mb', '512'],
  });
  t.after(() => server.stop());
  const [worker, observer] = await Promise.all(
    [0, 1].map(() => createConnection({ uri: server.url, rowsAsArray: true })),
  );
  assert.ok(worker !== undefined && observer !== undefined);
  const firstValue = async (sql: string): Promise<unknown> => ((await worker.query(sql))[0] as unknown[][])[0]?.[0];

  let peak = new Map<string, number>();
  const total = (parts: ReadonlyMap<string, number>): number => [...parts.values()].reduce((a, b) => a + b, 0);
  /** An idle helper may have ended by the time of the peak. */
  const everUsed = new Set<string>();
  let isDone = false;
  const observed = (async () => {
    while (!isDone) {
      const [rows] = await observer.query(
        'SELECT event_name, current_number_of_bytes_used FROM performance_schema.memory_summary_global_by_event_name',
      );
      const parts = new Map(rows as unknown as [string, number][]);
      if (total(parts) > total(peak)) peak = parts;
      for (const [name, bytes] of parts) if (bytes > 0) everUsed.add(name);
      await observer.query('DO SLEEP(0.2)');
    }
  })();

  try {
    await worker.query('CREATE DATABASE d');
    await worker.query('USE d');
    await worker.query('CREATE TABLE t (id INT PRIMARY KEY, k INT, v VARCHAR(1000))');
    await worker.query('ALTER TABLE t SET TIFLASH REPLICA 1');
    assert.equal(await firstValue('SELECT BENCHMARK(1000, SHA1(RAND()))'), 0);
    for (let from = 0; from < 150_000; from += 1000) {
      await worker.query(
        `INSERT INTO t WITH RECURSIVE n (i) AS (SELECT ${from} UNION ALL SELECT i + 1 FROM n WHERE i < ${from + 999})
         SELECT i, i % 1000, CONCAT(HEX(RANDOM_BYTES(150)), REPEAT('x', 600)) FROM n`,
      );
    }
    for (const key of ['LEFT(v, 40)', "SUBSTRING(TRIM(TRAILING 'x' FROM v), 5, 30)"])
      assert.equal(await firstValue(`SELECT COUNT(*) FROM (SELECT ${key} AS p FROM t GROUP BY p) AS g`), 150_000);
    assert.equal(await firstValue('SELECT BENCHMARK(1, 1) + LENGTH(v) FROM t ORDER BY v LIMIT 100000, 1'), 900);
    await worker.query('ALTER TABLE t ADD KEY (k)');
    await worker.query('UPDATE t SET k = k + 1 WHERE id < 30000');
  } finally {
    isDone = true;
    await observed;
    await Promise.all([worker.end(), observer.end()]);
  }
  const summary = [...peak].map(([name, bytes]) => `${name}: ${bytes >> 20} MiB`).join(', ');
  t.diagnostic(summary);
  assert.ok(total(peak) < BUDGET_BYTES, summary);
  if (process.platform === 'linux')
    for (const part of ['helpers', 'columnar']) assert.ok(everUsed.has(`memory/shoal/${part}`), part);
});
