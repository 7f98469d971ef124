/**
 * The store's part of unsafe recovery, which restores regions after other stores are permanently lost. On instructions
 * from PD, the store reports its replicas, forces replicas to become leaders without a quorum, removes superseded
 * replicas, and creates empty regions for ranges that have no replica left.
 *
 * An instruction that times out is abandoned. PD sees that in the store's next report and sends the instruction again.
 */

import type { RegionId, StoreId } from '../../base/index.ts';
import type { PeerDescriptor, RecoveryOrders, Region, ReplicaReport, StoreReplicaInventory } from '../../pd/index.ts';
import { newMessage } from '../../raft/index.ts';
import { confStateOf } from './membership.ts';
import type { Peer } from './peer/peer.ts';
import type { PeerRegistry } from './peer-registry.ts';
import { INITIAL_INDEX, INITIAL_TERM } from './region.ts';
import { BlockWriter, encodeSnapshotMetadata } from './snapshot/format.ts';
import type { StoreContext } from './store-context.ts';
import type { RegionMessage } from './transport.ts';

export interface RecoveringStore extends StoreContext {
  readonly registry: PeerRegistry;
  receiveSnapshot(header: RegionMessage, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/** The timeout for elections and membership changes. PD repeats orders that take longer. */
const TIMEOUT_MS = 10_000;
const POLL_MS = 20;
const RETRY_MS = 200;

export class StoreRecovery {
  readonly #store: RecoveringStore;

  constructor(store: RecoveringStore) {
    this.#store = store;
  }

  async execute(orders: RecoveryOrders): Promise<StoreReplicaInventory> {
    const untilMs = this.#store.monotonicMs() + TIMEOUT_MS;
    const lost = new Set(orders.lost);
    const leading = this.#forEachPeer(orders.lead, (peer) => this.#forceLeader(peer, lost, untilMs));
    const shrinking = this.#forEachPeer(orders.shrink, (peer) => peer.forceLeader.removeLost());
    await Promise.all([...leading, ...shrinking]);
    await Promise.all(this.#forEachPeer(orders.remove, async (peer) => this.#store.registry.remove(peer, peer.region)));
    for (const region of orders.create) await this.#createEmptyRegion(region, untilMs);
    return { round: orders.round, replicas: [...this.#store.peers.all()].map(reportOf) };
  }

  #forEachPeer(regionIds: readonly RegionId[], act: (peer: Peer) => Promise<void>): readonly Promise<void>[] {
    return regionIds.map(async (regionId) => {
      const peer = this.#store.peers.get(regionId);
      try {
        if (peer !== undefined) await act(peer);
      } catch (error) {
        this.#store.logger?.warn(
          { regionId, error: String(error) },
          'unsafe recovery: failed to recover a region; PD will retry',
        );
      }
    });
  }

  async #forceLeader(peer: Peer, lost: ReadonlySet<StoreId>, untilMs: number): Promise<void> {
    this.#store.logger?.warn({ regionId: peer.regionId, lost: [...lost] }, 'unsafe recovery: forcing a leader');
    peer.recordActivity();
    peer.forceLeader.campaignWithoutStores(lost);
    this.#store.wake(peer);
    await this.#pollUntil(() => peer.isServing || peer.isRemoved, untilMs);
  }

  async #pollUntil(isDone: () => boolean, untilMs: number): Promise<boolean> {
    while (!isDone() && !this.#store.isStopped() && this.#store.monotonicMs() < untilMs)
      await this.#store.pause(POLL_MS);
    return isDone();
  }

  /** Creates an empty region by installing an empty snapshot, which is crash-safe. */
  async #createEmptyRegion(region: Region, untilMs: number): Promise<void> {
    const { regionId } = region;
    const own = region.peers.find(({ storeId }) => storeId === this.#store.storeId);
    if (own === undefined || this.#store.peers.get(regionId) !== undefined) return;
    const peer = this.#store.registry.createUninitialized({ regionId, to: own });
    for (;;) {
      try {
        await this.#store.receiveSnapshot(emptySnapshotMessage(region, own), emptySnapshotContents());
        break;
      } catch (error) {
        this.#store.logger?.warn(
          { regionId, error: String(error) },
          'unsafe recovery: failed to create an empty region; retrying',
        );
        if (this.#store.isStopped() || this.#store.monotonicMs() >= untilMs) {
          this.#store.registry.remove(peer, peer.region);
          return;
        }
        await this.#store.pause(RETRY_MS);
      }
    }
    await this.#pollUntil(() => peer.isInitialised && !peer.isInstalling, untilMs);
    peer.raft.node.campaign();
    this.#store.wake(peer);
    await this.#pollUntil(() => peer.isServing, untilMs);
  }
}

function reportOf(peer: Peer): ReplicaReport {
  const { region, peerId, appliedIndex } = peer;
  const { lastEntry } = peer.log;
  return {
    region,
    peerId,
    lastTerm: lastEntry.term,
    lastIndex: lastEntry.index,
    appliedIndex,
    leadsAlone: peer.forceLeader.isActive && peer.isServing,
  };
}

function emptySnapshotMessage(region: Region, peer: PeerDescriptor): RegionMessage {
  const { regionId, epoch, range } = region;
  const snapshot = {
    index: INITIAL_INDEX,
    term: INITIAL_TERM,
    confState: confStateOf(region),
    data: encodeSnapshotMetadata(region),
  };
  const message = newMessage('MsgSnap', peer.peerId, { from: peer.peerId, term: INITIAL_TERM, snapshot });
  return { regionId, epoch, range, from: peer, to: peer, message };
}

async function* emptySnapshotContents(): AsyncGenerator<Uint8Array> {
  yield new BlockWriter().end();
}
