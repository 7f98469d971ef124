/** Every excuse accepts only its own difference and is documented, and none is asked about stored data or a refused write. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { type Answer, isSameValue } from './answers.ts';
import { PARAMETER_EXCUSES } from './application/parameter-excuses.ts';
import { EXCUSES } from './excuses.ts';
import { type Explain, judge } from './verdict.ts';

type Sides = readonly [sql: string, ours: Partial<Answer>, theirs: Partial<Answer>];

const BASE: Answer = { columns: [], types: ['INT', 'DOUBLE'], rows: [['1', '0.30000000000000004']], warnings: [] };
const TRUNCATED = "Warning 1292 Truncated incorrect DOUBLE value: 'x'";
const overflow = (text: string): Partial<Answer> => ({ error: `1690 BIGINT value is out of range in '${text}'` });
const updated = (warnings: number): string => `1 Rows matched: 1  Changed: 1  Warnings: ${warnings}`;

/** Returns the kind of the excuse, 'failed' or 'agreed'. */
async function outcomeOf([sql, ours, theirs]: Sides, explain?: Explain): Promise<string> {
  const verdict = await judge({
    sql,
    ours: { ...BASE, ...ours },
    theirs: { ...BASE, ...theirs },
    isOrdered: true,
    explain,
  });
  return verdict === undefined ? 'agreed' : (verdict.excuse ?? 'failed');
}

const EXAMPLES: Readonly<Record<string, Sides>> = {
  'advice-warnings': [
    'SELECT MAX(j) FROM t',
    {},
    { warnings: ["Warning 1235 This version of MySQL doesn't yet support 'sorting of non-scalar JSON values'"] },
  ],
  'expression-in-message': ['SELECT n + 1 FROM t', overflow('(n + 1)'), overflow('(`d`.`t`.`n` + 1)')],
  'value-in-message': [
    "SELECT 'x' + 0",
    { warnings: [TRUNCATED] },
    { warnings: [TRUNCATED.replace('DOUBLE', 'DECIMAL')] },
  ],
  'repeated-warnings': [
    "UPDATE t SET f = 'x' + 0",
    { outcome: updated(1), warnings: [TRUNCATED] },
    { outcome: updated(2), warnings: [TRUNCATED], repeatedWarnings: 1 },
  ],
  'alter-row-count': [
    'ALTER TABLE t MODIFY n BIGINT',
    { outcome: '0 Records: 0  Duplicates: 0  Warnings: 0' },
    { outcome: '1 Records: 1  Duplicates: 0  Warnings: 0' },
  ],
};

const WRITES = ['INSERT INTO t VALUES (1, 0)', 'UPDATE t SET f = 0', 'DELETE FROM t', 'ALTER TABLE t DROP n'];
const REFUSED = { error: "1292 Incorrect time value: '99' for column 't' at row 1" };
const INEXCUSABLE: Readonly<Record<string, readonly [ours: Partial<Answer>, theirs: Partial<Answer>]>> = {
  'another value': [{ rows: [['2', '0.30000000000000004']] }, {}],
  'another last digit': [{ rows: [['1', '0.3']] }, {}],
  'a lost row': [{ rows: [] }, {}],
  'a write that only MySQL refuses': [{}, REFUSED],
  'a write that only Shoal refuses': [REFUSED, {}],
  'rows that a failed write has changed': [{ ...overflow('a'), rows: [] }, overflow('b')],
  'an internal error': [{ error: '1105 internal error' }, REFUSED],
  'a wrong number of warnings': [
    { outcome: updated(2), warnings: [TRUNCATED] },
    { outcome: updated(1), warnings: [TRUNCATED] },
  ],
};

describe('the verdict of the differential fuzzer', () => {
  for (const { kind } of EXCUSES) {
    it(`accepts ${kind}`, async () => {
      assert.equal(await outcomeOf(EXAMPLES[kind] ?? assert.fail('it has no example')), kind);
    });
  }

  for (const [name, [ours, theirs]] of Object.entries(INEXCUSABLE)) {
    it(`asks no excuse about ${name}`, async () => {
      for (const sql of WRITES)
        assert.equal(await outcomeOf([sql, ours, theirs], () => assert.fail('an excuse was asked')), 'failed', sql);
    });
  }

  it('fails if a warning is missing, or is about another value', async () => {
    const theirs = { warnings: [TRUNCATED] };
    for (const warnings of [[], [TRUNCATED.replace("'x'", "'y'")], [TRUNCATED.replace('Warning', 'Note')]])
      assert.equal(await outcomeOf(['SELECT 1', { warnings }, theirs]), 'failed');
  });

  it('does not count an excuse that would accept a falsified answer too', async () => {
    const sides: Sides = ['SELECT ?', { rows: [['2', '0']] }, {}];
    assert.equal(await outcomeOf(sides, async () => 'anything'), 'failed');
    const predict: Explain = async (ours) =>
      JSON.stringify(ours) === JSON.stringify({ ...BASE, ...sides[1] }) ? 'predicted' : undefined;
    assert.equal(await outcomeOf(sides, predict), 'predicted');
  });

  it('does not take the beginning of a date for the date', () => {
    assert.equal(isSameValue('2020', '2020-01-02'), false);
    assert.equal(isSameValue('0.30000000000000004-1', '0.3-1'), true);
  });

  it('has exactly the excuses that differences.md lists', () => {
    const page = readFileSync(join(import.meta.dirname, '..', '..', '..', 'test/fuzz/differences.md'), 'utf8');
    const [excused = ''] = page.split('## Not generated');
    const listed = [...excused.matchAll(/^\| `([a-z\d-]+)` \|/gm)].map(([, kind]) => kind);
    assert.deepEqual(listed.toSorted(), [...EXCUSES.map(({ kind }) => kind), ...PARAMETER_EXCUSES].toSorted());
  });
});
