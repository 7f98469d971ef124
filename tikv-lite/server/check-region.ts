/** Both sides of the debug service's call that compares the replicas of a region. */

import type { RegionId, StoreId } from '../../base/index.ts';
import { debugpb, RpcError, rpcErrorOf } from '../../base/rpc/index.ts';
import type { PdClient, PeerDescriptor } from '../../pd/index.ts';
import type { CheckResult } from '../raftstore/consistency/verdict.ts';
import { CONSISTENCY_CHECK_TIMEOUT_MS } from '../raftstore/limits.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import type { Store } from '../raftstore/store.ts';
import { type ChannelContext, channelToStore } from './store-addresses.ts';

export interface RegionCheck {
  readonly result: CheckResult;
  readonly differingStores: readonly number[];
  /** The stores that sent no hash. */
  readonly missingStores: readonly number[];
}

/** Rejects with RpcError, whose code is 'aborted' if a later attempt may succeed. */
export async function serveRegionCheck(
  store: Store,
  { regionId }: debugpb.RegionConsistencyCheckRequest,
): Promise<debugpb.RegionConsistencyCheckResponse> {
  const storesOf = (peers: readonly PeerDescriptor[]): bigint[] => peers.map(({ storeId }) => BigInt(storeId));
  try {
    const { result, differing, missing } = await store.consistency.check(Number(regionId) as RegionId);
    return { result, differingStores: storesOf(differing), missingStores: storesOf(missing) };
  } catch (error) {
    if (!(error instanceof RegionError)) throw error;
    throw new RpcError(error.kind === 'invalid-change' ? 'failed-precondition' : 'aborted', error.message);
  }
}

/** Asks the store that leads the region. Rejects with RpcError or PdError. */
export async function checkRegionOnStore(
  connections: ChannelContext & { readonly pd: PdClient },
  storeId: StoreId,
  regionId: RegionId,
): Promise<RegionCheck> {
  const store = await connections.pd.getStore(storeId);
  if (store === undefined) throw new RpcError('aborted', 'PD does not know the store');
  const channel = channelToStore(connections, store);
  try {
    const { result, differingStores, missingStores } = await channel
      .client(debugpb.DebugDefinition)
      .checkRegionConsistency({ regionId: BigInt(regionId) }, { timeoutMs: 3 * CONSISTENCY_CHECK_TIMEOUT_MS });
    return {
      result: result as CheckResult,
      differingStores: differingStores.map(Number),
      missingStores: missingStores.map(Number),
    };
  } catch (error) {
    throw rpcErrorOf(error);
  } finally {
    channel.close();
  }
}
