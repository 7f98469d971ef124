/** `npm run test:engine -- [--seed N] [--minutes N] [--count N]`: runs `model-run.ts` with consecutive seeds. */

import { parseArgs } from 'node:util';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../../../support/random-run.ts';
import { type EventCounts, runModel } from './model-run.ts';

const { values: flags } = parseArgs({ options: { ...RANDOM_RUN_OPTIONS, count: { type: 'string' } } });
const run = new RandomRun({ ...flags, steps: flags.count, defaultSteps: 20 });
const counts: EventCounts = new Map();
let [passed, failed] = [0, 0];
console.log(`the first seed is ${run.seed}`);
for (const seed of run.seeds()) {
  // An assertion in the engine's background work ends the process.
  const report = (): void => console.log(repeatLine('test:engine', { seed, count: 1 }));
  process.once('uncaughtExceptionMonitor', report);
  try {
    await runModel(seed, counts);
    passed++;
  } catch (error) {
    failed++;
    console.log(error);
    report();
  }
  process.off('uncaughtExceptionMonitor', report);
}
console.log(
  Array.from(counts, ([event, count]) => `${event}: ${count}`)
    .sort()
    .join(', '),
);
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? process.exitCode : 1);
