/** Tests `shoal playground --nodes`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PlaygroundProcess } from '../../support/playground-process.ts';
import { query } from '../../upgrade/followers.ts';
import { openSites } from './node-sites.ts';

test('playground --nodes starts one cluster, whose data directory is refused by a playground without --nodes', async (context) => {
  const [{ directory }] = await openSites(context);
  const playground = await PlaygroundProcess.start(['--nodes', '2', '--labels', 'zone=a/b', '--data-dir', directory]);
  try {
    const url = `mysql://root@127.0.0.1:${playground.part('node-2').port}`;
    const rows = await query(
      url,
      "SELECT value v FROM information_schema.cluster_config WHERE `key` = 'server.labels'",
    );
    assert.deepEqual(rows.map((row) => row['v']).sort(), ['{"zone":"a"}', '{"zone":"b"}']);
  } finally {
    await playground.end('SIGTERM');
  }
  await assert.rejects(PlaygroundProcess.start(['--store', '3', '--data-dir', directory]), /did not start/);
});
