/** The recorded data directories: how they were written, and what they hold. */

import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { RegionResponse, StoreResponse } from '../../../pd/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { unpackDirectory } from '../../support/packed-directory.ts';
import { eventually, query } from '../../upgrade/followers.ts';
import { Run, Site } from '../node/node-sites.ts';

export const FIXTURES = join(import.meta.dirname, '../../../../test/cli/layouts');
/** The MySQL port with which the directories were written. */
export const RECORDED_PORT = 23_800;
export const IDS = [1, 200];

/** Creates `d.t`, whose rows are in two regions. It takes three GTIDs. */
export async function fillTable(site: Site): Promise<void> {
  await site.column('CREATE DATABASE d');
  await site.column('CREATE TABLE d.t (id INT PRIMARY KEY)');
  await site.column(`INSERT INTO d.t VALUES (${IDS.join('), (')})`);
  await site.column('SPLIT TABLE d.t BY (100)');
}

/** Moves the last region to the second local node and the others to the first, so that each has the only copy of a row. */
export async function spreadRegions(
  site: Site,
  checkout?: string,
  pd = `127.0.0.1:${site.sqlPort + 10}`,
): Promise<void> {
  const ctl = (...words: readonly string[]): Promise<string> =>
    new Run(['ctl', '--json', '--pd', pd, ...words], checkout).succeeds();
  await ctl('scheduler', 'pause', 'balance-region');
  const stores = JSON.parse(await ctl('stores')) as readonly StoreResponse[];
  const isLocal = ({ address }: StoreResponse): boolean => Number(address.split(':')[1]) < site.sqlPort + 100;
  const [first, second] = stores
    .filter((store) => store.state !== 'tombstone' && isLocal(store))
    .map(({ storeId }) => storeId);
  await eventually(async () => {
    for (const { regionId, endKey, peers } of JSON.parse(await ctl('regions')) as readonly RegionResponse[]) {
      const [from, to] = endKey === '' ? [first, second] : [second, first];
      if (!peers.some(({ storeId }) => storeId === from)) continue;
      await ctl('operator', 'add', 'transfer-peer', `${regionId}`, `${from}`, `${to}`);
      assert.fail(`region ${regionId} has not moved yet`);
    }
  });
}

/** Runs each role on a folder of the site's directory. Returns a function that stops them. */
export async function startSeparateRoles(site: Site, checkout?: string): Promise<() => Promise<void>> {
  const addressAt = (offset: number): string => `127.0.0.1:${site.sqlPort + offset}`;
  const pd = ['--pd', addressAt(10)];
  const commands = {
    pd: ['--addr', addressAt(10)],
    store: ['--addr', addressAt(20), ...pd],
    binlog: ['--addr', addressAt(40), ...pd],
    sql: ['--sql-port', `${site.sqlPort}`, ...pd],
  };
  const runs: Run[] = [];
  for (const [name, flags] of Object.entries(commands)) {
    const run = site.role(name, [...flags, '--data-dir', join(site.directory, name)], checkout);
    runs.unshift(run);
    await run.ready();
  }
  return async () => {
    for (const run of runs) await run.end('SIGTERM');
  };
}

/** Only the first ports of a process are consecutive, so its tests run one after the other on the same ones. */
let ports: Promise<number[]> | undefined;

/** Unpacks a directory, by default of 0.18.0. It is removed after the test, and its logs are printed. */
export async function openFixture(context: TestContext, name: string, release = '9bf300b7f'): Promise<Site> {
  ports ??= freePorts(100);
  const [port = 0] = await ports;
  const site = new Site(await unpackDirectory(join(FIXTURES, release, name)), [port + 30, port, 0]);
  context.after(async () => {
    for (const run of site.runs.toReversed()) await run.end('SIGTERM');
    for (const { output } of site.runs) process.stderr.write(output);
    await rm(site.directory, { recursive: true, force: true });
  });
  return site;
}

/** Checks the rows, and that the binlog continues its recorded history. */
export async function assertIntact(site: Site): Promise<void> {
  assert.deepEqual(await site.column('SELECT id FROM d.t'), IDS);
  await site.column('UPDATE d.t SET id = id + 1');
  await site.column('UPDATE d.t SET id = id - 1');
  const [gtids] = await site.column('SELECT @@GLOBAL.gtid_executed');
  const commits = Number(/^[\w-]+:1-(\d+)$/.exec(String(gtids))?.[1]);
  const events = await query(site.url, "SHOW BINLOG EVENTS IN 'binlog.000001'");
  assert.ok(commits >= 5, String(gtids));
  assert.match(JSON.stringify(events), /CREATE DATABASE/);
}

/** Stops the server, and checks that nothing of local nodes is left. */
export async function assertSingleServer(site: Site): Promise<void> {
  assert.equal(await site.end('SIGTERM'), 0);
  const names = await readdir(site.directory, { recursive: true });
  const ofNodes = /^(NODE|LOCAL_NODES|STORES|store-\d+.(kv|raft|STORE)|pd.(member|journal.*)|log.binlog)$/;
  assert.deepEqual(
    names.filter((name) => ofNodes.test(name)),
    [],
  );
}
