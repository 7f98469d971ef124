/**
 * Makes applied membership changes, splits, merges and snapshots visible in the store: it updates the index of ranges,
 * creates and ends replicas, and notifies the observers. It also drives prepared merges to their end.
 */

import { defined } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { Message, Snapshot } from '../../raft/index.ts';
import type { RegionCheckpoint } from './checkpoint.ts';
import type { Inbox, InboxDependencies } from './inbox.ts';
import { MERGE_LEADER_TRANSFER_TICKS } from './limits.ts';
import type { LogItem } from './log/log-items.ts';
import { isPastMergeEpoch, sameEpoch } from './merging.ts';
import type { Peer } from './peer/peer.ts';
import { applyStateWrite } from './region.ts';

export interface RegionChangesDependencies extends InboxDependencies {
  readonly inbox: Inbox;
}

export class RegionChanges {
  readonly #dependencies: RegionChangesDependencies;

  constructor(parts: RegionChangesDependencies) {
    this.#dependencies = parts;
  }

  membersChanged(peer: Peer, region: Region): void {
    peer.publishRegion(region);
    // This persists the commit index. A replica that forgot a membership change in a crash would need the votes of
    // removed members.
    this.#dependencies.loop.persistHardState(peer);
    this.#dependencies.clock.note(peer);
    for (const observer of this.#dependencies.observers) observer.changed?.(peer);
  }

  regionSplit(parent: Peer, parts: readonly Region[]): void {
    const own = defined(parts.at(-1), 'a split has parts');
    this.#dependencies.peers.updateRegion(parent, own);
    const children = parts.slice(0, -1).flatMap((part) => this.#dependencies.registry.createChild(part) ?? []);
    const peers = [...children, parent];
    for (const peer of peers) this.#dependencies.diverged.inherit(parent, peer);
    this.#dependencies.loop.persistHardState(parent);
    for (const observer of this.#dependencies.observers) {
      observer.split?.(parent, peers);
      observer.changed?.(parent);
    }
    this.#broadcastCommit(parent);
    for (const peer of children) {
      // No other peer will compete yet.
      if (parent.isLeader) peer.raft.node.campaignWithoutPreVote();
      this.#dependencies.inbox.deliverHeld(peer);
    }
  }

  /**
   * Broadcasts the commit index at once, because the new regions cannot elect leaders until the followers have split
   * too.
   */
  #broadcastCommit(parent: Peer): void {
    if (!parent.raft.hasUnsentCommit) return;
    parent.raft.announceCommit();
    this.#dependencies.loop.wake(parent);
  }

  mergePrepared(source: Peer): void {
    this.#dependencies.clock.note(source);
    this.driveMerge(source);
  }

  /**
   * Advances a merge. If the target leads here, it commits the merge. If the source leads here and the target's log has
   * passed the point where it could have merged, the source rolls back. If that cannot be determined here, leadership
   * moves to another store, and the other members are asked whether the merge is already done.
   */
  driveMerge(source: Peer): void {
    const mergeState = source.merging.state;
    if (mergeState === undefined) return;
    const expected = mergeState.target;
    const target = this.#dependencies.peers.get(expected.regionId);
    if (target !== undefined && sameEpoch(target.epoch, expected.epoch)) {
      target.merging.commit(source);
      this.#colocateLeaders(source, target);
      return;
    }
    const end = this.#dependencies.destruction.tombstones.entries.get(expected.regionId);
    const witness =
      target === undefined
        ? end && { epoch: end.region.epoch, installedVersion: end.installedVersion }
        : { epoch: target.epoch, installedVersion: target.installation.version };
    if (witness !== undefined && isPastMergeEpoch(expected.epoch, source.epoch, witness)) source.merging.rollBack();
    else if (this.#dependencies.clock.ticks % MERGE_LEADER_TRANSFER_TICKS === 0) {
      this.#dependencies.stale.probeMembership(source);
      source.leadership.transferToAny();
    }
  }

  /**
   * Moves the source's leader to the store of the target's leader, which builds CommitMerge from the local source
   * replica. That replica may have released entries that others lacked, and only a leader knows whether they have them
   * by now. If the local leader cannot supply them, another member may.
   */
  #colocateLeaders(source: Peer, target: Peer): void {
    if (!source.isLeader || this.#dependencies.clock.ticks % MERGE_LEADER_TRANSFER_TICKS !== 0) return;
    const leaderStore = target.leader?.storeId;
    if (leaderStore !== this.#dependencies.storeId || source.merging.missingEntries() === undefined)
      source.leadership.transferToAny(leaderStore);
  }

  regionMerged(source: Peer, target: Peer, region: Region): void {
    const { regionId } = source;
    this.#dependencies.destruction.destroyPeer(source, {
      region: source.region,
      mergedInto: region,
      clearsData: false,
    });
    this.#dependencies.peers.updateRegion(target, region);
    this.#dependencies.diverged.inherit(source, target);
    for (const observer of this.#dependencies.observers) {
      observer.merged?.(regionId, target);
      observer.changed?.(target);
      observer.removed?.(regionId);
    }
  }

  beginInstalling(peer: Peer, snapshot: Snapshot, items: LogItem[]): void {
    const { replica, replacing } = this.#dependencies.receiver.begin(peer, snapshot);
    const replaced: RegionCheckpoint[] = [];
    for (const [other, mergedInto] of replacing) {
      const { region, regionId } = other;
      replaced.push({ ...other.checkpoint, state: 'tombstone', merge: undefined, region, mergedInto });
      this.#dependencies.destruction.destroyPeer(other, { region, mergedInto, isReplaced: true, clearsData: true });
      for (const observer of this.#dependencies.observers) observer.removed?.(regionId);
    }
    peer.installation.begin(replica);
    items.push({ kind: 'applying', replica, replaced });
  }

  install(peer: Peer, held: readonly Message[]): void {
    const { region } = peer.checkpoint;
    const formerRange = peer.isInitialised ? peer.region.range : undefined;
    this.#dependencies.peers.updateRegion(peer, region);
    peer.installation.deferReplies(held);
    this.#dependencies.receiver.install(peer, formerRange);
  }

  installed(peer: Peer): void {
    const applied = peer.applier.last;
    this.#dependencies.loop.writeToEngine([applyStateWrite(peer.regionId, applied)]);
    this.#dependencies.loop.send(peer, peer.installation.end());
    this.#dependencies.logger?.info({ regionId: peer.regionId, index: applied.index }, 'a snapshot was applied');
    for (const observer of this.#dependencies.observers) {
      observer.restored?.(peer);
      observer.changed?.(peer);
    }
    this.#dependencies.loop.wake(peer);
  }
}
