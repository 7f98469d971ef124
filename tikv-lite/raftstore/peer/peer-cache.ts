/**
 * The peer cache: the addresses of senders that are not (or not yet) members of the region, which are needed to reply
 * to them.
 */

import type { PeerId } from '../../../base/index.ts';
import { LruCache } from '../../../base/index.ts';
import type { PeerDescriptor } from '../../../pd/index.ts';

/** Beyond this limit the oldest entry is evicted. */
const MAX_ACQUAINTANCES = 16;

export class PeerCache {
  readonly #strangers = new LruCache<PeerId, PeerDescriptor>(MAX_ACQUAINTANCES);

  find(peerId: PeerId): PeerDescriptor | undefined {
    return this.#strangers.entries.get(peerId);
  }

  get all(): readonly PeerDescriptor[] {
    return [...this.#strangers.entries.values()];
  }

  meet(sender: PeerDescriptor, members: readonly PeerDescriptor[]): void {
    if (this.#strangers.entries.has(sender.peerId) || members.some(({ peerId }) => peerId === sender.peerId)) return;
    this.#strangers.set(sender.peerId, sender);
  }

  /** Drops peers that have become members. */
  forget(members: readonly PeerDescriptor[]): void {
    for (const { peerId } of members) this.#strangers.delete(peerId);
  }
}
