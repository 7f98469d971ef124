import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, StoreId, Ts } from '../../../base/index.ts';
import { type PdClient, PdError } from '../../../pd/index.ts';
import { type ClusterStorage, openClusterStorage } from '../../../tikv-lite/index.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { type StoreClient, StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { aPeer, aRegion } from '../../pd/support/fixtures.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const REGION = aRegion({ id: 2, peers: [aPeer(11, 1), aPeer(14, 4), aPeer(15, 5)] });

/** The stores that are not `dead` know no leader. Without `dead`, PD is unreachable. */
function storageOf(world: SimulatedWorld, dead?: readonly number[]): ClusterStorage {
  const answer = (value: unknown) => () =>
    dead === undefined ? Promise.reject(new PdError('unavailable', 'refused')) : Promise.resolve(value);
  const pd = {
    getTs: answer(5n as Ts),
    getGcState: answer({ gcSafePoint: 0n, txnSafePoint: 0n }),
    scanRegions: answer([{ region: REGION, leader: REGION.peers[0] }]),
  } as unknown as PdClient;
  const call = (storeId: StoreId): Promise<never> =>
    Promise.reject(
      dead?.includes(storeId) === true
        ? new StoreUnreachableError(storeId, 'refused', false)
        : new RegionError('not-leader', REGION.regionId, 'this replica does not lead'),
    );
  return openClusterStorage({ ...world.machine('gateway'), pd, stores: { call } as unknown as StoreClient });
}

for (const [dead, cause] of [
  [[1, 4], 'stores 1 and 4 cannot be reached'],
  [[1, 5], 'stores 1 and 5 cannot be reached'],
  [[4, 5], 'stores 4 and 5 cannot be reached'],
  [[], 'it has no leader'],
] as const) {
  test(`the error of a read names the region when ${cause}`, async () => {
    const world = new SimulatedWorld(1);
    const storage = storageOf(world, dead);
    const description = `region 2 on stores 1, 4 and 5: ${cause}`;
    const read = Promise.resolve(storage.getLatest('a' as Key));
    await world.settle(assert.rejects(read, { kind: 'unavailable', message: new RegExp(`[(]${description}[)]$`) }));
    assert.equal(storage.outageCause(), `waiting for ${description}`);
    await world.run(10_000);
    assert.equal(storage.outageCause(), undefined);
    await world.settle(storage.close());
  });
}

test('the error of a read names PD when that is unreachable', async () => {
  const world = new SimulatedWorld(1);
  const storage = storageOf(world);
  const read = Promise.resolve(storage.getLatest('a' as Key));
  await world.settle(assert.rejects(read, { kind: 'unavailable', message: /\bPD\b.*: refused/ }));
  assert.equal(storage.outageCause(), 'PD is unavailable');
  await world.settle(storage.close());
});
