import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key } from '../../../base/index.ts';
import type { WriteOperation } from '../../../tikv-lite/kv/kv-engine.ts';
import { TOMBSTONE } from '../../../tikv-lite/kv/merge-scan.ts';
import { PendingWrites } from '../../../tikv-lite/leveldb/pending-writes.ts';
import { fc } from '../../support/fast-check.ts';
import { runOfPairs } from '../kv/engine-conformance.ts';

const KEYS = 1500;
const keyAt = (n: number): Key => `d${String(n).padStart(4, '0')}` as Key;
const place = fc.nat(KEYS);

/** Keys in order, few or many, then some anywhere. */
const write = fc.record({
  first: place,
  count: fc.constantFrom(0, 3, 128, 300),
  stride: fc.integer({ min: 1, max: 2 }),
  deletesEvery: fc.constantFrom(2, 7, 1000),
  runPairs: fc.constantFrom(0, 2, 100),
  strays: fc.array(place, { maxLength: 4 }),
});

test('writes in key order and others over them are read as one map of the newest', () => {
  const reads = fc.array(fc.tuple(place, place, fc.integer({ min: 1, max: 200 }), fc.boolean()), { maxLength: 6 });
  fc.assert(
    fc.property(fc.array(write, { maxLength: 5 }), reads, place, (writes, scans, removedFrom) => {
      const pending = new PendingWrites();
      const model = new Map<Key, Uint8Array>();
      for (const [round, { first, count, stride, deletesEvery, runPairs, strays }] of writes.entries()) {
        const places = [...Array.from({ length: count }, (_, i) => first + i * stride), ...strays];
        const operations = places.map(
          (n, i): WriteOperation =>
            (i + 1) % deletesEvery === 0
              ? { kind: 'delete', key: keyAt(n) }
              : { kind: 'put', key: keyAt(n), value: Buffer.of(round, i) },
        );
        const puts = operations
          .slice(0, Math.min(count, runPairs, deletesEvery - 1))
          .filter((one) => one.kind === 'put');
        const runs = puts.length === 0 ? [] : [runOfPairs(puts)];
        pending.add([...runs, ...operations.slice(puts.length)]);
        for (const operation of operations)
          model.set(operation.key, operation.kind === 'put' ? operation.value : TOMBSTONE);
      }
      const check = (overlay: PendingWrites): void => {
        assert.deepEqual(new Map(overlay.entries()), model);
        for (let n = 0; n < KEYS; n++) {
          const [found, wanted] = [overlay.get(keyAt(n)), model.get(keyAt(n))];
          // A sorted batch holds copies of its values.
          if (wanted === undefined || wanted === TOMBSTONE) assert.equal(found, wanted);
          else assert.deepEqual(found, wanted);
        }
        for (const [from, to, limit, reverse] of scans) {
          const range = { start: keyAt(Math.min(from, to)), end: keyAt(Math.max(from, to)) };
          const keys = [...model.keys()].filter((key) => key >= range.start && key < range.end).sort();
          const wanted = (reverse ? keys.reverse() : keys).map((key) => ({ key, value: model.get(key) }));
          const found = overlay.collect(range, limit, reverse);
          assert.deepEqual(found, wanted.slice(0, found.length));
          const live = found.filter(({ value }) => value !== TOMBSTONE).length;
          assert.ok(found.length === wanted.length || live >= limit);
        }
      };
      check(pending);
      check(pending.copy());
      const removed = { start: keyAt(removedFrom), end: keyAt(removedFrom + 100) };
      pending.removeRange(removed);
      for (const key of model.keys()) if (key >= removed.start && key < removed.end) model.delete(key);
      check(pending);
    }),
    { numRuns: 200 },
  );
});
