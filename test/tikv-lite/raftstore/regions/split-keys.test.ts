/** Tests the choice of split keys in a region that holds one large table and much other data. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, TableId } from '../../../../base/index.ts';
import { recordPrefix } from '../../../../engine/encoding/table-keys.ts';
import { MemoryEngine } from '../../../../tikv-lite/kv/memory-engine.ts';
import { regionKeyOf } from '../../../../tikv-lite/raftstore/region-keys.ts';
import { findSplitKeys } from '../../../../tikv-lite/raftstore/split-keys.ts';

const ROWS = 2000;

/** A key of two integers, as of a composite primary key. */
function rowKey(i: number): Key {
  const handle = Buffer.alloc(18, 3);
  handle.writeBigInt64BE(BigInt(i >> 2) ^ (-1n << 63n), 1);
  handle.writeBigInt64BE(BigInt(i & 3) ^ (-1n << 63n), 10);
  return (recordPrefix(7519 as TableId) + handle.toString('latin1')) as Key;
}

test('the split keys divide a large table evenly when small tables precede it', async () => {
  const engine = new MemoryEngine();
  const value = Buffer.alloc(100, 1);
  const keys: readonly Key[] = ['mDB:1' as Key, 't\x80' as Key, ...Array.from({ length: ROWS }, (_, i) => rowKey(i))];
  await engine.write(
    keys.map((key) => ({ kind: 'put', key: `d${key}` as Key, value })),
    { sync: false },
  );
  const found = await findSplitKeys(engine, { start: '' as Key, end: undefined }, 4);
  const places = found.map((key) => keys.findIndex((own) => regionKeyOf(own) === key));
  assert.equal(places.length, 3);
  for (const [i, place] of places.entries()) {
    const expected = ((i + 1) * ROWS) / 4;
    assert.ok(Math.abs(place - expected) < ROWS / 50, `${places}`);
  }
});
