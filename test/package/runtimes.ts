/** Runs the installed library under Bun and Deno. Their makers' packages for Linux x64 contain the binaries. */

import { equal } from 'node:assert/strict';
import { join } from 'node:path';
import { type Project, run, write } from './project.ts';

const PACKAGES = ['@oven/bun-linux-x64@1.5.0', '@deno/linux-x64-glibc@2.9.10'];
const COMMANDS = {
  bun: ['@oven/bun-linux-x64/bin/bun', '--no-install'],
  deno: ['@deno/linux-x64-glibc/deno', 'run', '--allow-all', '--cached-only'],
} as const;
const NO_TELEMETRY = { DO_NOT_TRACK: '1', BUN_ENABLE_CRASH_REPORTING: '0', DENO_NO_UPDATE_CHECK: '1' };

/** Uses the native storage engine and a columnar replica, which depend most on the runtime. */
const PROGRAM = `
import { Shoal } from 'shoal'
const first = await Shoal.create(process.argv[2])
await first.run("CREATE TABLE item (id INT PRIMARY KEY, name TEXT); INSERT INTO item VALUES (1, 'tea')")
await first.close()
const db = await Shoal.create(process.argv[2])
await db.run('ALTER TABLE item SET TIFLASH REPLICA 1')
const ready = 'SELECT 1 FROM information_schema.tiflash_replica WHERE available'
while ((await db.query(ready)).rows.length === 0) await db.query('DO SLEEP(0.1)')
await db.run("SET tidb_isolation_read_engines = 'tiflash'")
console.log((await db.query('SELECT MAX(name) AS name FROM item')).rows[0].name)
await db.close()
`;

export async function runsInBunAndDeno({ directory, environment }: Project): Promise<void> {
  const DENO_DIR = join(directory, 'deno-cache');
  const project = { directory, environment: { ...environment, ...NO_TELEMETRY, DENO_DIR } };
  await run(project, 'npm', 'install', '--save-dev', '--ignore-scripts', ...PACKAGES);
  await write(project, 'runtime.mjs', PROGRAM);
  for (const [name, [binary, ...flags]] of Object.entries(COMMANDS)) {
    const output = await run(project, join(directory, 'node_modules', binary), ...flags, 'runtime.mjs', `${name}-data`);
    equal(output, 'tea\n', name);
  }
}
