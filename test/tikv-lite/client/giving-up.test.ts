/** A read that gives up names what it waited for. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, type ValueOrPromise } from '../../../base/index.ts';
import type { Reader } from '../../../tikv-lite/client/storage.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { Stores } from './stores.ts';

const READS: Readonly<Record<string, (reader: Reader) => ValueOrPromise<unknown>>> = {
  get: (reader) => reader.get(keyOf('a')),
  'batch get': (reader) => reader.batchGet([keyOf('a'), keyOf('z')]),
  scan: (reader) => reader.scan({ start: keyOf('a') }, {}).next(10),
};

test('a store that cannot be reached is not taken for a lock', async () => {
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
