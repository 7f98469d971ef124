/**
 * Region hibernation, like TiKV's Hibernate Region. A hibernated replica gets no Raft ticks: a leader sends no
 * heartbeats, and a follower runs no election timer.
 *
 * Failures are detected per store instead. A store with hibernated leaders sends a single heartbeat to each store that
 * holds their followers, unless it has just sent another message there. A store that stops hearing from other stores
 * wakes the followers whose leaders are there, and the leaders that may have lost their majority.
 * Idle regions thus cost nothing, and a dead store is detected as quickly as without hibernation.
 */

import type { StoreId } from '../../base/index.ts';

export class Hibernation<P> {
  /** Each hibernated replica, with the stores of its followers (for a leader) or of its leader (for a follower). */
  readonly #hibernated = new Map<P, readonly StoreId[]>();
  readonly #leadersByFollowerStore = new Map<StoreId, Set<P>>();
  readonly #followersByLeaderStore = new Map<StoreId, Set<P>>();
  readonly #heardAtMs = new Map<StoreId, number>();

  readonly #sentAtMs = new Map<StoreId, number>();

  get size(): number {
    return this.#hibernated.size;
  }

  isAsleep(peer: P): boolean {
    return this.#hibernated.has(peer);
  }

  /** Records that a message arrived from a store. */
  recordReceived(storeId: StoreId, nowMs: number): void {
    this.#heardAtMs.set(storeId, nowMs);
  }

  /** Records that a message was sent to a store. */
  sent(storeId: StoreId, nowMs: number): void {
    this.#sentAtMs.set(storeId, nowMs);
  }

  /** Hibernates a leader that has followers on these stores. */
  hibernateLeader(peer: P, followers: readonly StoreId[]): void {
    this.#hibernate(peer, followers, this.#leadersByFollowerStore);
  }

  hibernateFollower(peer: P, leader: StoreId): void {
    this.#hibernate(peer, [leader], this.#followersByLeaderStore);
  }

  /** Wakes a replica. Returns false if it was not hibernated. */
  wake(peer: P): boolean {
    const stores = this.#hibernated.get(peer);
    if (stores === undefined) return false;
    this.#hibernated.delete(peer);
    for (const storeId of stores) {
      for (const index of [this.#leadersByFollowerStore, this.#followersByLeaderStore]) {
        const group = index.get(storeId);
        if (group?.delete(peer) === true && group.size === 0) index.delete(storeId);
      }
    }
    return true;
  }

  /** Returns one hibernated leader for each store that has been sent nothing after `sinceMs`. */
  leadersDueForHeartbeat(sinceMs: number): ReadonlySet<P> {
    const speakers = new Set<P>();
    for (const [storeId, [speaker]] of this.#leadersByFollowerStore) {
      if (speaker !== undefined && (this.#sentAtMs.get(storeId) ?? sinceMs) <= sinceMs) speakers.add(speaker);
    }
    return speakers;
  }

  /** Returns the time since the last message from a store, or undefined if it is not tracked. */
  msSinceLastMessage(storeId: StoreId, nowMs: number): number | undefined {
    const heardAtMs = this.#heardAtMs.get(storeId);
    return heardAtMs === undefined ? undefined : nowMs - heardAtMs;
  }

  /** Returns the hibernated followers by the store of their leader, for the stores that were silent for `silenceMs`. */
  followersOfSilentStores(nowMs: number, silenceMs: number): ReadonlyMap<StoreId, ReadonlySet<P>> {
    const found = new Map<StoreId, ReadonlySet<P>>();
    for (const [storeId, group] of this.#followersByLeaderStore) {
      const heardAtMs = this.#heardAtMs.get(storeId);
      if (heardAtMs === undefined) this.#heardAtMs.set(storeId, nowMs);
      else if (nowMs - heardAtMs >= silenceMs) found.set(storeId, group);
    }
    return found;
  }

  /**
   * Returns the hibernated leaders with followers on at least two stores that were silent for `silenceMs`. If this store
   * can still send, their heartbeats prevent an election, so they must check their quorum and step down.
   */
  unansweredLeaders(nowMs: number, silenceMs: number): ReadonlySet<P> {
    const isSilent = (storeId: StoreId): boolean => (this.msSinceLastMessage(storeId, nowMs) ?? 0) >= silenceMs;
    const silent = [...this.#leadersByFollowerStore].filter(([storeId]) => isSilent(storeId));
    if (silent.length < 2) return new Set();
    const leaders = silent.flatMap(([, group]) => [...group]);
    return new Set(leaders.filter((leader) => (this.#hibernated.get(leader) ?? []).filter(isSilent).length >= 2));
  }

  #hibernate(peer: P, stores: readonly StoreId[], index: Map<StoreId, Set<P>>): void {
    this.wake(peer);
    this.#hibernated.set(peer, stores);
    for (const storeId of stores) {
      const group = index.get(storeId);
      if (group === undefined) index.set(storeId, new Set([peer]));
      else group.add(peer);
    }
  }
}
