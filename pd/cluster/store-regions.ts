/** The per-store index of regions, with the totals that the schedulers use. */

import type { RegionId } from '../../base/index.ts';
import type { RegionInfo } from './region-info.ts';

/** Holds the current record of a region. The entry is kept as long as the region's range does not change. */
export interface RegionEntry {
  info: RegionInfo;
}

/** The totals of the regions on one store. */
export interface StoreLoad {
  readonly peerCount: number;
  readonly leaderCount: number;
  /** The number of peers that lag behind their leaders. */
  readonly pendingCount: number;
  /** The total size. Each region counts as at least MIN_REGION_BYTES. */
  readonly peerBytes: number;
}

export class StoreRegions implements StoreLoad {
  readonly peers = new RoundRobinRegions();
  readonly leaders = new RoundRobinRegions();
  pendingCount = 0;
  peerBytes = 0;

  get peerCount(): number {
    return this.peers.size;
  }

  get leaderCount(): number {
    return this.leaders.size;
  }
}

/** A map of regions that can be iterated round-robin, a few at a time. */
export class RoundRobinRegions extends Map<RegionId, RegionEntry> {
  /** The iterator stays valid while the map changes. New entries are added at its end. */
  #cursor: IterableIterator<RegionEntry> | undefined;

  /** Yields at most `limit` distinct regions, continuing where the previous call stopped. */
  *takeNext(limit: number): Generator<RegionInfo> {
    for (let left = Math.min(limit, this.size); left > 0; left--) {
      let next = this.#cursor?.next();
      if (next === undefined || next.done === true) {
        this.#cursor = this.values();
        next = this.#cursor.next();
      }
      if (next.done === true) return;
      yield next.value.info;
    }
  }
}
