/**
 * The interface and responses of PD's administration API. They are plain values that also travel as JSON. `shoal ctl`,
 * SQL statements and system tables all use this API.
 */

import type { ProcessVersion } from '../../base/index.ts';
import type { ClusterHealth } from '../health/cluster-problems.ts';
import type { RegionFault } from '../health/region-faults.ts';
import type { PeerDescriptor, RegionEpoch, StoreDescriptor } from '../protocol/meta.ts';
import type { RecoveryRecord } from '../protocol/recovery-record.ts';
import type { StoreFault } from '../protocol/store-trouble.ts';
import type { DataLossReport } from '../recovery/recovery.ts';
import type { SchedulingReason } from '../schedule/explain-region.ts';
import type { OperatorRecord } from '../schedule/operator-controller.ts';
import type { RuleGroupJson } from '../schedule/rules/rule-json.ts';
import type { Settings } from '../schedule/settings.ts';
import type { StoreCondition } from '../schedule/store-condition.ts';
import type { AdminRequest } from './admin-requests.ts';

/** Region keys in hexadecimal; an empty end is the end of the key space. */
export interface HexKeyRange {
  readonly start: string;
  readonly end: string;
}

/**
 * Whether the replicas of a range satisfy the placement rules: all do ('scheduled'), the remaining ones are being moved
 * ('in-progress'), or at least one is misplaced and has no operator ('pending').
 */
export type PlacementState = 'scheduled' | 'in-progress' | 'pending';

export const FLOW_KINDS = ['read', 'write'] as const;

export interface StoreResponse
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
  readonly troubles?: readonly StoreFaultResponse[];
  /** The median duration of the store's recent Raft log syncs, or null if it has reported none. */
  readonly syncMs?: number | null;
}

export interface StoreFaultResponse extends StoreFault {
  /** How long this PD leader has known of the trouble. */
  readonly forMs: number;
}

export interface RegionResponse {
  readonly regionId: number;
  /** Region keys in hexadecimal; '' is the end of the key space. */
  readonly startKey: string;
  readonly endKey: string;
  readonly epoch: RegionEpoch;
  readonly leaderStoreId: number | null;
  readonly peers: readonly (PeerDescriptor & { readonly state: 'normal' | 'pending' | 'down' })[];
  readonly approximateBytes: number;
  readonly approximateKeys: number;
  readonly faults: readonly RegionFault[];
}

export interface SchedulerResponse {
  readonly name: string;
  readonly state: 'running' | 'paused';
  /** The maximum number of concurrent operators. `operators` is the current number. */
  readonly limit: number;
  readonly operators: number;
}

export interface SafePointResponse {
  /** Timestamps are strings because they do not fit in a JavaScript number. */
  readonly gcSafePoint: string;
  readonly txnSafePoint: string;
  readonly barriers: readonly { readonly name: string; readonly ts: string; readonly expiresAtMs: number | null }[];
}

export interface HotRegionResponse {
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
export interface HotStoreResponse {
  readonly storeId: number;
  readonly readBytesPerSecond: number;
  readonly readKeysPerSecond: number;
  readonly readRequestsPerSecond: number;
  readonly writtenBytesPerSecond: number;
  readonly writtenKeysPerSecond: number;
  readonly writeRequestsPerSecond: number;
  readonly hotLoad: number;
}

export interface ColumnarNodeResponse {
  /** The share number, starting at 1. */
  readonly share: number;
  readonly address: string;
}

export interface FeatureVersionResponse {
  readonly activeVersion: number;
  readonly processes: readonly ProcessVersion[];
}

/** The longest time for which PD holds back the response to 'await-notices'. */
export const NOTIFICATION_LONG_POLL_MS = 30_000;
/** The topic that PD itself publishes when a columnar node joins or is removed. */
export const COLUMNAR_NODES_TOPIC = 'columnar-nodes';

export interface NotificationCursor {
  readonly boardId: string;
  readonly sequence: number;
}

export interface NotificationResponse {
  readonly cursor: NotificationCursor;
  /** Null if PD does not know the request's cursor, so that notices may have been missed. */
  readonly topics: readonly string[] | null;
}

/** Returns how long PD may deliberately delay its response to a request. */
export function longPollMsOf(question: AdminRequest): number {
  return question.kind === 'await-notices' && question.after !== undefined ? NOTIFICATION_LONG_POLL_MS : 0;
}

interface ResponsesByKind {
  readonly features: FeatureVersionResponse;
  readonly 'activate-features': FeatureVersionResponse;
  readonly 'await-notices': NotificationResponse;
  readonly 'hot-regions': readonly HotRegionResponse[];
  readonly 'hot-stores': readonly HotStoreResponse[];
  readonly health: ClusterHealth;
  readonly stores: readonly StoreResponse[];
  readonly operators: readonly OperatorRecord[];
  readonly schedulers: readonly SchedulerResponse[];
  readonly settings: Settings;
  readonly 'safe-points': SafePointResponse;
  readonly regions: readonly RegionResponse[];
  readonly region: RegionResponse;
  readonly 'why-store': readonly SchedulingReason[];
  readonly 'why-region': readonly SchedulingReason[];
  readonly set: Settings;
  readonly rules: readonly RuleGroupJson[];
  readonly 'placement-states': readonly PlacementState[];
  readonly losses: DataLossReport;
  readonly recovery: RecoveryRecord | null;
  readonly 'columnar-nodes': readonly ColumnarNodeResponse[];
  readonly 'join-columnar-node': readonly ColumnarNodeResponse[];
}

/** The response type of a request. A command without a result returns null. */
export type AdminResponse<Kind extends AdminRequest['kind']> = Kind extends keyof ResponsesByKind
  ? ResponsesByKind[Kind]
  : null;

export interface PdAdmin {
  /** Rejects with PdError. */
  ask<Question extends AdminRequest>(question: Question): Promise<AdminResponse<Question['kind']>>;
}
