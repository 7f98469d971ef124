/** Runs the model test of reads on other threads, and checks that it finds faults in the order of the steps. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Fault, runModel } from './model-run.ts';

test('readers see whole commits, and none comes to lie below their reads', async () => {
  const counts = await runModel(
    1,
    ({ kills, laps, scans, locks }) => kills > 1 && laps > 5 && scans > 200 && locks > 200,
  );
  assert.ok(counts.refusals > 0);
});

const FINDINGS: Readonly<Record<Fault, RegExp>> = {
  'max_ts is read before the announcement': /below an earlier read/,
  'the announcement ends before the write': /below an earlier read/,
  'a write is published entry by entry': /than the model/,
  'pins are ignored': /than the model|is missing|back in time|Error/,
};

for (const [fault, finding] of Object.entries(FINDINGS))
  test(`the model finds that ${fault}`, () =>
    assert.rejects(
      runModel(2, ({ commits }) => commits > 200_000, fault as Fault),
      finding,
    ));
