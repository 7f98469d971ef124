/**
 * The LockFreeRanges command, which tells garbage collection where it need not scan for locks. It wakes no region.
 *
 * It needs no lease. A region's safe ts proves that everything that commits at or below it is applied. A lock that only a
 * newer leader knows therefore commits above the safe point, like a lock that is written just after a scan.
 */

import type { KeyRange, Ts } from '../../base/index.ts';
import type { LeaderCheckStore } from './leader-check.ts';
import type { RegionHost } from './region-host.ts';
import type { SafeTimestamps } from './safe-timestamps.ts';

/** The regions beyond this many ranges are left to the scan. */
const MAX_RANGES = 16_384;

/** Returns the ranges led here that have no locks and whose safe ts has reached `safePoint`. Adjacent ones are joined. */
export function lockFreeRangesOf(
  store: LeaderCheckStore,
  host: RegionHost,
  safe: SafeTimestamps,
  safePoint: Ts,
): readonly KeyRange[] {
  const ranges: KeyRange[] = [];
  for (const { regionId, lifecycle, lockCount } of host.regions) {
    const replica = store.region(regionId);
    if (replica === undefined || replica.isMerging || !lifecycle.hasValidLocks) continue;
    if (lockCount > 0 || safe.safeTsOf(replica) < safePoint) continue;
    const { start, end } = replica.regionRange;
    const previous = ranges.at(-1)?.end === start ? ranges.pop() : undefined;
    if (ranges.push({ start: previous?.start ?? start, end }) >= MAX_RANGES) break;
  }
  return ranges;
}
