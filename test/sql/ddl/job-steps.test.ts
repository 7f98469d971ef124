import assert from 'node:assert/strict';
import { test } from 'node:test';
import { statesBeforeBackfill } from '../../../sql/execution/ddl/job-steps.ts';

test('ADD INDEX passes through delete-only and write-only before its backfill', () => {
  assert.deepEqual(statesBeforeBackfill('index', 'none'), ['delete-only', 'write-only']);
  assert.deepEqual(statesBeforeBackfill('index', 'delete-only'), ['write-only']);
  assert.deepEqual(statesBeforeBackfill('index', 'write-only'), []);
  assert.deepEqual(statesBeforeBackfill('index', 'write-reorganization'), []);
  assert.throws(() => statesBeforeBackfill('index', 'public'), /no next step/);
});

test('a copying ALTER TABLE backfills only after reaching the write-only state', () => {
  assert.deepEqual(statesBeforeBackfill('copy', 'none'), ['write-only']);
  assert.deepEqual(statesBeforeBackfill('copy', 'write-only'), []);
});
