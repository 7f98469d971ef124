/** Tests that the error of a read that times out names what it was waiting for. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { READS } from './reads.ts';
import { Stores } from './stores.ts';

test('a read from an unreachable store reports the connection failure, not a lock wait', async () => {
  const stores = await Stores.open({ seed: 23, stores: 1 });
  const { storage, wire } = stores.client();
  await stores.write(storage, { a: '1', z: '1' });
  const snapshot = storage.snapshot(await stores.now(storage));
  wire.beforeCall = (_, storeId) => {
    throw new StoreUnreachableError(storeId, 'the cable is pulled', false);
  };
  for (const [name, read] of Object.entries(READS))
    await assert.rejects(stores.world.settle(Promise.resolve(read(snapshot))), /for the cable is pulled/, name);
});
