/** Reads from memtables and SSTables agree with a model, whatever LevelDB has flushed and compacted. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { isPromise, type Key, keyOf, realEnv, SeededRandom } from '../../../base/index.ts';
import { type KvEngine, openLevelEngine, type WriteOperation } from '../../../tikv-lite/index.ts';
import { modelScan, put, readable, remove, runOfPairs } from '../kv/engine-conformance.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';
import { ALL_ROWS, engineWithRows, packedScan, rowKey, rowValue, UNSYNCED } from './helpers.ts';

const EVERYTHING = { start: keyOf('d'), end: keyOf('e') };
type Model = Map<Key, string>;

/** Keys share much or little of their beginning, and some are prefixes of others. */
function randomKey(random: SeededRandom): Key {
  const prefix = ['d', 'da common beginning ', 'd\xff\xff'][random.below(3)];
  return `${prefix}${random.below(1 << (1 + random.below(10)))}` as Key;
}

/** Values fill a part of a block, a whole block, or a slab of their own. */
function randomText(random: SeededRandom): string {
  const length = random.below(200) === 0 ? 70_000 : [0, 3, 90, 300, 300, 5000][random.below(6)]!;
  return length === 0 ? '' : `${random.below(1e6)}`.padEnd(length, ' text');
}

function randomWrites(random: SeededRandom, model: Model): WriteOperation[] {
  const keys = Array.from({ length: 1 + random.below(1 << random.below(9)) }, () => randomKey(random));
  if (random.below(5) === 0) {
    const sorted = [...new Set(keys)].sort();
    for (const key of sorted) model.set(key, randomText(random));
    return [runOfPairs(sorted.map((key) => ({ key, value: Buffer.from(model.get(key)!) })))];
  }
  return keys.map((key) => {
    if (random.below(4) === 0) model.delete(key);
    else model.set(key, randomText(random));
    return model.has(key) ? put(key, model.get(key)!) : remove(key);
  });
}

async function assertReads(reader: Pick<KvEngine, 'get' | 'scan'>, model: Model, random: SeededRandom): Promise<void> {
  for (let i = 0; i < 20; i++) {
    const key = randomKey(random);
    assert.equal(reader.get(key)?.toString(), model.get(key), key);
  }
  for (const reverse of [false, true]) {
    const range = { start: randomKey(random), end: random.below(3) === 0 ? undefined : randomKey(random) };
    const limit = 1 << random.below(11);
    assert.deepEqual(readable(await reader.scan(range, limit, reverse)), modelScan(model, range, limit, reverse));
  }
}

for (const blockCacheBytes of [0, 600 << 10, 16 << 20])
  test(`reads and snapshots follow random writes, flushes and compactions, with a cache of ${blockCacheBytes} bytes`, async (t) => {
    const seed = Number(process.env['SEED'] ?? blockCacheBytes);
    t.diagnostic(`SEED=${seed}`);
    const random = new SeededRandom(seed);
    const { engine } = await engineWithRows(t, 0, { writeBufferBytes: 400 << 10, blockCacheBytes });
    const model: Model = new Map();
    let past = { snapshot: engine.snapshot(), model: new Map(model) };
    for (let round = 0; round < 100; round++) {
      const before = modelScan(model, EVERYTHING, 2000, round % 2 === 0);
      const running = engine.scan(EVERYTHING, 2000, round % 2 === 0);
      const written = engine.write(randomWrites(random, model), { sync: false });
      assert.deepEqual(readable(await running), before);
      if (random.below(3) === 0) await written;
      if (random.below(10) === 0) await engine.flush();
      await assertReads(engine, model, random);
      await assertReads(past.snapshot, past.model, random);
      if (round % 20 !== 19) continue;
      const pages = await packedScan(engine, EVERYTHING, 1 << random.below(11));
      assert.deepEqual(readable(pages), modelScan(model, EVERYTHING, model.size, false));
      past.snapshot.release();
      past = { snapshot: engine.snapshot(), model: new Map(model) };
    }
    past.snapshot.release();
  });

for (const blockCacheBytes of [0, 16 << 20])
  test(`only the newest version of a key is read if its versions span blocks and tables, with a cache of ${blockCacheBytes} bytes`, async (t) => {
    const { path, remove: removeDirectory } = await temporaryDirectory();
    const directory = join(path, 'db');
    // Snapshots make a compaction keep all versions, and its files end after 1 MB.
    const database = new ClassicLevel(directory, { maxFileSize: 1 << 20, compression: false });
    await database.open();
    const text = (version: number): string => `${version}`.padEnd(1500, '.');
    for (let version = 0; version <= 1600; version++) {
      await database.batch(['d1', 'd3'].map((key) => ({ type: 'put', key, value: version === 0 ? 'old' : key })));
      await database.put('d2', text(version));
      database.snapshot();
      if (version % 800 === 0) await database.compactRange('d', 'e');
    }
    assert.ok(database.getProperty('leveldb.sstables').split("['d2'").length > 2, 'several tables begin with the key');
    await database.close();
    const engine = await openLevelEngine({ ...realEnv, directory, blockCacheBytes });
    t.after(() => engine.close().then(removeDirectory));
    const expected = ['d1=d1', `d2=${text(1600)}`, 'd3=d3'];
    assert.deepEqual(
      ['d1', 'd2', 'd3'].map((key) => `${key}=${String(engine.get(keyOf(key)))}`),
      expected,
    );
    assert.deepEqual(readable(await engine.scan(EVERYTHING, 10, false)), expected);
    assert.deepEqual(readable(await engine.scan(EVERYTHING, 10, true)), expected.toReversed());
    assert.deepEqual(readable(await engine.scan({ start: keyOf('d2\0') }, 10, false)), ['d3=d3']);
  });

test('a page of scan results stays valid when later reads evict its blocks from the cache', async (t) => {
  const { engine } = await engineWithRows(t, 20_000, { blockCacheBytes: 0 });
  await engine.flush();
  const { pairs } = await engine.scanPacked(ALL_ROWS, 10);
  const value = engine.get(rowKey(11));
  assert.equal((await packedScan(engine, ALL_ROWS, 100)).length, 20_000);
  assert.deepEqual([String(pairs.value(9)), String(value)], [rowValue(9), rowValue(11)]);
});

test('a scan over many tombstones yields the event loop, and may return an empty page with a resume key', async (t) => {
  const { engine } = await engineWithRows(t, 1);
  const deleted = Array.from({ length: 3000 }, (_, i) => remove(keyOf(`d${String(i).padStart(1000, '0')}`)));
  await engine.write(deleted, UNSYNCED);
  const scanned = engine.scan({ start: keyOf('d') }, 1, false);
  assert.ok(isPromise(scanned));
  assert.equal((await scanned)[0]?.key, rowKey(0));
  const { pairs, next } = await engine.scanPacked({ start: keyOf('d') }, 1);
  assert.deepEqual([pairs.count, next?.[0]], [0, 'd']);
});

test('a paged scan returns all rows when a 3 MB value follows the scanned range', async (t) => {
  const { engine } = await engineWithRows(t, 500, { blockCacheBytes: 0 });
  await engine.write([{ kind: 'put', key: keyOf('s'), value: Buffer.alloc(3 << 20, 1) }], UNSYNCED);
  await engine.flush();
  assert.equal((await engine.scanPacked(ALL_ROWS, 400)).pairs.count, 400);
  assert.equal((await packedScan(engine, ALL_ROWS, 100)).length, 500);
});

test('closing waits for the scans that are under way, and refuses later ones', async (t) => {
  const { engine } = await engineWithRows(t, 20_000);
  await engine.flush();
  const scanned = engine.scan(ALL_ROWS, 30_000, false);
  assert.ok(isPromise(scanned));
  await engine.close();
  assert.equal((await scanned).length, 20_000);
  assert.throws(() => engine.scan(ALL_ROWS, 1, false), /closed/);
});
