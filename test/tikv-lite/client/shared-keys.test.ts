/** Tests a key that one transaction writes without a lock while another, unaware of it, also writes it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { bytes } from './cluster.ts';
import { Stores } from './stores.ts';

test('a transaction that starts before an index backfill and commits after it overrides the backfilled index entry', async () => {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  await stores.split('m');
  const { world } = stores;
  const [writer, filler] = [stores.client(), stores.client()];
  await stores.write(writer.storage, { row: 'old' });
  const txn = await stores.begin(writer.storage);
  await world.settle(Promise.resolve(txn.lockKeys([keyOf('row')], { forUpdateTs: txn.startTs, waitTimeoutMs: 0 })));
  txn.put(keyOf('row'), bytes('new'));
  txn.delete(keyOf('entry of old'));
  txn.allowConcurrentWriters?.();
  let arrive = (): void => {};
  const arrived = new Promise<void>((resolve) => {
    arrive = resolve;
  });
  const call = writer.wire.call.bind(writer.wire);
  writer.wire.call = (...args) => arrived.then(() => call(...args));
  const committed = Promise.resolve(txn.commit());
  await world.run(50);
  await stores.write(filler.storage, { 'entry of old': 'row' });
  arrive();
  await world.settle(committed);
  assert.equal(await stores.read(filler.storage, 'row'), 'new');
  assert.equal(await stores.read(filler.storage, 'entry of old'), undefined);
});

test('a prewrite that is retried after a region split does not conflict with a backfilled index entry', async () => {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const { world } = stores;
  const [writer, filler] = [stores.client(), stores.client()];
  const txn = await stores.begin(writer.storage);
  await world.settle(Promise.resolve(txn.lockKeys([keyOf('row')], { forUpdateTs: txn.startTs, waitTimeoutMs: 0 })));
  txn.put(keyOf('row'), bytes('new'));
  txn.delete(keyOf('entry of old'));
  txn.allowConcurrentWriters?.();
  await stores.write(filler.storage, { 'entry of old': 'row' });
  await stores.split('m');
  await world.settle(Promise.resolve(txn.commit()));
  assert.equal(await stores.read(filler.storage, 'row'), 'new');
  assert.equal(await stores.read(filler.storage, 'entry of old'), undefined);
});
