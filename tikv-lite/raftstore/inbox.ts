/** Handles the messages from other stores, as `message-routing.ts` decides for each of them. */

import type { StoreId } from '../../base/index.ts';
import { entriesSize, type Message } from '../../raft/index.ts';
import type { ConsistencyChecker } from './consistency/consistency-checker.ts';
import type { FlowControl } from './flow-control.ts';
import { MAX_DEFERRED_MESSAGES } from './limits.ts';
import type { RaftLog } from './log/raft-log.ts';
import { replyTo, routeMessage } from './message-routing.ts';
import type { Peer } from './peer/peer.ts';
import type { PeerDestruction } from './peer-destruction.ts';
import type { PeerDirectory } from './peer-directory.ts';
import type { PeerRegistry } from './peer-registry.ts';
import type { ReplicaClock } from './replica-clock.ts';
import type { StaleReplicas } from './stale-replicas.ts';
import type { StoreHealth } from './store-health.ts';
import type { StoreLoop } from './store-loop.ts';
import type { RegionMessage } from './transport.ts';

export interface InboxParts {
  readonly storeId: StoreId;
  readonly log: RaftLog;
  readonly peers: PeerDirectory<Peer>;
  readonly registry: PeerRegistry;
  readonly loop: StoreLoop<Peer>;
  readonly clock: ReplicaClock<Peer>;
  readonly destruction: PeerDestruction<Peer>;
  readonly stale: StaleReplicas<Peer>;
  readonly flow: FlowControl;
  readonly health: StoreHealth;
  readonly consistency: ConsistencyChecker;
}

export class Inbox {
  readonly #parts: InboxParts;
  /** Messages held for replicas that a split is about to create. The oldest are dropped first. */
  #deferredMessages: RegionMessage[] = [];

  constructor(parts: InboxParts) {
    this.#parts = parts;
  }

  /** Handles one message, and adds to `responses` what the store replies in place of a replica. */
  receive(message: RegionMessage, responses: RegionMessage[]): void {
    const { regionId, to } = message;
    if (to.storeId !== this.#parts.storeId) return;
    this.#parts.clock.heard(message.from.storeId);
    if (message.health !== undefined) this.#parts.health.heard(message.from.storeId, message.health);
    const resident = this.#parts.peers.get(regionId);
    const tombstone = this.#parts.destruction.tombstones.entries.get(regionId);
    const verdict = routeMessage(message, {
      resident,
      tombstone,
      isLeaving: this.#parts.destruction.isLeaving(regionId),
      hasLog: this.#parts.log.isFounded(regionId),
      isCovered: () =>
        this.#parts.peers
          .overlapping(message.range)
          .some((peer) => !this.#parts.stale.isPartOf(peer, regionId, message.epoch)),
    });
    if (verdict === 'deliver' && resident !== undefined) this.#deliver(resident, message);
    else if (verdict === 'create') this.#deliver(this.#parts.registry.createBlank(message), message);
    else if (verdict === 'hold') this.#defer(message);
    else if (verdict === 'remove-own' && resident !== undefined) this.#removeOutdated(resident, message);
    else if (verdict === 'note-members' && resident !== undefined) {
      if (message.committed !== undefined) resident.raft.learnCommitted(message.committed);
      this.#parts.stale.noteMembers(resident, message);
    } else if (verdict === 'note-merged' && resident !== undefined && message.mergeTarget !== undefined) {
      this.#parts.stale.noteMerged(resident, message.mergeTarget);
    } else {
      const answer = replyTo(
        verdict,
        message,
        resident && { region: resident.region, applied: resident.applier.last },
        tombstone,
      );
      if (answer !== undefined) responses.push(answer);
    }
    if (resident === undefined && verdict !== 'create') {
      this.#parts.stale.noteAbsent(message);
      this.#parts.stale.checkOverlapping(message.range, regionId, message.epoch);
    }
  }

  /** Removes a stale replica. An uninitialized one leaves no tombstone, so a later leader can create it again. */
  #removeOutdated(resident: Peer, { to, committed }: RegionMessage): void {
    if (!resident.isReplayed) return;
    if (resident.isInitialised || to.peerId > resident.peerId)
      this.#parts.registry.remove(resident, resident.region, committed);
    else {
      resident.remove();
      this.#parts.registry.forget(resident);
    }
  }

  #deliver(peer: Peer, arrived: RegionMessage): void {
    const { from, message } = arrived;
    peer.published.cache.meet(from, peer.region.peers);
    this.#parts.clock.heed(peer, arrived);
    if (arrived.signal === 'replica-hash') this.#parts.consistency.receive(arrived);
    if (message === undefined || this.#lacksSpaceFor(message) || !this.#parts.flow.takesEntries(message)) return;
    peer.raft.step(message);
    this.#parts.loop.attend(peer);
  }

  /** A follower with a full disk drops the entries that do not fit into its log, because a failed write would stop it. */
  #lacksSpaceFor({ type, entries }: Message): boolean {
    if (type !== 'MsgApp' || this.#parts.log.spareFailure === undefined) return false;
    return (
      entries.some(({ data }) => data.length > 0) &&
      entriesSize(entries) + this.#parts.flow.arrivedBytes > this.#parts.log.roomBytes
    );
  }

  #defer(message: RegionMessage): void {
    this.#deferredMessages.push(message);
    if (this.#deferredMessages.length > MAX_DEFERRED_MESSAGES)
      this.#deferredMessages.splice(0, MAX_DEFERRED_MESSAGES / 2);
  }

  /** Delivers the messages that arrived before a split created the replica. */
  deliverHeld(peer: Peer): void {
    const waiting = this.#deferredMessages.filter(({ regionId }) => regionId === peer.regionId);
    this.#deferredMessages = this.#deferredMessages.filter(({ regionId }) => regionId !== peer.regionId);
    for (const message of waiting) if (message.to.peerId === peer.peerId) this.#deliver(peer, message);
  }
}
