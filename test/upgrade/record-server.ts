/**
 * `node dist/test/upgrade/record-server.js COMMIT [CHECKOUT]`: writes the fixture `COMMIT` with a version from
 * `earlier-versions.ts`, which is built from the history unless CHECKOUT has it. The fixture is the directory of a single
 * server that is killed while a transaction holds locks.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packDirectory } from '../support/packed-directory.ts';
import { startServer } from '../support/server-process.ts';
import { findVersion, withBuiltVersion } from './earlier-versions.ts';
import { connect, FIXTURES, runScripts } from './stored-contents.ts';

const [commit, built] = process.argv.slice(2);
if (commit === undefined) throw new Error('usage: record-server.js COMMIT [CHECKOUT]');
await withBuiltVersion(findVersion(commit), built, async (checkout) => {
  const dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-fixture-'));
  const server = await startServer({ dataDirectory, checkout });
  try {
    const connection = await connect(server);
    connection.on('error', () => connection.destroy());
    await runScripts(connection, ['contents.sql']);
    for (const sql of ['BEGIN', 'UPDATE many SET v = -1', 'DELETE FROM orders']) await connection.query(sql);
  } finally {
    await server.kill();
  }
  await packDirectory(dataDirectory, join(FIXTURES, commit));
  await rm(dataDirectory, { recursive: true });
});
