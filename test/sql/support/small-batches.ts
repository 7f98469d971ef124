/**
 * A columnar worker entry point with blocks and batches of two rows, so that every loop constantly crosses their
 * boundaries.
 */

import { runQueryWorker } from '../../../sql/columnar/worker/index.ts';

runQueryWorker({ blockRows: 2, batchRows: 2, cacheBytes: 4096 });
