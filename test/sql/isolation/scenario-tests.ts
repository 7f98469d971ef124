/** Declares a test for each scenario and isolation level, against Shoal in this process. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { differences, loadScenarioFiles, runsOf } from './scenario-suite.ts';
import { Target } from './target.ts';

/** `npm test` runs the files whose names start with `core-`, and the medium class runs the others. */
export function testScenarios(part: 'core' | 'others'): void {
  let target: Target;
  before(async () => {
    target = await Target.start('shoal');
  });
  after(() => target.close());
  for (const [name, file] of loadScenarioFiles()) {
    if (name.startsWith('core-') !== (part === 'core')) continue;
    for (const run of runsOf(name, file)) {
      test(run.title, async () => assert.equal((await differences(target, run)).join('\n'), ''));
    }
  }
}
