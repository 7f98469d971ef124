/**
 * The server side of PD's administration API: queries about the cluster, commands, and explanations of scheduling
 * decisions.
 */

import { NEWEST_FEATURE_VERSION, type ProcessVersion, type RegionId, type StoreId } from '../../base/index.ts';
import type { AdminOperator, AdminRequest, RuleChangeRequest } from '../client/admin-requests.ts';
import {
  type AdminResponse,
  COLUMNAR_NODES_TOPIC,
  type FeatureVersionResponse,
  type PdAdmin,
  type RegionResponse,
  type SafePointResponse,
  type SchedulerResponse,
  type StoreResponse,
} from '../client/pd-admin.ts';
import { activeVersionOf, storeVersions, withActiveVersion } from '../cluster/features.ts';
import { peerState, type RegionInfo } from '../cluster/region-info.ts';
import { requireStore } from '../cluster/store-rules.ts';
import { HealthReporter } from '../health/cluster-problems.ts';
import { faultsOf } from '../health/region-faults.ts';
import { PdError } from '../protocol/messages.ts';
import { hexKeysOf, type Recovery, type RecoveryDependencies } from '../recovery/recovery.ts';
import type { ClusterView } from '../schedule/cluster-view.ts';
import { SCHEDULERS, type ScheduleConfig, type SchedulerName } from '../schedule/config.ts';
import { type Coordinator, SCHEDULER_DEFINITIONS } from '../schedule/coordinator.ts';
import { explainRegion, type SchedulingReason } from '../schedule/explain-region.ts';
import { explainStore } from '../schedule/explain-store.ts';
import { changedRules } from '../schedule/rules/rule-changes.ts';
import { groupOf, ruleOf } from '../schedule/rules/rule-json.ts';
import { shownSettings, withSetting } from '../schedule/settings.ts';
import { conditionOf } from '../schedule/store-condition.ts';
import type { DurableState } from '../state/durable-state.ts';
import { plansFor, regionOf } from './admin-plans.ts';
import { columnarNodes, withColumnarNode, withoutColumnarNode } from './columnar-nodes.ts';
import { hotRegions, hotStores } from './hot-region-admin.ts';
import type { TopicNotifier } from './notice-board.ts';
import type { PlacementDriver } from './placement-driver.ts';
import { listRuleGroups, placementStates, rangeOfHex } from './rule-admin.ts';
import type { StoreFaultLog } from './trouble-log.ts';

/** The parts of PlacementDriver that the administration API uses. */
export interface ClusterAdminDependencies extends Pick<RecoveryDependencies, 'state' | 'view' | 'change'> {
  readonly coordinator: Coordinator;
  readonly recovery: Recovery;
  readonly notices: TopicNotifier;
  readonly troubles: StoreFaultLog;
  readonly driver: Pick<PlacementDriver, 'getAllStores' | 'removeStore' | 'cancelStoreRemoval' | 'gcState'>;
  raiseTimestamps(toMs: number): Promise<void>;
  prepareIds(count: number): Promise<void>;
  memberVersions(): readonly ProcessVersion[];
}

const MAX_REGIONS = 100_000;
/** The maximum number of peer ids that one operator needs. */
const IDS_PER_OPERATOR = 10;

export class ClusterAdmin implements PdAdmin {
  readonly #host: ClusterAdminDependencies;
  readonly #health = new HealthReporter();

  constructor(host: ClusterAdminDependencies) {
    this.#host = host;
  }

  async ask<Question extends AdminRequest>(question: Question): Promise<AdminResponse<Question['kind']>> {
    return (await this.#handleRequest(question)) as AdminResponse<Question['kind']>;
  }

  async #handleRequest(question: AdminRequest): Promise<unknown> {
    switch (question.kind) {
      case 'stores':
        return this.#stores();
      case 'health':
        return this.#health.report(this.#host.view());
      case 'regions':
        return this.#regions(question);
      case 'region':
        return regionResponse(regionOf(this.#host.view(), question.regionId), this.#host.view());
      case 'operators':
        return this.#host.coordinator.operators.runningOperators;
      case 'schedulers':
        return this.#schedulers();
      case 'settings':
        return shownSettings(this.#host.view().config);
      case 'safe-points':
        return this.#safePoints();
      case 'hot-regions':
        return hotRegions(this.#host.view(), question.flow);
      case 'hot-stores':
        return hotStores(this.#host.view());
      case 'why-region':
        return explainRegion(this.#host.view(), regionOf(this.#host.view(), question.regionId));
      case 'why-store':
        return this.#explainStore(question.storeId);
      case 'rules':
        return listRuleGroups(this.#host.state().rules, this.#host.view(), question.prefix);
      case 'placement-states':
        return placementStates(this.#host.view(), question.ranges);
      case 'losses':
        return this.#host.recovery.assessDataLoss(question.storeIds as readonly StoreId[]);
      case 'recovery':
        return this.#host.recovery.record ?? null;
      case 'columnar-nodes':
        return columnarNodes(this.#host.state());
      case 'join-columnar-node':
        return columnarNodes(await this.#changeColumnarNodes((state) => withColumnarNode(state, question.address)));
      case 'features':
        return this.#features();
      case 'activate-features':
        await this.#host.change((state) => withActiveVersion(state, question.version, this.#host.memberVersions()));
        return this.#features();
      case 'await-notices':
        return await this.#host.notices.next(question.after);
      case 'set':
        await this.#setSetting(question.name, () => question.value);
        return shownSettings(this.#host.view().config);
      default:
        await this.#applyCommand(question);
        return null;
    }
  }

  #features(): FeatureVersionResponse {
    const state = this.#host.state();
    const leader = { process: 'the PD leader', version: NEWEST_FEATURE_VERSION };
    const processes = [leader, ...this.#host.memberVersions(), ...storeVersions(state.stores.values())];
    return { activeVersion: activeVersionOf(state), processes };
  }

  async #changeColumnarNodes(change: (state: DurableState) => DurableState): Promise<DurableState> {
    const state = await this.#host.change(change);
    this.#host.notices.publish([COLUMNAR_NODES_TOPIC]);
    return state;
  }

  async #applyCommand(question: AdminRequest): Promise<void> {
    switch (question.kind) {
      case 'remove-store':
        return await this.#host.driver.removeStore(question.storeId as StoreId);
      case 'keep-store':
        return await this.#host.driver.cancelStoreRemoval(question.storeId as StoreId);
      case 'recover':
        return await this.#host.recovery.begin(question.storeIds as readonly StoreId[]);
      case 'raise-timestamps':
        return await this.#host.raiseTimestamps(question.toMs);
      case 'change-rules':
        return await this.#changeRules(question);
      case 'remove-columnar-node':
        await this.#changeColumnarNodes((state) => withoutColumnarNode(state, question.address));
        return;
      case 'ranges-dropped': {
        const view = this.#host.view();
        for (const range of question.ranges) this.#host.coordinator.onRangeDropped(rangeOfHex(range), view);
        return;
      }
      case 'publish-notices':
        return this.#host.notices.publish(question.topics);
      case 'add-operator':
        return await this.#startOperator(question.operator);
      case 'cancel-operator':
        if (this.#host.coordinator.operators.cancel(question.regionId as RegionId)) return;
        throw new PdError('invalid-value', `no operator is running for region ${question.regionId}`);
      case 'pause-scheduler':
      case 'resume-scheduler': {
        const name = schedulerOf(question.name);
        const isPaused = question.kind === 'pause-scheduler';
        return await this.#setSetting('paused-schedulers', (config) =>
          listTextTogglingItem(config.pausedSchedulers, name, isPaused),
        );
      }
      case 'evict-leaders':
      case 'allow-leaders': {
        const storeId = requireStore(this.#host.state().stores, question.storeId).storeId;
        const isEvicted = question.kind === 'evict-leaders';
        return await this.#setSetting('evict-leader-stores', (config) =>
          listTextTogglingItem(config.evictLeaderStores, storeId, isEvicted),
        );
      }
      default:
        throw new PdError('invalid-value', `unknown administration request ${question.kind}`);
    }
  }

  async #setSetting(name: string, newValue: (config: ScheduleConfig) => string): Promise<void> {
    await this.#host.change((state) => ({
      ...state,
      settings: withSetting(state.settings, name, newValue(this.#host.view().config)),
    }));
  }

  async #changeRules(question: RuleChangeRequest): Promise<void> {
    const change = { ...question, groups: question.groups?.map(groupOf), rules: question.rules?.map(ruleOf) };
    if (question.isTrial === true) changedRules(this.#host.state().rules, change, this.#host.view());
    else await this.#host.change((now) => ({ ...now, rules: changedRules(now.rules, change, this.#host.view()) }));
  }

  async #startOperator(operator: AdminOperator): Promise<void> {
    await this.#host.prepareIds(IDS_PER_OPERATOR);
    const view = this.#host.view();
    const [first, second] = plansFor(view, operator);
    this.#host.coordinator.recordAdminPlacement(operator.regionId as RegionId, view.nowMs);
    if (first === undefined || (second === undefined && first.steps.length === 0)) return;
    const isTaken =
      second === undefined ? view.operators.add(first, view) : view.operators.addPair(first, second, view);
    if (isTaken) return;
    throw new PdError('invalid-value', `another operator is running for region ${operator.regionId}; cancel it first`);
  }

  #stores(): readonly StoreResponse[] {
    const view = this.#host.view();
    return this.#host.driver.getAllStores({ includeTombstones: true }).map((store) => {
      const { storeId, address, statusAddress, version, labels, startedAtMs, lastHeartbeatMs } = store;
      const seen = view.stores.get(storeId);
      const load = view.regions.loadOf(storeId);
      return {
        storeId,
        address,
        statusAddress,
        version,
        labels,
        startedAtMs,
        lastHeartbeatMs,
        state: seen === undefined ? store.state : conditionOf(seen, view.config),
        silentMs: Math.round(seen?.silentMs ?? 0),
        leaderCount: load.leaderCount,
        regionCount: load.peerCount,
        regionBytes: load.peerBytes,
        pendingPeerCount: load.pendingCount,
        capacityBytes: seen?.heartbeat?.capacityBytes ?? null,
        availableBytes: seen?.heartbeat?.availableBytes ?? null,
        troubles: seen === undefined ? [] : this.#host.troubles.of(view, seen),
        syncMs: seen?.heartbeat?.syncMs ?? null,
      };
    });
  }

  #regions({ limit, storeId, fault }: Extract<AdminRequest, { kind: 'regions' }>): readonly RegionResponse[] {
    const view = this.#host.view();
    const { regions } = view;
    const found: RegionResponse[] = [];
    const candidates = storeId === undefined ? regions.values() : regions.peersOn(storeId as StoreId);
    for (const info of candidates) {
      if (found.length >= Math.min(limit, MAX_REGIONS)) break;
      if (fault === undefined || faultsOf(view, info).includes(fault)) found.push(regionResponse(info, view));
    }
    return found;
  }

  #schedulers(): readonly SchedulerResponse[] {
    const { config, operators } = this.#host.view();
    return SCHEDULERS.map((name) => {
      const { kind, limit } = SCHEDULER_DEFINITIONS[name];
      const state = config.pausedSchedulers.includes(name) ? 'paused' : 'running';
      return { name, state, limit: config[limit], operators: operators.count(kind) };
    });
  }

  #safePoints(): SafePointResponse {
    const gc = this.#host.driver.gcState;
    return {
      gcSafePoint: String(gc.gcSafePoint),
      txnSafePoint: String(gc.txnSafePoint),
      barriers: gc.barriers.map(({ barrierId, ts, expiresAtMs }) => ({
        name: barrierId,
        ts: String(ts),
        expiresAtMs: expiresAtMs ?? null,
      })),
    };
  }

  #explainStore(storeId: number): readonly SchedulingReason[] {
    const store = requireStore(this.#host.state().stores, storeId);
    const view = this.#host.view();
    const seen = view.stores.get(store.storeId) ?? { store, heartbeat: undefined, silentMs: 0 };
    return explainStore(view, seen);
  }

  /** The address of the node that should lead PD, because its clients make most requests. */
  get preferredPdLeader(): string | undefined {
    return this.#host.recovery.isRunning ? undefined : this.#host.coordinator.preferredPdLeader;
  }
}

/** Resolves a scheduler name. TiKV's spelling, such as `balance-leader-scheduler`, is accepted too. Throws PdError. */
function schedulerOf(text: string): SchedulerName {
  const name = SCHEDULERS.find((known) => known === text.replace(/-scheduler$/, ''));
  if (name !== undefined) return name;
  throw new PdError('invalid-value', `there is no scheduler ${text}; there are ${SCHEDULERS.join(', ')}`);
}

function listTextTogglingItem<Item>(items: readonly Item[], item: Item, isIn: boolean): string {
  const others = items.filter((one) => one !== item);
  return (isIn ? [...others, item] : others).join(',');
}

function regionResponse(info: RegionInfo, view: ClusterView): RegionResponse {
  const { region, leader, approximateBytes, approximateKeys } = info;
  return {
    regionId: region.regionId,
    ...hexKeysOf(region.range),
    epoch: region.epoch,
    leaderStoreId: leader?.storeId ?? null,
    peers: region.peers.map((peer) => ({ ...peer, state: peerState(info, peer) })),
    approximateBytes,
    approximateKeys,
    faults: faultsOf(view, info),
  };
}
