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

import {
  type KeyRange,
  type Logger,
  type RegionId,
  recoverWith,
  reportIfBug,
  type Timers,
} from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import type { Snapshot } from '../../../raft/index.ts';
import type { KvEngine } from '../../kv/kv-engine.ts';
import type { RegionCheckpoint } from '../checkpoint.ts';
import { MAX_INCOMING_SNAPSHOTS } from '../limits.ts';
import type { Peer } from '../peer/peer.ts';
import { rangesOverlap } from '../peer-directory.ts';
import { RegionError } from '../region-kv.ts';
import type { RegionMessage } from '../transport.ts';
import { writeContents } from './contents.ts';
import { decodeSnapshotMetadata } from './format.ts';
import { withIdleTimeout } from './idle-timeout.ts';
import type { SnapshotPoint, StagingArea } from './staging.ts';

export type ReceivingPeer = Pick<
  Peer,
  'regionId' | 'peerId' | 'epoch' | 'isInitialised' | 'isInstalling' | 'isRemoved'
>;

export interface ReceivingHost<P extends ReceivingPeer> {
  readonly engine: KvEngine;
  readonly timers: Timers;
  readonly staging: StagingArea;
  readonly logger: Logger | undefined;
  checkpoint(): ReadonlyMap<RegionId, RegionCheckpoint> | undefined;
  peer(regionId: RegionId): P | undefined;
  replicasIn(range: KeyRange): readonly P[];
  /** Whether a removed replica's data in the range is not gone yet. */
  isBeingCleared(range: KeyRange): boolean;
  /** Returns the replicas of merged regions that a snapshot of `region` removes, each with its merge target. */
  replacedBy(region: Region): ReadonlyMap<P, Region>;
  /** A snapshot of the region is refused because of a replica in its range. */
  refused(region: Region): void;
  deliver(message: RegionMessage): void;
  makeCheckpoint(): Promise<void>;
  clearData(range: KeyRange, except: P): Promise<void>;
  installed(peer: P): void;
  wake(peer: P): void;
  pause(ms: number): Promise<void>;
  /** A store that has failed or is closed installs nothing more. */
  isOver(): boolean;
}

const RETRY_MS = 1000;

interface ReceivedSnapshot {
  readonly point: SnapshotPoint;
  readonly region: Region;
  /** The log records it as being applied, so a restart may need the file. */
  hasBegun: boolean;
}

export class SnapshotReceiver<P extends ReceivingPeer> {
  readonly #host: ReceivingHost<P>;
  /** The regions whose snapshots are being written to staging files. */
  readonly #receivingRegions = new Set<RegionId>();
  /** The snapshots that are staged and have been passed to Raft. */
  readonly #receivedSnapshots = new Map<RegionId, ReceivedSnapshot>();
  /** The regions that wait for a checkpoint before their snapshot is applied. */
  readonly #regionsPreparingInstall = new Set<RegionId>();
  #installQueueTail: Promise<void> = Promise.resolve();

  constructor(host: ReceivingHost<P>) {
    this.#host = host;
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
      await this.#host.staging.receive(point, withIdleTimeout(chunks, this.#host.timers));
    } finally {
      this.#receivingRegions.delete(regionId);
    }
    try {
      this.#acceptSnapshotHeader(header);
    } catch (error) {
      await this.#host.staging.discard(point);
      throw error;
    }
    this.#receivedSnapshots.set(regionId, arrival);
    this.#host.deliver(header);
  }

  /** Returns whether Raft may apply the pending snapshot of `peer` now. If not, the peer is woken later. */
  mayApply(peer: P): boolean {
    const arrival = this.#receivedSnapshots.get(peer.regionId);
    if (arrival === undefined) return true;
    const { region } = arrival;
    const isFree = this.#overlappingRegion(region) === undefined;
    if (isFree && this.#isCoveredByCheckpoint(peer, region)) return true;
    if (this.#regionsPreparingInstall.has(peer.regionId)) return false;
    this.#regionsPreparingInstall.add(peer.regionId);
    const prepared = isFree
      ? this.#host.makeCheckpoint().catch(recoverWith(() => this.#host.pause(RETRY_MS)))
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
    peer: P,
    { index, term }: Snapshot,
  ): { readonly replica: RegionCheckpoint; readonly replacing: ReadonlyMap<P, Region> } {
    const arrival = this.#receivedSnapshots.get(peer.regionId);
    if (arrival?.point.index !== index || arrival.point.term !== term) {
      throw new Error(`region ${peer.regionId}: raft asked to apply a snapshot that this store has not received`);
    }
    arrival.hasBegun = true;
    const { region } = arrival;
    const replica = { state: 'applying' as const, region, peerId: peer.peerId, index, term };
    return { replica, replacing: this.#host.replacedBy(region) };
  }

  /** Discards a received snapshot that Raft ignored or whose replica is gone. */
  forget(peer: P): void {
    const arrival = this.#receivedSnapshots.get(peer.regionId);
    if (arrival === undefined) return;
    this.#receivedSnapshots.delete(peer.regionId);
    if (!arrival.hasBegun) this.#host.staging.discard(arrival.point).catch(reportIfBug);
  }

  get hasArrivals(): boolean {
    return this.#receivedSnapshots.size > 0;
  }

  /** Runs steps 4 and 5 once the log records 'applying'. `formerRange` is the replica's previous range. */
  install(peer: P, formerRange: KeyRange | undefined): void {
    const arrival = this.#receivedSnapshots.get(peer.regionId);
    if (arrival === undefined) return;
    this.#receivedSnapshots.delete(peer.regionId);
    this.#installQueueTail = this.#installQueueTail.then(() => this.#install(peer, arrival, formerRange));
  }

  async #install(peer: P, { point, region }: ReceivedSnapshot, formerRange: KeyRange | undefined): Promise<void> {
    const { engine, staging, logger } = this.#host;
    const isWanted = (): boolean => !peer.isRemoved && !this.#host.isOver();
    while (isWanted()) {
      try {
        if (formerRange !== undefined) await this.#host.clearData(formerRange, peer);
        await this.#host.clearData(region.range, peer);
        await writeContents(engine, staging, point, isWanted);
        if (!isWanted()) break;
        this.#host.installed(peer);
        await this.#host.makeCheckpoint();
        break;
      } catch (error) {
        logger?.warn({ regionId: point.regionId, error: String(error) }, 'failed to apply a snapshot');
        if (!peer.isInstalling) break;
        await this.#host.pause(RETRY_MS);
      }
    }
    if (!this.#host.isOver()) await this.#discardCoveredSnapshot(point);
  }

  /** Deletes the staging file unless a restart might still need it. */
  async #discardCoveredSnapshot(point: SnapshotPoint): Promise<void> {
    const replica = this.#host.checkpoint()?.get(point.regionId);
    if (replica?.state === 'applying' && replica.index === point.index) return;
    await this.#host.staging.discard(point);
  }

  #acceptSnapshotHeader(header: RegionMessage): ReceivedSnapshot {
    const { regionId, message, to } = header;
    const snapshot = message?.snapshot;
    const region = snapshot === undefined ? undefined : decodeSnapshotMetadata(snapshot.data);
    const peer = this.#host.peer(regionId);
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
      this.#host.refused(region);
      throw snapshotRejectedError(regionId, `region ${obstacle} is in its range`);
    }
    for (const { region: arriving } of this.#receivedSnapshots.values()) {
      if (rangesOverlap(arriving.range, range))
        throw snapshotRejectedError(regionId, 'a snapshot is being applied in its range');
    }
    if (this.#host.isBeingCleared(range)) throw snapshotRejectedError(regionId, 'its range is being cleared');
  }

  /** Returns a region that overlaps the snapshot and would not be removed by it. */
  #overlappingRegion({ regionId, range, ...rest }: Region): RegionId | undefined {
    const others = this.#host.replicasIn(range).filter((other) => other.regionId !== regionId);
    if (others.length === 0) return undefined;
    const replaced = this.#host.replacedBy({ regionId, range, ...rest });
    return others.find((other) => !replaced.has(other))?.regionId;
  }

  /** Checks the condition of step 2 in the file header. */
  #isCoveredByCheckpoint(peer: P, region: Region): boolean {
    const checkpoint = this.#host.checkpoint();
    if (checkpoint === undefined) return false;
    const known = checkpoint.get(peer.regionId);
    const knownVersion = known?.state === 'normal' || known?.state === 'merging' ? known.region.epoch.version : 0;
    if (peer.isInitialised && knownVersion !== peer.epoch.version) return false;
    const replaced = new Set<RegionId>();
    for (const [{ regionId, epoch }] of this.#host.replacedBy(region)) {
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
