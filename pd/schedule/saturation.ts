/**
 * Judges from CPU time whether a store gains from losing load, and whether another has room for it. A store that reports
 * no CPU time is judged by its load alone, and so are all stores if `hot-region-store-cpu` is 0.
 */

import type { StoreId } from '../../base/index.ts';
import type { StoreCpu } from '../protocol/activity.ts';
import { type ClusterView, mayLead } from './cluster-view.ts';

/** A store has room below this fraction of the saturation threshold. The gap keeps load from moving back. */
const HEADROOM_RATIO = 0.8;
/** On a machine with fewer idle cores, a store could only take CPU time from the other processes. */
const MIN_IDLE_CORES = 0.5;
/** Other nodes read their own replicas, so the few requests that they send stand for much of a leader's work. */
const OWN_REQUESTS_PER_SERVED = 4;

export function cpuOf({ config, stores, activities }: ClusterView, storeId: StoreId): StoreCpu | undefined {
  if (config.hotRegionStoreCpu === 0) return undefined;
  return (activities.recentActivityByStore.get(storeId)?.last ?? stores.get(storeId)?.heartbeat?.activity)?.cpu;
}

/** Returns the fraction of a core up to which a store has room. */
export function headroomCpuLimit({ config }: ClusterView): number {
  return (HEADROOM_RATIO * config.hotRegionStoreCpu) / 100;
}

export function hasCpuHeadroom(view: ClusterView, storeId: StoreId): boolean {
  const cpu = cpuOf(view, storeId);
  return cpu === undefined || (cpu.busy <= headroomCpuLimit(view) && cpu.idleCores >= MIN_IDLE_CORES);
}

/** Returns whether the store was at the threshold in its last two reports. */
export function isSaturated(view: ClusterView, storeId: StoreId): boolean {
  const cpu = cpuOf(view, storeId);
  const before = view.activities.recentActivityByStore.get(storeId)?.previous?.cpu?.busy ?? 0;
  return cpu !== undefined && Math.min(cpu.busy, before) >= view.config.hotRegionStoreCpu / 100;
}

/** Returns whether a node works mostly for its own clients. A remote request would cost it more than a local one. */
export function servesLocalClients({ activities }: ClusterView, storeId: StoreId, ratio = 1): boolean {
  const last = activities.recentActivityByStore.get(storeId)?.last;
  return last !== undefined && last.gatewayRequests > ratio * last.servedRequests;
}

/** The reason why no load is moved off a store. */
export type NoOffloadReason = 'not-saturated' | 'own-clients' | 'no-room';

export function whyNotOffloadStore(view: ClusterView, storeId: StoreId): NoOffloadReason | undefined {
  if (cpuOf(view, storeId) !== undefined && !isSaturated(view, storeId)) return 'not-saturated';
  if (servesLocalClients(view, storeId, OWN_REQUESTS_PER_SERVED)) return 'own-clients';
  for (const [id, store] of view.stores)
    if (id !== storeId && mayLead(view, store) && hasCpuHeadroom(view, id)) return undefined;
  return 'no-room';
}
