/**
 * Computes replica isolation from the stores' location labels, which are ordered from the largest failure domain to the
 * smallest (zone, rack, host). Stores in the same failure domain can fail together.
 */

import { memoized, type StoreId } from '../../../base/index.ts';
import { isVoterInNewConfig } from '../../cluster/region-info.ts';
import type { PeerDescriptor } from '../../protocol/meta.ts';
import type { ClusterView, StoreView } from '../cluster-view.ts';
import { type Labels, labelOf, type PlacementRule } from './placement-rule.ts';

type Stores = ClusterView['stores'];

/** The weight of one label level. It is large enough that no number of replicas outweighs it at a lower level. */
const LABEL_WEIGHT = 100;

/** The local nodes of one server have the same value of this label. They hold at most one replica of a region. */
export const MACHINE_LABEL = 'shoal-machine';

const labelsOfStores = new WeakMap<Stores, readonly string[]>();

/** Returns the cluster's `location-labels` or, if there are none, all store labels in their order. */
function clusterLabels({ config, stores }: ClusterView): readonly string[] {
  if (config.locationLabels.length > 0) return config.locationLabels;
  return memoized(labelsOfStores, stores, () =>
    [...new Set([...stores.values()].flatMap(({ store }) => store.labels.map(({ key }) => key)))].filter(
      (key) => key !== MACHINE_LABEL,
    ),
  );
}

export function locationLabelsOf(view: ClusterView, { locationLabels }: PlacementRule): readonly string[] {
  return locationLabels ?? clusterLabels(view);
}

/**
 * Returns the distance between two stores, which is 0 if they share all failure domains. A missing label matches every
 * value.
 */
function distance(a: Labels, b: Labels, places: readonly string[]): number {
  const at = places.findIndex((key) => {
    const [one, other] = [labelOf(a, key), labelOf(b, key)];
    return one !== '' && other !== '' && one !== other;
  });
  return at < 0 ? 0 : LABEL_WEIGHT ** (places.length - at - 1);
}

/**
 * Returns the stores from which a replica should be isolated. A voter ignores learners, which do not contribute to
 * availability.
 */
export function storesToIsolateFrom(isVoter: boolean, peers: readonly PeerDescriptor[]): readonly StoreId[] {
  return (isVoter ? peers.filter(isVoterInNewConfig) : peers).map(({ storeId }) => storeId);
}

/** Returns the sum of the distances from a store to the others. */
export function isolationScore(
  stores: Stores,
  places: readonly string[],
  storeId: StoreId,
  others: readonly StoreId[],
): number {
  const labels = stores.get(storeId)?.store.labels;
  if (labels === undefined || places.length === 0) return 0;
  let isolation = 0;
  for (const other of others) {
    const store = other === storeId ? undefined : stores.get(other);
    if (store !== undefined) isolation += distance(labels, store.store.labels, places);
  }
  return isolation;
}

/** Returns whether the store and one of the others are local nodes of the same server. */
export function sharesMachine(stores: Stores, storeId: StoreId, others: readonly StoreId[]): boolean {
  const machineOf = (id: StoreId): string => labelOf(stores.get(id)?.store.labels ?? [], MACHINE_LABEL);
  const machine = machineOf(storeId);
  return machine !== '' && others.some((other) => machineOf(other) === machine);
}

/** Returns whether the machine and the rule's isolation level allow a replica on this store, given the other replicas. */
export function meetsIsolationLevel(
  view: ClusterView,
  rule: PlacementRule,
  { store }: StoreView,
  others: readonly StoreId[],
): boolean {
  if (sharesMachine(view.stores, store.storeId, others)) return false;
  if (rule.isolationLevel === undefined) return true;
  const places = locationLabelsOf(view, rule);
  const level = places.indexOf(rule.isolationLevel);
  const wide = places.slice(0, level + 1);
  return others.every((other) => {
    const neighbour = view.stores.get(other);
    return level < 0 || neighbour === undefined || distance(store.labels, neighbour.store.labels, wide) > 0;
  });
}

/** Returns the store's location as one string. */
export function locationText({ store }: StoreView, places: readonly string[]): string {
  return places.map((key) => labelOf(store.labels, key)).join('\n');
}
