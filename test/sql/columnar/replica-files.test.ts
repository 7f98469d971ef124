/** Tests the files of a columnar replica under power loss, damage and a full disk, and when they are deleted. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Disk, MemoryDisk, SeededRandom } from '../../../base/index.ts';
import { type Datum, fieldTypes } from '../../../engine/index.ts';
import { SegmentDamaged } from '../../../sql/columnar/storage/segments/segment-file.ts';
import { SimulatedDisk } from '../../simulation/env/index.ts';
import { FedReplica, type Model, sortedRows } from './fed-replicas.ts';
import { rowsOf, tableOf, ts } from './storage/small-tables.ts';

const table = tableOf([fieldTypes.int(), fieldTypes.varchar(20)]);
const SMALL = { blockRows: 8, cacheBytes: 0, saveMs: 0 };
/** Longer than old versions are kept. */
const MINUTES_MS = 120_000;

const modelOf = (length: number): Model => new Map(Array.from({ length }, (_, i) => [i, [i, `text ${i % 5}`]]));

async function loaded(disk: Disk): Promise<FedReplica> {
  const fed = new FedReplica(disk, table, SMALL);
  assert.equal(await fed.load(modelOf(30)), undefined);
  await fed.replicas.untilIdle();
  return fed;
}

/** A disk whose power can be cut after some more of its operations. */
function diskWithSwitch(random: SeededRandom): { disk: SimulatedDisk; cutAfter(operations: number): Promise<void> } {
  let left = Number.POSITIVE_INFINITY;
  let cut = (): void => undefined;
  const queue = {
    schedule: (_: number, run: () => void) => {
      setImmediate(() => {
        if (left-- > 0) run();
        else cut();
      });
      return { cancel: () => undefined };
    },
  };
  const disk = new SimulatedDisk({ queue, random });
  return {
    disk,
    cutAfter: (operations) => {
      left = operations;
      return new Promise((resolve) => {
        cut = resolve;
      });
    },
  };
}

test('a power cut during a write, a merge or a deletion leaves a consistent columnar replica and no stray files', async () => {
  const random = new SeededRandom(5);
  const { disk, cutAfter } = diskWithSwitch(random);
  let fed = await loaded(disk);
  const states = new Map([[ts(fed.nowMs), [fed.nowMs, new Map(fed.model)] as const]]);
  let savedTs = ts(fed.nowMs);
  for (let life = 0; life < 40; life++) {
    const power = cutAfter(random.below(60));
    const work = async (own: FedReplica): Promise<void> => {
      for (;;) {
        const row: Datum[] = [own.nowMs, `text ${random.below(500)}`];
        await own.commit([[random.below(30), row], [random.below(30), row], [random.below(30)]], MINUTES_MS / 4);
        states.set(ts(own.nowMs), [own.nowMs, new Map(own.model)]);
        await own.replicas.untilIdle();
        savedTs = ts(own.nowMs);
        await new Promise(setImmediate);
      }
    };
    await Promise.race([power, work(fed)]);
    disk.crash();
    await new Promise(setImmediate);
    void cutAfter(Number.POSITIVE_INFINITY);
    fed = new FedReplica(disk, table, SMALL);
    const resumedTs = await fed.resume();
    assert.ok(resumedTs !== undefined && resumedTs >= savedTs, `life ${life}: the last complete save is there`);
    const [nowMs, model] = states.get(resumedTs)!;
    Object.assign(fed, { nowMs, model: new Map(model) });
    fed.check();
  }
  const { blocks } = fed.view()!;
  assert.ok(blocks.length < 12, 'the small blocks of restarts are merged');
  assert.ok(
    (await fed.paths()).length <= blocks.length + 4,
    'few files but the segments, dictionary and manifest remain',
  );
});

const DAMAGE: Readonly<Record<string, (disk: MemoryDisk, path: string, bytes: Uint8Array) => Promise<void>>> = {
  'a flipped bit': (disk, path, bytes) => disk.replaceFile(path, bytes.with(9, bytes[9]! ^ 1)),
  'a truncated file': (disk, path, bytes) => disk.replaceFile(path, bytes.subarray(0, 10)),
  'a missing file': (disk, path) => disk.remove(path),
  'another segment': async (disk, path) => disk.replaceFile(path, (await disk.readFile(path.replace('/1.', '/2.')))!),
};

for (const [name, damage] of Object.entries(DAMAGE)) {
  test(`${name} makes the read fail, and the columnar replica is then rebuilt`, async () => {
    const disk = new MemoryDisk();
    const fed = await loaded(disk);
    const before = await fed.paths();
    await damage(disk, before[0]!, (await disk.readFile(before[0]!))!);
    assert.throws(() => fed.check(), SegmentDamaged);
    assert.equal(fed.view(), undefined);
    await fed.replicas.untilIdle();
    assert.equal(await new FedReplica(disk.copy(), table).resume(), undefined, 'a restart does not resume it');
    assert.match(String(await fed.commit([])), /is damaged \(.*1\.segment/);
    assert.equal(await fed.load(), undefined);
    assert.equal((await fed.paths()).length, before.length);
    fed.check();
  });
}

test('file damage found by a key lookup marks the columnar replica as failed instead of leaving a stale row', async () => {
  const disk = new MemoryDisk();
  const fed = await loaded(disk);
  const [path] = await fed.paths();
  await disk.replaceFile(path!, (await disk.readFile(path!))!.slice(0, -4));
  assert.match(String(await fed.commit([[3]])), /is damaged/);
  assert.equal(fed.view(), undefined);
});

test('a restart rebuilds a replica that lacks any one file, or has a damaged manifest or dictionary', async () => {
  const disk = new MemoryDisk();
  const paths = await (await loaded(disk)).paths();
  assert.notEqual(await new FedReplica(disk.copy(), table).resume(), undefined);
  for (const path of paths) {
    const copy = disk.copy();
    await copy.remove(path);
    assert.equal(await new FedReplica(copy, table).resume(), undefined, path);
  }
  for (const path of paths.slice(-2)) {
    const copy = disk.copy();
    await DAMAGE['a flipped bit']!(copy, path, (await copy.readFile(path))!);
    assert.equal(await new FedReplica(copy, table).resume(), undefined, path);
  }
});

test('on a full disk a replica continues in memory, catches up later, and fails only above its memory quota', async () => {
  const { disk } = diskWithSwitch(new SeededRandom(1));
  const fed = new FedReplica(disk, table, { ...SMALL, limitBytes: 200_000 });
  disk.capacityBytes = 300;
  assert.equal(await fed.load(modelOf(100)), undefined);
  await fed.replicas.untilIdle();
  assert.equal(await fed.commit([[1, [5, 'new']], [2]]), undefined);
  fed.check();
  disk.capacityBytes = 1 << 20;
  await fed.commit([], 5000);
  await fed.replicas.untilIdle();
  assert.equal(await new FedReplica(disk, table).resume(), ts(fed.nowMs));
  disk.capacityBytes = 0;
  await fed.commit([], 5000);
  await fed.replicas.untilIdle();
  const rows = [...modelOf(1000)];
  assert.match(String(await fed.commit(rows)), /take more than .* and cannot be written .*no space left/);
});

test('a replica file is not deleted while a query may still read it', async () => {
  const fed = await loaded(new MemoryDisk());
  const release = fed.replicas.holds.beginQuery();
  const [view, rows, before] = [fed.view(), sortedRows(fed.model), await fed.paths()];
  await fed.commit([...modelOf(30).keys()].map((handle) => [handle]));
  await fed.replicas.untilIdle();
  await fed.commit([], MINUTES_MS);
  assert.equal(fed.view()?.blocks.length, 0);
  await fed.send('forget');
  const releaseLater = fed.replicas.holds.beginQuery();
  await fed.load(modelOf(3));
  await fed.replicas.untilIdle();
  assert.deepEqual(rowsOf(view, table), rows);
  release();
  assert.deepEqual(
    (await fed.paths()).filter((path) => before.includes(path)),
    before.slice(-1),
    'only the name of the manifest is used again',
  );
  releaseLater();
  await fed.send('forget');
  assert.deepEqual(await fed.paths(), []);
});

test('loading a columnar replica is throttled while its disk writes lag', async () => {
  const { disk, cutAfter } = diskWithSwitch(new SeededRandom(1));
  const fed = new FedReplica(disk, table, { blockRows: 500, limitBytes: 100_000 });
  const stalled = cutAfter(0);
  const model: Model = new Map(Array.from({ length: 6000 }, (_, i) => [i, [Math.imul(i * i, 0x9e3779b1), null]]));
  assert.equal(await Promise.race([fed.load(model).then(() => 'loaded'), stalled.then(() => 'waiting')]), 'waiting');
  assert.ok(fed.replicas.memory.residentBytes < 100_000);
});
