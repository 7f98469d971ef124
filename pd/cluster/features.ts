/**
 * The active feature version of PD and the stores (`base/feature-versions.ts`). A store announces its version in the build
 * metadata of the TiKV version that it reports, as in `8.5.0+shoal.19`. Every release of PD passes that on, and
 * comparisons of TiKV versions ignore it.
 */

import {
  BASELINE_FEATURE_VERSION,
  commonVersion,
  type ProcessVersion,
  type StoreId,
  whyRetired,
} from '../../base/index.ts';
import { PdError } from '../protocol/messages.ts';
import type { StoreDescriptor } from '../protocol/meta.ts';

/** The feature versions of stores up to Shoal 0.8.0, which announced a number from 1 to 4, or none. */
const EARLIER_STORE_VERSIONS: readonly number[] = [10, 12, 13, 14, BASELINE_FEATURE_VERSION];

interface FeatureVersionState {
  readonly stores: ReadonlyMap<StoreId, StoreDescriptor>;
  /** Undefined until a version above the baseline is activated. */
  readonly featureVersion?: number | undefined;
}

/** Returns the version string that a store reports. */
export function withFeatureVersion(tikvVersion: string, featureVersion: number): string {
  return `${tikvVersion}+shoal.${featureVersion}`;
}

function storeFeatureVersion({ version }: StoreDescriptor): number {
  const announced = Number(/\+shoal\.(\d+)$/.exec(version)?.[1] ?? 0);
  return EARLIER_STORE_VERSIONS[announced] ?? announced;
}

export function storeName({ storeId, address }: StoreDescriptor): string {
  return `store ${storeId} at ${address}`;
}

/**
 * Returns whether a store from before 0.8.0 has registered the descriptor. TiKV announces no version either, and neither
 * do the descriptors of a rebuilt PD, which have no start time.
 */
export function isRetiredStore(store: StoreDescriptor): boolean {
  return (
    store.tikvBuild === undefined && store.startedAtMs > 0 && storeFeatureVersion(store) < BASELINE_FEATURE_VERSION
  );
}

/** Returns the versions of the stores that have not been removed. */
export function storeVersions(stores: Iterable<StoreDescriptor>): readonly ProcessVersion[] {
  return [...stores]
    .filter(({ state }) => state !== 'tombstone')
    .map((store) => ({ process: storeName(store), version: storeFeatureVersion(store) }));
}

export function activeVersionOf({ featureVersion }: FeatureVersionState): number {
  return featureVersion ?? BASELINE_FEATURE_VERSION;
}

/** Activates `version` if it is newer than the active one, and all stores and PD `members` support it. */
export function withActiveVersion<State extends FeatureVersionState>(
  state: State,
  version: number,
  members: readonly ProcessVersion[],
): State {
  const isSupported = version <= commonVersion([...members, ...storeVersions(state.stores.values())]);
  const isNewer = version > (state.featureVersion ?? BASELINE_FEATURE_VERSION);
  return isSupported && isNewer ? { ...state, featureVersion: version } : state;
}

/** Throws PdError 'incompatible-version' if the store does not support the active version. */
export function checkStoreVersion({ featureVersion = 0 }: FeatureVersionState, store: StoreDescriptor): void {
  if (isRetiredStore(store)) throw new PdError('incompatible-version', whyRetired([storeName(store)]));
  const version = storeFeatureVersion(store);
  if (version >= featureVersion) return;
  throw new PdError(
    'incompatible-version',
    `store ${store.storeId} supports feature version ${version}, but the cluster has version ${featureVersion}; start a newer release of Shoal`,
  );
}
