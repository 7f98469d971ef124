/**
 * Peer destruction: keeps the tombstones of removed replicas and cleans up their logs and data. Store decides which
 * replicas to remove and notifies the observers.
 *
 * A destroyed replica stops immediately. Its log is purged once a checkpoint records the removal, and only then is its
 * data deleted, except where another replica exists by then. If the store stops in between, the next start finishes the
 * cleanup.
 */

import { type KeyRange, LruCache, MIN_KEY, type RegionId, rangesOverlap } from '../../base/index.ts';
import type { EntryId } from '../../raft/index.ts';
import { clearRegionData, rangesOutsideRegions } from './clear-data.ts';
import { MAX_TOMBSTONES, SPACE_CHECK_MS } from './limits.ts';
import type { Tombstone } from './message-routing.ts';
import type { Peer } from './peer/peer.ts';
import type { StoreContext } from './store-context.ts';

/** How a replica ends. */
export interface ReplicaRemoval extends Pick<Tombstone, 'region' | 'mergedInto' | 'isReplaced'> {
  readonly clearsData: boolean;
  /** An entry that it learned to be committed. */
  readonly committed?: EntryId | undefined;
}

/** What peer destruction needs from the store. */
export interface PeerDestructionHost extends StoreContext {
  /** `forget` removes the replica from the store. */
  readonly registry: { forget(peer: Peer): void };
}

export class PeerDestruction {
  readonly #host: PeerDestructionHost;
  /** Only the newest are kept, because every checkpoint stores all of them. */
  readonly tombstones = new LruCache<RegionId, Tombstone>(MAX_TOMBSTONES);
  /** The removed replicas whose log and data still exist. */
  readonly #rangesBeingDestroyed = new Map<RegionId, KeyRange>();
  /** The ranges without a replica at startup that have not been cleaned yet. */
  readonly #orphanedRanges = new Set<KeyRange>();

  constructor(host: PeerDestructionHost) {
    this.#host = host;
  }

  /** Whether log and data of a replica that was removed are not gone yet. */
  isBeingDestroyed(regionId: RegionId): boolean {
    return this.#rangesBeingDestroyed.has(regionId);
  }

  /** Whether data in `range` may still be of a replica that was removed. */
  isBeingCleared(range: KeyRange): boolean {
    return [...this.#rangesBeingDestroyed.values(), ...this.#orphanedRanges].some((leaving) =>
      rangesOverlap(leaving, range),
    );
  }

  /** For a store that was just opened: removes what replicas that went before it stopped have left. */
  clearOrphanedRanges(): void {
    const everything: KeyRange = { start: MIN_KEY };
    for (const gap of rangesOutsideRegions(everything, this.#host.regionsIn(everything))) this.#orphanedRanges.add(gap);
    this.#clearRanges([...this.#orphanedRanges]).catch((error: unknown) => {
      this.#host.logger?.warn(
        { error: String(error) },
        'failed to delete the data of removed replicas; will retry at the next start',
      );
    });
  }

  async #clearRanges(gaps: readonly KeyRange[]): Promise<void> {
    try {
      for (const gap of gaps) {
        if (this.#host.isStopped()) return;
        await this.#clearData(gap);
        this.#orphanedRanges.delete(gap);
      }
    } finally {
      this.#orphanedRanges.clear();
    }
  }

  /** Stops the replica and schedules the cleanup of its log and data. */
  destroyPeer(peer: Peer, { clearsData, committed, ...rest }: ReplicaRemoval): void {
    const { regionId, peerId } = peer;
    const installedVersion = peer.installation.version;
    const own = peer.applier.last;
    const { logger } = this.#host;
    const applied = committed !== undefined && committed.index > own.index ? committed : own;
    peer.remove();
    this.#host.registry.forget(peer);
    this.tombstones.set(regionId, { ...rest, peerId, applied, installedVersion });
    this.#rangesBeingDestroyed.set(regionId, peer.region.range);
    logger?.info({ regionId, peerId }, 'a replica was removed');
    this.#purgeLogAndData(regionId, clearsData).catch((error: unknown) => {
      logger?.warn(
        { regionId, error: String(error) },
        'failed to clean up a removed replica; will retry at the next start',
      );
    });
  }

  /** Purges the replica's log through a checkpoint, then deletes its data. */
  async #purgeLogAndData(regionId: RegionId, hasData: boolean): Promise<void> {
    while (!(await this.#isCheckpointed())) await this.#host.pause(SPACE_CHECK_MS);
    if (hasData) await this.#clearData(this.#rangesBeingDestroyed.get(regionId));
    this.#rangesBeingDestroyed.delete(regionId);
  }

  /** Makes a checkpoint; false when that failed and may be tried again. */
  #isCheckpointed(): Promise<boolean> {
    return this.#host.checkpointer.run().then(
      () => true,
      (error: unknown) => {
        if (this.#host.isStopped()) throw error;
        return false;
      },
    );
  }

  /** Removes what the store holds in a range of region keys, except where replicas live. */
  async #clearData(range: KeyRange | undefined): Promise<void> {
    if (range === undefined) return;
    await clearRegionData(this.#host.engine, range, (part) => this.#host.regionsIn(part));
  }
}
