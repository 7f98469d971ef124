import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIN_KEY, type TableId } from '../../../base/index.ts';
import { toBufferedChange } from '../../../binlog/merge/gathered-change.ts';
import { encodeIntHandle, recordKey } from '../../../engine/index.ts';
import { binlogMetadataKey, encodeBinlogMetadata } from '../../../sql/schema/catalog/binlog-records.ts';
import type { Mutation, PrewriteRequest } from '../../../tikv-lite/mvcc/commands/prewrite.ts';
import { bytes } from './cluster.ts';
import { Stores } from './stores.ts';

const ROW = recordKey(7 as TableId, encodeIntHandle(1n));

for (const [condition, imageBytes, regions] of [
  ['a small note', 300, 1],
  ['a large note', 3000, 2],
] as const) {
  test(`a row with ${condition} commits in ${regions} of the regions, and the binlog gets the same note`, async () => {
    const stores = await Stores.open({ seed: 1, stores: 1 });
    await stores.split('t');
    const { storage, wire } = stores.client();
    const sent: Mutation[] = [];
    wire.beforeCall = (method, _, [request]) => {
      if (method === 'prewrite') sent.push(...(request as PrewriteRequest).mutations);
    };
    await stores.read(storage, 't');
    const startTs = await stores.now(storage);
    const txn = storage.begin(startTs, { mode: 'pessimistic', maxMemoryBytes: 1 << 20 });
    const image = { kind: 'image', key: ROW, value: Buffer.alloc(imageBytes, 0xfe) } as const;
    const [key, value] = [binlogMetadataKey({ startTs, order: 5 }, image), encodeBinlogMetadata(image)];
    txn.put(key, value);
    txn.put(ROW, bytes('row'), 6);
    const { commitTs } = await stores.world.settle(Promise.resolve(txn.commit()));
    assert.equal(wire.calls.get('prewrite'), regions);
    const note = toBufferedChange({
      value: undefined,
      ...sent[0]!,
      order: undefined,
      oldValue: undefined,
      startTs,
      commitTs,
    });
    assert.deepEqual([note?.isNote, note?.order, note?.key, note?.value], [true, 5, key, value]);
    const scanner = storage.snapshot(await stores.now(storage)).scan({ start: MIN_KEY }, {});
    const [first] = await stores.world.settle(Promise.resolve(scanner.next(1)));
    assert.equal(first?.key, regions === 1 ? ROW : key);
  });
}
