/** Tests replacing, removing and recovering real nodes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../upgrade/followers.ts';
import { openSites, type Site, startThree, untilReplicated } from './node-sites.ts';

function instances(site: Site, type: string): Promise<readonly unknown[]> {
  return site.column(`SELECT instance FROM information_schema.cluster_info WHERE type = '${type}' ORDER BY 1`);
}

test('a wiped node rejoins at its old address, and a fourth node takes over the roles of a removed one', async (context) => {
  const [a, b, c, d, gateway] = await openSites(context);
  await startThree([a, b, c]);
  await a.wipe();
  await a.node().fails(/a running cluster .* expects one of its nodes/);
  await a.node('--join', [a, b, c].map(({ address }) => address).join()).ready();
  await untilReplicated([a, b, c]);

  await a.ctl('node', 'remove', b.address).fails(/Add a store first/);
  await d.node('--join', b.address).ready();
  await gateway.role('sql', ['--pd', d.address, '--sql-port', `${gateway.sqlPort}`]).ready();
  assert.deepEqual(await instances(gateway, 'pd'), [a.address, b.address, c.address].sort());
  await d.ctl('node', 'remove', b.address).succeeds();
  await b.runs[0]?.fails(/removed from the cluster/);
  await untilReplicated([a, c, d]);
  assert.deepEqual(await instances(gateway, 'binlog'), [a.address, c.address, d.address].sort());
  assert.ok(!(await a.ctl('safe-points').succeeds()).includes(b.address));
  await b.node().fails(/permanently removed/);
  await gateway.end('SIGTERM');

  assert.deepEqual(await Promise.all([a, c, d].map((site) => site.end('SIGTERM'))), [0, 0, 0]);
  await Promise.all([a.node().ready(), d.node('--join', b.address).ready()]);
  assert.deepEqual(await d.column('SELECT id FROM d.t'), [1]);
});

test('after quorum loss, the surviving node is recovered by running its roles separately, and then restarts normally', async (context) => {
  const [a, b, c, pd] = await openSites(context);
  await startThree([a, b, c]);
  const uuid = await c.column('SELECT @@server_uuid');
  await Promise.all([a.wipe(), b.wipe(), c.end()]);
  await Promise.all([
    c.role('store', ['--addr', c.address, '--pd', pd.address]).ready(),
    pd.role('pd', ['--data-dir', `${c.directory}/pd`, '--addr', pd.address, '--recover-from', c.address]).ready(),
  ]);
  const lost = await eventually(async () => {
    const { stores } = (await (await pd.get('/status')).json()) as { stores: { storeId: number; state: string }[] };
    const silent = stores.filter(({ state }) => state === 'disconnected');
    assert.equal(silent.length, 2);
    return silent.map(({ storeId }) => String(storeId));
  });
  await pd.ctl('recover', '--yes', ...lost).succeeds();
  await c.end('SIGTERM');
  await pd.end('SIGTERM');
  await c.node().ready();
  assert.notDeepEqual(await c.column('SELECT @@server_uuid'), uuid);
  await c.ctl('node', 'remove', a.address).succeeds();
  await b.node('--join', c.address).ready();
  await b.column('INSERT INTO d.t VALUES (2)');
  assert.deepEqual(await c.column('SELECT id FROM d.t'), [1, 2]);
});
