/**
 * The statistics that a replica collects for PD heartbeats: the region's read and write flow, and its down and pending
 * peers.
 */

import type { PeerId } from '../../../base/index.ts';
import { type PeerDescriptor, type ReadWriteTraffic, ZERO_TRAFFIC } from '../../../pd/index.ts';
import type { Status } from '../../../raft/index.ts';
import { PEER_DOWN_AFTER_MS } from '../limits.ts';
import type { RegionReport } from '../region-kv.ts';

type ReportedFlow = Omit<RegionReport, 'downPeers' | 'pendingPeers'>;

export class FlowMeter {
  #approximateBytes = 0;
  #approximateKeys = 0;
  #isSizeMeasured = false;
  #bytesSinceSplitCheck = 0;
  /** The cumulative flow. Region and store heartbeats each report the difference since their last report. */
  readonly #flow = { ...ZERO_TRAFFIC };
  #flowAtRegionHeartbeat = ZERO_TRAFFIC;
  #flowAtStoreHeartbeat = ZERO_TRAFFIC;

  /** As last measured by the split checker. */
  get approximateBytes(): number {
    return this.#approximateBytes;
  }

  /** False until the split checker has seen the region once. */
  get isMeasured(): boolean {
    return this.#isSizeMeasured;
  }

  /** Written since it was last measured. */
  get uncheckedBytes(): number {
    return this.#bytesSinceSplitCheck;
  }

  get requests(): number {
    return this.#flow.readRequests + this.#flow.writeRequests;
  }

  setMeasuredSize(bytes: number, keys: number): void {
    this.#approximateBytes = bytes;
    this.#approximateKeys = keys;
    this.#isSizeMeasured = true;
    this.#bytesSinceSplitCheck = 0;
  }

  /** Discards the measured size after the range has changed. */
  forgetSize(): void {
    this.#isSizeMeasured = false;
    this.#bytesSinceSplitCheck = 0;
  }

  noteWritten(keys: number, bytes: number): void {
    this.#flow.writeRequests++;
    this.#flow.keysWritten += keys;
    this.#flow.bytesWritten += bytes;
    this.#bytesSinceSplitCheck += bytes;
  }

  noteRead(keys: number, bytes: number): void {
    this.#flow.readRequests++;
    this.#flow.keysRead += keys;
    this.#flow.bytesRead += bytes;
  }

  /** Returns the flow since the last store heartbeat, or undefined if there was none. */
  takeStoreHeartbeatFlow(): ReadWriteTraffic | undefined {
    const { readRequests, writeRequests } = this.#flowAtStoreHeartbeat;
    if (this.#flow.readRequests === readRequests && this.#flow.writeRequests === writeRequests) return undefined;
    const flow = flowDelta(this.#flow, this.#flowAtStoreHeartbeat);
    this.#flowAtStoreHeartbeat = { ...this.#flow };
    return flow;
  }

  /** Returns the flow since the last call. Only a region that was never measured reports a size of 0. */
  take(): ReportedFlow {
    const { bytesWritten, keysWritten, bytesRead, keysRead } = flowDelta(this.#flow, this.#flowAtRegionHeartbeat);
    this.#flowAtRegionHeartbeat = { ...this.#flow };
    return {
      approximateBytes: this.#isSizeMeasured ? Math.max(1, this.#approximateBytes) : this.#approximateBytes,
      approximateKeys: this.#approximateKeys,
      bytesWritten,
      keysWritten,
      bytesRead,
      keysRead,
    };
  }
}

function flowDelta(now: ReadWriteTraffic, before: ReadWriteTraffic): ReadWriteTraffic {
  return {
    bytesRead: now.bytesRead - before.bytesRead,
    keysRead: now.keysRead - before.keysRead,
    readRequests: now.readRequests - before.readRequests,
    bytesWritten: now.bytesWritten - before.bytesWritten,
    keysWritten: now.keysWritten - before.keysWritten,
    writeRequests: now.writeRequests - before.writeRequests,
  };
}

/** What a leader knows of its followers at an instant. */
export interface FollowerView extends Pick<Status, 'id' | 'progress'> {
  /** The first index of the leader's log. A follower that lacks earlier entries needs a snapshot. */
  readonly firstIndex: number;
  readonly nowMs: number;
}

/**
 * Tracks which followers are down (silent) or pending (in need of a snapshot), and which have recovered since the last
 * report.
 */
export class FollowerHealthTracker {
  readonly #heardAtMs = new Map<PeerId, number>();
  /** The peers last reported as down or pending. */
  #unhealthyPeers = new Set<PeerId>();

  recordReceived(peerId: PeerId, nowMs: number): void {
    this.#heardAtMs.set(peerId, nowMs);
  }

  report(peers: readonly PeerDescriptor[], view: FollowerView): Pick<RegionReport, 'downPeers' | 'pendingPeers'> {
    const downPeers: { readonly peer: PeerDescriptor; readonly downMs: number }[] = [];
    const pendingPeers: PeerDescriptor[] = [];
    for (const peer of peers) {
      if (peer.peerId === view.id || !view.progress.has(peer.peerId)) continue;
      if (isPendingPeer(peer.peerId, view)) pendingPeers.push(peer);
      const downMs = this.#msSinceLastHeard(peer.peerId, view.nowMs);
      if (downMs >= PEER_DOWN_AFTER_MS) downPeers.push({ peer, downMs });
    }
    this.#unhealthyPeers = new Set([...pendingPeers, ...downPeers.map(({ peer }) => peer)].map(({ peerId }) => peerId));
    return { downPeers, pendingPeers };
  }

  get hasUnhealthyPeers(): boolean {
    return this.#unhealthyPeers.size > 0;
  }

  /** Returns whether a follower that has just responded is healthy, although the last report said otherwise. */
  hasRecovered(peerId: PeerId, view: FollowerView): boolean {
    return this.#unhealthyPeers.has(peerId) && !isPendingPeer(peerId, view) && this.#unhealthyPeers.delete(peerId);
  }

  clear(): void {
    this.#heardAtMs.clear();
    this.#unhealthyPeers.clear();
  }

  /** For a peer that was never heard, the silence is counted from the first call. */
  #msSinceLastHeard(peerId: PeerId, nowMs: number): number {
    const heardAtMs = this.#heardAtMs.get(peerId);
    if (heardAtMs === undefined) this.#heardAtMs.set(peerId, nowMs);
    return heardAtMs === undefined ? 0 : nowMs - heardAtMs;
  }
}

function isPendingPeer(peerId: PeerId, { progress, firstIndex }: FollowerView): boolean {
  const follower = progress.get(peerId);
  return follower !== undefined && follower.match < firstIndex - 1;
}
