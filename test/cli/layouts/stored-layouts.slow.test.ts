/** Tests that a directory of each layout, as `record-layouts.ts` has stored it, opens and can be recovered. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { Run, type Site } from '../node/node-sites.ts';
import { assertIntact, IDS, openFixture, startSeparateRoles } from './stored-layouts.ts';

function recover(site: Site, ...flags: readonly string[]): Run {
  const place = ['--data-dir', site.directory, '--sql-port', `${site.sqlPort}`, '--status-port', `${site.statusPort}`];
  const run = new Run(['recover', ...place, ...flags]);
  site.runs.push(run);
  return run;
}

function binlogFolders({ directory }: Site): readonly string[] {
  return ['binlog', 'log/binlog'].filter((name) => existsSync(join(directory, name)));
}

test('a single server needs no recovery, and keeps its binlog outside log/ when it gets more stores', async (context) => {
  const site = await openFixture(context, 'single-server');
  await recover(site, '--yes').fails(/holds a single server/);
  await site.server().ready();
  await assertIntact(site);
  await site.end('SIGTERM');
  await site.server(['--stores', '2']).ready();
  await assertIntact(site);
  assert.deepEqual(binlogFolders(site), ['binlog']);
});

test('local nodes keep their binlog in log/, and continue after the loss of a folder', async (context) => {
  const site = await openFixture(context, 'cores');
  assert.match(await recover(site, '--yes').succeeds(), /nothing to recover/);
  await site.server().ready();
  await assertIntact(site);
  assert.deepEqual(binlogFolders(site), ['log/binlog']);
  await site.end('SIGTERM');

  const [folder, aside] = [join(site.directory, 'store-2'), join(site.directory, 'aside')];
  await rename(folder, aside);
  await site.server(['--cores', '1']).fails(/store-2, which held store \d+, is missing/);
  await recover(site).fails(/To remove permanently: store.*nothing was changed/s);
  await recover(site, '--yes').succeeds();
  // If the folder turns up again, it has the only copy of a row.
  await rename(aside, folder);
  await site.server(['--cores', '1']).fails(/an unsafe recovery has abandoned/);
  await rename(folder, aside);
  await site.server().ready();
  await site.column('INSERT INTO d.t VALUES (300)');
  assert.deepEqual(await site.column('SELECT id FROM d.t'), [IDS[0], 300]);
});

test('fewer cores do not erase a folder that a recovery before the latest one has abandoned', async (context) => {
  const site = await openFixture(context, 'cores');
  await site.server(['--cores', '3']).ready();
  await site.end('SIGTERM');
  for (const name of ['store-2', 'store-3']) {
    await rename(join(site.directory, name), join(site.directory, `aside-${name}`));
    await recover(site, '--yes').succeeds();
  }
  await rename(join(site.directory, 'aside-store-2'), join(site.directory, 'store-2'));
  await site.server(['--cores', '1']).fails(/store-2 holds a store that an unsafe recovery has abandoned/);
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
