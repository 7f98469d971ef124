/** Tests that a directory of each layout, as `record-layouts.ts` has stored it, opens and can be recovered. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { digestOf } from '../../upgrade/directory-digest.ts';
import { Run, type Site } from '../node/node-sites.ts';
import { assertIntact, assertSingleServer, IDS, openFixture, startSeparateRoles } from './stored-layouts.ts';

function recover(site: Site, ...flags: readonly string[]): Run {
  const place = ['--data-dir', site.directory, '--sql-port', `${site.sqlPort}`, '--status-port', `${site.statusPort}`];
  const run = new Run(['recover', ...place, ...flags]);
  site.runs.push(run);
  return run;
}

function binlogFolders({ directory }: Site): readonly string[] {
  return ['binlog', 'log/binlog'].filter((name) => existsSync(join(directory, name)));
}

test('a single server needs no recovery', async (context) => {
  const site = await openFixture(context, 'single-server');
  await recover(site, '--yes').fails(/holds a single server/);
  await site.server().ready();
  await assertIntact(site);
});

test('a single server that was killed while it became local nodes stays one', async (context) => {
  const site = await openFixture(context, 'single-server');
  await writeFile(join(site.directory, 'LOCAL_NODES'), '{"format":1,"stores":1,"sharesPort":true,"isInCluster":false}');
  await writeFile(join(site.directory, 'pd', 'member'), '');
  await site.server().ready();
  await assertIntact(site);
  await assertSingleServer(site);
});

test('local nodes become a single server, unless a port is taken', async (context) => {
  const site = await openFixture(context, 'cores');
  assert.match(await recover(site, '--yes').succeeds(), /nothing to recover/);
  const holder = createServer().listen(site.sqlPort + 21, '127.0.0.1');
  await once(holder, 'listening');
  await site
    .server()
    .fails(/already in use/)
    .finally(() => holder.close());
  await site.server().ready();
  await assertIntact(site);
  await assertSingleServer(site);
});

test('the separate roles of `--stores 2 --gateways 2` in 0.15.0 become a single server', async (context) => {
  const site = await openFixture(context, 'stores-0.15.0', '.');
  const before = await digestOf(site.directory);
  await site.server(['--hold-upgrade']).fails(/cannot be rolled back/);
  assert.deepEqual(await digestOf(site.directory), before);
  await site.server().ready();
  await site.column('INSERT INTO d.t VALUES (3)');
  assert.deepEqual(await site.column('SELECT id FROM d.t'), [1, 2, 3, 200]);
  assert.deepEqual(await site.column('SELECT @@global.gtid_executed'), ['46ae0bae-74b7-4748-afe6-19ba643e1c78:1-4']);
  await assertSingleServer(site);
});

test('local nodes are migrated only after the recovery from a lost folder, which is never erased', async (context) => {
  const site = await openFixture(context, 'cores');
  const [folder, aside] = [join(site.directory, 'store-2'), join(site.directory, 'aside')];
  await rename(folder, aside);
  await site.server().fails(/store-2, which held store \d+, is missing/);
  await recover(site).fails(/To remove permanently: store.*nothing was changed/s);
  await recover(site, '--yes').succeeds();
  // If the folder turns up again, it has the only copy of a row.
  await rename(aside, folder);
  await site.server().fails(/an unsafe recovery has abandoned/);
  await rename(folder, aside);
  await site.server().ready();
  await site.column('INSERT INTO d.t VALUES (300)');
  assert.deepEqual(await site.column('SELECT id FROM d.t'), [IDS[0], 300]);
  assert.deepEqual(await site.column('SHOW BINARY LOGS'), ['binlog.010001']);
  await assertSingleServer(site);
});

test('the migration does not erase a folder that a recovery before the latest one has abandoned', async (context) => {
  const site = await openFixture(context, 'four-cores', '60b0ee131');
  for (const name of ['store-2', 'store-3']) {
    await rename(join(site.directory, name), join(site.directory, `aside-${name}`));
    await recover(site, '--yes').succeeds();
  }
  await rename(join(site.directory, 'aside-store-2'), join(site.directory, 'store-2'));
  await site.server().fails(/store-2 holds a store that an unsafe recovery has abandoned/);
  assert.ok(existsSync(join(site.directory, 'store-2', 'kv')));
});

for (const [name, binlog] of [
  ['node', 'binlog'],
  ['machine', 'log/binlog'],
] as const)
  test(`the last ${name} of a cluster is recovered with all its data`, async (context) => {
    const site = await openFixture(context, name);
    await recover(site, '--addr', site.address, '--yes').succeeds();
    await site.node().ready();
    await site.column('INSERT INTO d.t VALUES (300)');
    assert.deepEqual(await site.column('SELECT id FROM d.t'), [...IDS, 300]);
    assert.deepEqual(await site.column('SHOW BINARY LOGS'), ['binlog.000001', 'binlog.010001']);
    assert.deepEqual(binlogFolders(site), [binlog]);
  });

test('the directories of separate roles open, and are left to `shoal ctl recover`', async (context) => {
  const site = await openFixture(context, 'separate-roles');
  await new Run(['recover', '--data-dir', join(site.directory, 'store')]).fails(/use `shoal ctl recover`/);
  await startSeparateRoles(site);
  await assertIntact(site);
});
