/**
 * Settings for query worker (helper) processes in tests. With `SHOAL_TEST_HELPER=all npm test -- sql`, every eligible
 * query runs in one and must give the same result.
 */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { realProcesses } from '../../../base/index.ts';
import type { HelperSettings } from '../../../sql/index.ts';

const HEAP_MEGABYTES = 512;

/** The program of `cli/`, under tests. */
export const helperSettings: HelperSettings = {
  processes: realProcesses,
  script: join(import.meta.dirname, '..', '..', '..', 'cli', 'helper.js'),
  heapMegabytes: HEAP_MEGABYTES,
  extra: { count: 3, heapMegabytes: HEAP_MEGABYTES },
  takesHeavyQueries: true,
  isForced: true,
  temporaryDirectory: join(tmpdir(), `shoal-helpers-${process.pid}`),
};

export const helpersOfTests = process.env['SHOAL_TEST_HELPER'] === 'all' ? helperSettings : undefined;
