/** `node dist/test/tikv-lite/client/commit-paths/rewrite.js` regenerates the golden files. Review the diff afterwards. */

import { writeFileSync } from 'node:fs';
import { DEPLOYMENTS } from './deployments.ts';
import { goldenPath, recordScripts } from './record.ts';

for (const name of DEPLOYMENTS) writeFileSync(goldenPath(name), await recordScripts(name));
