/** Which stores may be part of a cluster, as PD judges them. Pure: each rule answers the new stores or throws PdError. */

import type { StoreId } from '../../base/index.ts';
import { PdError } from '../client/pd-client.ts';
import type { Region, StoreDescriptor } from '../meta.ts';
import { compareVersions, isCompatible, parseVersion, type StoreVersion } from './version.ts';

export type Stores = ReadonlyMap<StoreId, StoreDescriptor>;

/** The version every store that is still there understands; undefined without stores. */
export function clusterVersion(stores: Stores): StoreVersion | undefined {
  let oldest: StoreVersion | undefined;
  for (const { state, version } of stores.values()) {
    const parsed = state === 'tombstone' ? undefined : parseVersion(version);
    if (parsed !== undefined && (oldest === undefined || compareVersions(parsed, oldest) < 0)) oldest = parsed;
  }
  return oldest;
}

/**
 * A store tells who it is when it starts. Whether it is being emptied stays as it was decided. A new one takes the place of
 * another at its address, which is gone for good then; `checkReplaced` throws when it must not be. One that has moved there with
 * its data does not: addresses may be handed out anew while all are switched off.
 */
export function withStore(
  stores: Stores,
  store: StoreDescriptor,
  checkReplaced: (former: StoreDescriptor) => void,
): Stores {
  const { storeId, address } = store;
  if (storeId === 0) throw new PdError('invalid-value', 'store id 0 is not valid');
  const known = stores.get(storeId);
  if (known?.state === 'tombstone') throw new PdError('store-tombstone', `store ${storeId} was removed for good`);
  const version = parseVersion(store.version);
  if (version === undefined) throw new PdError('invalid-value', `${store.version} is no semantic version`);
  const oldest = clusterVersion(stores);
  if (oldest !== undefined && !isCompatible(oldest, version)) {
    throw new PdError(
      'incompatible-version',
      `store ${storeId} of version ${store.version} is too old for a cluster of version ` +
        `${oldest.major}.${oldest.minor}.${oldest.patch}`,
    );
  }
  const next = new Map(stores);
  for (const other of stores.values()) {
    if (other.storeId === storeId || other.state === 'tombstone' || other.address !== address) continue;
    if (known !== undefined) {
      throw new PdError('invalid-value', `store ${other.storeId} has the address ${address} already`);
    }
    checkReplaced(other);
    next.set(other.storeId, { ...other, state: 'tombstone' });
  }
  return next.set(storeId, { ...store, state: known?.state ?? 'up' });
}

/** Whether the store is known at its address and with its labels: nothing else that it says of itself is relied on. */
export function isKnownThere(stores: Stores, { storeId, address, labels }: StoreDescriptor): boolean {
  const known = stores.get(storeId);
  return known?.address === address && JSON.stringify(known.labels) === JSON.stringify(labels);
}

/** `state` of a store that is not gone for good. */
export function withStoreState(stores: Stores, storeId: StoreId, state: StoreDescriptor['state']): Stores {
  const store = stores.get(storeId);
  if (store === undefined) throw new PdError('store-not-found', `store ${storeId} is not known`);
  if (store.state === state) return stores;
  if (store.state === 'tombstone') throw new PdError('store-tombstone', `store ${storeId} was removed for good`);
  return new Map(stores).set(storeId, { ...store, state });
}

/** The first region covers every key and lies on the store that makes the cluster. */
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
    throw new PdError('invalid-value', 'the first region must cover all keys with one peer on the store that makes it');
  }
}

/** Throws PdError 'invalid-value' when what a store holds could go nowhere. */
export function checkRemoval(stores: Stores, storeId: StoreId, maxReplicas: number): void {
  if (stores.get(storeId)?.state !== 'up') return;
  const others = [...stores.values()].filter((store) => store.state === 'up' && store.storeId !== storeId).length;
  if (others >= maxReplicas) return;
  throw new PdError(
    'invalid-value',
    `store ${storeId} cannot be removed: ${others} others are up, and max-replicas is ${maxReplicas}. Add a store first`,
  );
}
