/**
 * `node dist/test/upgrade/record-nodes.js COMMIT CHECKOUT`: writes the fixture `nodes/COMMIT` with the version that is
 * built in CHECKOUT. It has the directories of three nodes, which are killed while a transaction holds locks, and their
 * backup with its binlog.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { untilReplicated } from '../support/cluster-view.ts';
import { packDirectory } from '../support/packed-directory.ts';
import { eventually, query } from './followers.ts';
import {
  AFTER_BACKUP,
  BEFORE_BACKUP,
  connect,
  FIXTURES,
  fixtureNodes,
  rowsOf,
  runScripts,
  untilVectorsIndexed,
} from './stored-contents.ts';

const [commit, checkout] = process.argv.slice(2);
if (commit === undefined || checkout === undefined) throw new Error('usage: record-nodes.js COMMIT CHECKOUT');
const directory = await mkdtemp(join(tmpdir(), 'shoal-fixture-'));
const nodes = await fixtureNodes(directory, checkout);
const first = nodes[0]!;
try {
  for (const node of nodes) await node.start();
  await untilReplicated({ nodes, drivers: nodes }, nodes.length);
  const connection = await connect(first);
  await runScripts(connection, BEFORE_BACKUP);
  for (const what of ['LOGS', 'DATABASE *'])
    await connection.query(`BACKUP ${what} TO ?`, [`local://${join(directory, 'backup')}`]);
  for (const node of nodes) await untilVectorsIndexed(node);
  // A clean stop saves the columnar replicas and the vector indexes.
  for (const node of nodes.slice(1)) {
    await node.end('SIGTERM');
    await node.start();
  }
  await runScripts(connection, AFTER_BACKUP);
  const [changed] = await query(first.url, 'SELECT NOW(6) AS at');
  await eventually(async () => {
    const [status] = await query(first.url, 'SHOW BACKUP LOGS STATUS');
    assert.ok(new Date(status?.['Shipped_until']) > changed?.['at']);
  });
  for (const sql of ['STOP BACKUP LOGS', 'BEGIN', 'UPDATE many SET v = -1', 'DELETE FROM members'])
    await rowsOf(connection, sql);
} finally {
  await Promise.all(nodes.map((node) => node.end('SIGKILL')));
}
await packDirectory(directory, join(FIXTURES, 'nodes', commit));
await rm(directory, { recursive: true });
