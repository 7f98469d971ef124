import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  compileConjunction,
  type EvaluationContext,
  fieldTypes,
  mayTakeLong,
  TimeSlicer,
  timeSliced,
} from '../../../engine/index.ts';
import { call, column, constant, ints } from './harness.ts';

const numbers = (count: number) => ints(...Array.from({ length: count }, (_, i) => [i]));

/** Returns a minimal context whose clock the test advances. */
function world() {
  const state = { micros: 1_000_000, turns: 0, isKilled: false };
  const context = {
    currentMicros: () => state.micros,
    checkInterrupted: () => assert.ok(!state.isKilled, 'killed'),
    yieldIfDue: () => (++state.turns % 2 === 0 ? Promise.resolve() : undefined),
  } as EvaluationContext;
  return { state, context };
}

test('the batch size doubles while rows are fast to process, and drops as soon as they are slow', async () => {
  const { state, context } = world();
  const paced = timeSliced(numbers(100), context);
  const pieces: number[] = [];
  const rows: unknown[] = [];
  await paced.open();
  for (let batch = await paced.next(); batch !== null; batch = await paced.next()) {
    pieces.push(batch.length);
    rows.push(...batch.columns[0]!.values);
    if (rows.length > 90) state.micros += 15_000 * batch.length;
  }
  assert.deepEqual(pieces, [1, 2, 4, 8, 16, 32, 32, 1, 1, 1, 1, 1]);
  assert.deepEqual(rows, [...Array(100).keys()]);
});

test('a predicate evaluated in chunks selects the same rows, yields between chunks and can be killed', async () => {
  const { state, context } = world();
  const predicate = compileConjunction([call('>', column(0), constant(60))]);
  const source = numbers(100);
  await source.open();
  const batch = (await source.next())!;
  assert.deepEqual(await new TimeSlicer(context).select(predicate, batch), predicate.select(batch, context));
  assert.equal(state.turns, 8);
  state.isKilled = true;
  assert.throws(() => new TimeSlicer(context).select(predicate, batch), /killed/);
});

test('an expression with a nested REGEXP counts as potentially slow, unless its arguments are constant', () => {
  const parameter = { kind: 'parameter', index: 0, type: column(0).type } as const;
  assert.equal(mayTakeLong(call('+', call('regexp_like', column(0), parameter), constant(1))), true);
  assert.equal(mayTakeLong(call('+', call('regexp_like', parameter, parameter), column(0))), false);
  assert.equal(mayTakeLong(call('+', column(0), constant(1))), false);
});

test('an expression counts as potentially slow if it processes a generated long string or has thousands of calls', () => {
  const text = column(0, fieldTypes.longtext());
  assert.equal(mayTakeLong(call('md5', call('space', column(0)))), true);
  assert.equal(mayTakeLong(call('md5', text)), false);
  const equalities = (count: number) => Array.from({ length: count }, (_, i) => call('=', column(0), constant(i)));
  assert.equal(mayTakeLong(call('coalesce', ...equalities(2000))), true);
  assert.equal(mayTakeLong(call('coalesce', ...equalities(100))), false);
});
