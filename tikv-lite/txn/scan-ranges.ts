/** Reads the first page of each of many small ranges of one region, so that a client needs only one request for them. */

import { bytesOfPairs, type Key, type KeyRange, type KvPair, type Ts } from '../../base/index.ts';
import type { EntryLayout } from '../../engine/index.ts';
import { isSingleKey } from '../kv/key-tree.ts';
import { locksOfPage, type RangeLockMode } from '../mvcc/range-lock.ts';
import { type BypassedLocks, LockedRead, type PointRead, type ReadTs, type ScanPage } from '../mvcc/read.ts';
import type { RegionService } from './region-service.ts';

/** A response ends before it would exceed one of these limits. */
const MAX_RANGES = 1024;
const MAX_KEYS = 4096;
const MAX_BYTES = 1 << 20;

export interface ScanRangesRequest {
  /** Each range lies inside the region. */
  readonly ranges: readonly KeyRange[];
  readonly at: ReadTs;
  /** The number of keys to examine in each range. */
  readonly limit: number;
  readonly reverse: boolean;
  readonly bypass: BypassedLocks;
  /** The ranges are in an index with this layout, and the caller will also read the rows of the entries. */
  readonly lookup?: EntryLayout | undefined;
  /** Asks the leader to lock the first range too, if it has fewer than `limit` pairs and that needs no wait. */
  readonly lock?: { readonly startTs: Ts; readonly mode: RangeLockMode } | undefined;
}

export interface ScanRangesReply {
  /** The pages of the leading ranges. */
  readonly pages: readonly ScanPage[];
  /** Some of the rows of a lookup (`index-lookup.ts`). The caller reads the others itself. */
  readonly records: readonly KvPair[];
  /** The transaction holds the `locksOfPage` of the first range, which is unchanged. Otherwise it may hold them or not. */
  readonly isLocked?: boolean | undefined;
}

/** Sends a request to a region. */
export type RangesScan = (region: RegionService, request: ScanRangesRequest) => Promise<ScanRangesReply>;

/** Like `scanRanges`, on a leader, which also serves `lock`. */
export async function scanAndLock(region: RegionService, request: ScanRangesRequest): Promise<ScanRangesReply> {
  const reply = await scanRanges(region, request);
  const { lock, limit, at } = request;
  const [range, page] = [request.ranges[0], reply.pages[0]];
  if (lock === undefined || range === undefined || page === undefined) return reply;
  if (page.rest !== undefined || page.pairs.length >= limit) return reply;
  const locks = locksOfPage(range, page.pairs, lock.mode);
  const wanted = { startTs: lock.startTs, locks, intents: [], readTs: at.ts, isInstant: false, expires: true };
  const granted = await region.lockRanges(wanted, 0);
  return { ...reply, isLocked: granted.kind === 'locked' && !granted.mayHaveChanged };
}

function singleKeyScanPage(key: Key, value: PointRead): ScanPage | LockedRead {
  return value instanceof LockedRead ? value : { pairs: value === undefined ? [] : [{ key, value }], rest: undefined };
}

/** A range that begins with a lock is returned unread. */
export async function scanRanges(
  region: Pick<RegionService, 'get' | 'scan'>,
  { ranges, at, limit, reverse, bypass }: ScanRangesRequest,
): Promise<ScanRangesReply> {
  const pages: ScanPage[] = [];
  const pageKeys = Math.max(1, Math.min(limit, MAX_KEYS));
  let keys = 0;
  let bytes = 0;
  for (const range of ranges.slice(0, MAX_RANGES)) {
    const read = isSingleKey(range)
      ? singleKeyScanPage(range.start, await region.get(range.start, at, bypass))
      : await region.scan(range, at, pageKeys, reverse, bypass);
    const page = read instanceof LockedRead ? { pairs: [], rest: range } : read;
    keys += page.rest === undefined ? page.pairs.length : pageKeys;
    bytes += bytesOfPairs(page.pairs);
    if (keys > MAX_KEYS || bytes > MAX_BYTES) break;
    pages.push(page);
  }
  return { pages, records: [] };
}
