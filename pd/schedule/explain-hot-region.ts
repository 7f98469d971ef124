/** Explains, for `shoal ctl why`, whether a hot region is moved and how much load a store has. */

import type { StoreId } from '../../base/index.ts';
import { leaderOnlyLoad } from '../cluster/hot-regions.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { ClusterView, StoreView } from './cluster-view.ts';
import type { SchedulingReason } from './explain-region.ts';
import { cpuOf, whyNotOffloadStore } from './saturation.ts';
import { durationText } from './settings.ts';
import { isSplitWorthwhile } from './split-trials.ts';

/** Returns no reasons for a region that is not hot. */
export function explainHotRegion(view: ClusterView, { region, leader }: RegionInfo): readonly SchedulingReason[] {
  const { hot, config } = view;
  const found = hot.get(region.regionId);
  if (found === undefined) return [];
  const { read, write } = found;
  const flow = `is hot: ${read.requests} reads and ${write.requests} writes a second`;
  const not = (verdict: SchedulingReason['verdict'], text: string): readonly SchedulingReason[] => [
    { about: 'heat', verdict, text: `${flow}; ${text}` },
  ];
  if (config.pausedSchedulers.includes('balance-hot-region')) return not('forbidden', 'balance-hot-region is paused');
  if (config.hotRegionScheduleLimit === 0) return not('forbidden', 'hot-region-schedule-limit is 0');
  const trial = view.trials.find(region.range);
  if (trial !== undefined) {
    const left = durationText(Math.max(0, trial.untilMs - view.nowMs));
    if (trial.state === 'running')
      return not('waiting', `it was split for load, and PD checks in ${left} whether that helped`);
    return not('waiting', `a split for load did not help, so it is undone and not repeated for ${left}`);
  }
  const degree = Math.max(read.degree, write.degree);
  if (degree < config.hotRegionCacheHits) {
    const text = `it can move after hot-region-cache-hits-threshold (${config.hotRegionCacheHits}) hot reports and has ${degree} so far`;
    return not('waiting', text);
  }
  const loads = region.peers.map(({ storeId }) => `${hot.loadOf(storeId)} on store ${storeId}`).join(', ');
  const notes = [`its leader on store ${leader?.storeId} adds a load of ${leaderOnlyLoad(found)}`, `loads: ${loads}`];
  if (leader !== undefined) notes.push(...explainCpuSaturation(view, leader.storeId));
  if (!isSplitWorthwhile(found)) notes.push('the two-phase commits after a split would cost more than it gains');
  return not('fine', notes.join('; '));
}

function explainCpuSaturation(view: ClusterView, storeId: StoreId): readonly string[] {
  const cpu = cpuOf(view, storeId);
  if (cpu === undefined) return [];
  const usage = `store ${storeId} uses ${Math.round(100 * cpu.busy)} % of a core`;
  const refusal = whyNotOffloadStore(view, storeId);
  if (refusal === undefined) return [`${usage} and is saturated`];
  const causes = {
    'not-saturated': `it is not steadily at hot-region-store-cpu (${view.config.hotRegionStoreCpu} %)`,
    'own-clients': 'it works mostly for the clients of its own node',
    'no-room': 'no other store has both spare time and an idle core',
  };
  return [`${usage} and keeps its load, because ${causes[refusal]}`];
}

export function explainStoreLoad(view: ClusterView, { store: { storeId } }: StoreView): readonly SchedulingReason[] {
  const { hot, stores } = view;
  if (hot.size === 0) return [];
  const average = [...stores.keys()].reduce((sum, id) => sum + hot.loadOf(id), 0) / Math.max(1, stores.size);
  const text = `its load from hot regions is ${hot.loadOf(storeId)}; the average is ${Math.round(average)}`;
  return [{ about: 'heat', verdict: 'fine', text: [text, ...explainCpuSaturation(view, storeId)].join('; ') }];
}
