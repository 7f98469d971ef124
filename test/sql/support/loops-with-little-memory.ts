/** A columnar worker entry point whose compiled loops spill when they hold some thousand rows. */

import { runQueryWorker } from '../../../sql/columnar/worker/index.ts';

runQueryWorker({ loopBytes: 250_000, blockRows: 2048 });
