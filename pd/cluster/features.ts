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

interface FeatureVersionState {
  readonly stores: ReadonlyMap<StoreId, StoreDescriptor>;
  /** Undefined, or below the baseline, until the first store of a release from 0.19.0 on has registered. */
  readonly featureVersion?: number | undefined;
}

/** Returns the version string that a store reports. */
export function withFeatureVersion(tikvVersion: string, featureVersion: number): string {
  return `${tikvVersion}+shoal.${featureVersion}`;
}

function storeFeatureVersion({ version }: StoreDescriptor): number {
  return Number(/\+shoal\.(\d+)$/.exec(version)?.[1] ?? 0);
}

function storeName({ storeId, address }: StoreDescriptor): string {
  return `store ${storeId} at ${address}`;
}

/** TiKV announces no version, and neither do the descriptors of a rebuilt PD, which have no start time. */
function isRetiredStore(store: StoreDescriptor): boolean {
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
  return Math.max(featureVersion ?? 0, BASELINE_FEATURE_VERSION);
}

/** Activates `version` if it is newer than the active one, and all stores and PD `members` support it. */
export function withActiveVersion<State extends FeatureVersionState>(
  state: State,
  version: number,
  members: readonly ProcessVersion[],
): State {
  const isSupported = version <= commonVersion([...members, ...storeVersions(state.stores.values())]);
  const isNewer = version >= BASELINE_FEATURE_VERSION && version > (state.featureVersion ?? 0);
  return isSupported && isNewer ? { ...state, featureVersion: version } : state;
}

/**
 * Returns the state in which the store may register. Older data is raised to the baseline, whatever the records of its
 * stopped stores say. Throws PdError 'incompatible-version' if the store does not support the active version.
 */
export function admitStore<State extends FeatureVersionState>(state: State, store: StoreDescriptor): State {
  const { featureVersion = 0 } = state;
  if (isRetiredStore(store)) throw new PdError('incompatible-version', whyRetired([storeName(store)]));
  const version = storeFeatureVersion(store);
  if (version >= activeVersionOf(state)) return { ...state, featureVersion: activeVersionOf(state) };
  if (version >= featureVersion) return state;
  throw new PdError(
    'incompatible-version',
    `store ${store.storeId} supports feature version ${version}, but the cluster has version ${featureVersion}; start a newer release of Shoal`,
  );
}
