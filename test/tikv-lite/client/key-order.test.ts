import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key } from '../../../base/index.ts';
import { KeyBlock } from '../../../tikv-lite/client/key-block.ts';
import { fc } from '../../support/fast-check.ts';

function sorted(keys: readonly string[]): string[] {
  const block = new KeyBlock();
  for (const key of keys) {
    block.stage(key as Key);
    block.count++;
  }
  return Array.from(block.inOrder(), (at) => block.keyAt(at));
}

test('keys with long common prefixes sort in byte order', () => {
  const part = fc.constantFrom('', '\0', '\0\0\0\0', '\x01', '\x7f', '\x80', '\xff\xff\xff\xff', 'table_r');
  const key = fc.array(part, { maxLength: 7 }).map((parts) => parts.join(''));
  fc.assert(
    fc.property(fc.uniqueArray(key, { maxLength: 400, size: 'max' }), (keys) => {
      assert.deepEqual(sorted(keys), keys.toSorted());
    }),
    { numRuns: 50 },
  );
});

test('keys that differ only in trailing zero bytes sort shortest first', () => {
  const keys = Array.from({ length: 40 }, (_, i) => `k${'\0'.repeat((i * 7) % 40)}`);
  assert.deepEqual(sorted(keys), keys.toSorted());
});
