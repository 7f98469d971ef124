import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SchemaState } from '../../../engine/index.ts';
import { type JobPosition, type JobStep, nextStep } from '../../../sql/execution/ddl/job-steps.ts';

function stepAt(kind: JobPosition['kind'], state: SchemaState, more: Partial<JobPosition> = {}): JobStep {
  return nextStep({ kind, state, isFilled: false, isGivenUp: false, ...more });
}

test('ADD INDEX passes through delete-only, write-only, backfill and public in order', () => {
  assert.deepEqual(stepAt('index', 'none'), { kind: 'enter', state: 'delete-only' });
  assert.deepEqual(stepAt('index', 'delete-only'), { kind: 'enter', state: 'write-only' });
  assert.deepEqual(stepAt('index', 'write-only'), { kind: 'fill' });
  assert.deepEqual(stepAt('index', 'write-only', { isFilled: true }), { kind: 'publish' });
  assert.deepEqual(stepAt('index', 'public'), { kind: 'end' });
});

test('a copying ALTER TABLE backfills only after reaching the write-only state', () => {
  assert.deepEqual(stepAt('copy', 'none'), { kind: 'enter', state: 'write-only' });
  assert.deepEqual(stepAt('copy', 'write-only'), { kind: 'fill' });
  assert.deepEqual(stepAt('copy', 'write-only', { isFilled: true }), { kind: 'publish' });
});

test('a cancelled DDL job is rolled back, unless it has not started or is already public', () => {
  assert.deepEqual(stepAt('index', 'none', { isGivenUp: true }), { kind: 'end' });
  for (const state of ['delete-only', 'write-only'] as const) {
    assert.deepEqual(stepAt('index', state, { isGivenUp: true }), { kind: 'take-back' });
    assert.deepEqual(stepAt('index', state, { isGivenUp: true, isFilled: true }), { kind: 'take-back' });
  }
  assert.deepEqual(stepAt('copy', 'public', { isGivenUp: true }), { kind: 'end' });
});
