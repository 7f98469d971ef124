import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_FEATURE_VERSION } from '../../base/index.ts';
import { announceNode } from '../../binlog/remote/index.ts';
import type { StorageAccess } from '../../cli/cluster-clients.ts';
import { binlogNodeVersions } from '../../cli/roles/binlog-members.ts';
import { Stores } from '../tikv-lite/client/stores.ts';

test('a binlog node that starts while the versions are read does not hold back the features', async () => {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const { storage } = stores.client();
  const gcBarriers = () => announceNode(storage, 'b:1', true).then(() => ['shoal-binlog b:1']);
  const versions = binlogNodeVersions({ storage, pd: { gcBarriers } } as unknown as StorageAccess);
  assert.deepEqual(await stores.world.settle(versions), [
    { process: 'binlog node b:1', version: NEWEST_FEATURE_VERSION },
  ]);
});
