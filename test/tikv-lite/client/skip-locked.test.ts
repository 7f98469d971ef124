import assert from 'node:assert/strict';
import { test } from 'node:test';
import { key } from './cluster.ts';
import { Stores } from './stores.ts';

test('SKIP LOCKED skips locked and changed keys without calling checkTxnStatus', async () => {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const { storage, wire } = stores.client();
  await stores.write(storage, { a: 'old', b: 'old', c: 'old' });
  const lock = async (names: readonly string[], transaction = stores.begin(storage)) => {
    const locking = await transaction;
    const options = { forUpdateTs: locking.startTs, waitTimeoutMs: 0, skipLocked: true };
    return (await stores.world.settle(Promise.resolve(locking.lockKeys(names.map(key), options)))).locked;
  };
  assert.deepEqual(await lock(['a']), ['a']);
  const worker = await stores.begin(storage);
  await stores.write(storage, { b: 'new' });
  assert.deepEqual(await lock(['a', 'b', 'c'], Promise.resolve(worker)), ['c']);
  assert.equal(wire.calls.get('checkTxnStatus'), undefined);
  assert.deepEqual(await lock(['a', 'b', 'c']), ['b']);
});
