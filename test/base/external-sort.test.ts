import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  arrayOrder,
  ExternalSort,
  type KWayMerge,
  MemoryDisk,
  SeededRandom,
  SpillFile,
  singleBatch,
  TemporaryFiles,
} from '../../base/index.ts';

/** A sort key, and the order in which the row was added. */
type Row = readonly [key: number, sequence: number];

const byKey = (left: Row, right: Row): number => left[0] - right[0];

function sorter(isContinuous: boolean, memoryBytes?: number) {
  const files = new TemporaryFiles(new MemoryDisk(), { directory: '/tmp', quotaBytes: 1 << 30 });
  const sort = new ExternalSort<readonly Row[], SpillFile>({
    order: arrayOrder(byKey),
    gather: (batches, batchOf, rows, length) => Array.from({ length }, (_, i) => batches[batchOf[i]!]![rows[i]!]!),
    write: (file, rows, blocks) => blocks.push(file.append(Buffer.from(JSON.stringify(rows)), memoryBytes)),
    decode: (block) => JSON.parse(Buffer.from(block).toString()) as Row[],
    createFile: () => new SpillFile(files),
    isContinuous,
  });
  const random = new SeededRandom(1);
  const unread: Row[] = [];
  let sequence = 0;
  const addRun = (): Promise<void> => {
    const run = Array.from({ length: random.below(12) }, (): Row => [random.below(40), sequence++]).sort(byKey);
    unread.push(...run);
    return sort.addRun(singleBatch(run));
  };
  const expectNext = async (merge: KWayMerge<readonly Row[]>, count: number): Promise<void> => {
    for (const row of unread.sort(byKey).splice(0, count)) {
      assert.deepEqual(merge.first?.batch[merge.first.row], row);
      await merge.advance();
    }
  };
  return { files, sort, addRun, expectNext };
}

test('an external sort that needs several merge passes is stable and uses only one temporary file', async () => {
  for (const [blockBytes, fanIn] of [
    [1, 64],
    [100 << 20, 2],
  ] as const) {
    const { files, sort, addRun, expectNext } = sorter(false, blockBytes);
    for (let i = 0; i < 150; i++) await addRun();
    const merge = await sort.merge();
    assert.ok(merge.width <= fanIn);
    await expectNext(merge, Number.POSITIVE_INFINITY);
    assert.equal(merge.first, undefined);
    await sort.close();
    assert.deepEqual([files.createdCount, files.fileCount], [1, 0]);
  }
});

test('sorted runs can be added during a merge, and use few files, which are deleted once read', async () => {
  const { files, sort, addRun, expectNext } = sorter(true);
  for (let i = 0; i < 200; i++) {
    await addRun();
    await expectNext(await sort.merge(), 2);
    assert.ok(files.fileCount <= 64);
  }
  await expectNext(await sort.merge(), Number.POSITIVE_INFINITY);
  assert.equal(files.fileCount, 0);
});
