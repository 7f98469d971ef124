/**
 * Decides whether a store may register at the address of another. A known store may once the other is unreachable or
 * is moving itself. A new, empty store replaces the other one, which is allowed only if that is unreachable and every
 * region has a quorum without it. The old store then becomes a tombstone, and its replicas are rebuilt.
 */

import { LruCache, type StoreId } from '../../base/index.ts';
import { isVoterInNewConfig } from '../cluster/region-info.ts';
import { PdError, rejectPdRequest } from '../protocol/messages.ts';
import type { StoreDescriptor } from '../protocol/meta.ts';
import { type ClusterView, isServing } from './cluster-view.ts';
import { durationText } from './settings.ts';
import { isHeartbeatOverdue } from './store-condition.ts';

/** Allows for a heartbeat of the former store that was in flight when the new store first registered. */
const IN_FLIGHT_HEARTBEAT_MS = 1000;
const MAX_LISTED_REGIONS = 3;
/** The maximum number of waiting stores. Beyond it, the wait of the least recently seen store restarts. */
const MAX_ADDRESS_CLAIMS = 1000;

interface StoreAddressClaim {
  readonly address: string;
  /** When the store first tried to register at the address. */
  readonly sinceMs: number;
}

/** Tracks the stores that wait to register at the address of another store. */
export class AddressClaims {
  readonly #claims = new LruCache<StoreId, StoreAddressClaim>(MAX_ADDRESS_CLAIMS);

  /**
   * Throws PdError 'unavailable' while it is too early to know whether the former store has left the address, and
   * 'invalid-value' if it is running there, or if a new store would replace it although it is needed for a quorum.
   */
  check(view: ClusterView, former: StoreDescriptor, { storeId, address }: StoreDescriptor): void {
    const earlier = this.#claims.get(storeId);
    const claim = earlier?.address === address ? earlier : { address, sinceMs: view.nowMs };
    this.#claims.set(storeId, claim);
    const isKnown = view.stores.has(storeId);
    if (isKnown && this.#isChangingAddress(view, former)) return;
    requireNoRecentHeartbeat(view, former, view.nowMs - claim.sinceMs);
    if (!isKnown) requireNoDependentRegions(view, former);
  }

  /** Forgets the claim of a store that has registered. */
  removeClaim(storeId: StoreId): void {
    this.#claims.delete(storeId);
  }

  /** Returns whether a store has claimed another address since its last heartbeat, as when two stores swap theirs. */
  #isChangingAddress({ stores, nowMs }: ClusterView, { storeId, address }: StoreDescriptor): boolean {
    const claim = this.#claims.get(storeId);
    if (claim === undefined || claim.address === address) return false;
    return nowMs - claim.sinceMs <= (stores.get(storeId)?.silentMs ?? 0);
  }
}

/** `askedMs` is how long the other store has been trying to register. */
function requireNoRecentHeartbeat(view: ClusterView, { storeId, address }: StoreDescriptor, askedMs: number): void {
  const known = view.stores.get(storeId);
  if (known === undefined || isHeartbeatOverdue(known, view.config)) return;
  if (known.silentMs + IN_FLIGHT_HEARTBEAT_MS < askedMs) {
    rejectPdRequest(`store ${storeId} is running at ${address}; give the new store a different address`);
  }
  const waitText = durationText(view.config.storeDisconnectedMs);
  throw new PdError(
    'unavailable',
    `store ${storeId} was recently running at ${address}; another store can take the address after ${waitText} without a heartbeat`,
  );
}

function requireNoDependentRegions(view: ClusterView, { storeId, address }: StoreDescriptor): void {
  const needed = regionsDependingOnStore(view, storeId);
  if (needed.length === 0) return;
  const shown = needed.slice(0, MAX_LISTED_REGIONS).join(', ');
  rejectPdRequest(
    `store ${storeId}, which had the address ${address}, cannot be replaced: it is needed for the quorum of ` +
      `${needed.length === 1 ? 'region' : `${needed.length} regions, such as`} ${shown}. Start it with its former data directory`,
  );
}

/** Returns the regions that would have no quorum without the store. */
function regionsDependingOnStore(view: ClusterView, storeId: StoreId): readonly number[] {
  const needed: number[] = [];
  for (const { region } of view.regions.peersOn(storeId)) {
    const voters = region.peers.filter(isVoterInNewConfig);
    const there = voters.filter((peer) => {
      const store = peer.storeId === storeId ? undefined : view.stores.get(peer.storeId);
      return store !== undefined && (isServing(view, store) || store.store.state === 'offline');
    });
    if (voters.some((peer) => peer.storeId === storeId) && 2 * there.length <= voters.length)
      needed.push(region.regionId);
  }
  return needed;
}
