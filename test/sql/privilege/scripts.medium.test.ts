/** Runs the multi-account privilege scripts. The expected results are MySQL's; see `against.ts`. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startSqlServer } from '../session/sql-server.ts';
import { parseScript, playScript, printScript } from './script-file.ts';

const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'privilege', 'scripts');

for (const name of readdirSync(folder)) {
  test(`the privilege script ${name} has the same results as in MySQL`, async () => {
    const server = await startSqlServer();
    const text = readFileSync(join(folder, name), 'utf8');
    const played = await playScript(parseScript(text), { host: '127.0.0.1', port: server.port });
    await server.close();
    assert.equal(printScript(played), text);
  });
}
