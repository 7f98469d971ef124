/**
 * `node dist/test/sql/plans/rewrite.js`: regenerates the expected plans in the plan scripts. Review the diff
 * afterwards.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runPlanScript } from './plan-script.ts';

const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'plans');
for (const name of readdirSync(folder).filter((file) => file.endsWith('.plans'))) {
  const path = join(folder, name);
  writeFileSync(path, await runPlanScript(readFileSync(path, 'utf8')));
}
