/**
 * Explains, for `shoal ctl why`, whether a store receives replicas and leaders, and what blocks moving the replicas off
 * a down or offline store.
 */

import { explainClientDemand } from './affinity/explain-affinity.ts';
import { type ClusterView, type LeaderIneligibility, type StoreView, whyStoreCannotLead } from './cluster-view.ts';
import { explainStoreLoad } from './explain-hot-region.ts';
import { explainReplicas, refusalText, type SchedulingReason } from './explain-region.ts';
import { whyCannotTakePeer } from './scores.ts';
import { durationText } from './settings.ts';
import { conditionOf, storeFailureReason } from './store-condition.ts';
import { storeFaultsOf } from './store-troubles.ts';

/** The number of reasons listed for the blocked regions of a down or offline store. */
const MAX_LISTED_REGIONS = 3;

export function explainStore(view: ClusterView, store: StoreView): readonly SchedulingReason[] {
  return [
    explainStoreCondition(view, store),
    ...explainStoreFaults(view, store),
    ...explainBlockedRegions(view, store),
    explainReplicaEligibility(view, store),
    explainLeaderEligibility(view, store),
    ...explainClientDemand(view, store.store.storeId),
    ...explainStoreLoad(view, store),
  ];
}

function explainStoreCondition(view: ClusterView, store: StoreView): SchedulingReason {
  const about = 'store';
  const { config, regions } = view;
  const silent = durationText(store.silentMs);
  const left = regions.loadOf(store.store.storeId).peerCount;
  const replicas = `${left} ${left === 1 ? 'replica' : 'replicas'}`;
  const condition = conditionOf(store, config);
  switch (condition) {
    case 'up':
      return { about, verdict: 'fine', text: `is up and has ${replicas}; last heard ${silent} ago` };
    case 'disconnected': {
      const rest = durationText(Math.max(0, config.maxStoreDownMs - store.silentMs));
      const limit = durationText(config.maxStoreDownMs);
      const text = `has been silent for ${silent}; its ${replicas} are rebuilt elsewhere after max-store-down-time (${limit}), in ${rest}`;
      return { about, verdict: 'waiting', text };
    }
    case 'down': {
      const why = storeFailureReason(store) === undefined ? `silent for ${silent}` : 'it has failed';
      return { about, verdict: 'under-way', text: `is down: ${why}; ${replicas} to rebuild elsewhere` };
    }
    case 'offline':
      return { about, verdict: 'under-way', text: `is being emptied: ${replicas} to go` };
    case 'tombstone':
      return { about, verdict: 'fine', text: 'is permanently removed' };
  }
}

function explainStoreFaults(view: ClusterView, store: StoreView): readonly SchedulingReason[] {
  return storeFaultsOf(view, store)
    .filter(({ kind }) => kind !== 'unreachable')
    .map(({ kind, reason }) => ({ about: 'store', verdict: 'forbidden', text: `${kind}: ${reason}` }));
}

function explainBlockedRegions(view: ClusterView, store: StoreView): readonly SchedulingReason[] {
  const condition = conditionOf(store, view.config);
  if (condition !== 'down' && condition !== 'offline') return [];
  const { storeId } = store.store;
  const found: SchedulingReason[] = [];
  for (const info of view.regions.peersOn(storeId)) {
    if (found.length >= MAX_LISTED_REGIONS) break;
    if (view.operators.has(info.region.regionId)) continue;
    for (const { verdict, text } of explainReplicas(view, info)) {
      found.push({ about: 'replicas', verdict, text: `region ${info.region.regionId}: ${text}` });
    }
  }
  return found;
}

function explainReplicaEligibility(view: ClusterView, store: StoreView): SchedulingReason {
  const refusal = whyCannotTakePeer(view, store);
  if (refusal === undefined) return { about: 'replicas', verdict: 'fine', text: 'it can accept new replicas' };
  const verdict = refusal === 'not-serving' || refusal === 'low-space' ? 'forbidden' : 'waiting';
  return {
    about: 'replicas',
    verdict,
    text: `it gets no new replicas because it ${refusalText(view, store, refusal)}`,
  };
}

const LEADER_REFUSALS: Readonly<Record<LeaderIneligibility, string>> = {
  'not-serving': 'it is not up',
  troubled: 'it is in trouble',
  slow: 'its disk is slow (slow-store-score)',
  evicted: 'an administrator evicted its leaders (evict-leader-stores)',
  busy: 'it is overloaded',
};

function explainLeaderEligibility(view: ClusterView, store: StoreView): SchedulingReason {
  const { storeId } = store.store;
  const refusal = whyStoreCannotLead(view, store);
  const leads = `it leads ${view.regions.loadOf(storeId).leaderCount} regions`;
  if (refusal === undefined) return { about: 'leader', verdict: 'fine', text: leads };
  return { about: 'leader', verdict: 'forbidden', text: `${leads} and gets no more: ${LEADER_REFUSALS[refusal]}` };
}
