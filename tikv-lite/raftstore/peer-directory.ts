/**
 * The index of a store's replicas, by region id and by key range. Only initialized replicas have a key range, and their
 * ranges never overlap.
 */

import { assert, type Key, type KeyRange, partitionPoint, type RegionId } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';

/** What the directory has to know of a replica. */
export interface HostedPeer {
  readonly regionId: RegionId;
  readonly region: Region;
  /** User keys. */
  readonly regionRange: KeyRange;
  /** False until it knows its range: made by a message, waiting for a snapshot. */
  readonly isInitialised: boolean;
}

function endsBefore(range: KeyRange, start: Key): boolean {
  return range.end !== undefined && range.end <= start;
}

export function rangesOverlap(a: KeyRange, b: KeyRange): boolean {
  return !endsBefore(a, b.start) && !endsBefore(b, a.start);
}

export class PeerDirectory<P extends HostedPeer> {
  readonly #byId = new Map<RegionId, P>();
  /** Initialised ones, by their start among the region keys. */
  readonly #byKey: P[] = [];

  get size(): number {
    return this.#byId.size;
  }

  get(regionId: RegionId): P | undefined {
    return this.#byId.get(regionId);
  }

  /** All of them, in no order. */
  all(): IterableIterator<P> {
    return this.#byId.values();
  }

  /** The initialized replicas in key order. The list is live. */
  get inKeyOrder(): readonly P[] {
    return this.#byKey;
  }

  add(peer: P): void {
    assert(!this.#byId.has(peer.regionId), `one replica of region ${peer.regionId} per store`);
    this.#byId.set(peer.regionId, peer);
    if (peer.isInitialised) this.#insertByKey(peer);
  }

  remove(peer: P): void {
    this.#byId.delete(peer.regionId);
    const at = this.#byKey.indexOf(peer);
    if (at >= 0) this.#byKey.splice(at, 1);
  }

  /** Runs `change`, which modifies the ranges of `peers`, and reindexes them. */
  move(peers: readonly P[], change: () => void): void {
    for (const peer of peers) {
      const at = this.#byKey.indexOf(peer);
      if (at >= 0) this.#byKey.splice(at, 1);
    }
    change();
    for (const peer of peers) if (this.#byId.get(peer.regionId) === peer && peer.isInitialised) this.#insertByKey(peer);
  }

  /** The replica whose range holds a user key. */
  atUserKey(key: Key): P | undefined {
    const peer = this.#byKey[this.#partitionPoint((one) => one.regionRange.start <= key) - 1];
    return peer === undefined || endsBefore(peer.regionRange, key) ? undefined : peer;
  }

  /** Replicas whose range meets a range of region keys, in key order. */
  overlapping(range: KeyRange): readonly P[] {
    const found: P[] = [];
    let at = this.#partitionPoint((one) => one.region.range.start <= range.start) - 1;
    for (at = Math.max(0, at); at < this.#byKey.length; at++) {
      const peer = this.#byKey[at];
      if (peer === undefined || (range.end !== undefined && peer.region.range.start >= range.end)) break;
      if (rangesOverlap(peer.region.range, range)) found.push(peer);
    }
    return found;
  }

  #insertByKey(peer: P): void {
    const { range } = peer.region;
    const at = this.#partitionPoint((one) => one.region.range.start <= range.start);
    const [before, behind] = [this.#byKey[at - 1], this.#byKey[at]];
    assert(
      before === undefined || !rangesOverlap(before.region.range, range),
      `region ${peer.regionId} overlaps region ${before?.regionId}`,
    );
    assert(
      behind === undefined || !rangesOverlap(behind.region.range, range),
      `region ${peer.regionId} overlaps region ${behind?.regionId}`,
    );
    this.#byKey.splice(at, 0, peer);
  }

  /** How many at the beginning satisfy `isBefore`. */
  #partitionPoint(isBefore: (peer: P) => boolean): number {
    return partitionPoint(0, this.#byKey.length, (at) => isBefore(this.#byKey[at]!));
  }
}
