/** Both sides of the debug service's call that compacts key ranges on a store. */

import { DiskError, type Key, type KeyRange, keyFromBytes, keyToBytes, type StoreId } from '../../base/index.ts';
import { debugpb, RpcError, rpcErrorOf } from '../../base/rpc/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { rangeFromProto } from '../../pd/rpc/index.ts';
import { type ClusterView, type CompactionFailure, fetchRegions } from '../client/cluster-view.ts';
import { compactKeys } from '../raftstore/compact-keys.ts';
import type { Store } from '../raftstore/store.ts';
import { runCompaction } from './compaction.ts';
import { rangeToProto } from './convert/basics.ts';
import { type ChannelContext, channelToStore } from './store-addresses.ts';

/** A step may have to wait for those of other statements. */
const STEP_TIMEOUT_MS = 600_000;

type Connections = ChannelContext & { readonly pd: PdClient };

/** Runs one step. Rejects with RpcError. */
export async function serveCompaction(
  { engine }: Store,
  request: debugpb.CompactKeysRequest,
): Promise<debugpb.CompactKeysResponse> {
  const ranges = request.ranges.map(({ startKey, endKey }) => rangeFromProto(startKey, endKey));
  try {
    const next = await compactKeys(engine, ranges, keyFromBytes(request.cursor));
    return { cursor: next === undefined ? new Uint8Array() : keyToBytes(next) };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new RpcError('failed-precondition', error.message);
  }
}

async function compactOnStore(
  connections: Connections,
  storeId: StoreId,
  ranges: readonly KeyRange[],
  checkInterrupted: () => void,
): Promise<readonly CompactionFailure[]> {
  const store = await connections.pd.getStore(storeId);
  if (store === undefined) return [{ storeId, reason: 'PD does not know the store' }];
  const sent = ranges.map(rangeToProto);
  const channel = channelToStore(connections, store);
  const step = async (cursor: Key): Promise<Key | undefined> => {
    const response = await channel
      .client(debugpb.DebugDefinition)
      .compactKeys({ ranges: sent, cursor: keyToBytes(cursor) }, { timeoutMs: STEP_TIMEOUT_MS })
      .catch((error: unknown) => Promise.reject(rpcErrorOf(error)));
    return response.cursor.length === 0 ? undefined : keyFromBytes(response.cursor);
  };
  try {
    await runCompaction(step, checkInterrupted);
    return [];
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    return [{ storeId, reason: error.message }];
  } finally {
    channel.close();
  }
}

/** Returns `ClusterView.compact` for a cluster. The stores work at the same time. */
export function remoteCompaction(connections: Connections): NonNullable<ClusterView['compact']> {
  return async (ranges, checkInterrupted) => {
    const storeIds = new Set<StoreId>();
    for (const range of ranges) {
      checkInterrupted();
      for (const { region } of await fetchRegions(connections.pd, range))
        for (const { storeId } of region.peers) storeIds.add(storeId);
    }
    const compactions = [...storeIds].map((storeId) => compactOnStore(connections, storeId, ranges, checkInterrupted));
    return (await Promise.all(compactions)).flat();
  };
}
