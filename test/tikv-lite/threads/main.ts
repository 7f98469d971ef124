/** `npm run test:threads -- [--seed N] [--minutes N]`: runs `model-run.ts` with consecutive seeds. */

import { parseArgs } from 'node:util';
import { RANDOM_RUN_OPTIONS, RandomRun } from '../../support/random-run.ts';
import { runModel } from './model-run.ts';

const COMMITS_PER_SEED = 20_000;

const { values: flags } = parseArgs({ options: RANDOM_RUN_OPTIONS });
let [passed, failed] = [0, 0];
for (const seed of new RandomRun({ ...flags, defaultSteps: 2 }).seeds()) {
  try {
    console.log(`seed ${seed}:`, JSON.stringify(await runModel(seed, ({ commits }) => commits >= COMMITS_PER_SEED)));
    passed++;
  } catch (error) {
    console.log(`seed ${seed}:`, error);
    failed++;
  }
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
