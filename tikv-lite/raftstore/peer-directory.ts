/**
 * The index of a store's replicas, by region id and by key range. Only initialized replicas have a key range, and their
 * ranges never overlap.
 */

import { assert, type Key, type KeyRange, partitionPoint, type RegionId, rangesOverlap } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { Peer } from './peer/peer.ts';

function endsBefore(range: KeyRange, start: Key): boolean {
  return range.end !== undefined && range.end <= start;
}

export class PeerDirectory {
  readonly #byId = new Map<RegionId, Peer>();
  /** Initialised ones, by their start among the region keys. */
  readonly #byKey: Peer[] = [];

  get size(): number {
    return this.#byId.size;
  }

  get(regionId: RegionId): Peer | undefined {
    return this.#byId.get(regionId);
  }

  /** All of them, in no order. */
  all(): IterableIterator<Peer> {
    return this.#byId.values();
  }

  /** The initialized replicas in key order. The list is live. */
  get inKeyOrder(): readonly Peer[] {
    return this.#byKey;
  }

  add(peer: Peer): void {
    assert(!this.#byId.has(peer.regionId), `one replica of region ${peer.regionId} per store`);
    this.#byId.set(peer.regionId, peer);
    if (peer.isInitialised) this.#insertByKey(peer);
  }

  remove(peer: Peer): void {
    this.#byId.delete(peer.regionId);
    this.#removeByKey(peer);
  }

  #removeByKey(peer: Peer): void {
    const at = this.#byKey.indexOf(peer);
    if (at >= 0) this.#byKey.splice(at, 1);
  }

  /** Publishes the peer's new region, whose range may differ, and reindexes it. */
  updateRegion(peer: Peer, region: Region): void {
    this.#removeByKey(peer);
    peer.publishRegion(region);
    if (this.#byId.get(peer.regionId) === peer && peer.isInitialised) this.#insertByKey(peer);
  }

  /** The replica whose range holds a user key. */
  atUserKey(key: Key): Peer | undefined {
    const peer = this.#byKey[this.#partitionPoint((one) => one.regionRange.start <= key) - 1];
    return peer === undefined || endsBefore(peer.regionRange, key) ? undefined : peer;
  }

  /** Replicas whose range meets a range of region keys, in key order. */
  overlapping(range: KeyRange): readonly Peer[] {
    const found: Peer[] = [];
    let at = this.#partitionPoint((one) => one.region.range.start <= range.start) - 1;
    for (at = Math.max(0, at); at < this.#byKey.length; at++) {
      const peer = this.#byKey[at];
      if (peer === undefined || (range.end !== undefined && peer.region.range.start >= range.end)) break;
      if (rangesOverlap(peer.region.range, range)) found.push(peer);
    }
    return found;
  }

  #insertByKey(peer: Peer): void {
    const { range } = peer.region;
    const at = this.#partitionPoint((one) => one.region.range.start <= range.start);
    for (const other of this.#byKey.slice(Math.max(0, at - 1), at + 1))
      assert(!rangesOverlap(other.region.range, range), `region ${peer.regionId} overlaps region ${other.regionId}`);
    this.#byKey.splice(at, 0, peer);
  }

  /** How many at the beginning satisfy `isBefore`. */
  #partitionPoint(isBefore: (peer: Peer) => boolean): number {
    return partitionPoint(0, this.#byKey.length, (at) => isBefore(this.#byKey[at]!));
  }
}
