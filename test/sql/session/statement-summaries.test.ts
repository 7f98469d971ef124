import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { DEFAULT_PARSER_MODE } from '../../../parser/sql-mode.ts';
import { MAX_STATEMENT_SUMMARIES } from '../../../sql/session/monitoring/limits.ts';
import { StatementSummaries } from '../../../sql/session/monitoring/statement-summaries.ts';

test('clearing the statement summaries also clears the overflow row for digests beyond the limit', () => {
  const summaries = new StatementSummaries(realEnv.clock);
  for (let i = 0; i <= MAX_STATEMENT_SUMMARIES; i++) {
    summaries.ofText(null, Buffer.from(`SELECT c${i}`), DEFAULT_PARSER_MODE).add(1, 0, 0, 0);
  }
  assert.equal(summaries.all().at(-1)?.text, null);
  summaries.clear();
  assert.deepEqual(summaries.all(), []);
});
