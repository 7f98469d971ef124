/** Converts the ScanRanges command to and from its protobuf messages. */

import type { Ts } from '../../../base/index.ts';
import type { kvrpcpb } from '../../../base/rpc/index.ts';
import { rangeFromProto } from '../../../pd/rpc/index.ts';
import { readTsOf } from '../../mvcc/read.ts';
import type { ScanRangesReply, ScanRangesRequest } from '../../txn/scan-ranges.ts';
import { bypassedLocksOf, pairFromProto, pairToProto, rangeToProto } from './basics.ts';
import { modeFromProto, modeToProto } from './range-locks.ts';

export function scanRangesToProto(request: ScanRangesRequest): kvrpcpb.ScanRangesRequest {
  return {
    ranges: request.ranges.map(rangeToProto),
    version: request.at.ts,
    limit: request.limit,
    reverse: request.reverse,
    lookup: request.lookup && { ...request.lookup, descending: [...request.lookup.descending] },
    lock: request.lock && { startVersion: request.lock.startTs, mode: modeToProto(request.lock.mode) },
  };
}

export function scanRangesFromProto(request: kvrpcpb.ScanRangesRequest): ScanRangesRequest {
  return {
    ranges: request.ranges.map(({ startKey, endKey }) => rangeFromProto(startKey, endKey)),
    at: readTsOf(request.version as Ts),
    limit: request.limit,
    reverse: request.reverse,
    bypass: bypassedLocksOf(request.context),
    lookup: request.lookup,
    lock: request.lock && { startTs: request.lock.startVersion as Ts, mode: modeFromProto(request.lock.mode) },
  };
}

export function pagesToProto({ pages, records, isLocked = false }: ScanRangesReply): kvrpcpb.ScanRangesResponse {
  return {
    pages: pages.map(({ pairs, rest }) => ({ pairs: pairs.map(pairToProto), rest: rest && rangeToProto(rest) })),
    records: records.map(pairToProto),
    isLocked,
  };
}

export function pagesFromProto({ pages, records, isLocked }: kvrpcpb.ScanRangesResponse): ScanRangesReply {
  return {
    pages: pages.map(({ pairs, rest }) => ({
      pairs: pairs.map(pairFromProto),
      rest: rest && rangeFromProto(rest.startKey, rest.endKey),
    })),
    records: records.map(pairFromProto),
    isLocked,
  };
}
