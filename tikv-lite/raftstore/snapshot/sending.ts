/**
 * Prepares and sends Raft snapshots. Raft requests a snapshot in the middle of an iteration of the store's loop, when
 * the storage engine may not yet hold all applied entries. The engine snapshot is therefore taken at the start of the
 * next iteration, when the engine matches the applied index. Raft receives the snapshot the next time it asks.
 */

import { defined, type PeerId, type RegionId, type TimerHandle } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import type { Snapshot } from '../../../raft/index.ts';
import type { KvSnapshot } from '../../kv/kv-engine.ts';
import { MAX_OUTGOING_SNAPSHOTS, SNAPSHOT_BYTES_PER_SECOND, SNAPSHOT_EXPIRY_MS, SNAPSHOT_STALL_MS } from '../limits.ts';
import { confStateOf } from '../membership.ts';
import type { Peer } from '../peer/peer.ts';
import type { StoreContext } from '../store-context.ts';
import type { RegionMessage } from '../transport.ts';
import { snapshotChunksOf } from './contents.ts';
import { decodeSnapshotMetadata, encodeSnapshotMetadata } from './format.ts';
import { ByteRateLimiter } from './rate-limiter.ts';

export interface SendingHost extends StoreContext {
  /** `isSettled` says whether the engine holds all applied entries. */
  readonly loop: { readonly isSettled: boolean };
}

/** A view of the engine at one index of a region. */
interface PreparedSnapshot {
  readonly snapshot: Snapshot;
  readonly view: KvSnapshot;
  readonly expiry: TimerHandle;
}

type SendProgress = { chunks: number; isOver: boolean; stallTimer?: TimerHandle };

export class SnapshotSender {
  readonly #host: SendingHost;
  readonly #limiter: ByteRateLimiter;
  readonly #requestingPeers = new Set<Peer>();
  readonly #preparedSnapshots = new Map<RegionId, PreparedSnapshot>();
  /** Handed to raft, not yet in a message. */
  readonly #snapshotsGivenToRaft = new Map<Snapshot, { readonly peer: Peer; readonly view: KvSnapshot }>();
  #activeSendCount = 0;

  constructor(host: SendingHost) {
    this.#host = host;
    this.#limiter = new ByteRateLimiter(host.env.clock, host.env.timers, SNAPSHOT_BYTES_PER_SECOND);
  }

  /** The number of engine snapshots held. */
  get count(): number {
    return this.#preparedSnapshots.size + this.#snapshotsGivenToRaft.size + this.#activeSendCount;
  }

  /** Returns the region's snapshot for Raft, or returns undefined and schedules its preparation. */
  take(peer: Peer): Snapshot | undefined {
    const prepared = this.#removePrepared(peer.regionId);
    if (prepared === undefined) {
      this.#requestingPeers.add(peer);
      this.#host.wake(peer);
      return undefined;
    }
    this.#snapshotsGivenToRaft.set(prepared.snapshot, { peer, view: prepared.view });
    return prepared.snapshot;
  }

  /** Whether a snapshot is waiting to be prepared. */
  get hasPendingRequests(): boolean {
    return this.#requestingPeers.size > 0;
  }

  /** Called at the start of a loop iteration. */
  prepare(): void {
    if (this.#requestingPeers.size === 0 || !this.#host.loop.isSettled) return;
    for (const peer of this.#requestingPeers) {
      if (this.count >= MAX_OUTGOING_SNAPSHOTS) return;
      this.#requestingPeers.delete(peer);
      // A leader that cannot commit in its term yet may need this very follower for it.
      if (!peer.isLeader || peer.isRemoved || peer.isMerging || this.#preparedSnapshots.has(peer.regionId)) continue;
      const { region, index, term } = peer.checkpoint;
      const snapshot = { index, term, confState: confStateOf(region), data: encodeSnapshotMetadata(region) };
      const view = this.#host.engine.snapshot();
      const expiry = this.#host.env.timers.after(SNAPSHOT_EXPIRY_MS, () => this.#releasePrepared(peer.regionId));
      this.#preparedSnapshots.set(peer.regionId, { snapshot, view, expiry });
      peer.raft.node.ping();
      this.#host.wake(peer);
    }
  }

  /** Sends a MsgSnap with its contents, and reports the outcome to Raft. */
  dispatch(peer: Peer, header: RegionMessage): void {
    const snapshot = defined(header.message?.snapshot, 'a MsgSnap carries a snapshot');
    const view = this.#snapshotsGivenToRaft.get(snapshot)?.view;
    this.#snapshotsGivenToRaft.delete(snapshot);
    this.#activeSendCount++;
    const described = defined(decodeSnapshotMetadata(snapshot.data), 'a snapshot of our own describes its region');
    const sent =
      view === undefined
        ? Promise.reject(new Error('the prepared snapshot has expired'))
        : this.#send(header, described, view);
    const { peerId } = header.to;
    sent.then(
      () => this.#reportSnapshotStatus(peer, peerId, 'finished'),
      (error: unknown) => {
        this.#host.logger?.warn(
          { regionId: peer.regionId, peerId, error: String(error) },
          'failed to send a snapshot; raft will retry',
        );
        this.#reportSnapshotStatus(peer, peerId, 'failed');
      },
    );
  }

  /** Releases the unsent snapshots of a removed replica. */
  forget(peer: Peer): void {
    this.#requestingPeers.delete(peer);
    this.#releasePrepared(peer.regionId);
    for (const [snapshot, held] of this.#snapshotsGivenToRaft) {
      if (held.peer !== peer) continue;
      this.#snapshotsGivenToRaft.delete(snapshot);
      held.view.release();
    }
  }

  /** Releases all unsent snapshots. */
  close(): void {
    this.#requestingPeers.clear();
    for (const regionId of this.#preparedSnapshots.keys()) this.#releasePrepared(regionId);
    for (const { view } of this.#snapshotsGivenToRaft.values()) view.release();
    this.#snapshotsGivenToRaft.clear();
  }

  #reportSnapshotStatus(peer: Peer, peerId: PeerId, outcome: 'finished' | 'failed'): void {
    this.#activeSendCount--;
    if (peer.isRemoved) return;
    peer.raft.node.reportSnapshot(peerId, outcome);
    this.#host.wake(peer);
  }

  /** Sends the contents of the region as described, even if it has changed since. */
  async #send(header: RegionMessage, described: Region, view: KvSnapshot): Promise<void> {
    const progress: SendProgress = { chunks: 0, isOver: false };
    try {
      const chunks = this.#rateLimited(snapshotChunksOf(view, described.range), progress);
      await Promise.race([this.#host.transport.sendSnapshot({ header, chunks }), this.#rejectOnStall(progress)]);
    } finally {
      progress.isOver = true;
      progress.stallTimer?.cancel();
      view.release();
    }
  }

  async *#rateLimited(contents: AsyncIterable<Uint8Array>, progress: SendProgress): AsyncGenerator<Uint8Array> {
    for await (const chunk of contents) {
      await this.#limiter.take(chunk.byteLength);
      if (progress.isOver) throw new Error('the snapshot transfer was aborted');
      progress.chunks++;
      yield chunk;
    }
  }

  /** Rejects if no chunk is consumed within `SNAPSHOT_STALL_MS`. */
  #rejectOnStall(progress: SendProgress): Promise<never> {
    return new Promise((_, reject) => {
      const watch = (seen: number): void => {
        progress.stallTimer = this.#host.env.timers.after(SNAPSHOT_STALL_MS, () => {
          if (progress.chunks === seen) reject(new Error('timed out waiting for the snapshot receiver'));
          else watch(progress.chunks);
        });
      };
      watch(-1);
    });
  }

  #removePrepared(regionId: RegionId): PreparedSnapshot | undefined {
    const prepared = this.#preparedSnapshots.get(regionId);
    this.#preparedSnapshots.delete(regionId);
    prepared?.expiry.cancel();
    return prepared;
  }

  #releasePrepared(regionId: RegionId): void {
    this.#removePrepared(regionId)?.view.release();
  }
}
