import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeInt64, type IndexId, type Key, type TableId } from '../../../base/index.ts';
import { indexPrefix, recordPrefix } from '../../../engine/index.ts';
import { KeyHashes } from '../../../tikv-lite/client/key-hashes.ts';
import { NO_KEY } from '../../../tikv-lite/client/merged-keys.ts';
import { PackedKeys } from '../../../tikv-lite/client/packed-keys.ts';
import { fc } from '../../support/fast-check.ts';

/** Tables 1 and 65 share a list. */
const PREFIXES = [
  'm',
  ...[1, 2, 65].flatMap((table) => [
    recordPrefix(table as TableId),
    indexPrefix(table as TableId, 1 as IndexId),
    indexPrefix(table as TableId, 2 as IndexId),
  ]),
];

function keyAt(prefix: string, n: number): Key {
  return (prefix + encodeInt64(n)) as Key;
}

test('keys in any order are found, by themselves and by range, across truncations', () => {
  const step = fc.record({
    prefix: fc.constantFrom(...PREFIXES),
    first: fc.nat(3000),
    stride: fc.constantFrom(1, 3, -1, -7),
    count: fc.constantFrom(1, 2, 40, 3000),
    keptShare: fc.constantFrom(1, 1, 0.9, 0),
  });
  fc.assert(
    fc.property(fc.array(step, { minLength: 4, maxLength: 12 }), (steps) => {
      const keys = new PackedKeys();
      const model = new Map<Key, number>();
      for (const { prefix, first, stride, count, keptShare } of steps) {
        const written = Array.from({ length: count }, (_, i) => keyAt(prefix, first + i * stride));
        for (const key of written) {
          if (!model.has(key)) model.set(key, model.size);
          assert.equal(keys.add(key), model.get(key));
        }
        const kept = Math.floor(model.size * keptShare);
        keys.truncate(kept);
        for (const [key, number] of model) if (number >= kept) model.delete(key);
        for (const key of [...written, ...model.keys()]) assert.equal(keys.find(key), model.get(key) ?? NO_KEY);
        for (const other of PREFIXES) {
          const [start, end] = [keyAt(other, first), keyAt(other, first + count)];
          const isWritten = [...model.keys()].some((key) => key >= start && key < end);
          assert.equal(keys.hasKeyIn({ start, end }), isWritten);
        }
      }
    }),
    { numRuns: 25 },
  );
});

test('keys that ascend within their tables and indexes are never hashed', (t) => {
  const lookups = t.mock.method(KeyHashes.prototype, 'find');
  for (const count of [1000, 10_000]) {
    const keys = new PackedKeys();
    const written = Array.from({ length: count }, (_, n) => PREFIXES.slice(0, 7).map((prefix) => keyAt(prefix, n)));
    for (const key of written.flat()) {
      assert.equal(keys.find(key), NO_KEY);
      keys.add(key);
    }
    for (const [number, key] of written.flat().entries()) assert.equal(keys.find(key), number);
    assert.equal(lookups.mock.callCount(), 0);
  }
});
