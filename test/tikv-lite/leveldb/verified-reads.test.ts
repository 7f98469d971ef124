/** Damage that appears while the engine runs is never returned by a read, and a compaction does not hide it. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { chmod, mkdir, open, readdir, readFile, rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { type Disk, DiskError, type Key, keyOf, realEnv, type Timers } from '../../../base/index.ts';
import { type LevelEngine, openLevelEngine } from '../../../tikv-lite/index.ts';
import { LevelFiles } from '../../../tikv-lite/leveldb/direct-scan/level-files.ts';
import { readPage } from '../../../tikv-lite/leveldb/direct-scan/read-page.ts';
import type { LevelEngineOptions } from '../../../tikv-lite/leveldb/level-engine.ts';
import { footerOf } from '../../../tikv-lite/leveldb/sstable/sstable.ts';
import { put } from '../kv/engine-conformance.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

const { disk, timers } = realEnv;
const ROWS = 600;
const ALL = { start: keyOf('row'), end: keyOf('rox') };
const UNSYNCED = { sync: false };
const isDamage = { code: 'EIO', message: /\.ldb is damaged/ };

const rowKey = (row: number): Key => keyOf(`row ${String(row).padStart(5, '0')}`);

/** Snappy cannot shrink these values, so they are stored as they are and LevelDB reads them from the file each time. */
function rowValue(row: number): string {
  return createHash('sha384').update(String(row)).digest('base64');
}

async function filled(t: TestContext, more: Partial<LevelEngineOptions> = {}, rows = ROWS) {
  const { path, remove } = await temporaryDirectory();
  const options = { directory: join(path, 'db'), disk, timers, blockCacheBytes: 1, ...more };
  const engine = await openLevelEngine(options);
  t.after(() => engine.close().then(remove));
  await engine.write(
    Array.from({ length: rows }, (_, row) => put(rowKey(row), rowValue(row))),
    UNSYNCED,
  );
  return { engine, options, directory: options.directory };
}

/** Flips a bit in the value of a row, in place. */
async function damage(directory: string, row: number, ending = '.ldb'): Promise<void> {
  const name = (await readdir(directory)).sort().find((each) => each.endsWith(ending)) ?? '';
  const bytes = await readFile(join(directory, name));
  const flipped = Buffer.from(rowValue(row).slice(20, 30));
  flipped[5]! ^= 1;
  const at = Math.max(bytes.indexOf(rowValue(row).slice(20, 30)), bytes.indexOf(flipped)) + 5;
  assert.ok(at > 5, 'the value is in the file');
  const file = await open(join(directory, name), 'r+');
  await file.write(Buffer.from([bytes[at]! ^ 1]), 0, 1, at);
  await file.close();
}

/** Overwrites the first and last row, so that the new table overlaps the old one, and compacts both. */
async function compact(engine: LevelEngine, database: ClassicLevel): Promise<void> {
  await engine.write([put(rowKey(0), 'new'), put(rowKey(ROWS - 1), 'new')], UNSYNCED);
  await database.compactRange('row', 'rox');
}

const READS: Readonly<Record<string, (engine: LevelEngine, row: number) => unknown>> = {
  get: (engine, row) => engine.get(rowKey(row)),
  'get in a snapshot': (engine, row) => engine.snapshot().get(rowKey(row)),
  'a short scan': (engine, row) => engine.scan({ ...ALL, start: rowKey(row - 1) }, 3, false),
  'a reverse scan': (engine, row) => engine.scan({ ...ALL, end: rowKey(row + 2) }, 3, true),
  'a scan without an end': (engine, row) => engine.scan({ start: rowKey(row - 100) }, 200, false),
  'a scan of the files': (engine) => engine.scan(ALL, ROWS, false),
};

for (const [name, read] of Object.entries(READS))
  for (const blockMapBytes of [1 << 20, 0])
    test(`${name} fails on a damaged block, with a ${blockMapBytes > 0 ? 'dense' : 'sparse'} block map`, async (t) => {
      const { engine, directory } = await filled(t, { blockMapBytes, directScanPairs: ROWS });
      await engine.flush();
      assert.equal(String(engine.get(rowKey(300))), rowValue(300));
      await damage(directory, 300);
      await assert.rejects(async () => read(engine, 300), isDamage);
      assert.equal(engine.state, 'damaged');
      assert.throws(() => engine.get(rowKey(1)), isDamage);
    });

for (const part of ['filter', 'index'] as const)
  test(`a damaged ${part} does not make a key disappear`, async (t) => {
    const { engine, directory } = await filled(t, {}, 100);
    await engine.flush();
    assert.equal(engine.get(rowKey(1000)), undefined);
    assert.equal((await engine.scan(ALL, 100, false)).length, 100);
    const path = join(directory, (await readdir(directory)).find((name) => name.endsWith('.ldb')) ?? '');
    const bytes = await readFile(path);
    const { metaIndex, index } = footerOf(bytes, bytes.length);
    // The filter is stored right before the meta index. The index begins with three lengths and a key.
    const [at, length] = part === 'filter' ? [metaIndex.start - 100, 40] : [index.start + 3, 4];
    const file = await open(path, 'r+');
    await file.write(Buffer.alloc(length), 0, length, at);
    await file.close();
    assert.throws(() => {
      for (let row = 0; row < 100; row++) assert.equal(String(engine.get(rowKey(row))), rowValue(row));
    }, isDamage);
  });

test('a read in the thread pool fails on a damaged block', async (t) => {
  let nowMs = 0;
  const { engine, directory } = await filled(t, { clock: { monotonicMs: () => nowMs++ } });
  await engine.flush();
  while (!engine.isSlow) engine.get(rowKey(1));
  await damage(directory, 300);
  await assert.rejects(async () => engine.fetch([rowKey(300)]), isDamage);
});

test('the block of every stored key is verified, and no block for most absent keys', async (t) => {
  let reads = 0;
  const counting: Disk = {
    ...disk,
    open: async (path, options) => {
      const file = await disk.open(path, options);
      const readNow = file.readNow.bind(file);
      file.readNow = (offset, length) => {
        reads++;
        return readNow(offset, length);
      };
      return file;
    },
  };
  const { engine } = await filled(t, { disk: counting });
  // The hash of the Bloom filter treats the last three bytes of a key specially.
  const longer = ['a', '\xff\x80', 'a\xfe\xff'].map((suffix) => `${rowKey(7)}${suffix}` as Key);
  await engine.write(
    longer.map((key) => put(key, 'x')),
    UNSYNCED,
  );
  await engine.flush();
  engine.get(rowKey(0));
  const stored = [...longer, ...Array.from({ length: ROWS }, (_, row) => rowKey(row))];
  reads = 0;
  for (const key of stored) engine.get(key);
  assert.equal(reads, stored.length);
  reads = 0;
  for (const key of stored) engine.get(`${key}?` as Key);
  assert.ok(reads < ROWS / 20, `${reads} blocks were read`);
});

for (const next of ['get', 'scan', 'close'] as const)
  test(`damage that a compaction has copied is found by the next ${next}, and after a restart`, async (t) => {
    const opened = t.mock.method(ClassicLevel.prototype, 'open');
    const { engine, directory, options } = await filled(t, { directScanPairs: 1 });
    await engine.flush();
    await damage(directory, 300);
    await compact(engine, opened.mock.calls[0]!.this as ClassicLevel);
    if (next === 'get') assert.throws(() => engine.get(rowKey(300)), isDamage);
    if (next === 'scan') await assert.rejects(async () => engine.scan(ALL, ROWS, false), isDamage);
    await engine.close();
    await assert.rejects(openLevelEngine(options), { code: 'EIO', message: /a compaction has copied its entries/ });
  });

test('a store opens again once the damaged table is repaired', async (t) => {
  const { engine, directory, options } = await filled(t);
  await engine.flush();
  await damage(directory, 300);
  assert.throws(() => engine.get(rowKey(300)), isDamage);
  await engine.close();
  await assert.rejects(openLevelEngine(options), isDamage);
  await damage(directory, 300);
  const again = await openLevelEngine(options);
  assert.equal(String(again.get(rowKey(300))), rowValue(300));
  await again.close();
});

test("a scan does not use a damaged record of LevelDB's log", async (t) => {
  const { engine, directory } = await filled(t, { directScanPairs: 1 });
  await damage(directory, 300, '.log');
  assert.equal(String((await engine.scan(ALL, ROWS, false))[300]?.value), rowValue(300));
});

test('running out of file descriptors during a scan does not stop writes', async (t) => {
  let isExhausted = false;
  const limited: Disk = {
    ...disk,
    open: (path, options) =>
      isExhausted ? Promise.reject(new DiskError('EIO', 'EMFILE: too many open files')) : disk.open(path, options),
  };
  const { engine } = await filled(t, { disk: limited, directScanPairs: 1 });
  isExhausted = true;
  assert.equal((await engine.scan(ALL, ROWS, false)).length, ROWS);
  assert.equal(engine.state, 'open');
  await engine.write([put(rowKey(0), 'new')], UNSYNCED);
});

test('log 1000000 is newer than log 999999', async (t) => {
  const { path: directory, remove } = await temporaryDirectory();
  t.after(remove);
  for (const name of ['999999', '1000000']) {
    const database = new ClassicLevel(join(directory, name));
    await database.put('row', name);
    await database.close();
    await rename(join(directory, name, '000003.log'), join(directory, `${name}.log`));
  }
  const idle = { listing: () => '', verifyInputs: async () => {}, onIdle: () => {} };
  const files = new LevelFiles({ directory, disk, timers, ...idle, betweenBatches: (look) => look() });
  const { pairs } = await readPage(await files.view(), [], ALL, { pairs: 10, bytes: 1000 });
  assert.deepEqual(
    pairs.toPairs().map(({ value }) => Buffer.from(value).toString()),
    ['1000000'],
  );
  await files.close();
});

test("other users cannot enter the engine's directory, even if it existed before", async (t) => {
  const { path, remove } = await temporaryDirectory();
  t.after(remove);
  await mkdir(join(path, 'old'));
  await chmod(join(path, 'old'), 0o755);
  for (const directory of [join(path, 'old'), join(path, 'new')]) {
    await (await openLevelEngine({ directory, disk, timers })).close();
    assert.equal((await stat(directory)).mode & 0o777, 0o700);
  }
});

test('a large value is verified by every read that returns it, but not by every read of its neighbour', async (t) => {
  const still: Timers = {
    ...timers,
    after: (delayMs, callback) => timers.after(delayMs < 1000 ? delayMs : 2 ** 30, callback),
  };
  const { engine, directory } = await filled(t, { timers: still }, 1);
  const large = Array.from({ length: 4000 }, (_, at) => rowValue(at + 1)).join('');
  await engine.write([put(rowKey(1), large)], UNSYNCED);
  await engine.flush();
  assert.equal(String(engine.get(rowKey(1))), large);
  await damage(directory, 2000);
  assert.equal(String(engine.get(rowKey(0))), rowValue(0));
  assert.equal((await engine.scan(ALL, 1, false)).length, 1);
  assert.throws(() => engine.get(rowKey(1)), isDamage);
});
