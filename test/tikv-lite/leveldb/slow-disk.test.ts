/** Tests real LevelDB with a fake clock that controls how long each read appears to take. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isPromise, keyOf, MAX_TS, realEnv, type Ts } from '../../../base/index.ts';
import { CachedEngine, openLevelEngine } from '../../../tikv-lite/index.ts';
import { ReadLatency } from '../../../tikv-lite/leveldb/read-latency.ts';
import { dataKey } from '../../../tikv-lite/mvcc/keys.ts';
import { readNewest, readTsOf, readValue } from '../../../tikv-lite/mvcc/read.ts';
import { runCommand } from '../../../tikv-lite/mvcc/reader.ts';
import { encodeVersion, valueBytesOf } from '../../../tikv-lite/mvcc/version.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

const KEYS = Array.from({ length: 20 }, (_, i) => keyOf(`k${i}`));
/** Every value is padded to this size, so that it has a block of its own. */
const BLOCK_BYTES = 4096;
const UNSYNCED = { sync: false };

const version = (key: string, text: string) => ({
  kind: 'put' as const,
  key: dataKey(keyOf(key)),
  value: encodeVersion({
    kind: 'put',
    startTs: 1n as Ts,
    commitTs: 2n as Ts,
    value: Buffer.from(text.padEnd(BLOCK_BYTES)),
  }),
});
const textOf = (record: Uint8Array | undefined) => record && String(valueBytesOf(record)).trimEnd();

async function open(t: TestContext) {
  const directory = await temporaryDirectory();
  const clock = { nowMs: 0, stepMs: 1, monotonicMs: () => (clock.nowMs += clock.stepMs) };
  const level = await openLevelEngine({ ...realEnv, clock, directory: join(directory.path, 'db') });
  t.after(() => level.close().then(() => directory.remove()));
  await level.write(
    KEYS.map((key) => version(key, key)),
    UNSYNCED,
  );
  await level.flush();
  const cached = new CachedEngine(level, { cachedRange: { start: keyOf('d') }, quotaBytes: 1 << 20 });
  return { clock, level, cached };
}

test('reads move to the thread pool while the disk is slow, and become synchronous again afterwards', async (t) => {
  const { clock, level } = await open(t);
  const written = level.write([version('k18', 'pending'), { kind: 'delete', key: dataKey(keyOf('k19')) }], UNSYNCED);
  const fetched = level.fetch(KEYS.map(dataKey));
  assert.ok(isPromise(fetched));
  assert.deepEqual((await fetched).map(textOf), [...KEYS.slice(0, 18), 'pending', undefined]);
  await written;
  clock.stepMs = 0;
  clock.nowMs += 2000;
  assert.equal(isPromise(level.fetch(KEYS.map(dataKey))), false);
});

test('a scan reads in the thread pool while the disk is slow', async (t) => {
  const { level } = await open(t);
  for (const key of KEYS.slice(0, 4)) level.get(dataKey(key));
  const scanned = level.scan({ start: dataKey(keyOf('k7')) }, 2, false);
  assert.ok(isPromise(scanned));
  assert.deepEqual(
    (await scanned).map(({ value }) => textOf(value)),
    ['k7', 'k8'],
  );
});

for (const [name, every, tookMs] of [['an occasional stall', 20, 5] as const, ['a fast SSD', 1, 0.15] as const])
  test(`${name} does not count as a slow disk`, () => {
    let nowMs = 0;
    const latency = new ReadLatency({ monotonicMs: () => nowMs });
    for (let i = 0; i < 1000; i++) {
      latency.beginRead();
      nowMs += i % every === 0 ? tookMs : 0;
      latency.endRead(BLOCK_BYTES);
      assert.equal(latency.isSlow, false);
    }
  });

test('reads are asynchronous only while the disk is slow, and block the event loop for under 1% of that time', () => {
  let [nowMs, blockedMs] = [0, 0];
  const latency = new ReadLatency({ monotonicMs: () => nowMs });
  const readSlowly = () => {
    latency.beginRead();
    nowMs++;
    blockedMs++;
    latency.endRead(BLOCK_BYTES);
  };
  while (!latency.isSlow) readSlowly();
  nowMs += 100;
  assert.equal(latency.isSlow, false);
  while (nowMs < 10_000) {
    if (latency.isSlow) nowMs++;
    else readSlowly();
  }
  assert.ok(blockedMs < 100, `blocked for ${blockedMs} ms`);
});

test('the time spent reading a large value does not count as a slow disk', async (t) => {
  const { level } = await open(t);
  const long = KEYS.map((key) => ({ kind: 'put' as const, key, value: randomBytes(200_000) }));
  await level.write(long, UNSYNCED);
  await level.flush();
  for (const key of KEYS) assert.equal(level.get(key)?.length, 200_000);
  assert.equal(level.isSlow, false);
});

test('on a slow disk, an MVCC operation on many keys waits for the disk once instead of once per key', async (t) => {
  const { cached } = await open(t);
  let runs = 0;
  const texts = await runCommand(
    () => cached,
    new Map(),
    (reader) => {
      runs++;
      return KEYS.map((key) => textOf(reader.newest(key)));
    },
    KEYS,
  );
  assert.deepEqual({ texts, runs }, { texts: KEYS, runs: 2 });
});

test('an asynchronous point read fills the cache, unless the key was overwritten meanwhile', async (t) => {
  const { cached } = await open(t);
  await cached.fetch(KEYS.slice(10).map(dataKey));
  const [first, second] = [readNewest(cached, keyOf('k1')), readValue(cached, keyOf('k2'), readTsOf(MAX_TS))];
  assert.ok(isPromise(first) && isPromise(second));
  await Promise.all([cached.write([version('k2', 'new')], UNSYNCED), first, second]);
  assert.deepEqual(readNewest(cached, keyOf('k1')), Buffer.from('k1'.padEnd(BLOCK_BYTES)));
  assert.deepEqual(readNewest(cached, keyOf('k2')), Buffer.from('new'.padEnd(BLOCK_BYTES)));
});

test('closing the engine first completes the reads that wait for the thread pool', async (t) => {
  const { level } = await open(t);
  const reads = KEYS.map(async (key) => textOf((await level.fetch([dataKey(key)]))[0]));
  await level.close();
  assert.deepEqual(await Promise.all(reads), KEYS);
});
