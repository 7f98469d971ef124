/** Kills all processes of a server after each durable step of raising and of lowering `--cores`. */

import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { startRole } from '../../support/role-process.ts';
import type { Site } from '../node/node-sites.ts';
import { openFixture, storesAfterStart } from './stored-layouts.ts';

/** `step` has the form of `KILL_AFTER` in `kill-at-file.cts`. */
async function crashAt(site: Site, step: string, ...count: readonly string[]): Promise<void> {
  const list = await mkdtemp(join(tmpdir(), 'shoal-kill-'));
  const flags = ['--data-dir', site.directory, '--sql-port', `${site.sqlPort}`, '--status-port', '0'];
  const starting = startRole('start', [...flags, ...count], {
    nodeArguments: ['--require', join(import.meta.dirname, 'kill-at-file.cjs')],
    environment: { KILL_AFTER: step, KILL_LIST: list },
  });
  await assert.rejects(
    starting.then((server) => server.end('SIGTERM')),
    /ended before it was ready/,
  );
  assert.notDeepEqual(await readdir(list), [], 'the server failed instead of being killed');
  await rm(list, { recursive: true });
}

for (const [step, stores] of [
  ['1:LOCAL_NODES', 1],
  ['1:pd/member', 1],
  ['1:pd/cluster', 1],
  ['2:LOCAL_NODES', 1],
  ['1:STORES', 1],
  ['1:store-2/JOIN', 1],
  ['1:store-2/STORE', 1],
  ['1:store-2/NODE', 1],
  ['3:LOCAL_NODES', 2],
] as const)
  test(`a single server that is killed while it gets a second store, after ${step}, starts again`, async (context) => {
    const site = await openFixture(context, 'single-server');
    await crashAt(site, step, '--stores', '2');
    assert.equal(await storesAfterStart(site), stores);
    assert.equal(await storesAfterStart(site, '--stores', '2'), 2);
  });

for (const [step, flags, stores] of [
  ['1:LOCAL_NODES', [], 1],
  // The first node has received the snapshot of the other's region.
  ['1:snapshot/[^/]+', ['--cores', '2'], 2],
  ['1:store-2/kv', ['--cores', '2'], 2],
  ['1:store-2/STORE', [], 1],
  ['1:STORES', [], 1],
] as const)
  test(`a server that is killed while it gives up its second core, after ${step}, starts again`, async (context) => {
    const site = await openFixture(context, 'cores');
    await crashAt(site, step, '--cores', '1');
    assert.equal(await storesAfterStart(site, ...flags), stores);
  });
