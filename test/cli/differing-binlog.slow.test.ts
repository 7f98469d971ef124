/** Tests on three real nodes that a planted difference between their binlogs is reported and repaired. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Health } from '../../pd/index.ts';
import { plantDifference } from '../binlog/planted-difference.ts';
import { startCluster } from '../support/cluster-process.ts';
import { untilReplicated } from '../support/cluster-view.ts';
import { requireBinlogCheckPasses, requireIdenticalBinlogs, runCtl } from '../support/identical-binlogs.ts';
import { eventually, query } from '../upgrade/followers.ts';

test('a node whose binlog differs says so in health and in a metric, and one command rebuilds it', async (t) => {
  const cluster = await startCluster({ nodes: 3 });
  t.after(() => cluster.stop('SIGKILL'));
  await untilReplicated(cluster, 3);
  const node = cluster.nodes[2]!;
  for (const sql of ['CREATE DATABASE d', 'CREATE TABLE d.t (s TEXT)', "INSERT INTO d.t VALUES ('planted')"])
    await query(node.url, sql);
  await eventually(() => requireBinlogCheckPasses(cluster));
  await requireIdenticalBinlogs(cluster, node.url);
  await node.end('SIGTERM');
  const position = await plantDifference(join(node.directory, 'binlog', 'binlog.000001'));
  await node.start();

  const differing = async (): Promise<readonly unknown[]> => {
    const { problems } = (await runCtl<Health>(cluster, 'health')).output;
    return problems.filter(({ condition }) => condition === 'binlog-differs').map(({ address }) => address);
  };
  await eventually(async () => assert.deepEqual(await differing(), [node.address]));
  const metrics = await fetch(`http://${node.host}:${node.statusPort}/metrics`);
  assert.match(await metrics.text(), /^shoal_binlog_differs 1$/m);
  const { status, output } = await runCtl(cluster, 'binlog', 'check');
  assert.equal(status, 1);
  for (const copy of output)
    assert.deepEqual(
      [copy.state, copy.firstDifference],
      [copy.node === node.address ? 'outvoted' : 'majority', `binlog.000001:${position}`],
    );
  // Its gateway serves the files of another node.
  await query(node.url, 'SHOW MASTER STATUS');

  assert.equal((await runCtl(cluster, 'binlog', 'rebuild')).status, 0);
  await query(node.url, "INSERT INTO d.t VALUES ('later')");
  await requireIdenticalBinlogs(cluster, node.url);
  await eventually(async () => assert.deepEqual(await differing(), []));
});
