import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, type KeyRange, type KvPair, keyOf, SeededRandom } from '../../../base/index.ts';
import { CachedEngine, type KvEngine, MemoryEngine, type WriteOperation } from '../../../tikv-lite/index.ts';
import { BorrowedPairs } from '../../../tikv-lite/kv/borrowed-pairs.ts';
import { keySetOf } from '../../../tikv-lite/kv/key-set.ts';
import type { KvReader } from '../../../tikv-lite/kv/kv-engine.ts';
import { fc } from '../../support/fast-check.ts';
import { CrashableEngine } from '../kv/crashable-engine.ts';
import { engineConformance, modelScan, put, readable, remove } from '../kv/engine-conformance.ts';

const everything: KeyRange = { start: '' as Key };

engineConformance('CachedEngine', () => {
  const inner = new CrashableEngine();
  const options = { cachedRange: everything, quotaBytes: 1 << 20 };
  return Promise.resolve({
    engine: new CachedEngine(inner, options),
    reopen: async () => {
      await inner.close();
      return new CachedEngine(inner.open(), options);
    },
    dispose: () => inner.close(),
  });
});

/** An engine whose scans read the state at call time and complete when the test releases them. It counts its reads. */
class SlowScans extends MemoryEngine {
  readonly waiting: (() => void)[] = [];
  reads = 0;

  override get(key: Key): Uint8Array | undefined {
    this.reads++;
    return super.get(key);
  }

  override scan(range: KeyRange, limit: number, reverse: boolean): readonly KvPair[] {
    this.reads++;
    const page = super.scan(range, limit, reverse);
    const later = new Promise<readonly KvPair[]>((resolve) => {
      this.waiting.push(() => resolve(page));
    });
    return later as unknown as readonly KvPair[];
  }

  async answer(): Promise<void> {
    for (const resolve of this.waiting.splice(0)) resolve();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const anyKey = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), minLength: 1, maxLength: 3 });
const anyOperation = fc.oneof(
  fc.record({ kind: fc.constant('put' as const), key: anyKey, text: fc.string({ maxLength: 4 }) }),
  fc.record({ kind: fc.constant('delete' as const), key: anyKey }),
);
const anyStep = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('write' as const),
      operations: fc.array(anyOperation, { minLength: 1, maxLength: 4 }),
    }),
  },
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('scan' as const),
      start: anyKey,
      end: fc.option(anyKey),
      limit: fc.integer({ min: 1, max: 6 }),
      reverse: fc.boolean(),
    }),
  },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('get' as const), key: anyKey }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('answer' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('destroy' as const), start: anyKey, end: anyKey }) },
);

test('cached reads match a reference map under random writes, evictions and concurrent scans', async () => {
  const property = fc.asyncProperty(
    fc.array(anyStep, { maxLength: 60 }),
    fc.integer({ min: 0, max: 3 }),
    fc.integer({ min: 1, max: 5 }),
    async (steps, pages, bulkWrites) => {
      const inner = new SlowScans();
      const options = { cachedRange: everything, quotaBytes: pages * 8192, bulkWrites };
      const engine: KvEngine = new CachedEngine(inner, options);
      const model = new Map<Key, string>();
      const checks: Promise<void>[] = [];
      for (const step of steps) {
        switch (step.kind) {
          case 'write': {
            const operations: WriteOperation[] = step.operations.map((operation) =>
              operation.kind === 'put' ? put(operation.key as Key, operation.text) : remove(operation.key as Key),
            );
            await engine.write(operations, { sync: false });
            for (const operation of step.operations) {
              if (operation.kind === 'put') model.set(operation.key as Key, operation.text);
              else model.delete(operation.key as Key);
            }
            break;
          }
          case 'scan': {
            const range: KeyRange = { start: step.start as Key, end: (step.end ?? undefined) as Key | undefined };
            const expected = modelScan(model, range, step.limit, step.reverse);
            const page = engine.scan(range, step.limit, step.reverse);
            if (page instanceof Promise) checks.push(page.then((pairs) => assert.deepEqual(readable(pairs), expected)));
            else assert.deepEqual(readable(page), expected);
            const known = engine.cache?.borrowRanges('', [range, range], 2 * step.limit);
            const all = modelScan(model, range, Number.POSITIVE_INFINITY, false);
            if (known !== undefined)
              assert.deepEqual(readable(known.pairs.toPairs()), known.ranges === 1 ? all : [...all, ...all]);
            const borrowed = engine.cache?.borrowPage('', range, step.limit, step.reverse);
            if (borrowed !== undefined) assert.deepEqual(readable(borrowed.toPairs()), expected);
            break;
          }
          case 'get': {
            const value = engine.get(step.key as Key);
            assert.equal(value === undefined ? undefined : Buffer.from(value).toString(), model.get(step.key as Key));
            const peeked = engine.cache?.peek(step.key as Key, true);
            assert.deepEqual(peeked, value);
            const known = borrowedPairs(engine, '', [step.key]);
            if (known !== undefined)
              assert.deepEqual(readable(known), readable(value ? [{ key: step.key as Key, value }] : []));
            break;
          }
          case 'answer':
            await inner.answer();
            break;
          case 'destroy':
            await engine.destroyRange({ start: step.start as Key, end: step.end as Key });
            for (const key of [...model.keys()]) if (key >= step.start && key < step.end) model.delete(key);
            break;
        }
      }
      await inner.answer();
      await Promise.all(checks);
    },
  );
  await fc.assert(property, { numRuns: 1500 });
});

function numbered(prefix: string, number: number): Key {
  return keyOf(`${prefix}${String(number).padStart(6, '0')}`);
}

function load(inner: KvEngine, prefix: string, count: number): Promise<void> {
  const operations: WriteOperation[] = [];
  for (let i = 0; i < count; i++) operations.push(put(numbered(prefix, i), 'value'));
  return inner.write(operations, { sync: false });
}

test('of the keys in a bulk write, only those in a range that has been read are cached', async () => {
  const engine = new CachedEngine(new CrashableEngine(), { cachedRange: everything, quotaBytes: 4 << 20 });
  await engine.scan(everything, 10, false);
  await load(engine, 'busy', 30_000);
  const read: KeyRange = { start: keyOf('busy000100'), end: keyOf('busy000200') };
  await engine.scan(read, 200, false);
  const before = engine.cacheStatistics;
  const between = Array.from({ length: 10_000 }, (_, i) => put(keyOf(`${numbered('busy', 2 * i)}+`), 'value'));
  await engine.write(between, { sync: false });
  assert.ok(engine.cacheStatistics.sizeBytes <= before.sizeBytes + 2 * 8192);
  assert.equal((await engine.scan(read, 200, false)).length, 150);
  assert.equal(engine.cacheStatistics.misses, before.misses);
});

test('a range that was read once is served from the cache in both directions, also after writes', async () => {
  const inner = new SlowScans();
  await load(inner, 'k', 100);
  const engine = new CachedEngine(inner, { cachedRange: everything, quotaBytes: 1 << 20 });
  const range: KeyRange = { start: keyOf('k000010'), end: keyOf('k000030') };
  const first = engine.scan(range, 1000, false);
  await inner.answer();
  assert.equal((await first).length, 20);
  const before = inner.reads;
  await engine.write([put(keyOf('k0000155'), 'between'), remove(keyOf('k000020'))], { sync: false });
  const again = engine.scan(range, 1000, false);
  assert.ok(!(again instanceof Promise));
  assert.equal(again.length, 20);
  const backwards = engine.scan(range, 5, true);
  assert.ok(!(backwards instanceof Promise));
  assert.equal(backwards[0]?.key, 'k000029');
  const parts = ['k000012', 'k000015', 'k000019'].map((start) => ({ start: keyOf(start), end: keyOf(`${start}9`) }));
  const known = engine.borrowRanges('', parts, 10)?.pairs.toPairs();
  assert.deepEqual(
    known?.map((pair) => pair.key),
    ['k000012', 'k000015', 'k0000155', 'k000019'],
  );
  assert.equal(engine.borrowRanges('', parts, 3)?.ranges, 2, 'the third range has more than were asked for');
  assert.equal(engine.borrowRanges('', [range, { start: keyOf('k000040'), end: keyOf('k000050') }], 100)?.ranges, 1);
  assert.deepEqual(
    borrowedPairs(engine, 'k0000', ['12', '20', '155'])?.map((pair) => pair.key),
    ['k000012', 'k0000155'],
  );
  assert.equal(engine.get(keyOf('k000020')), undefined, 'absence is known too');
  assert.equal(engine.get(keyOf('k0000111')), undefined);
  assert.equal(inner.reads, before);
});

test('a large scan does not displace the hot set', async () => {
  const inner = new CrashableEngine();
  await load(inner, 'hot', 100);
  await load(inner, 'cold', 50_000);
  const engine = new CachedEngine(inner, { cachedRange: everything, quotaBytes: 200 * 700 });
  const hot: KeyRange = { start: keyOf('hot'), end: keyOf('hou') };
  for (let i = 0; i < 3; i++) await engine.scan(hot, 1000, false);
  for (let start = keyOf('cold'); ;) {
    const page = await engine.scan({ start, end: keyOf('cole') }, 100, false);
    if (page.length < 100) break;
    start = `${page.at(-1)?.key}\0` as Key;
  }
  const { misses } = engine.cacheStatistics;
  assert.equal((await engine.scan(hot, 1000, false)).length, 100);
  assert.equal(engine.cacheStatistics.misses, misses, 'the hot range is still known');
  assert.ok(engine.cacheStatistics.sizeBytes <= 200 * 700);
});

test('after a bulk load, a cached key and a missing key past the loaded ones need no storage read', async () => {
  const inner = new SlowScans();
  const engine = new CachedEngine(inner, { cachedRange: everything, quotaBytes: 100_000 });
  void engine.scan(everything, 1000, false);
  await inner.answer();
  await engine.write([put(keyOf('a'), 'hot')], { sync: false });
  for (let from = 0; from < 4; from++) await load(engine, `k${from}`, 1000);
  inner.reads = 0;
  assert.ok(engine.get(keyOf('a')) !== undefined);
  assert.equal(engine.get(keyOf('k4')), undefined);
  assert.equal(inner.reads, 0);
  assert.ok(engine.get(keyOf('k1000007')) !== undefined);
  assert.equal(inner.reads, 1);
});

test('gets and scans match the underlying engine after many inserts and deletes in any order', async () => {
  const random = new SeededRandom(5);
  const inner = new CrashableEngine();
  const engine = new CachedEngine(inner, { cachedRange: everything, quotaBytes: 64 << 20 });
  await engine.scan(everything, 10, false);
  const keyAt = (place: number): Key => keyOf(String(place).padStart(5, '0'));
  const write = (kind: 'put' | 'delete', place: number): Promise<void> =>
    engine.write([kind === 'put' ? put(keyAt(place), 'v') : remove(keyAt(place))], { sync: false });
  // Seven of eight go to one end, so that what leads to the others is far away.
  for (let i = 0; i < 4000; i++) await write('put', i % 8 === 0 ? 50_000 + i : 4000 - i);
  for (let i = 0; i < 1500; i++) await write('delete', random.below(4000));
  for (let i = 0; i < 500; i++) {
    const range = { start: keyAt(random.below(4000)), end: keyAt(random.below(60_000)) };
    const reverse = random.below(2) === 1;
    assert.deepEqual(readable(await engine.scan(range, 20, reverse)), readable(inner.scan(range, 20, reverse)));
    assert.deepEqual(engine.get(range.start), inner.get(range.start));
  }
  await engine.close();
});

test('a full cache admits few ranges that are scanned once, but admits a range that is scanned often', async () => {
  const inner = new MemoryEngine();
  const key = (row: number): Key => keyOf(String(row).padStart(5, '0'));
  const rows = Array.from({ length: 20_000 }, (_, row) => put(key(row), 'x'.repeat(100)));
  await inner.write(rows, { sync: false });
  const engine = new CachedEngine(inner, { cachedRange: everything, quotaBytes: 512 << 10 });
  const isHit = (row: number): boolean => {
    const { hits } = engine.cacheStatistics;
    assert.equal((engine.scan({ start: key(row), end: key(row + 10) }, 20, false) as KvPair[]).length, 10);
    return engine.cacheStatistics.hits > hits;
  };
  assert.deepEqual([isHit(0), isHit(0)], [false, true]);
  for (let row = 0; row < 10_000; row += 10) isHit(row);
  const fresh = Array.from({ length: 100 }, (_, i) => 10_000 + 20 * i);
  for (const row of fresh) isHit(row);
  assert.ok(fresh.filter(isHit).length <= 10);
  assert.equal(Array.from({ length: 14 }, () => isHit(19_000)).at(-1), true);
});

test('a full cache admits few keys that are read once, but admits a key that is read often', async () => {
  const inner = new MemoryEngine();
  const keys = Array.from({ length: 10_000 }, (_, row) => keyOf(String(row).padStart(5, '0')));
  await inner.write(
    keys.map((key) => put(key, 'x'.repeat(100))),
    { sync: false },
  );
  const engine = new CachedEngine(inner, { cachedRange: everything, quotaBytes: 512 << 10 });
  const isHit = (key: Key): boolean => {
    const { hits } = engine.cacheStatistics;
    assert.equal(engine.get(key)?.length, 100);
    return engine.cacheStatistics.hits > hits;
  };
  for (const key of keys.slice(1)) isHit(key);
  assert.ok(keys.slice(-100).filter(isHit).length <= 10);
  assert.equal(Array.from({ length: 14 }, () => isHit(keys[0]!)).at(-1), true);
});

function borrowedPairs(
  { cache }: Pick<KvReader, 'cache'>,
  prefix: string,
  suffixes: readonly string[],
): KvPair[] | undefined {
  const pairs = new BorrowedPairs(suffixes.length);
  if (cache?.borrowKeys(prefix, keySetOf('', suffixes), pairs) !== true) return undefined;
  pairs.dropAbsent();
  return pairs.toPairs();
}
