/** Tests where a transaction on TiKV stores its order records, and that both formats can be read. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, type KeyRange, keyOf, type TableId } from '../../../base/index.ts';
import { encodeIntHandle, recordKey, recordRange } from '../../../engine/index.ts';
import {
  decodeOrderRecord,
  isOrderRecord,
  openClusterStorage,
  orderRecordContents,
  orderRecordRange,
} from '../../../tikv-lite/index.ts';
import type { PrewriteRequest } from '../../../tikv-lite/mvcc/commands/prewrite.ts';
import { bytes } from './cluster.ts';
import { Stores, WireStores } from './stores.ts';

const TABLE = 7 as TableId;
const rowKey = (id: number): Key => recordKey(TABLE, encodeIntHandle(id));

/** Commits the keys in the given order to a cluster in which the tables have a region of their own. */
async function commit(keys: readonly Key[]) {
  const stores = await Stores.open({ seed: 1, stores: 1, isTikvOnly: true });
  await stores.split('t');
  const { world, pd } = stores;
  const wire = new WireStores(stores);
  const storage = openClusterStorage({
    ...world.machine('gateway'),
    pd,
    stores: wire,
    isTikv: true,
    recordsOrder: true,
  });
  const prewrites: PrewriteRequest[] = [];
  wire.beforeCall = (method, _store, [request]) => {
    if (method === 'prewrite') prewrites.push(request as PrewriteRequest);
  };
  const work = async () => {
    const options = { mode: 'optimistic', maxMemoryBytes: 1 << 20 } as const;
    const transaction = storage.begin(await storage.currentTs(), options);
    for (const [i, key] of keys.entries()) transaction.put(key, bytes('row'), 2 ** 40 + i);
    await transaction.commit();
    const reader = storage.snapshot(await storage.currentTs());
    const count = async (range: KeyRange): Promise<number> => {
      const scanner = reader.scan(range, {});
      let pairs = 0;
      for (let page = await scanner.next(1000); page.length > 0; page = await scanner.next(1000)) pairs += page.length;
      return pairs;
    };
    return { rows: await count(recordRange(TABLE)), pairs: await count(orderRecordRange) };
  };
  const stored = await world.settle(work());
  const records = prewrites.flatMap(({ mutations }) => mutations.filter(({ key }) => isOrderRecord(key)));
  const entries = records.flatMap(({ key, value }) => [...decodeOrderRecord(orderRecordContents(key, value)!)]);
  assert.deepEqual(
    entries.sort((a, b) => a[1] - b[1]).map(([key]) => key),
    keys,
  );
  return { ...stored, isOnePhase: prewrites.length === 1 && prewrites[0]!.tryOnePc };
}

test('the extra keys that record write order for the binlog allow one-phase commit and are invisible to reads', async () => {
  for (const count of [1, 200]) {
    const keys = Array.from({ length: count }, (_, i) => rowKey(-i));
    assert.deepEqual(await commit(keys), { rows: count, pairs: 0, isOnePhase: true });
  }
});

test('write order for the binlog is stored as a pair if a key is very long', async () => {
  const long = (rowKey(1) + 'x'.repeat(3000)) as Key;
  assert.deepEqual(await commit([rowKey(2), long]), { rows: 2, pairs: 1, isOnePhase: false });
});

test('the order of writes that version 0.9.0 stored for the binlog is still readable', () => {
  const value = Buffer.from(
    '0100000000000000137480000000000000075f728000000000000001000010000002000000120000000102000010000001',
    'hex',
  );
  const contents = orderRecordContents(keyOf('mshoal:binlog:order:0123456701234567'), value);
  assert.deepEqual(
    [...decodeOrderRecord(contents!)],
    [
      [rowKey(1), 2 ** 28 + 2],
      [rowKey(2), 2 ** 28 + 1],
    ],
  );
});

test('a row is not mistaken for binlog metadata when its key ends with the suffix that marks such metadata', () => {
  assert.equal(isOrderRecord(recordKey(TABLE, encodeIntHandle(0x0080808080808080n))), false);
});
