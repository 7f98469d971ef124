/** Declares a test for each scenario and isolation level, against Shoal in this process. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { appliesTo, differences, loadScenarioFiles, runsOf } from './scenario-suite.ts';
import { Target } from './target.ts';

/** Tests the files whose names `selects` accepts. */
export function testScenarios(selects: (name: string) => boolean, system: 'shoal' | 'tikv' = 'shoal'): void {
  let target: Target;
  before(async () => {
    target = await (system === 'tikv' ? Target.tikvOnlyInProcess() : Target.start(system));
  });
  after(() => target.close());
  for (const [name, file] of loadScenarioFiles()) {
    if (!selects(name)) continue;
    for (const run of runsOf(name, file).filter((each) => appliesTo({ system }, each))) {
      test(run.title, async () => assert.equal((await differences(target, run)).join('\n'), ''));
    }
  }
}
