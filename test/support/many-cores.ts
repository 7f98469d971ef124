/** Is preloaded into a server, which then takes the machine to have `TEST_CORES` cores. */

import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

os.availableParallelism = () => Number(process.env['TEST_CORES']);
syncBuiltinESMExports();
