/** Tests replicas that are much larger than their memory quota. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk, SeededRandom } from '../../../base/index.ts';
import { type Datum, fieldTypes } from '../../../engine/index.ts';
import { FedReplica, type Model } from './fed-replicas.ts';
import { tableOf } from './storage/small-tables.ts';

const table = tableOf([fieldTypes.int(), fieldTypes.varchar(9), fieldTypes.varchar(200)]);
const QUOTA = 512 * 1024;
const ROWS = 40_000;

const rowOf = (n: number): Datum[] => [n % 11 === 0 ? null : n, `kind ${n % 5}`, `${n} `.repeat(24)];
const modelOf = (length: number): Model => new Map(Array.from({ length }, (_, i) => [i, rowOf(i)]));

test('a replica ten times its memory quota applies updates and deletes, and reopens without reading its data', async () => {
  const disk = new MemoryDisk();
  const fed = new FedReplica(disk, table, { limitBytes: QUOTA });
  const { memory } = fed.replicas;
  const settle = async (): Promise<void> => {
    await fed.replicas.untilIdle();
    assert.equal(await fed.commit([]), undefined);
    assert.ok(memory.residentBytes + memory.cache.bytes <= QUOTA, `${memory.residentBytes} + ${memory.cache.bytes}`);
  };
  assert.equal(await fed.load(modelOf(ROWS)), undefined);
  await settle();
  const { blocks } = fed.view()!;
  const decoded = blocks.flatMap((block) => table.columns.map(({ id }) => block.summary(id)!.bytes));
  assert.ok(decoded.reduce((sum, bytes) => sum + bytes) > 10 * QUOTA);
  assert.ok(blocks.length < 15, 'blocks that were sealed early have been merged');
  const random = new SeededRandom(4);
  for (let round = 0; round < 30; round++) {
    // One transaction alone exceeds the quota.
    const length = round === 10 ? 15_000 : 40;
    const changes = Array.from(
      { length },
      (_, i) => [random.below(ROWS + 500), i % 4 ? rowOf(-i) : undefined] as const,
    );
    assert.equal(await fed.commit(changes, 10_000), undefined);
    await settle();
  }
  fed.check();
  await fed.commit([], 60_000);
  await fed.replicas.untilIdle();

  const again = new FedReplica(disk, table, { limitBytes: QUOTA });
  const read = disk.readRangeNow.bind(disk);
  let readBytes = 0;
  disk.readRangeNow = (path, offset, into) => {
    readBytes += into.length;
    return read(path, offset, into);
  };
  assert.notEqual(await again.resume(), undefined);
  assert.ok(readBytes < 4096, 'only the dictionaries are read');
  Object.assign(again, { model: fed.model, nowMs: fed.nowMs });
  await again.commit([[5, rowOf(1)], [6]]);
  again.check();
});

test('without a disk, the compressed data of a columnar replica counts against its memory quota', async () => {
  const fed = new FedReplica(new MemoryDisk(), table, { limitBytes: QUOTA / 4, directory: undefined });
  assert.equal(await fed.load(modelOf(4000)), undefined);
  fed.check();
  assert.match(String(await fed.load(modelOf(ROWS))), /more than 0.125 MB/);
  assert.equal(fed.view(), undefined);
  assert.equal(fed.replicas.memory.residentBytes + fed.replicas.memory.cache.bytes, 0);
});
