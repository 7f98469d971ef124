import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Target } from '../target.ts';
import { generate } from './generate.ts';
import { describeTrial, runTrial, shrink } from './trial.ts';

const SEEDS = 50;

let target: Target;

before(async () => {
  target = await Target.start('shoal');
});

after(() => target.close());

test(`random interleavings of transactions (seeds 1 to ${SEEDS}) have outcomes that InnoDB allows`, async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const trial = await runTrial(target, generate(seed));
    if (trial.verdict.kind === 'fault') assert.fail(describeTrial(seed, await shrink(target, trial)));
  }
});
