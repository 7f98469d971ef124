/**
 * The requests and responses of PD's administration API. They are plain values that also travel as JSON. `shoal ctl`,
 * SQL statements and system tables all use this API.
 */

import { BASELINE_FEATURE_VERSION, type ProcessVersion, reportIfBug } from '../../base/index.ts';
import type { ClusterHealth } from '../health/cluster-problems.ts';
import { REGION_FAULTS, type RegionFault } from '../health/region-faults.ts';
import { PdError } from '../protocol/messages.ts';
import type { PeerRole, RegionEpoch, StoreDescriptor } from '../protocol/meta.ts';
import type { RecoveryRecord } from '../protocol/recovery-record.ts';
import type { StoreTrouble } from '../protocol/store-trouble.ts';
import type { LossAnswer } from '../recovery/recovery.ts';
import type { Reason } from '../schedule/explain-region.ts';
import type { OperatorRecord } from '../schedule/operator-controller.ts';
import type { RuleGroupJson, RuleJson } from '../schedule/rules/rule-json.ts';
import type { Settings } from '../schedule/settings.ts';
import type { StoreCondition } from '../schedule/store-condition.ts';

export type AdminOperator =
  | {
      readonly kind: 'transfer-leader' | 'add-peer' | 'remove-peer';
      readonly regionId: number;
      readonly storeId: number;
    }
  | {
      readonly kind: 'transfer-peer';
      readonly regionId: number;
      readonly fromStoreId: number;
      readonly storeId: number;
    }
  | { readonly kind: 'split-region' | 'scatter-region'; readonly regionId: number }
  | { readonly kind: 'merge-region'; readonly regionId: number; readonly targetRegionId: number };

/** Region keys in hexadecimal; an empty end is the end of the key space. */
export interface HexRange {
  readonly start: string;
  readonly end: string;
}

/** Changes placement rules atomically. With `isTrial` it is a dry run that only validates the change. */
export interface RuleChangeQuestion {
  readonly kind: 'change-rules';
  /** Each group replaces the group with the same id. */
  readonly groups?: readonly RuleGroupJson[] | undefined;
  /** Each rule replaces the rule with the same id. The other rules of its group are kept. */
  readonly rules?: readonly RuleJson[] | undefined;
  /** The rules to delete. An entry without `id` deletes a whole group. */
  readonly dropped?: readonly { readonly groupId: string; readonly id?: string | undefined }[] | undefined;
  readonly isTrial?: boolean | undefined;
}

type RulesQuestion =
  /** Lists the groups whose id starts with `prefix`; '' lists all groups. */
  { readonly kind: 'rules'; readonly prefix: string } | RuleChangeQuestion;

/**
 * Whether the replicas of a range satisfy the placement rules: all do ('scheduled'), the remaining ones are being moved
 * ('in-progress'), or at least one is misplaced and has no operator ('pending').
 */
export type PlacementState = 'scheduled' | 'in-progress' | 'pending';

export const FLOW_KINDS = ['read', 'write'] as const;

export type AdminQuestion =
  | { readonly kind: 'health' | 'stores' | 'operators' | 'schedulers' | 'settings' | 'safe-points' }
  | { readonly kind: 'remove-store' | 'keep-store' | 'why-store'; readonly storeId: number }
  | {
      readonly kind: 'regions';
      readonly limit: number;
      readonly storeId?: number | undefined;
      readonly fault?: RegionFault | undefined;
    }
  | { readonly kind: 'region' | 'why-region' | 'cancel-operator'; readonly regionId: number }
  | { readonly kind: 'add-operator'; readonly operator: AdminOperator }
  /** Lists the hot regions, the hottest first. */
  | { readonly kind: 'hot-regions'; readonly flow: (typeof FLOW_KINDS)[number] }
  | { readonly kind: 'hot-stores' }
  | { readonly kind: 'set'; readonly name: string; readonly value: string }
  | { readonly kind: 'pause-scheduler' | 'resume-scheduler'; readonly name: string }
  | { readonly kind: 'evict-leaders' | 'allow-leaders'; readonly storeId: number }
  | RulesQuestion
  | { readonly kind: 'placement-states'; readonly ranges: readonly HexRange[] }
  /**
   * Unsafe recovery: 'losses' reports what abandoning the stores would lose, and 'recover' abandons them. An empty list
   * selects the unreachable stores that regions need for a quorum.
   */
  | { readonly kind: 'losses' | 'recover'; readonly storeIds: readonly number[] }
  /** Returns the running or the most recent unsafe recovery. */
  | { readonly kind: 'recovery' }
  /** Lists the nodes that hold columnar replicas, ordered by share number. */
  | { readonly kind: 'columnar-nodes' }
  | { readonly kind: 'join-columnar-node' | 'remove-columnar-node'; readonly address: string }
  /** Notifies the clients that wait with 'await-notices' (`server/notice-board.ts`). */
  | { readonly kind: 'publish-notices'; readonly topics: readonly string[] }
  /** A long poll for the topics published after the cursor of the previous response. */
  | { readonly kind: 'await-notices'; readonly after?: NoticeCursor | undefined }
  /** Reports ranges of region keys whose data was dropped, so that their regions can be merged soon. */
  | { readonly kind: 'ranges-dropped'; readonly ranges: readonly HexRange[] }
  /** Returns the active feature version, and the versions that the PD members and stores support. */
  | { readonly kind: 'features' }
  /** Activates a feature version permanently, unless a PD member or a store does not support it. */
  | { readonly kind: 'activate-features'; readonly version: number }
  /** Raises the TSO to at least this wall-clock time. It is needed after importing data that has newer timestamps. */
  | { readonly kind: 'raise-timestamps'; readonly toMs: number };

export interface StoreAnswer
  extends Pick<
    StoreDescriptor,
    'storeId' | 'address' | 'statusAddress' | 'version' | 'labels' | 'startedAtMs' | 'lastHeartbeatMs'
  > {
  readonly state: StoreCondition;
  readonly silentMs: number;
  readonly leaderCount: number;
  readonly regionCount: number;
  readonly regionBytes: number;
  readonly pendingPeerCount: number;
  /** Null until PD has received a heartbeat from the store. */
  readonly capacityBytes: number | null;
  readonly availableBytes: number | null;
  /** The worst first. Earlier versions of PD send neither this field nor `syncMs`. */
  readonly troubles?: readonly StoreTroubleAnswer[];
  /** The median duration of the store's recent Raft log syncs, or null if it has reported none. */
  readonly syncMs?: number | null;
}

export interface StoreTroubleAnswer extends StoreTrouble {
  /** How long this PD leader has known of the trouble. */
  readonly forMs: number;
}

export interface RegionAnswer {
  readonly regionId: number;
  /** Region keys in hexadecimal; '' is the end of the key space. */
  readonly startKey: string;
  readonly endKey: string;
  readonly epoch: RegionEpoch;
  readonly leaderStoreId: number | null;
  readonly peers: readonly {
    readonly peerId: number;
    readonly storeId: number;
    readonly role: PeerRole;
    readonly state: 'normal' | 'pending' | 'down';
  }[];
  readonly approximateBytes: number;
  readonly approximateKeys: number;
  readonly faults: readonly RegionFault[];
}

export interface SchedulerAnswer {
  readonly name: string;
  readonly state: 'running' | 'paused';
  /** The maximum number of concurrent operators. `operators` is the current number. */
  readonly limit: number;
  readonly operators: number;
}

export interface SafePointAnswer {
  /** Timestamps are strings because they do not fit in a JavaScript number. */
  readonly gcSafePoint: string;
  readonly txnSafePoint: string;
  readonly barriers: readonly { readonly name: string; readonly ts: string; readonly expiresAtMs: number | null }[];
}

export interface HotRegionAnswer {
  readonly regionId: number;
  readonly leaderStoreId: number | null;
  readonly storeIds: readonly number[];
  /** The number of consecutive store heartbeats in which the region was hot. */
  readonly hotDegree: number;
  readonly bytesPerSecond: number;
  readonly keysPerSecond: number;
  readonly requestsPerSecond: number;
}

/**
 * The traffic of the regions that a store leads, from its last heartbeat. `hotLoad` is the load of all hot regions with
 * a peer on the store.
 */
export interface HotStoreAnswer {
  readonly storeId: number;
  readonly readBytesPerSecond: number;
  readonly readKeysPerSecond: number;
  readonly readRequestsPerSecond: number;
  readonly writtenBytesPerSecond: number;
  readonly writtenKeysPerSecond: number;
  readonly writeRequestsPerSecond: number;
  readonly hotLoad: number;
}

export interface ColumnarNodeAnswer {
  /** The share number, starting at 1. */
  readonly share: number;
  readonly address: string;
}

export interface FeatureAnswer {
  readonly activeVersion: number;
  readonly processes: readonly ProcessVersion[];
}

/** The longest time for which PD holds back the response to 'await-notices'. */
export const NOTICE_WAIT_MS = 30_000;
/** The topic that PD itself publishes when a columnar node joins or is removed. */
export const COLUMNAR_NODES_TOPIC = 'columnar-nodes';

export interface NoticeCursor {
  readonly boardId: string;
  readonly sequence: number;
}

export interface NoticeAnswer {
  readonly cursor: NoticeCursor;
  /** Null if PD does not know the request's cursor, so that notices may have been missed. */
  readonly topics: readonly string[] | null;
}

/** Returns how long PD may deliberately delay its response to a request. */
export function longPollMsOf(question: AdminQuestion): number {
  return question.kind === 'await-notices' && question.after !== undefined ? NOTICE_WAIT_MS : 0;
}

interface Answers {
  readonly features: FeatureAnswer;
  readonly 'activate-features': FeatureAnswer;
  readonly 'await-notices': NoticeAnswer;
  readonly 'hot-regions': readonly HotRegionAnswer[];
  readonly 'hot-stores': readonly HotStoreAnswer[];
  readonly health: ClusterHealth;
  readonly stores: readonly StoreAnswer[];
  readonly operators: readonly OperatorRecord[];
  readonly schedulers: readonly SchedulerAnswer[];
  readonly settings: Settings;
  readonly 'safe-points': SafePointAnswer;
  readonly regions: readonly RegionAnswer[];
  readonly region: RegionAnswer;
  readonly 'why-store': readonly Reason[];
  readonly 'why-region': readonly Reason[];
  readonly set: Settings;
  readonly rules: readonly RuleGroupJson[];
  readonly 'placement-states': readonly PlacementState[];
  readonly losses: LossAnswer;
  readonly recovery: RecoveryRecord | null;
  readonly 'columnar-nodes': readonly ColumnarNodeAnswer[];
  readonly 'join-columnar-node': readonly ColumnarNodeAnswer[];
}

/** The response type of a request. A command without a result returns null. */
export type AdminAnswer<Kind extends AdminQuestion['kind']> = Kind extends keyof Answers ? Answers[Kind] : null;

export interface PdAdmin {
  /** Rejects with PdError. */
  ask<Question extends AdminQuestion>(question: Question): Promise<AdminAnswer<Question['kind']>>;
}

/** Asks for the feature versions. A PD that does not know the request is at the baseline. Rejects with PdError. */
export async function askFeatures(pd: PdAdmin): Promise<FeatureAnswer> {
  try {
    return await pd.ask({ kind: 'features' });
  } catch (error) {
    if (!(error instanceof PdError) || (error.kind !== 'unsupported' && error.kind !== 'invalid-value')) throw error;
    const version = BASELINE_FEATURE_VERSION;
    return { activeVersion: version, processes: [{ process: 'the PD leader', version }] };
  }
}

/* ------------------------------------------------------------------ request validation */

type Check = (value: unknown) => boolean;

const MAX_LIST = 50_000;

const id: Check = (value) => Number.isSafeInteger(value) && (value as number) > 0;
const ids: Check = (value) => Array.isArray(value) && value.length <= MAX_LIST && value.every(id);
const text: Check = (value) => typeof value === 'string' && value.length <= 1000;
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const isList: Check = (value) => Array.isArray(value) && value.length <= MAX_LIST;
const fault: Check = (value) => REGION_FAULTS.some((known) => known === value);

const OPERATOR_FIELDS: Readonly<Record<AdminOperator['kind'], Readonly<Record<string, Check>>>> = {
  'transfer-leader': { regionId: id, storeId: id },
  'add-peer': { regionId: id, storeId: id },
  'remove-peer': { regionId: id, storeId: id },
  'transfer-peer': { regionId: id, fromStoreId: id, storeId: id },
  'split-region': { regionId: id },
  'scatter-region': { regionId: id },
  'merge-region': { regionId: id, targetRegionId: id },
};

const QUESTION_FIELDS: Readonly<Record<AdminQuestion['kind'], Readonly<Record<string, Check>>>> = {
  health: {},
  stores: {},
  operators: {},
  schedulers: {},
  settings: {},
  'safe-points': {},
  'hot-regions': { flow: (value) => FLOW_KINDS.some((known) => known === value) },
  'hot-stores': {},
  'remove-store': { storeId: id },
  'keep-store': { storeId: id },
  'why-store': { storeId: id },
  regions: { limit: id, storeId: optional(id), fault: optional(fault) },
  region: { regionId: id },
  'why-region': { regionId: id },
  'cancel-operator': { regionId: id },
  'add-operator': { operator: (value) => isOneOf(OPERATOR_FIELDS, value) },
  set: { name: text, value: text },
  'pause-scheduler': { name: text },
  'resume-scheduler': { name: text },
  'evict-leaders': { storeId: id },
  'allow-leaders': { storeId: id },
  'raise-timestamps': { toMs: id },
  rules: { prefix: text },
  'change-rules': {
    groups: optional(isList),
    rules: optional(isList),
    dropped: optional(isListOf({ groupId: text, id: optional(text) })),
    isTrial: optional((value) => typeof value === 'boolean'),
  },
  'placement-states': { ranges: isListOf({ start: text, end: text }) },
  losses: { storeIds: ids },
  recover: { storeIds: ids },
  recovery: {},
  features: {},
  'activate-features': { version: id },
  'publish-notices': { topics: (value) => isList(value) && (value as readonly unknown[]).every(text) },
  'await-notices': { after: optional((value) => hasFields(value, { boardId: text, sequence: Number.isSafeInteger })) },
  'ranges-dropped': { ranges: isListOf({ start: text, end: text }) },
  'columnar-nodes': {},
  'join-columnar-node': { address: text },
  'remove-columnar-node': { address: text },
};

function hasFields(value: unknown, fields: Readonly<Record<string, Check>>): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return Object.entries(fields).every(([name, check]) => check((value as Record<string, unknown>)[name]));
}

function isListOf(fields: Readonly<Record<string, Check>>): Check {
  return (value) => isList(value) && (value as readonly unknown[]).every((one) => hasFields(one, fields));
}

function isOneOf(kinds: Readonly<Record<string, Readonly<Record<string, Check>>>>, value: unknown): boolean {
  if (typeof value !== 'object' || value === null || !('kind' in value)) return false;
  const fields = typeof value.kind === 'string' && Object.hasOwn(kinds, value.kind) ? kinds[value.kind] : undefined;
  return fields !== undefined && hasFields(value, fields);
}

/** Parses an administration request. Throws PdError 'invalid-value' if it is malformed or unknown to this version. */
export function parseQuestion(json: string): AdminQuestion {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (error) {
    reportIfBug(error);
    value = undefined;
  }
  if (isOneOf(QUESTION_FIELDS, value)) return value as AdminQuestion;
  throw new PdError('invalid-value', 'the administration request is malformed or not supported by this version of PD');
}
