/** Tests `shoal ctl check` on real processes: a replica with different data is found and rebuilt. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { type Key, realEnv } from '../../base/index.ts';
import type { RegionResponse } from '../../pd/index.ts';
import { openLevelEngine } from '../../tikv-lite/index.ts';
import { startCluster } from '../support/cluster-process.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const LIMIT_MS = 240_000;

async function until(what: string, isDone: () => boolean): Promise<void> {
  for (const endMs = Date.now() + LIMIT_MS; !isDone(); await setTimeout(4000)) assert.ok(Date.now() < endMs, what);
}

async function addStrayKey(directory: string): Promise<void> {
  const engine = await openLevelEngine({ ...realEnv, directory: join(directory, 'kv') });
  await engine.write([{ kind: 'put', key: 'dstray' as Key, value: Buffer.from('value') }], { sync: true });
  await engine.close();
}

test('ctl check finds a replica with different data, and PD rebuilds it', async (context) => {
  const cluster = await startCluster({ stores: 3, gateways: 0 });
  context.after(() => cluster.stop());
  const ctl = (...words: readonly string[]) => {
    const pd = `${cluster.pd.host}:${cluster.pd.port}`;
    const { status, stdout, stderr } = spawnSync(process.execPath, [mainScript, 'ctl', '--pd', pd, '--json', ...words]);
    assert.equal(String(stderr), '');
    return { status, rows: JSON.parse(String(stdout)) as readonly (RegionResponse & Record<string, unknown>)[] };
  };
  const voters = () =>
    ctl('regions').rows[0]!.peers.filter(({ role, state }) => role === 'voter' && state === 'normal');
  await until('three replicas agree', () => voters().length === 3 && ctl('check').status === 0);
  const before = new Set(voters().map(({ peerId }) => peerId));

  const store = cluster.stores[2]!;
  await store.end('SIGTERM');
  await addStrayKey(join(cluster.directory, store.name));
  await store.start();
  await until('the difference is found', () => {
    const { status, rows } = ctl('check');
    assert.equal(status, 1);
    return rows[0]?.result === 'diverged';
  });

  const isRebuilt = (): boolean => {
    const peers = voters();
    return peers.length === 3 && peers.some(({ peerId }) => !before.has(peerId));
  };
  await until('the replica is rebuilt', () => isRebuilt() && ctl('check').status === 0);
});
