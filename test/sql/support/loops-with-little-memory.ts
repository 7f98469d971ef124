/** A columnar worker entry point whose compiled loops spill when they hold some thousand rows. */

import { runHelper } from '../../../sql/columnar/worker/index.ts';

runHelper({ loopBytes: 250_000, blockRows: 2048 });
