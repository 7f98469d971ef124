/**
 * `node dist/test/upgrade/record-migrations.js [FOLDER]`: writes the fixtures in `migrations/` with earlier versions, which
 * are built from the history unless FOLDER has each under the name of its commit. `README.md` describes the fixtures.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Connection } from 'mysql2/promise';
import { packDirectory } from '../support/packed-directory.ts';
import { startServer } from '../support/server-process.ts';
import { findVersion, withBuiltVersion } from './earlier-versions.ts';
import { eventually, query } from './followers.ts';
import { checksumsOf, connect, FIXTURES, runScripts } from './stored-contents.ts';

const [built] = process.argv.slice(2);
const directory = await mkdtemp(join(tmpdir(), 'shoal-fixture-'));
const checksums: Record<string, unknown> = {};

/** Runs the version on the data directory `name`, and kills it. */
function run(commit: string, name: string, use: (connection: Connection, url: string) => Promise<void>): Promise<void> {
  return withBuiltVersion(findVersion(commit), built && join(built, commit), async (checkout) => {
    const server = await startServer({ dataDirectory: join(directory, name), checkout });
    try {
      const connection = await connect(server);
      await use(connection, server.url);
      await connection.end();
    } finally {
      await server.kill();
    }
  });
}

function backUp(connection: Connection, what: string, name: string): Promise<unknown> {
  return connection.query(`BACKUP ${what} TO ?`, [`local://${join(directory, name)}`]);
}

await run('4a3c884', 'data-0.1.0', async (connection) => {
  await runScripts(connection, ['migrations/0.1.0.sql']);
  checksums['data-0.1.0'] = await checksumsOf(connection, 'early');
});

await run('2cc29ba0', 'unused', async (connection) => {
  await runScripts(connection, ['migrations/0.15.0.sql']);
  await backUp(connection, 'DATABASE *', 'backup-format-5');
  await backUp(connection, 'TABLE padded.plain', 'backup-format-3');
  checksums['backup-format-5'] = await checksumsOf(connection, 'padded');
});
await rm(join(directory, 'unused'), { recursive: true });

await run('9bf300b7f', 'data-0.19.0', (connection) => runScripts(connection, ['migrations/0.18.0.sql']));
await run('60b0ee131', 'data-0.19.0', async (connection, url) => {
  await backUp(connection, 'LOGS', 'backup-0.19.0');
  await backUp(connection, 'DATABASE *', 'backup-0.19.0');
  await runScripts(connection, ['migrations/0.19.0.sql']);
  await backUp(connection, 'DATABASE mixed', 'backup-format-7');
  const [changed] = await query(url, 'SELECT NOW(6) AS at');
  await eventually(async () => {
    const [status] = await query(url, 'SHOW BACKUP LOGS STATUS');
    assert.ok(new Date(status?.['Shipped_until']) > changed?.['at']);
  });
  await connection.query('STOP BACKUP LOGS');
  for (const database of ['mixed', 'large']) checksums[`${database}-0.19.0`] = await checksumsOf(connection, database);
});

await packDirectory(directory, join(FIXTURES, 'migrations'));
await writeFile(join(FIXTURES, 'migrations', 'checksums.json'), `${JSON.stringify(checksums, null, 2)}\n`);
await rm(directory, { recursive: true });
