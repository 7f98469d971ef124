/**
 * The statistics that a replica collects for PD heartbeats: the region's read and write flow, and its down and pending
 * peers.
 */

import type { PeerId } from '../../../base/index.ts';
import type { Flow, PeerDescriptor } from '../../../pd/index.ts';
import type { Status } from '../../../raft/index.ts';
import { DOWN_AFTER_MS } from '../limits.ts';
import type { RegionReport } from '../region-kv.ts';

type ReportedFlow = Omit<RegionReport, 'downPeers' | 'pendingPeers'>;

const NO_FLOW: Flow = {
  bytesRead: 0,
  keysRead: 0,
  readRequests: 0,
  bytesWritten: 0,
  keysWritten: 0,
  writeRequests: 0,
};

export class FlowMeter {
  #approximateBytes = 0;
  #approximateKeys = 0;
  #isMeasured = false;
  #uncheckedBytes = 0;
  /** The cumulative flow. Region and store heartbeats each report the difference since their last report. */
  readonly #flow = { ...NO_FLOW };
  #atRegionHeartbeat = NO_FLOW;
  #atStoreHeartbeat = NO_FLOW;

  /** As last measured by the split checker. */
  get approximateBytes(): number {
    return this.#approximateBytes;
  }

  /** False until the split checker has seen the region once. */
  get isMeasured(): boolean {
    return this.#isMeasured;
  }

  /** Written since it was last measured. */
  get uncheckedBytes(): number {
    return this.#uncheckedBytes;
  }

  get requests(): number {
    return this.#flow.readRequests + this.#flow.writeRequests;
  }

  measured(bytes: number, keys: number): void {
    this.#approximateBytes = bytes;
    this.#approximateKeys = keys;
    this.#isMeasured = true;
    this.#uncheckedBytes = 0;
  }

  /** Discards the measured size after the range has changed. */
  forgetSize(): void {
    this.#isMeasured = false;
    this.#uncheckedBytes = 0;
  }

  noteWritten(keys: number, bytes: number): void {
    this.#flow.writeRequests++;
    this.#flow.keysWritten += keys;
    this.#flow.bytesWritten += bytes;
    this.#uncheckedBytes += bytes;
  }

  noteRead(keys: number, bytes: number): void {
    this.#flow.readRequests++;
    this.#flow.keysRead += keys;
    this.#flow.bytesRead += bytes;
  }

  /** Returns the flow since the last store heartbeat, or undefined if there was none. */
  takeForStore(): Flow | undefined {
    const { readRequests, writeRequests } = this.#atStoreHeartbeat;
    if (this.#flow.readRequests === readRequests && this.#flow.writeRequests === writeRequests) return undefined;
    const flow = since(this.#flow, this.#atStoreHeartbeat);
    this.#atStoreHeartbeat = { ...this.#flow };
    return flow;
  }

  /** Returns the flow since the last call. Only a region that was never measured reports a size of 0. */
  take(): ReportedFlow {
    const { bytesWritten, keysWritten, bytesRead, keysRead } = since(this.#flow, this.#atRegionHeartbeat);
    this.#atRegionHeartbeat = { ...this.#flow };
    return {
      approximateBytes: this.#isMeasured ? Math.max(1, this.#approximateBytes) : this.#approximateBytes,
      approximateKeys: this.#approximateKeys,
      bytesWritten,
      keysWritten,
      bytesRead,
      keysRead,
    };
  }
}

function since(now: Flow, before: Flow): Flow {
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
export class FollowerMeter {
  readonly #heardAtMs = new Map<PeerId, number>();
  /** The peers last reported as down or pending. */
  #unhealthyPeers = new Set<PeerId>();

  heard(peerId: PeerId, nowMs: number): void {
    this.#heardAtMs.set(peerId, nowMs);
  }

  report(peers: readonly PeerDescriptor[], view: FollowerView): Pick<RegionReport, 'downPeers' | 'pendingPeers'> {
    const downPeers: { readonly peer: PeerDescriptor; readonly downMs: number }[] = [];
    const pendingPeers: PeerDescriptor[] = [];
    for (const peer of peers) {
      if (peer.peerId === view.id || !view.progress.has(peer.peerId)) continue;
      if (isPending(peer.peerId, view)) pendingPeers.push(peer);
      const downMs = this.#silenceOf(peer.peerId, view.nowMs);
      if (downMs >= DOWN_AFTER_MS) downPeers.push({ peer, downMs });
    }
    this.#unhealthyPeers = new Set([...pendingPeers, ...downPeers.map(({ peer }) => peer)].map(({ peerId }) => peerId));
    return { downPeers, pendingPeers };
  }

  get isAnybodyAiling(): boolean {
    return this.#unhealthyPeers.size > 0;
  }

  /** Returns whether a follower that has just responded is healthy, although the last report said otherwise. */
  hasRecovered(peerId: PeerId, view: FollowerView): boolean {
    return this.#unhealthyPeers.has(peerId) && !isPending(peerId, view) && this.#unhealthyPeers.delete(peerId);
  }

  clear(): void {
    this.#heardAtMs.clear();
    this.#unhealthyPeers.clear();
  }

  /** For a peer that was never heard, the silence is counted from the first call. */
  #silenceOf(peerId: PeerId, nowMs: number): number {
    const heardAtMs = this.#heardAtMs.get(peerId);
    if (heardAtMs === undefined) this.#heardAtMs.set(peerId, nowMs);
    return heardAtMs === undefined ? 0 : nowMs - heardAtMs;
  }
}

function isPending(peerId: PeerId, { progress, firstIndex }: FollowerView): boolean {
  const follower = progress.get(peerId);
  return follower !== undefined && follower.match < firstIndex - 1;
}
