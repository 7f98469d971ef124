/**
 * The replicas of this store that differ from the majority of their region. Such a replica still votes and stores the
 * log, which is intact, but serves nothing and sends no snapshots until PD has replaced it.
 *
 * The mark is a local record in the engine, so it survives a restart. It names the peer, and therefore does not apply to
 * the replica that is built in its place.
 */

import type { PeerId, RegionId } from '../../../base/index.ts';
import type { KvReader } from '../../kv/kv-engine.ts';
import type { Peer } from '../peer/peer.ts';
import { DIVERGED_MARKER_RANGE, divergedMarkerKey, regionIdOfKey } from '../region.ts';
import type { StoreContext } from '../store-context.ts';
import type { StoreLoop } from '../store-loop.ts';

export interface DivergedReplicasHost extends StoreContext {
  readonly loop: StoreLoop;
}

export async function readDivergedPeers(engine: KvReader): Promise<ReadonlyMap<RegionId, PeerId>> {
  const pairs = await engine.scan(DIVERGED_MARKER_RANGE, Number.MAX_SAFE_INTEGER, false);
  return new Map(pairs.map(({ key, value }) => [regionIdOfKey(key), Number(Buffer.from(value).toString()) as PeerId]));
}

export class DivergedReplicas {
  readonly #host: DivergedReplicasHost;
  readonly #peerIds: Map<RegionId, PeerId>;

  constructor(host: DivergedReplicasHost, stored: ReadonlyMap<RegionId, PeerId>) {
    this.#host = host;
    this.#peerIds = new Map(stored);
    this.#reportDivergedReplicas();
  }

  /** Called for every new peer object. */
  restore(peer: Peer): void {
    if (this.#isDiverged(peer)) peer.markDiverged();
  }

  mark(peer: Peer): void {
    if (this.#isDiverged(peer)) return;
    const { regionId, peerId } = peer;
    this.#peerIds.set(regionId, peerId);
    this.#host.loop.writeToEngine([
      { kind: 'put', key: divergedMarkerKey(regionId), value: Buffer.from(String(peerId)) },
    ]);
    this.#host.logger?.error(
      { regionId, peerId },
      'a replica differs from the majority of its region; it stops serving until PD has rebuilt it',
    );
    peer.markDiverged();
    this.#reportDivergedReplicas();
  }

  /** Called when a split or a merge gives data of `source` to `heir`. */
  inherit(source: Peer, heir: Peer): void {
    if (this.#isDiverged(source)) this.mark(heir);
  }

  #isDiverged({ regionId, peerId }: Peer): boolean {
    return this.#peerIds.get(regionId) === peerId;
  }

  #reportDivergedReplicas(): void {
    const replicas = [...this.#peerIds].map(([regionId, peerId]) => ({ regionId, peerId }));
    this.#host.health.setDiverged(replicas, 'a consistency check found data that differs from the other replicas');
  }
}
