/** Tests GC on keys that stay in use, and on more history than one slice holds. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prefixRange, type Ts } from '../../../base/index.ts';
import { bytes, type Cluster, key, openCluster, text, write } from './cluster.ts';

async function countOf(cluster: Cluster, family: string): Promise<number> {
  return (await cluster.regions[0]!.read().scan(prefixRange(key(family)), 100_000, false)).length;
}

function collect(cluster: Cluster, safePoint: Ts): Promise<number> {
  return cluster.world.settle(cluster.storage.collectGarbage(safePoint));
}

/** Each update leaves an old version of the row, and a status record of the key that it only locks. */
async function updateByLockedKey(cluster: Cluster, times: number): Promise<void> {
  for (let i = 1; i <= times; i++) {
    const transaction = await cluster.begin();
    await transaction.lockKeys([key('index')], { forUpdateTs: await cluster.now(), waitTimeoutMs: 0 });
    transaction.put(key('row'), bytes(`${i}`));
    await transaction.commit();
  }
}

test('GC removes the old versions and status records of a key that has many newer ones', async () => {
  const cluster = await openCluster();
  await updateByLockedKey(cluster, 2000);
  const safePoint = await cluster.now();
  await updateByLockedKey(cluster, 1100);
  await collect(cluster, safePoint);
  assert.deepEqual([await countOf(cluster, 'h'), await countOf(cluster, 's')], [1100, 1100]);
  assert.equal(text(await cluster.storage.snapshot(safePoint).get(key('row'))), '2000');
});

test('GC leaves nothing of a deleted key whose records fill exactly one page', async () => {
  const cluster = await openCluster();
  await updateByLockedKey(cluster, 1024);
  await write(cluster, { row: undefined });
  for (let round = 0; round < 2; round++) await collect(cluster, await cluster.now());
  for (const family of 'dhs') assert.equal(await countOf(cluster, family), 0, family);
});

test('under steady writes, GC scans the retained history about eight times in a life time', async () => {
  const [ROUNDS_PER_LIFE, ROWS] = [80, 40];
  const cluster = await openCluster();
  const region = cluster.regions[0]!;
  region.asyncScans = true;
  const times: Ts[] = [];
  let scanningRounds = 0;
  for (let round = 0; round < 2 * ROUNDS_PER_LIFE; round++) {
    await write(cluster, Object.fromEntries(Array.from({ length: ROWS }, (_, row) => [`row${row}`, `${round}`])));
    times.push(await cluster.now());
    await cluster.world.run(1000);
    if (round < ROUNDS_PER_LIFE) continue;
    const { scans } = region;
    await collect(cluster, times[round - ROUNDS_PER_LIFE]!);
    if (region.scans > scans) scanningRounds++;
  }
  assert.ok(scanningRounds >= 6 && scanningRounds <= 10, `${scanningRounds} rounds scanned`);
  await collect(cluster, await cluster.now());
  region.asyncScans = false;
  assert.equal(await countOf(cluster, 'h'), 0);
});
