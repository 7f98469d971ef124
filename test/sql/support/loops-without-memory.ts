/**
 * A columnar worker entry point whose compiled loops get no memory, so that queries fall back to operators that can
 * spill.
 */

import { runHelper } from '../../../sql/columnar/worker/index.ts';

runHelper({ loopBytes: 0 });
