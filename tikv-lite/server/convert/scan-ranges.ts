/** Converts the ScanRanges command to and from its protobuf messages. */

import { type KeyRange, keyFromBytes, keyToBytes, type Ts } from '../../../base/index.ts';
import type { kvrpcpb } from '../../../base/rpc/index.ts';
import { endToProto, rangeFromProto } from '../../../pd/rpc/index.ts';
import { readTsOf, type ScanPage } from '../../mvcc/read.ts';
import type { RequestContext } from '../../txn/kv-service.ts';
import type { ScanRangesRequest } from '../../txn/scan-ranges.ts';
import { bypassOf, contextToProto } from './basics.ts';

function rangeToProto({ start, end }: KeyRange): kvrpcpb.KeyRange {
  return { startKey: keyToBytes(start), endKey: endToProto(end) };
}

export function scanRangesToProto(context: RequestContext, request: ScanRangesRequest): kvrpcpb.ScanRangesRequest {
  return {
    context: contextToProto(context, { resolvedLocks: request.bypass }),
    ranges: request.ranges.map(rangeToProto),
    version: request.at.ts,
    limit: request.limit,
    reverse: request.reverse,
  };
}

export function scanRangesFromProto(request: kvrpcpb.ScanRangesRequest): ScanRangesRequest {
  return {
    ranges: request.ranges.map(({ startKey, endKey }) => rangeFromProto(startKey, endKey)),
    at: readTsOf(request.version as Ts),
    limit: request.limit,
    reverse: request.reverse,
    bypass: bypassOf(request.context),
  };
}

export function pagesToProto(pages: readonly ScanPage[]): kvrpcpb.ScanRangesResponse {
  return {
    pages: pages.map(({ pairs, rest }) => ({
      pairs: pairs.map(({ key, value }) => ({ key: keyToBytes(key), value, commitTs: 0n })),
      rest: rest && rangeToProto(rest),
    })),
  };
}

export function pagesFromProto({ pages }: kvrpcpb.ScanRangesResponse): readonly ScanPage[] {
  return pages.map(({ pairs, rest }) => ({
    pairs: pairs.map(({ key, value }) => ({ key: keyFromBytes(key), value })),
    rest: rest && rangeFromProto(rest.startKey, rest.endKey),
  }));
}
