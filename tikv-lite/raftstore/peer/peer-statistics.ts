/** What one peer measures for PD and for the split checker: traffic, the keys under load, and the health of its followers. */

import type { Key, PeerId } from '../../../base/index.ts';
import type { RawNode } from '../../../raft/index.ts';
import type { WriteOperation } from '../../kv/kv-engine.ts';
import { keyCountOf } from '../../kv/sorted-batch.ts';
import { PEER_DOWN_AFTER_MS } from '../limits.ts';
import { LoadSampler } from '../load-sampler.ts';
import type { RegionLog } from '../log/region-log.ts';
import type { RegionReport, SampledFlow } from '../region-kv.ts';
import type { PeerHost } from './peer-host.ts';
import type { PeerView } from './peer-view.ts';
import { FlowMeter, FollowerHealthTracker, type FollowerView } from './region-report.ts';

export class PeerStatistics {
  readonly flow = new FlowMeter();
  readonly #load = new LoadSampler();
  readonly #followers = new FollowerHealthTracker();
  readonly #replica: PeerView;
  readonly #host: PeerHost<PeerView>;
  readonly #node: RawNode;
  readonly #log: RegionLog;

  constructor(replica: PeerView, host: PeerHost<PeerView>, node: RawNode, log: RegionLog) {
    this.#replica = replica;
    this.#host = host;
    this.#node = node;
    this.#log = log;
  }

  noteRead(from: Key, keys: number, bytes: number): void {
    this.flow.noteRead(keys, bytes);
    this.#load.noteRead(from, keys, bytes);
    this.#host.traffic?.noteRead(from, keys);
  }

  noteLock(from: Key, keys: number): void {
    this.flow.noteRead(keys, 0);
    this.#load.noteRead(from, keys, 0);
  }

  /** Records an applied write. Only a leader samples and counts its keys. */
  noteWritten(operations: readonly WriteOperation[], isLeader: boolean): void {
    const keys = keyCountOf(operations);
    let bytes = 0;
    for (const operation of operations) {
      if (operation.kind === 'run') bytes += operation.sizeBytes;
      else bytes += operation.key.length + (operation.kind === 'put' ? operation.value.length : 0);
    }
    this.flow.noteWritten(keys, bytes);
    if (!isLeader) return;
    this.#load.noteWrite(operations, keys, bytes);
    this.#host.traffic?.noteWritten(operations);
  }

  takeFlow(): SampledFlow | undefined {
    const flow = this.flow.takeStoreHeartbeatFlow();
    return flow && { flow, samples: this.#load.take() };
  }

  rangeChanged(): void {
    this.flow.forgetSize();
    this.#load.take();
  }

  heardFrom(follower: PeerId): void {
    this.#followers.recordReceived(follower, this.#host.monotonicMs());
  }

  /** Returns true, once, when a follower that was reported as down or pending is healthy again. */
  hasRecovered(follower: PeerId): boolean {
    return this.#followers.hasUnhealthyPeers && this.#followers.hasRecovered(follower, this.#followerView());
  }

  forgetFollowers(): void {
    this.#followers.clear();
  }

  report(): RegionReport {
    const health = this.#replica.sleep.isAsleep
      ? { downPeers: this.#peersOnSilentStores(), pendingPeers: [] }
      : this.#followers.report(this.#replica.region.peers, this.#followerView());
    return { ...health, ...this.flow.take() };
  }

  /** A hibernating leader receives nothing from its followers, but the store monitors their stores. */
  #peersOnSilentStores(): RegionReport['downPeers'] {
    return this.#replica.region.peers
      .filter(({ peerId }) => peerId !== this.#replica.peerId)
      .map((peer) => ({ peer, downMs: this.#host.clock.msSinceLastMessage(peer.storeId) }))
      .filter(({ downMs }) => downMs >= PEER_DOWN_AFTER_MS);
  }

  #followerView(): FollowerView {
    return { ...this.#node.status(), firstIndex: this.#log.firstIndex, nowMs: this.#host.monotonicMs() };
  }
}
