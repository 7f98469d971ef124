/**
 * Explains, for `shoal ctl why`, why a region is or is not being scheduled. It runs the real checkers without side
 * effects and names the rule or limit that blocks an operator. It runs only on request, so it may visit every store.
 */

import type { PeerId, StoreId } from '../../base/index.ts';
import { peerOnStore, type RegionInfo } from '../cluster/region-info.ts';
import { explainAffinity } from './affinity/explain-affinity.ts';
import { checkJointState } from './checkers/joint-state-checker.ts';
import { isSmall, type MergeObstacle, obstacleToMerge } from './checkers/merge-checker.ts';
import { checkReplicas } from './checkers/rule-checker.ts';
import {
  type ClusterView,
  hasEnoughHeartbeats,
  isRecentlySplit,
  isServing,
  mayLead,
  type StoreView,
} from './cluster-view.ts';
import { explainHotRegion } from './explain-hot-region.ts';
import type { OperatorPlan } from './operator.ts';
import { hasMajority, isStoreUnavailable } from './quorum.ts';
import { whyReplaced } from './replaced-peers.ts';
import { fitRegion, isSingleUnconstrainedRule } from './rules/fit.ts';
import { meetsIsolationLevel } from './rules/isolation.ts';
import { admitsStore, DEFAULT_GROUP, DEFAULT_RULE, type PlacementRule, ruleText } from './rules/placement-rule.ts';
import { isMovable } from './schedulers/balance-region.ts';
import { leaderScore, type PeerRejectionReason, whyCannotTakePeer } from './scores.ts';
import { durationText } from './settings.ts';
import { describeStep } from './step.ts';
import { storeFailureReason } from './store-condition.ts';
import { storeFaultsOf } from './store-troubles.ts';

export interface SchedulingReason {
  readonly about: 'operator' | 'replicas' | 'merge' | 'leader' | 'balance' | 'heat' | 'store';
  /**
   * 'under-way' and 'next' mean that an operator is running or about to start. 'waiting' resolves by itself,
   * 'forbidden' needs an administrator, and 'fine' needs nothing.
   */
  readonly verdict: 'under-way' | 'next' | 'waiting' | 'forbidden' | 'fine';
  readonly text: string;
}

/** Returns a function that builds the reasons about one subject. */
function reasonBuilderFor(about: SchedulingReason['about']) {
  return (verdict: SchedulingReason['verdict'], text: string): SchedulingReason => ({ about, verdict, text });
}

export function explainRegion(view: ClusterView, info: RegionInfo): readonly SchedulingReason[] {
  const { regionId } = info.region;
  const operator = view.operators.find(regionId);
  const former: SchedulingReason[] = [];
  if (operator !== undefined) {
    const { description, steps, state, done } = operator;
    const say = reasonBuilderFor('operator');
    if (view.operators.has(regionId)) return [say('under-way', `${description}: ${steps}; ${done} steps are done`)];
    former.push(say('fine', `the last one, ${description}, ended with ${state}: ${steps}`));
  }
  const unheard = whyNotScheduled(view, info);
  if (unheard !== undefined) return [...former, unheard];
  return [
    ...former,
    ...explainReplicas(view, info),
    explainMerge(view, info),
    explainLeader(view, info),
    explainBalance(view, info),
    ...explainAffinity(view, info),
    ...explainHotRegion(view, info),
  ];
}

/** Returns the reason why PD cannot schedule the region at all, if there is one. */
function whyNotScheduled(view: ClusterView, info: RegionInfo): SchedulingReason | undefined {
  const { reportedCount: heardCount, size } = view.regions;
  const missing = info.region.peers.filter(({ storeId }) => isStoreUnavailable(view, storeId));
  if (!hasMajority(info.region, (storeId) => !isStoreUnavailable(view, storeId))) {
    const stores = missing.map(({ storeId }) => storeText(view, storeId)).join(', ');
    const text =
      `it has no quorum: too many of its ${info.region.peers.length} replicas are on ${stores}. Start these stores; ` +
      '`shoal ctl recover` continues without them if they are permanently lost';
    return { about: 'replicas', verdict: 'forbidden', text };
  }
  if (!info.isHeard || info.leader === undefined) {
    const stores = info.region.peers.map(({ storeId }) => storeText(view, storeId)).join(', ');
    const text = `it has sent no heartbeat since PD started; its replicas are on ${stores}`;
    return { about: 'replicas', verdict: 'forbidden', text };
  }
  if (hasEnoughHeartbeats(view)) return undefined;
  const text = `PD has heartbeats from ${heardCount} of ${size} regions since it started; scheduling begins at 80 %`;
  return { about: 'replicas', verdict: 'waiting', text };
}

function storeText(view: ClusterView, storeId: StoreId): string {
  const store = view.stores.get(storeId);
  if (store === undefined) return `store ${storeId} (gone)`;
  if (storeFailureReason(store) !== undefined) return `store ${storeId} (failed)`;
  return isServing(view, store) ? `store ${storeId}` : `store ${storeId} (silent for ${durationText(store.silentMs)})`;
}

/* ------------------------------------------------------------------ replicas */

/** A placeholder id. The plans made here are only displayed and never run. */
const NO_ID = 0 as PeerId;

export function explainReplicas(view: ClusterView, info: RegionInfo): readonly SchedulingReason[] {
  const { config } = view;
  const dry = { ...view, takePeerId: () => NO_ID };
  const plan = checkJointState(info) ?? checkReplicas(dry, info);
  if (plan !== undefined) {
    if (view.operators.count('replica') < config.replicaScheduleLimit) return [explainPlannedOperator(plan)];
    const text = `${plan.description} waits: replica-schedule-limit lets ${config.replicaScheduleLimit} run at a time`;
    return [{ about: 'replicas', verdict: 'waiting', text }];
  }
  const { fits, misfits } = fitRegion(view, info);
  const lacking = fits.flatMap((fit): SchedulingReason[] => {
    const leaving = fit.peers.filter((peer) => whyReplaced(view, info, peer) !== undefined);
    const missing = fit.rule.count - fit.peers.length + leaving.length;
    return missing > 0 ? [explainNoTargetStore(view, info, fit.rule, missing)] : [];
  });
  if (lacking.length > 0) return lacking;
  const silent = info.region.peers.flatMap(({ storeId }): SchedulingReason[] => {
    const store = view.stores.get(storeId);
    if (store === undefined || isServing(view, store)) return [];
    const text = `its replica on store ${storeId} ${describeReplacementDelay(view, store)}`;
    return [{ about: 'replicas', verdict: 'waiting', text }];
  });
  if (silent.length > 0) return silent;
  const rules = fits.map(({ rule }) => rule);
  if (misfits > 0) return [{ about: 'replicas', verdict: 'waiting', text: leaderViolation(view, info, rules) }];
  const count = fits.reduce((sum, { peers }) => sum + peers.length, 0);
  const kept = isSingleUnconstrainedRule(rules) ? '' : `; the rules are ${rules.map(describeRule).join('; ')}`;
  return [{ about: 'replicas', verdict: 'fine', text: `${count} of ${count}, all on stores that are up${kept}` }];
}

/** Describes a region whose replicas are placed correctly but whose leader violates the rules and cannot be moved. */
function leaderViolation(view: ClusterView, { leader, region }: RegionInfo, rules: readonly PlacementRule[]): string {
  const refusals = region.peers.flatMap(({ storeId }) => {
    const store = view.stores.get(storeId);
    if (store === undefined || storeId === leader?.storeId) return [];
    return `store ${storeId} ${mayLead(view, store) ? 'could lead' : 'cannot lead now'}`;
  });
  return `its leader on store ${leader?.storeId} violates ${rules.map(describeRule).join('; ')}; ${refusals.join('; ')}`;
}

/** Formats a rule like `2 voters where region in a, b (TiDB_DDL_77/table_rule_77_0)`. */
function describeRule(rule: PlacementRule): string {
  return `${ruleText(rule)} (${rule.groupId}/${rule.id})`;
}

/** Describes when a replica on an unreachable store will be replaced. */
export function describeReplacementDelay({ config }: ClusterView, { silentMs }: StoreView): string {
  const leftMs = Math.max(0, config.maxStoreDownMs - silentMs);
  const when = leftMs > 0 ? `in ${durationText(leftMs)}` : 'as soon as its leader also reports it down';
  return `is rebuilt elsewhere after max-store-down-time (${durationText(config.maxStoreDownMs)}), ${when}`;
}

function explainPlannedOperator({ description, steps }: OperatorPlan): SchedulingReason {
  return { about: 'replicas', verdict: 'next', text: `${description}: ${steps.map(describeStep).join(', ')}` };
}

function explainNoTargetStore(
  view: ClusterView,
  info: RegionInfo,
  rule: PlacementRule,
  missing: number,
): SchedulingReason {
  const admitted = [...view.stores.values()].filter(({ store }) => admitsStore(rule, store.labels));
  const others = admitted.filter(({ store }) => peerOnStore(info.region, store.storeId) === undefined);
  const isDefault = rule.groupId === DEFAULT_GROUP && rule.id === DEFAULT_RULE;
  const named = isDefault ? '' : ` by the rule ${describeRule(rule)}`;
  const what = `${missing} of ${rule.count} replicas ${missing === 1 ? 'needs' : 'need'} a store${named}`;
  if (others.length === 0 && !isDefault) {
    const text = `${what}; ${admitted.length} of ${view.stores.size} stores match its labels, and each already has a replica: add a store`;
    return { about: 'replicas', verdict: 'forbidden', text };
  }
  if (others.length === 0) {
    const text = `${what}, and each of the ${view.stores.size} stores already has one: add a store, or lower max-replicas`;
    return { about: 'replicas', verdict: 'forbidden', text };
  }
  const present = info.region.peers.map(({ storeId }) => storeId);
  const refusals = others.map((store) => {
    const refusal = whyCannotTakePeer(view, store);
    const free = meetsIsolationLevel(view, rule, store, present)
      ? 'is free'
      : `shares a failure domain with another replica (${rule.isolationLevel ?? 'machine'})`;
    const why = refusal === undefined ? free : refusalText(view, store, refusal);
    return `store ${store.store.storeId} ${why}`;
  });
  return { about: 'replicas', verdict: 'forbidden', text: `${what}: ${refusals.join('; ')}` };
}

export function refusalText(view: ClusterView, seen: StoreView, refusal: PeerRejectionReason): string {
  const { config } = view;
  switch (refusal) {
    case 'not-serving':
      if (seen.store.state === 'offline') return 'is being emptied';
      return storeFailureReason(seen) === undefined
        ? `has been silent for ${durationText(seen.silentMs)}`
        : 'has failed';
    case 'troubled':
      return `is in trouble (${storeFaultsOf(view, seen)
        .map(({ kind }) => kind)
        .join(', ')})`;
    case 'pending-peers':
      return `has max-pending-peer-count (${config.maxPendingPeerCount}) replicas that lag behind`;
    case 'busy':
      return 'is overloaded';
    case 'snapshots':
      return `sends or receives max-snapshot-count (${config.maxSnapshotCount}) snapshots`;
    case 'low-space':
      return `uses more of its disk than low-space-ratio (${config.lowSpaceRatio}) allows`;
    case 'store-limit':
      return `gets no more than store-limit (${config.storeLimitPerMinute}) replicas a minute`;
  }
}

/* ------------------------------------------------------------------ merging and balance */

const MERGE_OBSTACLE_MESSAGES: Readonly<Record<MergeObstacle, string>> = {
  unmeasured: 'its size is not known yet',
  'split-lately': 'it was split off less than split-merge-interval ago',
  hot: 'it is hot',
  unheard: 'it has sent no heartbeat yet',
  operator: 'another operator is running for it',
  replicas: 'its replicas are unhealthy or violate the placement rules',
  stores: 'one of its stores is not up',
};

function explainMerge(view: ClusterView, info: RegionInfo): SchedulingReason {
  const { config, regions, uptimeMs } = view;
  const say = reasonBuilderFor('merge');
  if (config.mergeScheduleLimit === 0) return say('forbidden', 'merge-schedule-limit is 0');
  if (!isSmall(view, info)) {
    return say('fine', 'it is larger than max-merge-region-size, or has more keys than max-merge-region-keys');
  }
  const obstacle = obstacleToMerge(view, info);
  if (obstacle !== undefined) return say('waiting', MERGE_OBSTACLE_MESSAGES[obstacle]);
  if (uptimeMs < config.splitMergeIntervalMs) {
    const left = durationText(config.splitMergeIntervalMs - uptimeMs);
    return say('waiting', `the placement driver does not know what was split before it started; it merges in ${left}`);
  }
  const neighbours = regions.neighbours(info);
  if (neighbours.length === 0) return say('fine', 'it has no neighbour');
  const why = neighbours.map((other) => {
    const reason = obstacleToMerge(view, other);
    return `region ${other.region.regionId}: ${reason === undefined ? 'can be the merge target' : MERGE_OBSTACLE_MESSAGES[reason]}`;
  });
  return say('waiting', why.join('; '));
}

function explainLeader(view: ClusterView, { region, leader }: RegionInfo): SchedulingReason {
  const { pausedSchedulers, leaderScheduleLimit } = view.config;
  const say = reasonBuilderFor('leader');
  if (pausedSchedulers.includes('balance-leader'))
    return say('forbidden', 'balance-leader is paused (paused-schedulers)');
  if (leaderScheduleLimit === 0) return say('forbidden', 'leader-schedule-limit is 0');
  if (isRecentlySplit(view, region.regionId))
    return say('waiting', 'its leader stays for ten seconds after a split, or as long as that took, up to a minute');
  const leaders = region.peers.map(({ storeId }) => `${leaderScore(view, storeId)} on store ${storeId}`).join(', ');
  return say('fine', `is on store ${leader?.storeId}; leaders: ${leaders}`);
}

function explainBalance(view: ClusterView, info: RegionInfo): SchedulingReason {
  const { pausedSchedulers, regionScheduleLimit } = view.config;
  const say = reasonBuilderFor('balance');
  if (pausedSchedulers.includes('balance-region'))
    return say('forbidden', 'balance-region is paused (paused-schedulers)');
  if (regionScheduleLimit === 0) return say('forbidden', 'region-schedule-limit is 0');
  if (!isMovable(view, info)) return say('waiting', 'it can move once its replicas are healthy and correctly placed');
  const loads = [...view.stores.keys()].map(
    (storeId) => `${view.regions.loadOf(storeId).peerCount} on store ${storeId}`,
  );
  return say('fine', `replicas: ${loads.join(', ')}; moving this region would not improve the balance`);
}
