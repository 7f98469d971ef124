import assert from 'node:assert/strict';
import { test } from 'node:test';
import { featuresAt, NEWEST_FEATURE_VERSION } from '../../../base/index.ts';
import { type Account, AccountStore } from '../../../sql/schema/privilege/account-store.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';

test('a change of an account keeps one that another gateway is committing', async () => {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const { world, cluster } = stores;
  const open = () => world.settle(AccountStore.open(stores.client().storage, featuresAt(NEWEST_FEATURE_VERSION)));
  const [first, second] = [await open(), await open()];
  const change = (store: AccountStore, fields: Partial<Account>) =>
    store.change(() => ({ changes: [['root@localhost', { ...store.get('root', 'localhost')!, ...fields }]] }));
  // The first commit has its timestamp, but cannot be replicated before the second transaction reads.
  cluster.isolate((await stores.leaderAt('m')).peer.storeId);
  const locking = change(first, { locked: true });
  await world.run(20);
  const commenting = change(second, { comment: 'kept' });
  await world.run(20);
  cluster.heal();
  await world.settle(Promise.all([locking, commenting]));
  const { locked, comment } = (await open()).get('root', 'localhost')!;
  assert.deepEqual([locked, comment], [true, 'kept']);
});
