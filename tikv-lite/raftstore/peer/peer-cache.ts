/**
 * The peer cache: the addresses of senders that are not (or not yet) members of the region, which are needed to reply
 * to them.
 */

import type { PeerId } from '../../../base/index.ts';
import { LruCache } from '../../../base/index.ts';
import type { PeerDescriptor } from '../../../pd/index.ts';

/** Beyond this limit the oldest entry is evicted. */
const MAX_CACHED_PEERS = 16;

export class PeerCache {
  readonly #peers = new LruCache<PeerId, PeerDescriptor>(MAX_CACHED_PEERS);

  find(peerId: PeerId): PeerDescriptor | undefined {
    return this.#peers.entries.get(peerId);
  }

  get all(): readonly PeerDescriptor[] {
    return [...this.#peers.entries.values()];
  }

  meet(sender: PeerDescriptor, members: readonly PeerDescriptor[]): void {
    if (this.#peers.entries.has(sender.peerId) || members.some(({ peerId }) => peerId === sender.peerId)) return;
    this.#peers.set(sender.peerId, sender);
  }

  /** Drops peers that have become members. */
  forget(members: readonly PeerDescriptor[]): void {
    for (const { peerId } of members) this.#peers.delete(peerId);
  }
}
