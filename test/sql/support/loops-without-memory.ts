/** The program beside a server, whose loops may hold nothing: operators take over, which can go on on disk. */

import { runHelper } from '../../../sql/columnar/worker/index.ts';

runHelper({ loopBytes: 0 });
