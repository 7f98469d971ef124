/**
 * `node dist/test/cli/layouts/record-layouts.js COMMIT CHECKOUT [NAME…]`: writes a data directory of each layout into the folder
 * `COMMIT`, with the version that is built in CHECKOUT. Each has the table of `fillTable`.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packDirectory } from '../../support/packed-directory.ts';
import { eventually } from '../../upgrade/followers.ts';
import { Site } from '../node/node-sites.ts';
import { FIXTURES, fillTable, RECORDED_PORT, spreadRegions, startSeparateRoles } from './stored-layouts.ts';

const [commit = '', checkout, ...names] = process.argv.slice(2);
if (checkout === undefined) throw new Error('usage: record-layouts.js COMMIT CHECKOUT');
const parent = await mkdtemp(join(tmpdir(), 'shoal-layouts-'));

function siteOf(name: string, port = RECORDED_PORT): Site {
  return new Site(join(parent, name), [port + 30, port, 0]);
}

async function save(name: string, site: Site): Promise<void> {
  await site.end('SIGTERM');
  await packDirectory(site.directory, join(FIXTURES, commit, name));
}

async function recordServer(name: string, flags: readonly string[]): Promise<void> {
  const site = siteOf(name);
  await site.server(flags, checkout).ready();
  await fillTable(site);
  if (flags.length > 0) await spreadRegions(site, checkout);
  await save(name, site);
}

/** Keeps the first of three machines, which has a replica of every region. */
async function recordSurvivor(name: string, flags: readonly string[]): Promise<void> {
  const site = siteOf(name);
  const others = [100, 101].map((offset) => siteOf(`${name}-${offset}`, RECORDED_PORT + offset));
  await site.server(['--addr', site.address, ...flags], checkout).ready();
  for (const other of others) await other.server(['--addr', other.address, '--join', site.address], checkout).ready();
  await fillTable(site);
  await eventually(async () => {
    const voters = 'SELECT DISTINCT COUNT(*) FROM information_schema.tikv_region_peers WHERE NOT is_learner';
    assert.deepEqual(await site.column(`${voters} GROUP BY region_id`), [3]);
    assert.equal((await site.column("SELECT 1 FROM information_schema.cluster_info WHERE type = 'binlog'")).length, 3);
  });
  if (flags.length > 0) await spreadRegions(site, checkout, site.address);
  await save(name, site);
  await Promise.all(others.map((other) => other.end()));
}

async function recordSeparateRoles(name: string): Promise<void> {
  const site = siteOf(name);
  const stop = await startSeparateRoles(site, checkout);
  await fillTable(site);
  await stop();
  await save(name, site);
}

const LAYOUTS: Readonly<Record<string, (name: string) => Promise<void>>> = {
  'separate-roles': recordSeparateRoles,
  'single-server': (name) => recordServer(name, []),
  cores: (name) => recordServer(name, ['--cores', '2']),
  'four-cores': (name) => recordServer(name, ['--cores', '4']),
  node: (name) => recordSurvivor(name, []),
  machine: (name) => recordSurvivor(name, ['--cores', '2']),
};
for (const name of names.length > 0 ? names : Object.keys(LAYOUTS)) await LAYOUTS[name]?.(name);
await rm(parent, { recursive: true });
