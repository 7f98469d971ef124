/** Handles the messages from other stores, as `message-routing.ts` decides for each of them. */

import { entriesSize, type Message } from '../../raft/index.ts';
import type { ConsistencyChecker } from './consistency/consistency-checker.ts';
import { MAX_DEFERRED_MESSAGES } from './limits.ts';
import { replyTo, routeMessage } from './message-routing.ts';
import type { Peer } from './peer/peer.ts';
import type { PeerRegistry, PeerRegistryDependencies } from './peer-registry.ts';
import type { StaleReplicas } from './stale-replicas.ts';
import type { RegionMessage } from './transport.ts';

export interface InboxDependencies extends PeerRegistryDependencies {
  readonly registry: PeerRegistry;
  readonly stale: StaleReplicas;
  readonly consistency: ConsistencyChecker;
}

export class Inbox {
  readonly #dependencies: InboxDependencies;
  /** Messages held for replicas that a split is about to create. The oldest are dropped first. */
  #deferredMessages: RegionMessage[] = [];

  constructor(parts: InboxDependencies) {
    this.#dependencies = parts;
  }

  /** Handles one message, and adds to `responses` what the store replies in place of a replica. */
  receive(message: RegionMessage, responses: RegionMessage[]): void {
    const { regionId, to } = message;
    if (to.storeId !== this.#dependencies.storeId) return;
    // A store whose disk hangs still sends signals, which must not keep the followers of its leaders asleep.
    if (message.message !== undefined) this.#dependencies.clock.recordReceived(message.from.storeId);
    if (message.health !== undefined)
      this.#dependencies.health.recordPeerStoreReport(message.from.storeId, message.health);
    const resident = this.#dependencies.peers.get(regionId);
    const tombstone = this.#dependencies.destruction.tombstones.entries.get(regionId);
    const verdict = routeMessage(message, {
      resident,
      tombstone,
      isLeaving: this.#dependencies.destruction.isBeingDestroyed(regionId),
      hasLog: this.#dependencies.log.isInitialized(regionId),
      isCovered: () =>
        this.#dependencies.peers
          .overlapping(message.range)
          .some((peer) => !this.#dependencies.stale.isMergedInto(peer, regionId, message.epoch)),
    });
    if (verdict === 'deliver' && resident !== undefined) this.#deliver(resident, message);
    else if (verdict === 'create') this.#deliver(this.#dependencies.registry.createUninitialized(message), message);
    else if (verdict === 'hold') this.#defer(message);
    else if (verdict === 'remove-own' && resident !== undefined) this.#removeOutdatedPeer(resident, message);
    else if (verdict === 'note-members' && resident !== undefined) {
      if (message.committed !== undefined) resident.raft.learnCommitted(message.committed);
      this.#dependencies.stale.noteMembers(resident, message);
    } else if (verdict === 'note-merged' && resident !== undefined && message.mergeTarget !== undefined) {
      this.#dependencies.stale.noteMerged(resident, message.mergeTarget);
    } else {
      const answer = replyTo(verdict, message, resident, tombstone);
      if (answer !== undefined) responses.push(answer);
    }
    if (resident === undefined && verdict !== 'create') {
      this.#dependencies.stale.onMessageForMissingPeer(message);
      this.#dependencies.stale.checkOverlapping(message.range, regionId, message.epoch);
    }
  }

  /** Removes a stale replica. An uninitialized one leaves no tombstone, so a later leader can create it again. */
  #removeOutdatedPeer(resident: Peer, { to, committed }: RegionMessage): void {
    if (!resident.isReplayed) return;
    if (resident.isInitialised || to.peerId > resident.peerId)
      this.#dependencies.registry.remove(resident, resident.region, committed);
    else {
      resident.remove();
      this.#dependencies.registry.forget(resident);
    }
  }

  #deliver(peer: Peer, arrived: RegionMessage): void {
    const { from, message } = arrived;
    peer.published.cacheSender(from);
    this.#dependencies.clock.handleHibernationSignal(peer, arrived);
    if (arrived.signal === 'replica-hash') this.#dependencies.consistency.receive(arrived);
    if (message === undefined || this.#lacksSpaceFor(message) || !this.#dependencies.flow.tryAdmitEntries(message))
      return;
    peer.raft.step(message);
    this.#dependencies.loop.enqueueIfReady(peer);
  }

  /** A follower with a full disk drops the entries that do not fit into its log, because a failed write would stop it. */
  #lacksSpaceFor({ type, entries }: Message): boolean {
    if (type !== 'MsgApp' || this.#dependencies.log.spareFailure === undefined) return false;
    return (
      entries.some(({ data }) => data.length > 0) &&
      entriesSize(entries) + this.#dependencies.flow.unloggedReceivedBytes > this.#dependencies.log.availableBytes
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
