import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, type StoreId } from '../../../base/index.ts';
import { openClusterStorage } from '../../../tikv-lite/client/cluster-storage.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { ActivityMeter } from '../../../tikv-lite/txn/activity-meter.ts';
import { StoreKvService } from '../../../tikv-lite/txn/store-kv-service.ts';
import { Stores, WireStores } from '../client/stores.ts';

test('a node counts its local requests, its remote requests and the commits that span regions', async () => {
  const own = 1 as StoreId;
  const stores = await Stores.open({ seed: 1, stores: 3 });
  await stores.split('m');
  await stores.moveLeader('a', 2);
  await stores.moveLeader('z', own);
  const { store, machine } = stores.cluster.node(own);
  const { clock, timers, random } = machine;
  const meter = new ActivityMeter(clock, {});
  const ownStore = new StoreKvService(store, stores.host(own), undefined, undefined, undefined, meter);
  const storage = openClusterStorage({
    pd: stores.pd,
    stores: new WireStores(stores),
    ownStore,
    clock,
    timers,
    random,
  });
  await stores.write(storage, { z: '0' });
  assert.deepEqual(meter.take().commitLinks, []);
  await stores.write(storage, { a: '1', z: '1' });
  const { demand, commitLinks, servedRequests } = meter.take();
  assert.deepEqual(new Set(demand.keys()), new Set([stores.regionAt('a'), stores.regionAt('z')]));
  assert.deepEqual(commitLinks, [{ regionId: stores.regionAt('z'), primary: regionKeyOf(keyOf('a')) }]);
  assert.equal(servedRequests, 0);
});
