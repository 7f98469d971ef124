/** Tests both row key indexes against a Map while rows are inserted, moved, deleted and saved. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { HANDLE_START, type PackedRows } from '../../../engine/index.ts';
import { ByteKeys } from '../../../tikv-lite/columnar/byte-keys.ts';
import { IntegerKeys } from '../../../tikv-lite/columnar/integer-keys.ts';
import { BLOCK_ROWS } from '../../../tikv-lite/columnar/limits.ts';
import { NO_ROW, type RowKeys } from '../../../tikv-lite/columnar/row-keys.ts';

const KEYS = 3000;

function rowWith(handle: string): PackedRows {
  const bytes = Buffer.from(`${'t'.repeat(HANDLE_START)}${handle}value`, 'latin1');
  const end = HANDLE_START + handle.length;
  return { bytes, places: Int32Array.of(0, end, end, bytes.length), count: 1 };
}

const KINDS: readonly (readonly [string, () => RowKeys, (key: number) => string])[] = [
  ['integers', () => new IntegerKeys(), (key) => `\xff${String(key).padStart(7, '\0')}`],
  ['bytes', () => new ByteKeys(), (key) => `${'\xe4'.repeat(key % 40)}${key}`],
];

for (const [name, make, handleOf] of KINDS) {
  test(`the newest row of each key is found: ${name}`, () => {
    const random = new SeededRandom(11);
    let keys = make();
    const newest = new Map<number, number>();
    const check = (): void => {
      for (let key = 0; key < KEYS; key++)
        assert.equal(keys.find(rowWith(handleOf(key)), 0), newest.get(key) ?? NO_ROW);
    };
    const add = (first: number, count: number): readonly number[] =>
      Array.from({ length: count }, (_, i) => {
        const key = random.below(KEYS);
        keys.append(first + i, rowWith(handleOf(key)));
        keys.put(first + i);
        newest.set(key, first + i);
        return key;
      });
    const oldKeys = add(0, 4000);
    check();
    let next = BLOCK_ROWS + add(BLOCK_ROWS, 500).length;
    for (const [row, key] of oldKeys.entries()) {
      const isNewest = newest.get(key) === row;
      if (random.below(2) === 0) {
        keys.forget(row);
        if (isNewest) newest.delete(key);
        continue;
      }
      if (isNewest) newest.set(key, next);
      keys.move(row, next++);
    }
    keys.drop(0);
    check();
    const saved = keys.save(1);
    keys = make();
    keys.restore(1, saved);
    for (const row of newest.values()) keys.put(row);
    add(next, 2000);
    check();
  });
}
