/** Real stores and PD in the simulator: lock requests alone make a region hot, and PD splits and spreads it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, MIN_KEY, SeededRandom } from '../../../base/index.ts';
import { Stores } from '../client/stores.ts';

test('a region with many lock requests is split by load, and each store leads one of the parts', async () => {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const { world, pd } = stores;
  await world.settle(pd.ask({ kind: 'set', name: 'hot-region-split-load', value: '100' }));
  const { storage } = stores.client();
  const random = new SeededRandom(1);
  for (let second = 0; second < 45; second++) {
    const transaction = await stores.begin(storage);
    const keys = Array.from({ length: 200 }, () => keyOf(`k${1000 + random.below(9000)}`));
    await world.settle(
      Promise.resolve(transaction.lockKeys(keys, { forUpdateTs: transaction.startTs, waitTimeoutMs: 0 })),
    );
    await world.settle(Promise.resolve(transaction.rollback()));
    await world.run(1000);
  }
  const regions = await world.settle(pd.scanRegions({ start: MIN_KEY }, 100));
  assert.deepEqual(regions.map(({ leader }) => leader?.storeId).sort(), [1, 2, 3]);
});
