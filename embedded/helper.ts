/**
 * The entry point of the worker thread that holds the columnar replicas of an embedded database. In the package, `shoal
 * start` uses the same file for its workers.
 */

import { runQueryWorker } from '../sql/columnar/worker/index.ts';

runQueryWorker();
