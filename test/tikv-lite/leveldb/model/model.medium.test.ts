import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EventCounts, runModel } from './model-run.ts';

test('the engine reads like the memory engine, across injected errors, crashes and reopenings', async () => {
  const counts: EventCounts = new Map();
  for (let seed = 1; seed <= 4; seed++) await runModel(seed, counts);
  for (const event of ['close', 'crash', 'power cut', 'injected batch', 'injected read'])
    assert.ok(counts.has(event), `the seeds include the event '${event}'`);
});
