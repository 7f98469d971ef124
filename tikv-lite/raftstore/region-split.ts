/** Region split as pure functions: validates a split and computes the resulting regions. */

import { defined, type KeyRange } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { RegionSplit } from './region-kv.ts';

/** Returns the reason why the split is invalid, or undefined. */
export function splitRejectionReason(region: Region, splits: readonly RegionSplit[]): string | undefined {
  if (splits.length === 0) return 'a split needs a key';
  const { start, end } = region.range;
  let previous = start;
  for (const { splitKey, newPeerIds } of splits) {
    if (splitKey <= previous) return 'split keys must ascend and be above the start of the region';
    if (end !== undefined && splitKey >= end) return 'a split key is not below the end of the region';
    if (newPeerIds.length !== region.peers.length) {
      return `${newPeerIds.length} peer ids for a region of ${region.peers.length} peers`;
    }
    previous = splitKey;
  }
  return undefined;
}

/**
 * Returns the resulting regions in key order, all with members on the same stores. The last one keeps the id. The split
 * must pass `splitRejectionReason` again first, because members may have changed since it was proposed.
 */
export function regionsAfterSplit(region: Region, splits: readonly RegionSplit[]): readonly Region[] {
  const epoch = { confVer: region.epoch.confVer, version: region.epoch.version + splits.length };
  const parts: Region[] = [];
  let { start } = region.range;
  for (const { splitKey, newRegionId, newPeerIds } of splits) {
    const range: KeyRange = { start, end: splitKey };
    const peers = region.peers.map((peer, i) => ({
      ...peer,
      peerId: defined(newPeerIds[i], 'an id for every new peer'),
    }));
    parts.push({ regionId: newRegionId, range, epoch, peers });
    start = splitKey;
  }
  const { end } = region.range;
  parts.push({ ...region, range: end === undefined ? { start } : { start, end }, epoch });
  return parts;
}
