/** A columnar worker entry point whose queries use three threads wherever they can, on blocks of a few rows. */

import { runQueryWorker } from '../../../sql/columnar/worker/index.ts';

runQueryWorker({ blockRows: 3, eagerThreads: 3 });
