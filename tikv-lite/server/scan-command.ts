/**
 * The KvScan command. TiKV clients assume that the region has no more keys if they get fewer than they asked for. For
 * them, the scan therefore continues until the requested limit is reached, and locks are returned among the key-value
 * pairs. Shoal's own client instead accepts a partial result, together with the key range that remains to be scanned.
 */

import { type Key, type KeyRange, keyToBytes, type Ts } from '../../base/index.ts';
import type { kvrpcpb } from '../../base/rpc/index.ts';
import { clipRange } from '../kv/key-tree.ts';
import { LockedRead, readTsOf } from '../mvcc/read.ts';
import type { KvService } from '../txn/kv-service.ts';
import { lockedPair, type RegionsOfStore, regionRange } from './command-support.ts';
import { bypassedLocksOf, contextFromProto, NO_BYTES, rangeToProto, scanRangeFromProto } from './convert/basics.ts';

/** The number of keys examined in one step, so that a scan over many deleted keys does not block the store. */
const MAX_PAGE_KEYS = 1024;

export async function scanForClient(
  kv: KvService,
  store: RegionsOfStore,
  request: kvrpcpb.ScanRequest,
): Promise<kvrpcpb.ScanResponse> {
  const context = contextFromProto(request.context);
  const at = readTsOf(request.version as Ts);
  const bypass = bypassedLocksOf(request.context);
  const { reverse, limit, singlePage } = request;
  let range: KeyRange | undefined = requestedRange(request, regionRange(store, context));
  const pairs: kvrpcpb.KvPair[] = [];
  while (range !== undefined && pairs.length < limit) {
    const keys: number = Math.min(limit - pairs.length, MAX_PAGE_KEYS);
    const page = await kv.handle(context, 'scan', [range, at, keys, reverse, bypass]);
    if (page instanceof LockedRead) {
      pairs.push(lockedPair(page.lock));
      range = rangeAfter(page.lock.key, range, reverse);
    } else {
      for (const { key, value } of page.pairs)
        pairs.push({ key: keyToBytes(key), value: request.keyOnly ? NO_BYTES : value, commitTs: 0n });
      range = page.rest;
    }
    if (singlePage) return { pairs, rest: range && rangeToProto(range) };
  }
  return { pairs };
}

/** Clips the far end of the scan to the region. The near end must be inside it. */
function requestedRange(request: kvrpcpb.ScanRequest, region: KeyRange): KeyRange {
  const range = scanRangeFromProto(request, request.reverse);
  const { start, end } = clipRange(range, region);
  return request.reverse ? { start, end: range.end ?? region.end } : { start: range.start, end };
}

/** Returns the part of the range after `key` in scan order, or undefined if it is empty. */
function rangeAfter(key: Key, range: KeyRange, reverse: boolean): KeyRange | undefined {
  if (reverse) return key > range.start ? { start: range.start, end: key } : undefined;
  const start = `${key}\0` as Key;
  return range.end === undefined || start < range.end ? { start, end: range.end } : undefined;
}
