/** Finds out what keeps the resolved ts of a subscription from advancing, for error messages and metrics. */

import type { Ts } from '../../base/index.ts';
import type { FeedStall } from './change-feed.ts';
import type { RegionSubscription, SubscribedRange } from './subscribed-range.ts';

const MAX_NAMED_REGIONS = 5;

export function findResolvedTsStall(
  resolvedTs: Ts,
  unregistered: Iterable<SubscribedRange>,
  registrations: Iterable<RegionSubscription>,
): FeedStall | undefined {
  const isLast = (part: SubscribedRange): boolean => part.resolvedTs <= resolvedTs;
  for (const part of unregistered) if (isLast(part)) return initialScanStall(part);
  const stalled = new Set<SubscribedRange['regionId']>();
  for (const { parts, isInitialized, holder, isStalled } of registrations) {
    const last = parts.find(isLast);
    if (last === undefined) continue;
    if (!isInitialized) return initialScanStall(last);
    const { regionId } = last;
    if (holder !== undefined) {
      const cause = `the transaction with start_ts ${holder.startTs} in region ${regionId}`;
      return { regionId, transaction: holder, cause };
    }
    if (isStalled) stalled.add(regionId);
  }
  const [regionId] = stalled;
  if (regionId === undefined) return undefined;
  // A transaction also locks keys outside its tables, so the first region alone could mislead.
  const named = [...stalled].slice(0, MAX_NAMED_REGIONS).join(', ');
  const regions =
    stalled.size === 1 ? `region ${named}` : `regions ${named}${stalled.size > MAX_NAMED_REGIONS ? ' and others' : ''}`;
  const cause = `the locks of a committing, prepared (XA RECOVER) or abandoned transaction in ${regions}`;
  return { regionId, transaction: undefined, cause };
}

function initialScanStall({ regionId, lastFailure }: SubscribedRange): FeedStall {
  const region = regionId === 0 ? 'a region' : `region ${regionId}`;
  const cause =
    lastFailure === undefined
      ? `the incremental scan of ${region}`
      : `the change feed of ${region}, whose last registration failed: ${lastFailure}`;
  return { regionId, transaction: undefined, cause };
}
