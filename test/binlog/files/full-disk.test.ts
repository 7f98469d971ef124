/** Tests that purging frees space on a disk without a free byte, and that the log then continues as if nothing had happened. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeTs } from '../../../base/index.ts';
import { openClusterClock } from '../../../tikv-lite/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { type Commit, filesOf, openLog, SETTINGS, START_MS, writeHistory } from './histories.ts';

const OPTIONS = { reserveBytes: 1 << 20 };
const settings = { ...SETTINGS, maxFileBytes: 1 << 30, expireSeconds: 0 };
const commit = (second: number, bytes: number, rotates = false): Commit => ({
  ts: composeTs(START_MS + second * 1000, 1),
  settings,
  pieces: [0, bytes],
  rotates,
});
/** The disk fills up in the second file, so that the third exists only in memory. */
const BEFORE = [commit(1, 300_000, true), commit(2, 300_000)];
const HISTORY = [...BEFORE, commit(3, 2_000_000, true), commit(4, 2_000_000)];

async function fillDisk({ hasReserve = true } = {}) {
  const world = new SimulatedWorld(1);
  const machine = world.machine('node');
  const { disk } = machine;
  const clusterClock = { ...(await openClusterClock(machine.clock)), nowMs: () => START_MS + 10_000 };
  const files = await world.settle(openLog(machine, { ...OPTIONS, clusterClock }));
  await world.settle(writeHistory(files, BEFORE));
  await world.run(2500);
  if (!hasReserve) await world.settle(disk.remove('/binlog/reserve'));
  disk.capacityBytes = disk.usedBytes;
  await world.settle(writeHistory(files, HISTORY));
  const names = async (): Promise<readonly string[]> =>
    (await world.settle(disk.list('/binlog'))).filter((name) => /^binlog\.\d+$/.test(name));
  return { world, machine, disk, files, names };
}

async function lastFileWithSpace(): Promise<string | undefined> {
  const world = new SimulatedWorld(1);
  const machine = world.machine('node');
  const files = await world.settle(openLog(machine));
  await world.settle(writeHistory(files, HISTORY).then(() => files.close()));
  return (await world.settle(filesOf(machine.disk))).at(-1);
}

test('a purge frees old files without a free byte or a reserve', async () => {
  const { world, disk, files, names } = await fillDisk({ hasReserve: false });
  await world.settle(files.purge(2));
  assert.deepEqual(await names(), ['binlog.000002']);
  assert.ok(disk.capacityBytes - disk.usedBytes > 290_000);
});

test('a purge frees the file that was being written when the disk filled up', async () => {
  const { world, machine, disk, files, names } = await fillDisk();
  const beganMs = machine.clock.monotonicMs();
  await world.settle(files.purge(3));
  assert.ok(machine.clock.monotonicMs() - beganMs < 500);
  assert.deepEqual(await names(), ['binlog.000003']);
  assert.ok(disk.capacityBytes - disk.usedBytes > 600_000);
  disk.capacityBytes = Number.MAX_SAFE_INTEGER;
  await world.run(3000);
  assert.ok((await world.settle(disk.list('/binlog'))).includes('reserve'));
  await world.settle(files.close());
  assert.deepEqual(await world.settle(filesOf(disk)), [await lastFileWithSpace()]);
});

test('a power cut at any moment of that purge leaves a log that continues with the same bytes', async () => {
  const expected = await lastFileWithSpace();
  for (let [delayMs, isDone] = [0, false]; !isDone; delayMs += 4) {
    const { world, machine, files } = await fillDisk();
    void files.purge(3).then(() => (isDone = true));
    await world.run(delayMs);
    machine.crash();
    machine.disk.capacityBytes = Number.MAX_SAFE_INTEGER;
    const again = await world.settle(openLog(machine, { ...OPTIONS, reaches: async () => false }));
    await world.settle(writeHistory(again, HISTORY).then(() => again.close()));
    assert.equal((await world.settle(filesOf(machine.disk))).at(-1), expected, `after ${delayMs} ms`);
  }
});

test('files expire while the disk is full', async () => {
  const { world, files, names } = await fillDisk();
  files.applySettings({ ...settings, expireSeconds: 1 });
  await world.run(2000);
  assert.deepEqual(await names(), ['binlog.000002']);
});

test('a purge that is under way when its log closes leaves the files of the next log alone', async () => {
  const world = new SimulatedWorld(1);
  const machine = world.machine('node');
  const slots = () =>
    new Promise<Map<string, { keptFrom: string }>>((resolve) => machine.timers.after(5000, () => resolve(new Map())));
  const files = await world.settle(openLog(machine, { slots }));
  await world.settle(writeHistory(files, BEFORE));
  await world.run(2500);
  const purged = files.purge(2);
  await world.run(100);
  await world.settle(files.close());
  await world.settle(openLog(machine, { startTs: composeTs(START_MS + 9000, 0) }));
  await world.settle(purged);
  assert.ok((await world.settle(machine.disk.list('/binlog'))).includes('binlog.000001'));
});
