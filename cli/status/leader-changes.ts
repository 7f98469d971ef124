/** Counts and logs the Raft elections that a store wins. Those of one second share a log line. */

import type { Logger, RegionId, TimerHandle, Timers } from '../../base/index.ts';
import type { RegionKv, RegionObserver } from '../../tikv-lite/index.ts';

const LOG_DELAY_MS = 1000;
const MAX_LOGGED_REGIONS = 20;

export class LeaderChanges implements RegionObserver {
  count = 0;
  readonly #timers: Timers;
  readonly #logger: Logger;
  /** The regions that a split has created on their parent's leader. Their first election changes nothing. */
  readonly #newlySplitRegions = new Set<RegionId>();
  #regionIds: RegionId[] = [];
  #loggedCount = 0;
  #timer: TimerHandle | undefined;

  constructor(timers: Timers, logger: Logger) {
    this.#timers = timers;
    this.#logger = logger;
  }

  split(parent: RegionKv, parts: readonly RegionKv[]): void {
    if (!parent.isLeader) return;
    for (const { regionId } of parts) if (regionId !== parent.regionId) this.#newlySplitRegions.add(regionId);
  }

  removed(regionId: RegionId): void {
    this.#newlySplitRegions.delete(regionId);
  }

  becameLeader({ regionId, region }: RegionKv): void {
    if (this.#newlySplitRegions.delete(regionId) || region.peers.length === 1) return;
    this.count++;
    if (this.#regionIds.length < MAX_LOGGED_REGIONS) this.#regionIds.push(regionId);
    this.#timer ??= this.#timers.after(LOG_DELAY_MS, () => this.#log());
  }

  close(): void {
    if (this.#timer !== undefined) this.#log();
  }

  #log(): void {
    const details = { regionIds: this.#regionIds, count: this.count - this.#loggedCount };
    this.#logger.warn(details, 'this store has become the leader of regions, after an election or a transfer');
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#regionIds = [];
    this.#loggedCount = this.count;
  }
}
