import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, NO_TS } from '../../../base/index.ts';
import { CachedEngine, MemoryEngine } from '../../../tikv-lite/index.ts';
import { type SortedBatch, toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';
import { TombstoneRanges } from '../../../tikv-lite/kv/tombstone-ranges.ts';
import { decodeCommand, encodeWrite } from '../../../tikv-lite/raftstore/command-codec.ts';
import { fc } from '../../support/fast-check.ts';
import { put, readable, remove, runOfPairs } from './engine-conformance.ts';

const everything = { start: '' as Key };
const keyAt = (n: number): Key => `d${String(n).padStart(4, '0')}` as Key;

function runOf(keys: readonly string[], text = (key: string) => key): SortedBatch {
  return runOfPairs(keys.map((key) => ({ key: key as Key, value: Buffer.from(text(key)) })));
}

test('a sorted batch rejects keys that are not strictly ascending', () => {
  const keys = fc.array(
    fc.string({ unit: fc.constantFrom('a', '\xff', 'aaaa'), maxLength: 4 }).map((key) => `d${key}`),
    {
      minLength: 1,
      maxLength: 3,
    },
  );
  fc.assert(
    fc.property(keys, (given) => {
      if (given.some((key, i) => i > 0 && key <= given[i - 1]!)) assert.throws(() => runOf(given), /ascend/);
      else
        assert.deepEqual(
          runOf(given)
            .puts()
            .map(({ key }) => key),
          given,
        );
    }),
    { numRuns: 500 },
  );
});

test('a sorted batch has the same Raft log encoding as its individual puts', () => {
  const run = runOf(Array.from({ length: 200 }, (_, i) => keyAt(i) + '\xe9'.repeat(i)));
  const [before, behind] = [put(keyAt(900), 'one'), remove(keyAt(901))];
  assert.deepEqual(encodeWrite(7, [before, run, behind]), encodeWrite(7, [before, ...run.puts(), behind]));
});

test('scans find keys that a sorted batch wrote into a range that was cached as holding only deleted keys', () => {
  const stretches = new TombstoneRanges();
  const range = { start: keyAt(10), end: keyAt(20) };
  stretches.beginScan(range, false).end({ edge: range.end, since: NO_TS, pairs: 100 });
  stretches.invalidateForWrites([runOf([keyAt(5), keyAt(15), keyAt(25)])]);
  assert.equal(stretches.skipCached(range, NO_TS, false).start, keyAt(15));
});

test('a scan that began before a sorted batch was written does not cache the range as empty', async () => {
  const inner = new MemoryEngine();
  const scan = inner.scan.bind(inner);
  Object.assign(inner, { scan: (...asked: Parameters<typeof scan>) => Promise.resolve(scan(...asked)) });
  const engine = new CachedEngine(inner, { cachedRange: everything, quotaBytes: 1 << 20 });
  const range = { start: keyAt(10), end: keyAt(20) };
  await Promise.all([engine.scan(range, 9, false), engine.write([runOf([keyAt(5), keyAt(15)])], { sync: false })]);
  assert.equal((await engine.scan(range, 9, false)).length, 1);
});

test('the cache matches the underlying engine after sorted batches of any position and pair size', async () => {
  const step = fc.record({
    first: fc.nat(3000),
    count: fc.constantFrom(1, 20, 500),
    long: fc.constantFrom('none', 'none', 'key', 'value'),
    longAt: fc.constantFrom(0, 7, 19),
    readFrom: fc.nat(3000),
  });
  await fc.assert(
    fc.asyncProperty(
      fc.array(step, { maxLength: 8 }),
      fc.constantFrom(3, 20, 200),
      fc.boolean(),
      async (steps, pages, isKnown) => {
        const inner = new MemoryEngine();
        const engine = new CachedEngine(inner, { cachedRange: everything, quotaBytes: pages * 8192 });
        if (isKnown) await engine.scan(everything, 1, false);
        for (const [round, { first, count, long, longAt, readFrom }] of steps.entries()) {
          const keys = Array.from({ length: count }, (_, i) =>
            keyAt(first + i).padEnd(long === 'key' && i === longAt ? 1100 : 0),
          );
          const run = runOf(keys, (key) => `${round}`.padEnd(long === 'value' && key === keys[longAt] ? 4000 : 0));
          await engine.write([run], { sync: false });
          for (const { key, value } of inner.scan(everything, 5000, false))
            assert.equal(String(engine.peek(key, true)), String(value));
          const range = { start: keyAt(readFrom) };
          assert.deepEqual(readable(await engine.scan(range, 100, false)), readable(inner.scan(range, 100, false)));
        }
      },
    ),
  );
});

test('the cache finds exactly the keys of a sorted batch when keys are prefixes of each other', async () => {
  const key = fc.string({ unit: fc.constantFrom('\0', '\x01', '\xff', 'a'.repeat(23)), maxLength: 7 });
  await fc.assert(
    fc.asyncProperty(fc.uniqueArray(key, { minLength: 2, maxLength: 600, size: 'max' }), async (tails) => {
      const engine = new CachedEngine(new MemoryEngine(), { cachedRange: everything, quotaBytes: 1 << 20 });
      await engine.scan(everything, 1, false);
      const keys = tails.map((tail) => `d${tail}` as Key).sort();
      await engine.write([runOf(keys.filter((_, i) => i % 3 !== 2))], { sync: false });
      for (const [i, asked] of keys.entries())
        assert.equal(engine.get(asked)?.toString(), i % 3 === 2 ? undefined : asked);
      assert.equal(engine.cacheStatistics.misses, 1);
    }),
    { numRuns: 30 },
  );
});

test('a Raft entry of many ascending data keys is decoded as sorted batches, and any other key by key', () => {
  const puts = Array.from({ length: 1100 }, (_, i) => ({
    kind: 'put' as const,
    key: `d${String(i).padStart(5, '0')}` as Key,
    value: Buffer.alloc(i % 200, i),
  }));
  const last = puts.at(-1)!;
  for (const [operations, decodedCount] of [
    [puts, 2],
    [[...puts, last], 1101],
    [[...puts, { ...last, key: 'h' as Key }], 1101],
    [[...puts, { kind: 'delete', key: 'dz' as Key }], 1101],
  ] as const) {
    const command = decodeCommand(encodeWrite(1, operations));
    assert.ok(command.kind === 'write');
    assert.equal(command.operations.length, decodedCount);
    assert.deepEqual(toKeyOperations(command.operations), operations);
  }
});
