/**
 * The rules for adding stores to a cluster and removing them, as in TiKV's PD. The functions are pure: they return the
 * new set of stores or throw PdError.
 */

import type { StoreId } from '../../base/index.ts';
import { PdError, rejectPdRequest } from '../protocol/messages.ts';
import type { Region, StoreDescriptor } from '../protocol/meta.ts';
import { compareVersions, isCompatible, parseVersion, type StoreVersion } from './version.ts';

export type Stores = ReadonlyMap<StoreId, StoreDescriptor>;

/** Returns the lowest version among the stores that are not tombstones, or undefined if there are none. */
export function clusterVersion(stores: Stores): StoreVersion | undefined {
  const current = [...stores.values()].filter(({ state }) => state !== 'tombstone');
  return current.flatMap(({ version }) => parseVersion(version) ?? []).sort(compareVersions)[0];
}

/**
 * Registers a starting store. A known store keeps its state, such as 'offline'.
 *
 * If another store has the address, `checkDisplaced` throws unless it may be taken. A new store then replaces the other
 * one, which becomes a tombstone. A known store that moved to the address with its data replaces nothing, because
 * addresses may be reassigned while stores are stopped. The other store keeps its stale address until it registers again.
 */
export function withRegisteredStore(
  stores: Stores,
  store: StoreDescriptor,
  checkDisplaced: (former: StoreDescriptor) => void,
): Stores {
  const { storeId, address } = store;
  if (storeId === 0) rejectPdRequest('store id 0 is not valid');
  const known = stores.get(storeId);
  if (known?.state === 'tombstone') throw new PdError('store-tombstone', `store ${storeId} was permanently removed`);
  const version = parseVersion(store.version);
  if (version === undefined) rejectPdRequest(`${store.version} is not a semantic version`);
  const oldest = clusterVersion(stores);
  if (oldest !== undefined && !isCompatible(oldest, version)) {
    throw new PdError(
      'incompatible-version',
      `store ${storeId} of version ${store.version} is too old for a cluster of version ` +
        `${oldest.major}.${oldest.minor}.${oldest.patch}`,
    );
  }
  const next = new Map(stores);
  const holder = storeAtAddress(stores, address);
  if (holder !== undefined && holder.storeId !== storeId) {
    checkDisplaced(holder);
    if (known === undefined) next.set(holder.storeId, { ...holder, state: 'tombstone' });
  }
  return next.set(storeId, { ...store, state: known?.state ?? 'up' });
}

/** Returns the store that started last at an address. */
function storeAtAddress(stores: Stores, address: string): StoreDescriptor | undefined {
  const there = [...stores.values()].filter((store) => store.state !== 'tombstone' && store.address === address);
  return there.sort((a, b) => b.startedAtMs - a.startedAtMs)[0];
}

/**
 * Returns whether the store is registered with this address and these labels. PD relies on no other field of the
 * descriptor.
 */
export function isRegisteredAtAddress(stores: Stores, { storeId, address, labels }: StoreDescriptor): boolean {
  const known = stores.get(storeId);
  return known?.address === address && JSON.stringify(known.labels) === JSON.stringify(labels);
}

/** Throws PdError 'store-not-found'. */
export function requireStore(stores: Stores, storeId: number): StoreDescriptor {
  const found = stores.get(storeId as StoreId);
  if (found === undefined) throw new PdError('store-not-found', `store ${storeId} is not known`);
  return found;
}

/** Changes the state of a store. Throws PdError if the store is unknown or a tombstone. */
export function withStoreState(stores: Stores, storeId: StoreId, state: StoreDescriptor['state']): Stores {
  const store = requireStore(stores, storeId);
  if (store.state === state) return stores;
  if (store.state === 'tombstone') throw new PdError('store-tombstone', `store ${storeId} was permanently removed`);
  return new Map(stores).set(storeId, { ...store, state });
}

/** Checks that the first region covers all keys and has one peer, on the bootstrapping store. */
export function checkBootstrap(store: StoreDescriptor, region: Region): void {
  const [peer, ...others] = region.peers;
  const isWhole = region.range.start === '' && region.range.end === undefined;
  const isSound =
    store.storeId !== 0 &&
    region.regionId !== 0 &&
    peer !== undefined &&
    peer.peerId !== 0 &&
    peer.storeId === store.storeId &&
    others.length === 0;
  if (!isWhole || !isSound) {
    rejectPdRequest('the first region must cover all keys with one peer on the bootstrapping store');
  }
}

/** Throws PdError 'invalid-value' if too few stores would remain to take over the store's replicas. */
export function checkRemoval(stores: Stores, storeId: StoreId, maxReplicas: number): void {
  if (stores.get(storeId)?.state !== 'up') return;
  const others = [...stores.values()].filter((store) => store.state === 'up' && store.storeId !== storeId).length;
  if (others >= maxReplicas) return;
  rejectPdRequest(
    `store ${storeId} cannot be removed: ${others} others are up, and max-replicas is ${maxReplicas}. Add a store first`,
  );
}
