/** Tests that each excuse for a prepared statement accepts the answer that it predicts, and no falsified one. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Answer } from '../answers.ts';
import type { Binding } from './drivers.ts';
import { type Execution, explainExecution, PARAMETER_EXCUSES } from './parameter-excuses.ts';

function answer(value: string, ...warnings: string[]): Answer {
  return { columns: ['v: decimal'], types: ['DECIMAL'], rows: [[value]], warnings };
}

function binding(text: string, literals: Partial<Binding> = {}): Binding {
  return { wire: text, shown: text, text, ...literals };
}

interface Example extends Execution {
  /** MySQL's answers to the explicit forms. */
  readonly explicit: Readonly<Record<string, Answer>>;
}

const EXAMPLES: Readonly<Record<string, Example>> = {
  'parameter-in-message': {
    sql: 'SELECT y = ?',
    bindings: [binding('x')],
    operand: 'decimal',
    ours: answer('0', "Warning 1292 Truncated incorrect DOUBLE value: 'x'"),
    theirs: answer('0', "Warning 1292 Truncated incorrect INTEGER value: 'x'"),
    explicit: {},
  },
  'typed-parameter': {
    sql: 'SELECT price * ?',
    bindings: [binding('2', { literal: '2' })],
    operand: 'decimal',
    ours: answer('39.98'),
    theirs: answer(`39.98${'0'.repeat(28)}`),
    explicit: { 'SELECT price * 2': answer('39.98') },
  },
  'string-beside-typed-parameter': {
    sql: 'SELECT n + IF(id > 2, ?, ?)',
    bindings: [binding('10', { literal: '10.' }), binding(' 9')],
    operand: 'integer',
    ours: answer('17'),
    theirs: answer(`17.${'0'.repeat(30)}`),
    explicit: {
      'SELECT n + IF(id > 2, 10., ?)': answer(`17.${'0'.repeat(30)}`),
      'SELECT n + IF(id > 2, 10.,  9)': answer('17'),
    },
  },
  'unsuitable-parameter': {
    sql: 'SELECT at < ?',
    bindings: [binding('10')],
    operand: undefined,
    ours: answer('1'),
    theirs: answer('0'),
    explicit: { "SELECT at < '10'": answer('1') },
  },
};

function falsified(real: Answer): readonly Answer[] {
  return [
    { ...real, rows: [['424242']] },
    { ...real, rows: [[null]] },
    { ...real, rows: [] },
    { ...real, rows: [...real.rows, ...real.rows] },
    { ...real, columns: ['v: text'] },
    { ...real, warnings: ["Warning 1292 Truncated incorrect DOUBLE value: '424242'"] },
    { ...real, rows: [], error: '1366 Incorrect integer value' },
  ];
}

function explain({ explicit, ...execution }: Example): Promise<string | undefined> {
  return explainExecution(execution, async (sql) => explicit[sql] ?? assert.fail(`unexpected statement: ${sql}`));
}

describe('the excuses for prepared statements', () => {
  for (const kind of PARAMETER_EXCUSES) {
    it(`${kind} accepts only the answer that it predicts`, async () => {
      const example = EXAMPLES[kind] ?? assert.fail('it has no example');
      assert.equal(await explain(example), kind);
      for (const ours of falsified(example.ours)) assert.equal(await explain({ ...example, ours }), undefined);
    });
  }

  it('a string that was computed as a DOUBLE is not excused', async () => {
    const example = { sql: 'SELECT 0.3 - ?', bindings: [binding('0.1')], operand: 'decimal' as const, explicit: {} };
    assert.equal(await explain({ ...example, ours: answer('0.19999999999999998'), theirs: answer('0.2') }), undefined);
  });
});
