/** Creates and removes the replicas of a store, and registers them with every component that tracks replicas. */

import { assert, defined, MIN_KEY } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { EntryId } from '../../raft/index.ts';
import type { RegionCheckpoint } from './checkpoint.ts';
import type { DivergedReplicas } from './consistency/diverged-replicas.ts';
import { Peer } from './peer/peer.ts';
import type { PeerHost, PeerInitialState } from './peer/peer-host.ts';
import type { PeerDestruction } from './peer-destruction.ts';
import { INITIAL_INDEX, INITIAL_TERM } from './region.ts';
import type { ReplicaClock } from './replica-clock.ts';
import type { SnapshotReceiver } from './snapshot/receiving.ts';
import type { SnapshotSender } from './snapshot/sending.ts';
import type { StoreContext } from './store-context.ts';
import type { StoreLoop } from './store-loop.ts';
import type { RegionMessage } from './transport.ts';

export interface PeerRegistryDependencies extends StoreContext, Pick<PeerHost<Peer>, 'changes' | 'registry'> {
  readonly loop: StoreLoop;
  readonly clock: ReplicaClock;
  readonly destruction: PeerDestruction;
  readonly diverged: DivergedReplicas;
  readonly sender: SnapshotSender;
  readonly receiver: SnapshotReceiver;
}

export class PeerRegistry {
  readonly #dependencies: PeerRegistryDependencies;

  constructor(parts: PeerRegistryDependencies) {
    this.#dependencies = parts;
  }

  /** Restores a replica or a tombstone from the checkpoint. */
  restore({ state, region, peerId, index, term, merge, mergedInto, installedVersion = 0 }: RegionCheckpoint): void {
    const { regionId } = region;
    const applied = { index, term };
    if (state === 'tombstone') {
      this.#dependencies.destruction.tombstones.set(regionId, {
        region,
        peerId,
        applied,
        mergedInto,
        installedVersion,
      });
      return;
    }
    const own = region.peers.find((peer) => peer.peerId === peerId);
    assert(own !== undefined, `replica ${peerId} is a member of region ${regionId}`);
    const log = this.#dependencies.log.region(regionId);
    this.#create({ own, region, log, applied, merge, installedVersion, isNewborn: false });
  }

  /** Creates an uninitialized replica, to which its leader will send a snapshot. */
  createUninitialized({ regionId, to }: Pick<RegionMessage, 'regionId' | 'to'>): Peer {
    const log = this.#dependencies.log.region(regionId);
    const region: Region = { regionId, range: { start: MIN_KEY }, epoch: { confVer: 0, version: 0 }, peers: [] };
    const applied = { index: 0, term: 0 };
    return this.#create({ own: to, region, log, applied, isNewborn: log.hardState.term === 0 });
  }

  /**
   * Creates the replica of a region that a split produced, unless it was already removed. Its log begins at the same
   * fixed point as on every store. A vote cast by an earlier uninitialized replica is preserved.
   */
  createChild(region: Region): Peer | undefined {
    const { regionId } = region;
    const own = defined(
      region.peers.find(({ storeId }) => storeId === this.#dependencies.storeId),
      'a part has a replica where its parent has one',
    );
    const tombstone = this.#dependencies.destruction.tombstones.entries.get(regionId);
    if (tombstone !== undefined && tombstone.peerId >= own.peerId) return undefined;
    const blank = this.#dependencies.peers.get(regionId);
    if (blank !== undefined) {
      assert(!blank.isInitialised, `region ${regionId} is split off twice`);
      this.forget(blank);
      blank.remove();
    }
    const log = this.#dependencies.log.region(regionId);
    const isNewborn = log.lastIndex === 0;
    if (isNewborn) {
      const { term, vote } = log.hardState;
      log.truncate(INITIAL_INDEX, INITIAL_TERM);
      log.hardState = {
        term: Math.max(term, INITIAL_TERM),
        vote: term > INITIAL_TERM ? vote : 0,
        commit: INITIAL_INDEX,
      };
      const { hardState } = log;
      this.#dependencies.loop.queuePriorityLogItems([
        { kind: 'truncated', regionId, index: INITIAL_INDEX, term: INITIAL_TERM },
        { kind: 'hard-state', regionId, hardState },
      ]);
    }
    const applied = { index: INITIAL_INDEX, term: INITIAL_TERM };
    return this.#create({ own, region, log, applied, isNewborn: isNewborn && blank === undefined });
  }

  #create(state: PeerInitialState): Peer {
    const peer = new Peer(this.#dependencies, state);
    this.#dependencies.diverged.restore(peer);
    this.#dependencies.peers.add(peer);
    this.#dependencies.loop.add(peer);
    this.#dependencies.clock.note(peer);
    return peer;
  }

  remove(peer: Peer, region: Region, committed?: EntryId): void {
    if (peer.isRemoved) return;
    const { regionId, isInitialised } = peer;
    this.#dependencies.destruction.destroyPeer(peer, { region, committed, clearsData: isInitialised });
    if (isInitialised) for (const observer of this.#dependencies.observers) observer.removed?.(regionId);
  }

  removeMerged(peer: Peer, mergedInto: Region): void {
    this.#dependencies.destruction.destroyPeer(peer, { region: peer.region, mergedInto, clearsData: true });
    for (const observer of this.#dependencies.observers) observer.removed?.(peer.regionId);
  }

  forget(peer: Peer): void {
    this.#dependencies.peers.remove(peer);
    this.#dependencies.loop.forget(peer);
    this.#dependencies.clock.forget(peer);
    this.#dependencies.sender.forget(peer);
    this.#dependencies.receiver.forget(peer);
  }
}
