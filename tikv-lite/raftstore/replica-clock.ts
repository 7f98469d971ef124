/** Drives the Raft ticks of a store's replicas, and handles hibernation and the periodic stale peer checks. */

import type { StoreId } from '../../base/index.ts';
import { Hibernation } from './hibernation.ts';
import {
  CONNECTION_CHECK_TICKS,
  ELECTION_TICKS,
  IDLE_HEARTBEAT_MS,
  LOG_TRIM_TICKS,
  MAX_CACHED_LARGE_BYTES,
  MAX_CACHED_LOG_BYTES,
  STALE_PEER_CHECK_MS,
  SUSPECT_STORE_AFTER_MS,
  TICK_MS,
} from './limits.ts';
import { trimLogs } from './log-trimming.ts';
import type { Peer } from './peer/peer.ts';
import type { StaleReplicas } from './stale-replicas.ts';
import { StallTolerantClock } from './stall-tolerant-clock.ts';
import type { StoreContext } from './store-context.ts';
import type { StoreLoop } from './store-loop.ts';
import { newSignalMessage, type PeerSignal, type RegionMessage } from './transport.ts';

export interface ReplicaClockHost extends StoreContext {
  readonly loop: StoreLoop;
  readonly stale: StaleReplicas;
  readonly changes: { driveMerge(source: Peer): void };
}

export class ReplicaClock {
  readonly #host: ReplicaClockHost;
  readonly #tickingPeers = new Set<Peer>();
  readonly #hibernation = new Hibernation<Peer>();
  #isRunning = false;
  #ticks = 0;
  #tickedAtMs = 0;
  #stalePeerCheckCursor: Iterator<Peer> | undefined;
  readonly #stallTolerantClock: StallTolerantClock;

  constructor(host: ReplicaClockHost) {
    this.#host = host;
    this.#stallTolerantClock = new StallTolerantClock(() => host.monotonicMs());
  }

  get attentiveMs(): number {
    return this.#stallTolerantClock.nowMs;
  }

  get ticks(): number {
    return this.#ticks;
  }

  get hibernatedCount(): number {
    return this.#hibernation.size;
  }

  /** Begins to tick a replica that needs it. */
  note(peer: Peer): void {
    if (!peer.raft.needsTicks) return;
    this.#tickingPeers.add(peer);
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#tickLater();
  }

  /** Calls `#tick` every `TICK_MS` until it returns false. */
  #tickLater(): void {
    const { env, loop, stale } = this.#host;
    env.timers.after(TICK_MS, () => {
      if (loop.failure !== undefined) return;
      let goesOn = true;
      loop.runOrFailStore(() => {
        goesOn = this.#tick();
        stale.removeMergedReplicas();
      });
      if (this.#host.isClosed()) loop.schedule();
      else loop.scheduleIfNeeded();
      if (goesOn) this.#tickLater();
    });
  }

  forget(peer: Peer): void {
    this.#tickingPeers.delete(peer);
    this.#hibernation.wake(peer);
  }

  /** Resumes ticks for a replica that was hibernated. */
  wakeFromHibernation(peer: Peer): void {
    if (!this.#hibernation.wake(peer)) return;
    this.#host.loop.enqueueIfReady(peer);
    this.note(peer);
  }

  recordReceived(storeId: StoreId): void {
    this.#hibernation.recordReceived(storeId, this.attentiveMs);
  }

  sent(storeId: StoreId): void {
    this.#hibernation.sent(storeId, this.#tickedAtMs);
  }

  /** Returns the time since the last message from another store, or 0 if it is unknown. */
  msSinceLastMessage(storeId: StoreId): number {
    return this.#hibernation.msSinceLastMessage(storeId, this.attentiveMs) ?? 0;
  }

  /** Returns false when no replica needs ticks any more. The clock is restarted on demand. */
  #tick(): boolean {
    const { peers, loop, transport } = this.#host;
    this.#ticks++;
    this.#tickedAtMs = this.#host.monotonicMs();
    this.#stallTolerantClock.tick();
    const signals: RegionMessage[] = [];
    for (const peer of this.#tickingPeers) {
      if (peer.raft.needsTicks) this.#tickPeer(peer, signals);
      else this.#tickingPeers.delete(peer);
    }
    if (this.#ticks % LOG_TRIM_TICKS === 0)
      trimLogs(peers.all(), MAX_CACHED_LOG_BYTES + (loop.hasLargeEntry ? MAX_CACHED_LARGE_BYTES : 0));
    // Followers exchange no messages until their leader dies, and the election must not wait for a connection.
    if (this.#ticks % CONNECTION_CHECK_TICKS === 0) transport.prepare?.(storesSharingRegions(peers.all()));
    this.#checkHibernated();
    this.#checkStalePeers();
    if (signals.length > 0) transport.send(signals);
    this.#isRunning = this.#tickingPeers.size > 0 || this.#hibernation.size > 0;
    return this.#isRunning;
  }

  #tickPeer(peer: Peer, signals: RegionMessage[]): void {
    peer.raft.tick();
    this.#host.loop.enqueueIfReady(peer);
    if (peer.merging.state !== undefined) this.#host.changes.driveMerge(peer);
    if (peer.sleep.needsStalePeerCheck) this.#host.stale.probeMembership(peer);
    if (peer.sleep.shouldRequestHibernation) signalOtherPeers(peer, 'hibernate-request', signals);
    const { leader, region } = peer;
    if (peer.sleep.shouldWakeLeader && leader !== undefined)
      signals.push(newSignalMessage(region, peer.peer, leader, 'wake-up'));
  }

  #checkHibernated(): void {
    if (this.#hibernation.size === 0) return;
    this.#wakeFollowersOfLostStores();
    if (this.#ticks % ELECTION_TICKS === 0) {
      for (const peer of this.#hibernation.unansweredLeaders(this.attentiveMs, ELECTION_TICKS * TICK_MS))
        peer.recordActivity();
    }
    for (const peer of this.#hibernation.leadersDueForHeartbeat(this.#tickedAtMs - IDLE_HEARTBEAT_MS)) {
      peer.raft.node.ping();
      this.#host.loop.enqueueIfReady(peer);
    }
  }

  /** The followers of a stalled store stay asleep, because their hibernated leaders would send them no heartbeats later. */
  #wakeFollowersOfLostStores(): void {
    const detector = this.#host.transport.failureDetector;
    for (const [storeId, followers] of this.#hibernation.followersOfSilentStores(
      this.attentiveMs,
      SUSPECT_STORE_AFTER_MS,
    )) {
      const limitMs =
        (detector?.electionTimeoutMs ?? ELECTION_TICKS * TICK_MS) + (detector?.stallGraceMs(storeId) ?? 0);
      if (this.msSinceLastMessage(storeId) < limitMs) continue;
      for (const peer of [...followers]) peer.raft.advanceElectionTimeout(limitMs / TICK_MS);
    }
  }

  /** Checks a few hibernated replicas per tick, so that each is checked once per `STALE_PEER_CHECK_MS`. */
  #checkStalePeers(): void {
    const { peers } = this.#host;
    const checkTicks = STALE_PEER_CHECK_MS / TICK_MS;
    if (this.#ticks % Math.ceil(checkTicks / Math.max(1, peers.size)) !== 0) return;
    for (let count = Math.ceil(peers.size / checkTicks); count > 0; count--) {
      this.#stalePeerCheckCursor ??= peers.all();
      const { value: peer, done } = this.#stalePeerCheckCursor.next();
      if (done === true) {
        this.#stalePeerCheckCursor = undefined;
        return;
      }
      if (this.#hibernation.isAsleep(peer)) this.#host.stale.probeMembership(peer);
    }
  }

  /** Handles the hibernation signals of other replicas. */
  handleHibernationSignal(peer: Peer, { from, signal }: RegionMessage): void {
    if (signal === 'wake-up') peer.recordActivity();
    else if (signal === 'hibernate-request' && peer.sleep.canHibernateUnder(from.peerId)) {
      this.#host.transport.send([newSignalMessage(peer.region, peer.peer, from, 'hibernate-response')]);
      this.#tickingPeers.delete(peer);
      peer.sleep.hibernate();
      this.#hibernation.hibernateFollower(peer, from.storeId);
    } else if (signal === 'hibernate-response' && peer.sleep.recordHibernateVote(from.peerId)) {
      const followers = peer.region.peers.filter(({ peerId }) => peerId !== peer.peerId);
      const stores = followers.map(({ storeId }) => storeId);
      this.#tickingPeers.delete(peer);
      peer.sleep.hibernate();
      this.#hibernation.hibernateLeader(peer, stores);
    }
  }
}

function storesSharingRegions(peers: Iterable<Peer>): ReadonlySet<StoreId> {
  const stores = new Set<StoreId>();
  for (const { region, peer } of peers) {
    for (const { storeId } of region.peers) if (storeId !== peer.storeId) stores.add(storeId);
  }
  return stores;
}

function signalOtherPeers(peer: Peer, signal: PeerSignal, into: RegionMessage[]): void {
  for (const other of peer.region.peers) {
    if (other.peerId !== peer.peerId) into.push(newSignalMessage(peer.region, peer.peer, other, signal));
  }
}
