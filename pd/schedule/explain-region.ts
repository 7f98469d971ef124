/**
 * Why something is done with a region, or isn't: the checkers' own judgement in words, with the rule or the limit that stands
 * in the way. Pure, and asked by people: it may look at every store.
 */

import type { PeerId } from '../../base/index.ts';
import { peerOnStore, type RegionInfo } from '../cluster/region-info.ts';
import { hasMajority, isMissing } from '../recovery/majority.ts';
import { checkBorders } from './checkers/border-checker.ts';
import { checkJointState } from './checkers/joint-state-checker.ts';
import { isSmall, type MergeObstacle, obstacleToMerge } from './checkers/merge-checker.ts';
import { checkRules } from './checkers/rule-checker.ts';
import { type ClusterView, hasHeardEnough, isServing, isYoung, mayLead, type StoreView } from './cluster-view.ts';
import type { ScheduleMemory } from './coordinator.ts';
import { explainHeat } from './explain-heat.ts';
import type { OperatorPlan } from './operator.ts';
import { whyReplaced } from './replaced-peers.ts';
import { fitRegion, isPlain } from './rules/fit.ts';
import { admitsStore, DEFAULT_GROUP, DEFAULT_RULE, type PlacementRule, ruleText } from './rules/placement-rule.ts';
import { isApart } from './rules/places.ts';
import { isMovable } from './schedulers/balance-region.ts';
import { type PeerRefusal, refusalToTakePeer, Scores } from './scores.ts';
import { durationText } from './settings.ts';
import { describeStep } from './step.ts';

export interface Reason {
  readonly about: 'operator' | 'replicas' | 'merge' | 'leader' | 'balance' | 'heat' | 'store';
  /** 'under-way' and 'next' are scheduled; 'waiting' comes by itself; 'forbidden' needs somebody, 'fine' nothing. */
  readonly verdict: 'under-way' | 'next' | 'waiting' | 'forbidden' | 'fine';
  readonly text: string;
}

export interface Asked extends ScheduleMemory {
  readonly view: ClusterView;
}

export function explainRegion(asked: Asked, info: RegionInfo): readonly Reason[] {
  const { view, operators } = asked;
  const { regionId } = info.region;
  const operator = operators.has(regionId) ? operators.find(regionId) : undefined;
  if (operator !== undefined) {
    const { description, steps, done } = operator;
    return [{ about: 'operator', verdict: 'under-way', text: `${description}: ${steps}; ${done} steps are done` }];
  }
  const last = operators.find(regionId);
  const former: Reason[] =
    last === undefined
      ? []
      : [
          {
            about: 'operator',
            verdict: 'fine',
            text: `the last one, ${last.description}, ended with ${last.state}: ${last.steps}`,
          },
        ];
  const unheard = whyNothing(view, info);
  if (unheard !== undefined) return [...former, unheard];
  return [
    ...former,
    ...explainReplicas(asked, info),
    explainMerge(asked, info),
    ...explainBalance(asked, info),
    ...explainHeat(asked, info),
  ];
}

/** What keeps the placement driver from touching the region at all. */
function whyNothing(view: ClusterView, info: RegionInfo): Reason | undefined {
  const { heardCount, size } = view.regions;
  const missing = info.region.peers.filter(({ storeId }) => isMissing(view, storeId));
  if (!hasMajority(info.region, (storeId) => !isMissing(view, storeId))) {
    const stores = missing.map(({ storeId }) => storeText(view, storeId)).join(', ');
    const text =
      `nobody can lead it: too many of its ${info.region.peers.length} replicas are on ${stores}. Start these stores; ` +
      '`shoal ctl recover` goes on without them if they are lost for good';
    return { about: 'replicas', verdict: 'forbidden', text };
  }
  if (!info.isHeard || info.leader === undefined) {
    const stores = info.region.peers.map(({ storeId }) => storeText(view, storeId)).join(', ');
    const text = `no leader has told of it since the placement driver started; its replicas are on ${stores}`;
    return { about: 'replicas', verdict: 'forbidden', text };
  }
  if (hasHeardEnough(view)) return undefined;
  const text = `the placement driver has heard of ${heardCount} of ${size} regions since it started, and moves nothing below 80 %`;
  return { about: 'replicas', verdict: 'waiting', text };
}

function storeText(view: ClusterView, storeId: number): string {
  const store = [...view.stores.values()].find((one) => one.store.storeId === storeId);
  if (store === undefined) return `store ${storeId} (gone)`;
  return isServing(view, store) ? `store ${storeId}` : `store ${storeId} (silent for ${durationText(store.silentMs)})`;
}

/* ------------------------------------------------------------------ replicas */

/** The id is never used: what is planned here is only told. */
const NO_ID = 0 as PeerId;

export function explainReplicas({ view, operators }: Asked, info: RegionInfo): readonly Reason[] {
  const { config } = view;
  const dry = { ...view, takePeerId: () => NO_ID };
  const plan = checkJointState(info) ?? checkBorders(view, info) ?? checkRules(dry, info, operators);
  if (plan !== undefined) {
    if (operators.count('replica') < config.replicaScheduleLimit) return [planned(plan)];
    const text = `${plan.description} waits: replica-schedule-limit lets ${config.replicaScheduleLimit} run at a time`;
    return [{ about: 'replicas', verdict: 'waiting', text }];
  }
  const { fits, misfits } = fitRegion(view, info);
  const lacking = fits.flatMap((fit): Reason[] => {
    const leaving = fit.peers.filter((peer) => whyReplaced(view, info, peer) !== undefined);
    const missing = fit.rule.count - fit.peers.length + leaving.length;
    return missing > 0 ? [noPlace(view, info, { operators, missing, rule: fit.rule })] : [];
  });
  if (lacking.length > 0) return lacking;
  const silent = info.region.peers.flatMap(({ storeId }): Reason[] => {
    const store = view.stores.get(storeId);
    if (store === undefined || isServing(view, store)) return [];
    return [
      { about: 'replicas', verdict: 'waiting', text: `its replica on store ${storeId} ${replacedIn(view, store)}` },
    ];
  });
  if (silent.length > 0) return silent;
  const rules = fits.map(({ rule }) => rule);
  if (misfits > 0) return [{ about: 'replicas', verdict: 'waiting', text: wrongRole(view, info, rules) }];
  const count = fits.reduce((sum, { peers }) => sum + peers.length, 0);
  const kept = isPlain(rules) ? '' : `; the rules are ${rules.map(namedRule).join('; ')}`;
  return [{ about: 'replicas', verdict: 'fine', text: `${count} of ${count}, all on stores that serve${kept}` }];
}

/** Replicas lie where they should, and nothing can be done about who leads. */
function wrongRole(view: ClusterView, { leader, region }: RegionInfo, rules: readonly PlacementRule[]): string {
  const refusals = region.peers.flatMap(({ storeId }) => {
    const store = view.stores.get(storeId);
    if (store === undefined || storeId === leader?.storeId) return [];
    return `store ${storeId} ${mayLead(view, store) ? 'could lead' : 'cannot lead now'}`;
  });
  return `it is led on store ${leader?.storeId}, which ${rules.map(namedRule).join('; ')} do not want; ${refusals.join('; ')}`;
}

/** `2 voters where region in a, b (TiDB_DDL_77/table_rule_77_0)` */
function namedRule(rule: PlacementRule): string {
  return `${ruleText(rule)} (${rule.groupId}/${rule.id})`;
}

/** Of a store that is silent. */
export function replacedIn({ config }: ClusterView, { silentMs }: StoreView): string {
  const leftMs = Math.max(0, config.maxStoreDownMs - silentMs);
  const when = leftMs > 0 ? `in ${durationText(leftMs)}` : 'as soon as its leader misses it, too';
  return `is made anew elsewhere after max-store-down-time (${durationText(config.maxStoreDownMs)}), ${when}`;
}

function planned({ description, steps }: OperatorPlan): Reason {
  return { about: 'replicas', verdict: 'next', text: `${description}: ${steps.map(describeStep).join(', ')}` };
}

function noPlace(
  view: ClusterView,
  info: RegionInfo,
  { operators, missing, rule }: Pick<Asked, 'operators'> & { readonly missing: number; readonly rule: PlacementRule },
): Reason {
  const admitted = [...view.stores.values()].filter(({ store }) => admitsStore(rule, store.labels));
  const others = admitted.filter(({ store }) => peerOnStore(info.region, store.storeId) === undefined);
  const isDefault = rule.groupId === DEFAULT_GROUP && rule.id === DEFAULT_RULE;
  const named = isDefault ? '' : ` by the rule ${namedRule(rule)}`;
  const what = `${missing} of ${rule.count} replicas ${missing === 1 ? 'needs' : 'need'} a store${named}`;
  if (others.length === 0 && !isDefault) {
    const text = `${what}; ${admitted.length} of ${view.stores.size} stores have such labels, and a replica each: add one`;
    return { about: 'replicas', verdict: 'forbidden', text };
  }
  if (others.length === 0) {
    const text = `${what}, and each of the ${view.stores.size} there are has one already: add a store, or lower max-replicas`;
    return { about: 'replicas', verdict: 'forbidden', text };
  }
  const present = info.region.peers.map(({ storeId }) => storeId);
  const refusals = others.map((store) => {
    const refusal = refusalToTakePeer(view, store, operators);
    const free = isApart(view, rule, store, present) ? 'is free' : `is too near to the others (${rule.isolationLevel})`;
    const why = refusal === undefined ? free : refusalText(view, store, refusal);
    return `store ${store.store.storeId} ${why}`;
  });
  return { about: 'replicas', verdict: 'forbidden', text: `${what}: ${refusals.join('; ')}` };
}

export function refusalText({ config }: ClusterView, { store, silentMs }: StoreView, refusal: PeerRefusal): string {
  switch (refusal) {
    case 'not-serving':
      if (store.state === 'offline') return 'is being emptied';
      return `has been silent for ${durationText(silentMs)}`;
    case 'pending-peers':
      return `has max-pending-peer-count (${config.maxPendingPeerCount}) replicas that lag behind`;
    case 'busy':
      return 'takes less than it is asked to';
    case 'snapshots':
      return `sends or receives max-snapshot-count (${config.maxSnapshotCount}) snapshots`;
    case 'low-space':
      return `has less space left than low-space-ratio (${config.lowSpaceRatio}) asks for`;
    case 'store-limit':
      return `gets no more than store-limit (${config.storeLimitPerMinute}) replicas a minute`;
  }
}

/* ------------------------------------------------------------------ merging and balance */

const OBSTACLES: Readonly<Record<MergeObstacle, string>> = {
  unmeasured: 'nobody has measured it yet',
  'split-lately': 'it was split off less than split-merge-interval ago',
  unheard: 'no leader has told of it',
  operator: 'something else is done with it',
  replicas: 'its replicas are not as they should be',
  stores: 'a store of its replicas does not serve',
};

function explainMerge({ view, operators, splits, startedAtMs }: Asked, info: RegionInfo): Reason {
  const { config, nowMs, regions } = view;
  const not = (verdict: Reason['verdict'], text: string): Reason => ({ about: 'merge', verdict, text });
  if (config.mergeScheduleLimit === 0) return not('forbidden', 'merge-schedule-limit is 0');
  if (!isSmall(view, info)) {
    return not('fine', 'it is larger than max-merge-region-size, or has more keys than max-merge-region-keys');
  }
  const obstacle = obstacleToMerge(view, info, operators, splits);
  if (obstacle !== undefined) return not('waiting', OBSTACLES[obstacle]);
  const sinceStartMs = nowMs - (startedAtMs ?? nowMs);
  if (sinceStartMs < config.splitMergeIntervalMs) {
    const left = durationText(config.splitMergeIntervalMs - sinceStartMs);
    return not('waiting', `the placement driver does not know what was split before it started; it merges in ${left}`);
  }
  const { left, right } = regions.neighbours(info);
  const neighbours = [left, right].filter((other) => other !== undefined);
  if (neighbours.length === 0) return not('fine', 'it has no neighbour');
  const why = neighbours.map((other) => {
    const reason = obstacleToMerge(view, other, operators, splits);
    return `region ${other.region.regionId}: ${reason === undefined ? 'can take it in' : OBSTACLES[reason]}`;
  });
  return not('waiting', why.join('; '));
}

function explainBalance({ view, operators, splits, splitRunMs }: Asked, info: RegionInfo): readonly Reason[] {
  const scores = new Scores(view, operators);
  const { config, regions } = view;
  const paused = new Set(config.pausedSchedulers);
  const leaderStore = info.leader?.storeId;
  const leaders = info.region.peers.map(({ storeId }) => `${scores.leaders(storeId)} on store ${storeId}`).join(', ');
  const led = { about: 'leader' as const };
  const leader: Reason = paused.has('balance-leader')
    ? { ...led, verdict: 'forbidden', text: 'balance-leader is paused (paused-schedulers)' }
    : config.leaderScheduleLimit === 0
      ? { ...led, verdict: 'forbidden', text: 'leader-schedule-limit is 0' }
      : isYoung({ ...view, splits, splitRunMs }, info.region.regionId)
        ? {
            ...led,
            verdict: 'waiting',
            text: 'its leader stays for ten seconds after a split, or as long as that took, up to a minute',
          }
        : { ...led, verdict: 'fine', text: `is on store ${leaderStore}; leaders: ${leaders}` };
  const moved = { about: 'balance' as const };
  if (paused.has('balance-region')) {
    return [leader, { ...moved, verdict: 'forbidden', text: 'balance-region is paused (paused-schedulers)' }];
  }
  if (config.regionScheduleLimit === 0) {
    return [leader, { ...moved, verdict: 'forbidden', text: 'region-schedule-limit is 0' }];
  }
  if (!isMovable(view, info, operators)) {
    return [leader, { ...moved, verdict: 'waiting', text: 'it is moved once its replicas are as they should be' }];
  }
  const loads = [...view.stores.values()].map(
    ({ store: { storeId } }) => `${regions.loadOf(storeId).peerCount} on store ${storeId}`,
  );
  return [
    leader,
    { ...moved, verdict: 'fine', text: `replicas: ${loads.join(', ')}; no move of it would make that more even` },
  ];
}
