import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { LevelBatch } from '../../../tikv-lite/leveldb/level-batch.ts';
import { put } from '../kv/engine-conformance.ts';
import { ALL_ROWS, engineWithRows, rowKey, UNSYNCED } from './helpers.ts';

const { compactRange } = ClassicLevel.prototype;

test('a flush is never requested during a batch, whose group commit could swallow it', async (t) => {
  const { engine } = await engineWithRows(t, 1);
  const { write } = LevelBatch.prototype;
  let batches = 0;
  const batchesAtRequest: number[] = [];
  t.mock.method(LevelBatch.prototype, 'write', function (this: LevelBatch, ...args: Parameters<typeof write>) {
    batches++;
    return write.apply(this, args).finally(() => batches--);
  });
  t.mock.method(ClassicLevel.prototype, 'compactRange', function (this: ClassicLevel, ...args: unknown[]) {
    batchesAtRequest.push(batches);
    return Reflect.apply(compactRange, this, args);
  });
  const writer = async (): Promise<void> => {
    while (batchesAtRequest.length < 3) await engine.write([put(rowKey(0), 'value')], { sync: true });
  };
  const writers = [writer(), writer()];
  for (let flush = 0; flush < 3; flush++) await engine.flush();
  await Promise.all(writers);
  assert.deepEqual(batchesAtRequest, [0, 0, 0]);
});

test('flushes and writes do not wait for the end of a long compaction', async (t) => {
  const { engine } = await engineWithRows(t, 1, { host: { ioThreads: 48 } });
  let endCompaction = (): void => {};
  const compaction = new Promise<void>((resolve) => {
    endCompaction = resolve;
  });
  t.mock.method(ClassicLevel.prototype, 'compactRange', async function (this: ClassicLevel, ...args: unknown[]) {
    await Reflect.apply(compactRange, this, args);
    await compaction;
  });
  await Promise.all([engine.flush(), engine.write([put(rowKey(1), 'value')], UNSYNCED)]);
  await engine.flush();
  endCompaction();
  assert.equal(engine.memory.memtableBytes, 0);
});

test("a failed flush reports LevelDB's own error", async (t) => {
  const { engine, directory } = await engineWithRows(t, 1);
  for (let number = 4; number < 10; number++) await mkdir(join(directory, `00000${number}.ldb`));
  await assert.rejects(engine.flush(), /IO error.*\.ldb/);
  assert.equal(engine.failure?.code, 'EIO');
});

test('the statistics count flushes, compactions, reads and cache hits', async (t) => {
  const { engine } = await engineWithRows(t, 100);
  await engine.flush();
  for (let read = 0; read < 3; read++) engine.get(rowKey(1));
  const { levels, flushedBytes, compactedBytes, reads, blockCache } = engine.statistics;
  assert.deepEqual(
    levels.filter(({ files }) => files > 0),
    [{ files: 1, bytes: flushedBytes }],
  );
  assert.deepEqual([compactedBytes, reads, blockCache], [0, 1, { hits: 2, misses: 1 }]);
  await engine.compactRange(ALL_ROWS.start, ALL_ROWS.end);
  assert.equal(engine.statistics.compactedBytes, flushedBytes);
});
