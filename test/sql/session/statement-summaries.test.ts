import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { DEFAULT_PARSER_MODE } from '../../../parser/sql-mode.ts';
import { MAX_STATEMENT_SUMMARIES } from '../../../sql/session/monitoring/limits.ts';
import { FinishedStatement } from '../../../sql/session/monitoring/statement-history.ts';
import { StatementSummaries } from '../../../sql/session/monitoring/statement-summaries.ts';

function execute(summaries: StatementSummaries, sql: string, endedMs: number): void {
  const summary = summaries.ofText(null, Buffer.from(sql), DEFAULT_PARSER_MODE);
  summary.addExecution(Object.assign(new FinishedStatement(summary, DEFAULT_PARSER_MODE), { endedMs, tookMs: 1 }));
}

test('new digests evict the least recently used ones, whose counts move to the overflow row', () => {
  const summaries = new StatementSummaries(realEnv.clock);
  const rounds = MAX_STATEMENT_SUMMARIES + 600;
  for (let i = 1; i <= rounds; i++) for (const sql of ['SELECT hot', `SELECT c${i}`]) execute(summaries, sql, i);
  const countOf = (column: string) => summaries.all().find(({ text }) => text === `SELECT \`${column}\``)?.count;
  assert.deepEqual(['hot', 'c1', `c${rounds}`].map(countOf), [rounds, undefined, 1]);
  assert.ok(summaries.all().length <= MAX_STATEMENT_SUMMARIES + 1);
  assert.equal(
    summaries.all().reduce((sum, { count }) => sum + count, 0),
    2 * rounds,
  );
  execute(summaries, 'SELECT c1', rounds);
  assert.equal(countOf('c1'), 1);
});

test('clearing the statement summaries also clears the overflow row', () => {
  const summaries = new StatementSummaries(realEnv.clock);
  for (let i = 0; i <= MAX_STATEMENT_SUMMARIES; i++) execute(summaries, `SELECT c${i}`, i);
  assert.equal(summaries.all().at(-1)?.text, null);
  summaries.clear();
  assert.deepEqual(summaries.all(), []);
});
