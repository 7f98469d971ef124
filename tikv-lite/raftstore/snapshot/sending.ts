/**
 * Prepares and sends Raft snapshots. Raft requests a snapshot in the middle of an iteration of the store's loop, when
 * the storage engine may not yet hold all applied entries. The engine snapshot is therefore taken at the start of the
 * next iteration, when the engine matches the applied index. Raft receives the snapshot the next time it asks.
 */

import { defined, type Logger, type PeerId, type RegionId, type Timers } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import type { Snapshot } from '../../../raft/index.ts';
import type { KvEngine, KvSnapshot } from '../../kv/kv-engine.ts';
import { MAX_OUTGOING_SNAPSHOTS, SNAPSHOT_EXPIRY_MS, SNAPSHOT_STALL_MS } from '../limits.ts';
import { confStateOf } from '../membership.ts';
import type { Peer } from '../peer/peer.ts';
import type { RegionMessage, StoreTransport } from '../transport.ts';
import { contentsOf } from './contents.ts';
import { decodeDescription, encodeDescription } from './format.ts';
import type { ByteRateLimiter } from './rate-limiter.ts';

export type SendingPeer = Pick<Peer, 'regionId' | 'isLeader' | 'isRemoved' | 'isMerging' | 'checkpoint' | 'raft'>;

export interface SendingHost<P extends SendingPeer> {
  readonly engine: KvEngine;
  readonly timers: Timers;
  readonly transport: StoreTransport;
  readonly pacer: ByteRateLimiter;
  readonly logger: Logger | undefined;
  /** Returns whether the engine holds all applied entries. */
  isSettled(): boolean;
  wake(peer: P): void;
}

/** A view of the engine at one index of a region. */
interface Prepared {
  readonly snapshot: Snapshot;
  readonly view: KvSnapshot;
}

export class SnapshotSender<P extends SendingPeer> {
  readonly #host: SendingHost<P>;
  readonly #requestedBy = new Set<P>();
  readonly #prepared = new Map<RegionId, Prepared>();
  /** Handed to raft, not yet in a message. */
  readonly #handedOut = new Map<Snapshot, { readonly peer: P; readonly view: KvSnapshot }>();
  #sending = 0;

  constructor(host: SendingHost<P>) {
    this.#host = host;
  }

  /** The number of engine snapshots held. */
  get count(): number {
    return this.#prepared.size + this.#handedOut.size + this.#sending;
  }

  /** Returns the region's snapshot for Raft, or returns undefined and schedules its preparation. */
  take(peer: P): Snapshot | undefined {
    const prepared = this.#prepared.get(peer.regionId);
    if (prepared === undefined) {
      this.#requestedBy.add(peer);
      this.#host.wake(peer);
      return undefined;
    }
    this.#prepared.delete(peer.regionId);
    this.#handedOut.set(prepared.snapshot, { peer, view: prepared.view });
    return prepared.snapshot;
  }

  /** Whether a snapshot is waiting to be prepared. */
  get wantsTurn(): boolean {
    return this.#requestedBy.size > 0;
  }

  /** Called at the start of a loop iteration. */
  prepare(): void {
    if (this.#requestedBy.size === 0 || !this.#host.isSettled()) return;
    for (const peer of this.#requestedBy) {
      if (this.count >= MAX_OUTGOING_SNAPSHOTS) return;
      this.#requestedBy.delete(peer);
      // A leader that cannot commit in its term yet may need this very follower for it.
      if (!peer.isLeader || peer.isRemoved || peer.isMerging || this.#prepared.has(peer.regionId)) continue;
      const { region, index, term } = peer.checkpoint;
      const snapshot = { index, term, confState: confStateOf(region), data: encodeDescription(region) };
      const prepared = { snapshot, view: this.#host.engine.snapshot() };
      this.#prepared.set(peer.regionId, prepared);
      this.#expire(peer.regionId, prepared);
      peer.raft.ping();
      this.#host.wake(peer);
    }
  }

  /** Sends a MsgSnap with its contents, and reports the outcome to Raft. */
  dispatch(peer: P, header: RegionMessage): void {
    const snapshot = defined(header.message?.snapshot, 'a MsgSnap carries a snapshot');
    const view = this.#handedOut.get(snapshot)?.view;
    this.#handedOut.delete(snapshot);
    this.#sending++;
    const described = defined(decodeDescription(snapshot.data), 'a snapshot of our own describes its region');
    const sent =
      view === undefined
        ? Promise.reject(new Error('the prepared snapshot has expired'))
        : this.#send(header, described, view);
    const { peerId } = header.to;
    sent.then(
      () => this.#report(peer, peerId, 'finished'),
      (error: unknown) => {
        this.#host.logger?.warn(
          { regionId: peer.regionId, peerId, error: String(error) },
          'failed to send a snapshot; raft will retry',
        );
        this.#report(peer, peerId, 'failed');
      },
    );
  }

  /** Releases the unsent snapshots of a removed replica. */
  forget(peer: P): void {
    this.#requestedBy.delete(peer);
    this.#prepared.get(peer.regionId)?.view.release();
    this.#prepared.delete(peer.regionId);
    for (const [snapshot, held] of this.#handedOut) {
      if (held.peer !== peer) continue;
      this.#handedOut.delete(snapshot);
      held.view.release();
    }
  }

  /** Releases all unsent snapshots. */
  close(): void {
    this.#requestedBy.clear();
    for (const { view } of this.#prepared.values()) view.release();
    for (const { view } of this.#handedOut.values()) view.release();
    this.#prepared.clear();
    this.#handedOut.clear();
  }

  #report(peer: P, peerId: PeerId, outcome: 'finished' | 'failed'): void {
    this.#sending--;
    if (peer.isRemoved) return;
    peer.raft.reportSnapshot(peerId, outcome);
    this.#host.wake(peer);
  }

  /** Sends the contents of the region as described, even if it has changed since. */
  async #send(header: RegionMessage, described: Region, view: KvSnapshot): Promise<void> {
    const progress = { chunks: 0, isOver: false };
    try {
      const chunks = this.#rateLimited(contentsOf(view, described.range), progress);
      await Promise.race([this.#host.transport.sendSnapshot({ header, chunks }), this.#stalled(progress)]);
    } finally {
      progress.isOver = true;
      view.release();
    }
  }

  async *#rateLimited(
    contents: AsyncIterable<Uint8Array>,
    progress: { chunks: number; isOver: boolean },
  ): AsyncGenerator<Uint8Array> {
    for await (const chunk of contents) {
      await this.#host.pacer.take(chunk.byteLength);
      if (progress.isOver) throw new Error('the snapshot transfer was aborted');
      progress.chunks++;
      yield chunk;
    }
  }

  /** Rejects if no chunk is consumed within `SNAPSHOT_STALL_MS`. */
  #stalled(progress: { readonly chunks: number; readonly isOver: boolean }): Promise<never> {
    return new Promise((_, reject) => {
      const watch = (seen: number): void => {
        this.#host.timers.after(SNAPSHOT_STALL_MS, () => {
          if (progress.isOver) return;
          if (progress.chunks === seen) reject(new Error('timed out waiting for the snapshot receiver'));
          else watch(progress.chunks);
        });
      };
      watch(-1);
    });
  }

  #expire(regionId: RegionId, prepared: Prepared): void {
    this.#host.timers.after(SNAPSHOT_EXPIRY_MS, () => {
      if (this.#prepared.get(regionId) !== prepared) return;
      this.#prepared.delete(regionId);
      prepared.view.release();
    });
  }
}
