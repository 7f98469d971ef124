/** Explains, for `shoal ctl why`, whether a hot region is moved and how much load a store has. */

import { leaderWork } from '../cluster/hot-regions.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { ClusterView, StoreView } from './cluster-view.ts';
import type { Asked, Reason } from './explain-region.ts';

/** Returns no reasons for a region that is not hot. */
export function explainHeat({ view }: Pick<Asked, 'view'>, { region, leader }: RegionInfo): readonly Reason[] {
  const { hot, config } = view;
  const found = hot?.get(region.regionId);
  if (hot === undefined || found === undefined) return [];
  const { read, write } = found;
  const flow = `is hot: ${read.requests} reads and ${write.requests} writes a second`;
  const not = (verdict: Reason['verdict'], text: string): readonly Reason[] => [
    { about: 'heat', verdict, text: `${flow}; ${text}` },
  ];
  if (config.pausedSchedulers.includes('balance-hot-region')) return not('forbidden', 'balance-hot-region is paused');
  if (config.hotRegionScheduleLimit === 0) return not('forbidden', 'hot-region-schedule-limit is 0');
  const degree = Math.max(read.degree, write.degree);
  if (degree < config.hotRegionCacheHits) {
    const text = `it can move after hot-region-cache-hits-threshold (${config.hotRegionCacheHits}) hot reports and has ${degree} so far`;
    return not('waiting', text);
  }
  const loads = region.peers.map(({ storeId }) => `${hot.loadOf(storeId)} on store ${storeId}`).join(', ');
  return not('fine', `its leader on store ${leader?.storeId} adds a load of ${leaderWork(found)}; loads: ${loads}`);
}

export function heatOfStore({ hot, stores }: ClusterView, { store: { storeId } }: StoreView): readonly Reason[] {
  if (hot === undefined || hot.size === 0) return [];
  const average = [...stores.keys()].reduce((sum, id) => sum + hot.loadOf(id), 0) / Math.max(1, stores.size);
  const text = `its load from hot regions is ${hot.loadOf(storeId)}; the average is ${Math.round(average)}`;
  return [{ about: 'heat', verdict: 'fine', text }];
}
