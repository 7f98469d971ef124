/** Tests the node directories and the backups that `record-nodes.ts` has stored with earlier versions. */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { unpackDirectory } from '../support/packed-directory.ts';
import { startServer } from '../support/server-process.ts';
import { eventually } from './followers.ts';
import {
  AFTER_BACKUP,
  BEFORE_BACKUP,
  connect,
  contentsAfter,
  FIXTURES,
  fixtureNodes,
  rowsOf,
  show,
  untilVectorsIndexed,
} from './stored-contents.ts';

const versions = readdirSync(join(FIXTURES, 'nodes')).filter((name) => !name.endsWith('.sql'));
assert.ok(versions.length > 0);
const expected = await contentsAfter([...BEFORE_BACKUP, ...AFTER_BACKUP]);

async function checkContents(server: { url: string }, contents: unknown) {
  const connection = await connect(server);
  assert.deepEqual(await show(connection), contents);
  await connection.query('USE shop');
  await connection.query('ADMIN CHECK TABLE members, many, texts');
  await assert.rejects(
    connection.query("INSERT INTO members (id, day, email) VALUES (500, 0, 'MEMBER7@example.com')"),
    { errno: 1062 },
  );
  await untilVectorsIndexed(server);
  const nearest =
    "SELECT id FROM documents FORCE INDEX (nearest) ORDER BY VEC_L2_DISTANCE(embedding, '[-5,0,0]') LIMIT 3";
  assert.match(String(await rowsOf(connection, `EXPLAIN FORMAT=TREE ${nearest}`)), /nearest/);
  assert.deepEqual(await rowsOf(connection, nearest), [['700'], ['1'], ['3']]);
  await connection.end();
}

for (const version of versions) {
  test(`the current version reads, changes and keeps the data of three nodes of ${version}`, async (t) => {
    const directory = await unpackDirectory(join(FIXTURES, 'nodes', version));
    const nodes = await fixtureNodes(directory);
    const killAll = () => Promise.all(nodes.map((node) => node.end('SIGKILL')));
    t.after(() => killAll().then(() => rm(directory, { recursive: true, maxRetries: 5 })));
    await Promise.all(nodes.map((node) => node.start()));
    for (const node of nodes) await checkContents(node, expected);
    const connection = await connect(nodes[1]!);
    await connection.query('USE shop');
    await connection.query('UPDATE many SET v = 9 WHERE id % 100 = 0');
    await connection.query("INSERT INTO documents (id, embedding) VALUES (1000, '[1000,0,0]')");
    await connection.query('ALTER TABLE members TRUNCATE PARTITION early');
    await eventually(async () => {
      const events = [];
      for (const [file] of await rowsOf(connection, 'SHOW BINARY LOGS'))
        events.push(await rowsOf(connection, `SHOW BINLOG EVENTS IN '${file}'`));
      assert.match(String(events), /CREATE DATABASE.*Oslo.*TRUNCATE PARTITION/s);
    });
    const changed = await show(connection);
    connection.destroy();
    await killAll();
    await Promise.all(nodes.map((node) => node.start()));
    await checkContents(nodes[2]!, changed);
  });

  test(`the current version restores a backup of ${version} to the end of its binlog`, async (t) => {
    const directory = await unpackDirectory(join(FIXTURES, 'nodes', version, 'backup'));
    const server = await startServer();
    t.after(() => server.stop().then(() => rm(directory, { recursive: true })));
    const connection = await connect(server);
    await connection.query("RESTORE DATABASE * FROM ? RESTORED_TS = 'end'", [`local://${directory}`]);
    await connection.end();
    await checkContents(server, expected);
  });
}
