/** Counts the file reads of point reads and scans, and checks the memory that the engine keeps for them. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Disk, DiskError, type Key, keyOf, realEnv } from '../../../base/index.ts';
import { put } from '../kv/engine-conformance.ts';
import {
  ALL_ROWS,
  engineWithRows,
  type FileRead,
  packedScan,
  recordingDisk,
  rowKey,
  rowValue,
  UNSYNCED,
} from './helpers.ts';

const BLOCK_BYTES = 4200;
const ROW_BYTES = 80;

async function flushedRows(t: TestContext, rows: number, blockCacheBytes = 8 << 20) {
  const { disk, reads } = recordingDisk();
  const { engine } = await engineWithRows(t, rows, { disk, blockCacheBytes });
  await engine.flush();
  const readsOf = async (work: () => unknown): Promise<readonly FileRead[]> => {
    reads.length = 0;
    await work();
    return [...reads];
  };
  return { engine, readsOf };
}

function bytesOf(reads: readonly FileRead[]): number {
  return reads.reduce((sum, { length }) => sum + length, 0);
}

function assertDisjoint(reads: readonly FileRead[]): void {
  const sorted = reads.toSorted((a, b) => a.offset - b.offset);
  for (const [at, { offset, length }] of sorted.entries())
    assert.ok(offset + length <= (sorted[at + 1]?.offset ?? Number.POSITIVE_INFINITY), `${offset} was read twice`);
}

test('a point read that misses the cache reads one block, and a second one reads nothing', async (t) => {
  const { engine, readsOf } = await flushedRows(t, 5000);
  const reads = await readsOf(() => assert.equal(String(engine.get(rowKey(2500))), rowValue(2500)));
  assert.equal(reads.length, 1);
  assert.ok(bytesOf(reads) <= BLOCK_BYTES);
  assert.deepEqual(await readsOf(() => engine.get(rowKey(2500))), []);
  assert.deepEqual(await readsOf(() => engine.scan({ start: rowKey(2500) }, 1, false)), []);
});

for (const reverse of [false, true])
  test(`a ${reverse ? 'reverse' : 'forward'} scan of 100 rows reads each of its blocks once`, async (t) => {
    const { engine, readsOf } = await flushedRows(t, 5000);
    const scan = async () =>
      assert.equal((await engine.scan({ start: rowKey(1000), end: rowKey(1100) }, 256, reverse)).length, 100);
    const reads = await readsOf(scan);
    assertDisjoint(reads);
    assert.ok(reads.length <= 2 && bytesOf(reads) <= 100 * ROW_BYTES + 2 * BLOCK_BYTES, JSON.stringify(reads));
    assert.deepEqual(await readsOf(scan), []);
    assert.deepEqual(await readsOf(() => engine.get(rowKey(1050))), []);
  });

test('the Bloom filter saves the read for most absent keys, and hides no stored key', async (t) => {
  const { engine, readsOf } = await flushedRows(t, 5000);
  // The hash treats the last three bytes of a key specially.
  const longer = ['a', '\xff\x80', 'a\xfe\xff'].map((suffix) => `${rowKey(7)}${suffix}` as Key);
  await engine.write(
    longer.map((key) => put(key, 'x')),
    UNSYNCED,
  );
  await engine.flush();
  const absent = Array.from({ length: 100 }, (_, i) => `${rowKey(50 * i)}?` as Key);
  const reads = await readsOf(() =>
    assert.deepEqual(new Set(absent.map((key) => engine.get(key))), new Set([undefined])),
  );
  assert.ok(reads.length <= 5, `${reads.length} blocks were read`);
  for (const key of longer) assert.equal(String(engine.get(key)), 'x');
  for (let row = 0; row < 5000; row++) assert.equal(String(engine.get(rowKey(row))), rowValue(row));
});

test('a long scan reads most of its bytes in the thread pool, and a repeated one is cached', async (t) => {
  const { engine, readsOf } = await flushedRows(t, 30_000);
  const scan = async () => assert.equal((await packedScan(engine, ALL_ROWS, 10_000)).length, 30_000);
  const reads = await readsOf(scan);
  assert.ok(bytesOf(reads.filter(({ isSynchronous }) => isSynchronous)) < bytesOf(reads) / 4);
  assert.ok(engine.memory.blockCacheBytes <= 1.2 * (1 << 20), 'a single scan takes an eighth of the cache');
  await scan();
  await scan();
  assert.deepEqual(await readsOf(scan), []);
});

test('a scan that is larger than the cache evicts no other blocks, and the cache stays within its size', async (t) => {
  const { engine, readsOf } = await flushedRows(t, 40_000, 2 << 20);
  const getSome = () => Array.from({ length: 100 }, (_, i) => engine.get(rowKey(400 * i)));
  getSome();
  for (let round = 0; round < 3; round++) await packedScan(engine, ALL_ROWS, 10_000);
  assert.deepEqual(await readsOf(getSome), []);
  for (let row = 0; row < 40_000; row += 40) engine.get(rowKey(row));
  const { blockCacheBytes, indexBytes } = engine.memory;
  assert.ok(blockCacheBytes > 1 << 20 && blockCacheBytes + indexBytes <= 1.25 * (2 << 20), `${blockCacheBytes} bytes`);
});

test('a full block cache keeps blocks of small entries prefix-compressed, so that more of them fit', async (t) => {
  const { engine, readsOf } = await flushedRows(t, 0, 2 << 20);
  const keys = Array.from({ length: 30_000 }, (_, row) => keyOf(`${'d'.repeat(100)}${100_000 + row}`));
  await engine.write(
    keys.map((key) => put(key, 'v')),
    UNSYNCED,
  );
  await engine.flush();
  const readAll = () => {
    for (let row = 0; row < keys.length; row += 37) assert.equal(String(engine.get(keys[row]!)), 'v');
  };
  for (let pass = 0; pass < 5; pass++) readAll();
  assert.equal((await readsOf(readAll)).length, 0);
});

test('reading the small neighbors of a large value does not read that value again', async (t) => {
  const { engine, readsOf } = await flushedRows(t, 0);
  await engine.write([put(rowKey(0), 'small'), put(rowKey(1), 'large'.repeat(200_000))], UNSYNCED);
  await engine.flush();
  assert.equal((await readsOf(() => engine.get(rowKey(0)))).length, 1);
  assert.deepEqual(await readsOf(() => [engine.get(rowKey(0)), engine.get(rowKey(1))]), []);
});

test('full memtables are flushed and dropped', async (t) => {
  const { engine } = await engineWithRows(t, 0, { writeBufferBytes: 256 << 10 });
  for (let row = 0; row < 60; row++) {
    await engine.write([put(rowKey(row), 'x'.repeat(50_000))], { sync: true });
    assert.ok(engine.memory.memtableBytes <= 2 * (256 << 10) + 51_000, `${engine.memory.memtableBytes} bytes`);
  }
  assert.equal((await engine.scan(ALL_ROWS, 100, false)).length, 60);
});

test('without file descriptors for new tables, reads and writes continue, and the engine warns and retries', async (t) => {
  let isExhausted = true;
  const open: Disk['open'] = (path, options) =>
    isExhausted && path.endsWith('.ldb')
      ? Promise.reject(new DiskError('EIO', 'EMFILE: too many open files'))
      : realEnv.disk.open(path, options);
  const warnings: string[] = [];
  const { engine } = await engineWithRows(t, 600, {
    disk: { ...realEnv.disk, open },
    onWarning: (text) => warnings.push(text),
  });
  await engine.flush();
  await engine.write([put(rowKey(0), 'new')], UNSYNCED);
  assert.equal((await engine.scan(ALL_ROWS, 1000, false)).length, 600);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /too many open files.*retries/);
  isExhausted = false;
  await engine.flush();
  assert.equal(engine.memory.memtableBytes, 0);
  assert.deepEqual(
    [0, 1].map((row) => String(engine.get(rowKey(row)))),
    ['new', rowValue(1)],
  );
});
