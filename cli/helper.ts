/** The entry point of a helper process, which runs expensive queries or holds columnar replicas for a server. */

import { runQueryWorker } from '../sql/columnar/worker/index.ts';

runQueryWorker();
