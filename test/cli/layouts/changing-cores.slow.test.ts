/** Tests raising and lowering `--cores` with real processes: failed starts and refusals. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import type { StoreResponse } from '../../../pd/index.ts';
import { eventually } from '../../upgrade/followers.ts';
import { Run, type Site } from '../node/node-sites.ts';
import { assertIntact, openFixture, spreadRegions, storesAfterStart } from './stored-layouts.ts';

async function contentsOf({ directory }: Site): Promise<Readonly<Record<string, string>>> {
  const contents: Record<string, string> = {};
  for (const name of await readdir(directory, { recursive: true })) {
    const path = join(directory, name);
    contents[name] = (await stat(path)).isFile() ? await readFile(path, 'base64') : 'folder';
  }
  return contents;
}

test('a start with --stores that cannot get a port or a file changes nothing', async (context) => {
  const site = await openFixture(context, 'single-server');
  const before = await contentsOf(site);
  for (const offset of [0, 10, 21, 71]) {
    const port = site.sqlPort + offset;
    const holder = createServer().listen(port, '127.0.0.1');
    await once(holder, 'listening');
    await site
      .server(['--stores', '2'])
      .fails(new RegExp(`port ${port} on 127.0.0.1 is already in use; .*--sql-port`))
      .finally(() => holder.close());
  }
  const missing = join(site.directory, 'missing', 'file');
  for (const flag of ['--init', '--socket', '--secure-file-priv'])
    await site.server(['--stores', '2', flag, missing]).fails(/missing.file/);
  assert.deepEqual(await contentsOf(site), before);
  assert.equal(await storesAfterStart(site, '--cores', '1'), 1);
});

test('the next start removes the nodes of a start that failed later', async (context) => {
  const site = await openFixture(context, 'single-server');
  await rm(site.directory, { recursive: true });
  const script = `${site.directory}.sql`;
  await writeFile(script, 'CREATE DATABASE d; this fails');
  context.after(() => rm(script));
  await site.server(['--stores', '2', '--init', script]).fails(/line 1 failed/);
  await site.server().ready();
  assert.deepEqual(await site.column("SHOW DATABASES LIKE 'd'"), ['d']);
  assert.ok(!(await readdir(site.directory)).includes('store-2'));
});

test('the number of cores is lowered and raised again, unless PD needs more stores', async (context) => {
  const site = await openFixture(context, 'cores');
  const setMaxReplicas = async (count: number): Promise<void> => {
    await site.server().ready();
    const pd = `127.0.0.1:${site.sqlPort + 10}`;
    await new Run(['ctl', '--pd', pd, 'config', 'set', 'max-replicas', `${count}`]).succeeds();
    await site.end('SIGTERM');
  };
  assert.equal(await storesAfterStart(site, '--cores', '3'), 3);
  await setMaxReplicas(2);
  await site.server(['--cores', '1']).fails(/keeps its 3 local nodes, because .*max-replicas is 2/);
  await setMaxReplicas(1);
  assert.equal(await storesAfterStart(site), 3);
  assert.equal(await storesAfterStart(site, '--cores', '1'), 1);
  assert.deepEqual(
    (await readdir(site.directory)).filter((name) => /^store-|^STORES$/.test(name)),
    [],
  );
  await site.server(['--cores', '2']).ready();
  await spreadRegions(site);
  await assertIntact(site);
});

test('the number of cores is lowered once the folder of a store that was removed by hand is gone', async (context) => {
  const site = await openFixture(context, 'cores');
  const ctl = (...words: readonly string[]): Promise<string> =>
    new Run(['ctl', '--json', '--pd', `127.0.0.1:${site.sqlPort + 10}`, ...words]).succeeds();
  await site.server().ready();
  const { storeId } = JSON.parse(await readFile(join(site.directory, 'store-2', 'STORE'), 'utf8')) as StoreResponse;
  await ctl('store', 'remove', `${storeId}`);
  await eventually(async () => assert.match(await ctl('stores'), /tombstone/));
  await site.end('SIGTERM');
  await site.server(['--cores', '1']).fails(/store-2 holds a store .*`shoal ctl` has removed: move it away/);
  await rm(join(site.directory, 'store-2'), { recursive: true });
  assert.equal(await storesAfterStart(site, '--cores', '1'), 1);
});
