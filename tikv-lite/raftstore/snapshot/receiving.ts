/**
 * Receives and installs Raft snapshots. Only one is installed at a time, in these steps:
 * 1. The contents are written to a staging file, which is durable before Raft sees the snapshot.
 * 2. The store takes a new checkpoint (`checkpoint.ts`) if recovery from the latest one would be unsafe. That is the
 *    case if it lacks a region that was split off the replica, or if replaying from it could write into the snapshot's
 *    range.
 * 3. One Raft log record replaces the replica's log, marks the replica as 'applying', and removes the local replicas of
 *    regions that were merged into it (`stale-replicas.ts`). From here on, a restart finishes the installation.
 * 4. The data of the old and the new range is deleted, and the file's contents are written to the storage engine.
 *    Meanwhile the replica responds to votes and heartbeats, but accepts no entries and serves no reads.
 * 5. The replica resumes normal work. Once the next checkpoint has recorded that, the file is deleted.
 */

import { type KeyRange, type RegionId, rangesOverlap, recoverWith, reportIfBug } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import type { Snapshot } from '../../../raft/index.ts';
import type { RegionCheckpoint } from '../checkpoint.ts';
import { clearRegionData } from '../clear-data.ts';
import { MAX_INCOMING_SNAPSHOTS } from '../limits.ts';
import type { Peer } from '../peer/peer.ts';
import type { PeerDestruction } from '../peer-destruction.ts';
import { RegionError } from '../region-kv.ts';
import type { StaleReplicas } from '../stale-replicas.ts';
import type { StoreContext } from '../store-context.ts';
import type { RegionMessage } from '../transport.ts';
import { writeContents } from './contents.ts';
import { decodeSnapshotMetadata } from './format.ts';
import { withIdleTimeout } from './idle-timeout.ts';
import type { SnapshotPoint, StagingArea } from './staging.ts';

export interface ReceivingHost extends StoreContext {
  readonly destruction: PeerDestruction;
  readonly stale: StaleReplicas;
  readonly changes: { installed(peer: Peer): void };
  receive(messages: readonly RegionMessage[]): void;
}

const RETRY_MS = 1000;

interface ReceivedSnapshot {
  readonly point: SnapshotPoint;
  readonly region: Region;
  /** The log records it as being applied, so a restart may need the file. */
  hasBegun: boolean;
}

export class SnapshotReceiver {
  readonly #host: ReceivingHost;
  readonly #staging: StagingArea;
  /** The regions whose snapshots are being written to staging files. */
  readonly #receivingRegions = new Set<RegionId>();
  /** The snapshots that are staged and have been passed to Raft. */
  readonly #receivedSnapshots = new Map<RegionId, ReceivedSnapshot>();
  /** The regions that wait for a checkpoint before their snapshot is applied. */
  readonly #regionsPreparingInstall = new Set<RegionId>();
  #installQueueTail: Promise<void> = Promise.resolve();

  constructor(host: ReceivingHost, staging: StagingArea) {
    this.#host = host;
    this.#staging = staging;
  }

  /**
   * Resolves when the snapshot is durable and has been passed to Raft. Rejects with RegionError or DiskError otherwise.
   */
  async receive(header: RegionMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const arrival = this.#acceptSnapshotHeader(header);
    const { point } = arrival;
    const { regionId } = point;
    if (this.#receivingRegions.size >= MAX_INCOMING_SNAPSHOTS)
      throw snapshotRejectedError(regionId, 'too many incoming snapshots');
    this.#receivingRegions.add(regionId);
    try {
      await this.#staging.receive(point, withIdleTimeout(chunks, this.#host.env.timers));
    } finally {
      this.#receivingRegions.delete(regionId);
    }
    try {
      this.#acceptSnapshotHeader(header);
    } catch (error) {
      await this.#staging.discard(point);
      throw error;
    }
    this.#receivedSnapshots.set(regionId, arrival);
    this.#host.receive([header]);
  }

  /** Returns whether Raft may apply the pending snapshot of `peer` now. If not, the peer is woken later. */
  mayApply(peer: Peer): boolean {
    const arrival = this.#receivedSnapshots.get(peer.regionId);
    if (arrival === undefined) return true;
    const { region } = arrival;
    const isFree = this.#overlappingRegion(region) === undefined;
    if (isFree && this.#isCoveredByCheckpoint(peer, region)) return true;
    if (this.#regionsPreparingInstall.has(peer.regionId)) return false;
    this.#regionsPreparingInstall.add(peer.regionId);
    const prepared = isFree
      ? this.#host.checkpointer.run().catch(recoverWith(() => this.#host.pause(RETRY_MS)))
      : this.#host.pause(RETRY_MS);
    prepared
      .finally(() => {
        this.#regionsPreparingInstall.delete(peer.regionId);
        this.#host.wake(peer);
      })
      .catch(reportIfBug);
    return false;
  }

  /** Returns the log record for a snapshot that Raft has accepted, and the replicas that it removes. */
  begin(
    peer: Peer,
    { index, term }: Snapshot,
  ): { readonly replica: RegionCheckpoint; readonly replacing: ReadonlyMap<Peer, Region> } {
    const arrival = this.#receivedSnapshots.get(peer.regionId);
    if (arrival?.point.index !== index || arrival.point.term !== term) {
      throw new Error(`region ${peer.regionId}: raft asked to apply a snapshot that this store has not received`);
    }
    arrival.hasBegun = true;
    const { region } = arrival;
    const replica = { state: 'applying' as const, region, peerId: peer.peerId, index, term };
    return { replica, replacing: this.#host.stale.replicasReplacedBySnapshot(region) };
  }

  /** Discards a received snapshot that Raft ignored or whose replica is gone. */
  forget(peer: Peer): void {
    const arrival = this.#receivedSnapshots.get(peer.regionId);
    if (arrival === undefined) return;
    this.#receivedSnapshots.delete(peer.regionId);
    if (!arrival.hasBegun) this.#staging.discard(arrival.point).catch(reportIfBug);
  }

  get hasReceivedSnapshots(): boolean {
    return this.#receivedSnapshots.size > 0;
  }

  /** Runs steps 4 and 5 once the log records 'applying'. `formerRange` is the replica's previous range. */
  install(peer: Peer, formerRange: KeyRange | undefined): void {
    const arrival = this.#receivedSnapshots.get(peer.regionId);
    if (arrival === undefined) return;
    this.#receivedSnapshots.delete(peer.regionId);
    this.#installQueueTail = this.#installQueueTail.then(() => this.#install(peer, arrival, formerRange));
  }

  async #install(peer: Peer, { point, region }: ReceivedSnapshot, formerRange: KeyRange | undefined): Promise<void> {
    const { engine, logger } = this.#host;
    const othersIn = (range: KeyRange): Region[] => this.#host.regionsIn(range).filter((one) => one !== peer.region);
    const isWanted = (): boolean => !peer.isRemoved && !this.#host.isStopped();
    while (isWanted()) {
      try {
        if (formerRange !== undefined) await clearRegionData(engine, formerRange, othersIn);
        await clearRegionData(engine, region.range, othersIn);
        await writeContents(engine, this.#staging, point, isWanted);
        if (!isWanted()) break;
        this.#host.changes.installed(peer);
        await this.#host.checkpointer.run();
        break;
      } catch (error) {
        logger?.warn({ regionId: point.regionId, error: String(error) }, 'failed to apply a snapshot');
        if (!peer.isInstalling) break;
        await this.#host.pause(RETRY_MS);
      }
    }
    if (!this.#host.isStopped()) await this.#discardCoveredSnapshot(point);
  }

  /** Deletes the staging file unless a restart might still need it. */
  async #discardCoveredSnapshot(point: SnapshotPoint): Promise<void> {
    const replica = this.#host.log.checkpoint?.get(point.regionId);
    if (replica?.state === 'applying' && replica.index === point.index) return;
    await this.#staging.discard(point);
  }

  #acceptSnapshotHeader(header: RegionMessage): ReceivedSnapshot {
    const { regionId, message, to } = header;
    const snapshot = message?.snapshot;
    const region = snapshot === undefined ? undefined : decodeSnapshotMetadata(snapshot.data);
    const peer = this.#host.peers.get(regionId);
    if (snapshot === undefined || region === undefined)
      throw snapshotRejectedError(regionId, 'the snapshot is not addressed to this store');
    if (peer === undefined || peer.peerId !== to.peerId)
      throw snapshotRejectedError(regionId, `peer ${to.peerId} is not here`);
    if (peer.isInstalling || this.#receivedSnapshots.has(regionId) || this.#receivingRegions.has(regionId)) {
      throw snapshotRejectedError(regionId, 'another snapshot of the region is being applied');
    }
    this.#checkRange(region);
    return { region, point: { regionId, index: snapshot.index, term: snapshot.term }, hasBegun: false };
  }

  #checkRange(region: Region): void {
    const { regionId, range } = region;
    const obstacle = this.#overlappingRegion(region);
    if (obstacle !== undefined) {
      this.#host.stale.checkOverlapping(range, regionId, region.epoch);
      throw snapshotRejectedError(regionId, `region ${obstacle} is in its range`);
    }
    for (const { region: arriving } of this.#receivedSnapshots.values()) {
      if (rangesOverlap(arriving.range, range))
        throw snapshotRejectedError(regionId, 'a snapshot is being applied in its range');
    }
    if (this.#host.destruction.isBeingCleared(range))
      throw snapshotRejectedError(regionId, 'its range is being cleared');
  }

  /** Returns a region that overlaps the snapshot and would not be removed by it. */
  #overlappingRegion(region: Region): RegionId | undefined {
    const others = this.#host.peers.overlapping(region.range).filter((other) => other.regionId !== region.regionId);
    if (others.length === 0) return undefined;
    const replaced = this.#host.stale.replicasReplacedBySnapshot(region);
    return others.find((other) => !replaced.has(other))?.regionId;
  }

  /** Checks the condition of step 2 in the file header. */
  #isCoveredByCheckpoint(peer: Peer, region: Region): boolean {
    const checkpoint = this.#host.log.checkpoint;
    if (checkpoint === undefined) return false;
    const known = checkpoint.get(peer.regionId);
    const knownVersion = known?.state === 'normal' || known?.state === 'merging' ? known.region.epoch.version : 0;
    if (peer.isInitialised && knownVersion !== peer.epoch.version) return false;
    const replaced = new Set<RegionId>();
    for (const [{ regionId, epoch }] of this.#host.stale.replicasReplacedBySnapshot(region)) {
      if (checkpoint.get(regionId)?.region.epoch.version !== epoch.version) return false;
      replaced.add(regionId);
    }
    for (const { state, region: other } of checkpoint.values()) {
      if (state === 'tombstone' || other.regionId === region.regionId || replaced.has(other.regionId)) continue;
      if (rangesOverlap(other.range, region.range)) return false;
    }
    return true;
  }
}

function snapshotRejectedError(regionId: RegionId, message: string): RegionError {
  return new RegionError('server-is-busy', regionId, `the snapshot is refused: ${message}`);
}
