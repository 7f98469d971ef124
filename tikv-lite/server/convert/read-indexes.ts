/** Converts the ReadIndexes command to and from its protobuf messages. */

import { keyFromBytes, type RegionId, type Ts } from '../../../base/index.ts';
import type { kvrpcpb } from '../../../base/rpc/index.ts';
import type { ReadIndexesRequest, RegionReadIndex } from '../../txn/read-indexes.ts';
import { rangeToProto } from './basics.ts';

export function readIndexesRequestToProto({ ts, regionIds }: ReadIndexesRequest): kvrpcpb.ReadIndexesRequest {
  return { version: ts, regionIds: regionIds.map(BigInt) };
}

export function readIndexesRequestFromProto({ version, regionIds }: kvrpcpb.ReadIndexesRequest): ReadIndexesRequest {
  return { ts: version as Ts, regionIds: regionIds.map(Number) as RegionId[] };
}

export function readIndexesToProto(indexes: readonly RegionReadIndex[]): kvrpcpb.ReadIndexesResponse {
  return {
    regions: indexes.map(({ regionId, epochVersion, applied, locked }) => ({
      regionId: BigInt(regionId),
      epochVersion: BigInt(epochVersion),
      index: BigInt(applied.index),
      term: BigInt(applied.term),
      locked: locked.map(rangeToProto),
    })),
  };
}

export function readIndexesFromProto(
  { regions }: kvrpcpb.ReadIndexesResponse,
  [{ ts }]: [ReadIndexesRequest],
): readonly RegionReadIndex[] {
  return regions.map(({ regionId, epochVersion, index, term, locked }) => ({
    regionId: Number(regionId) as RegionId,
    epochVersion: Number(epochVersion),
    ts,
    applied: { index: Number(index), term: Number(term) },
    locked: locked.map(({ startKey, endKey }) => ({ start: keyFromBytes(startKey), end: keyFromBytes(endKey) })),
  }));
}
