/**
 * A columnar worker entry point whose compiled loops get no memory, so that queries fall back to operators that can
 * spill.
 */

import { runQueryWorker } from '../../../sql/columnar/worker/index.ts';

runQueryWorker({ loopBytes: 0 });
