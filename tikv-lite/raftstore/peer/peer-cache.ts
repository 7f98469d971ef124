/** Senders that a replica's region does not name as members, or not yet: answers to them need an address. */

import type { PeerId } from '../../../base/index.ts';
import { LruCache } from '../../../base/index.ts';
import type { PeerDescriptor } from '../../../pd/index.ts';

/** More are forgotten, the oldest first. */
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

  /** They are members now. */
  forget(members: readonly PeerDescriptor[]): void {
    for (const { peerId } of members) this.#strangers.delete(peerId);
  }
}
