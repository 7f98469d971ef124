/** The public API of the placement driver (PD). */

export type { AdminOperator, AdminRequest, RuleChangeRequest } from './client/admin-requests.ts';
export type {
  AdminResponse,
  HexRange,
  HotRegionResponse,
  PdAdmin,
  PlacementState,
  RegionResponse,
  StoreResponse,
} from './client/pd-admin.ts';
export {
  COLUMNAR_NODES_TOPIC,
  type FeatureResponse,
  FLOW_KINDS,
  fetchFeatures,
  longPollMsOf,
  type NoticeCursor,
} from './client/pd-admin.ts';
export type { PdClient } from './client/pd-client.ts';
export type { StoreBalance, TikvPdStats, TikvRegionStats, TikvStoreStats } from './client/tikv-figures.ts';
export type { TimestampOracle } from './client/timestamp-oracle.ts';
export { storeVersions, withFeatureVersion } from './cluster/features.ts';
export { isJoint } from './cluster/region-info.ts';
export { CATCH_UP_SHARE, SAVE_AHEAD_MS, TimestampState } from './cluster/tso.ts';
export { type ClusterHealth, idsText, PD_CONDITIONS, quorumProblem } from './health/cluster-problems.ts';
export { type Health, healthOf, type Problem, problem } from './health/conditions.ts';
export { REGION_FAULTS, type RegionFault } from './health/region-faults.ts';
export { ACTIVITY_LIMITS, type CommitLink, type StoreActivity, type StoreCpu } from './protocol/activity.ts';
export { LOAD_KEYS, loadOfRead, loadOfWrite } from './protocol/load.ts';
export {
  type Flow,
  type GcState,
  PdError,
  type PdErrorKind,
  type PeerChange,
  type PeerChangeKind,
  type RegionFlow,
  type RegionHeartbeat,
  type RegionInstruction,
  type RegionStatistics,
  type RegionWithLeader,
  type SplitIds,
  type StoreFlow,
  type StoreHeartbeat,
} from './protocol/messages.ts';
export {
  compareEpochs,
  type PeerDescriptor,
  type PeerRole,
  type Region,
  type RegionEpoch,
  type StoreDescriptor,
} from './protocol/meta.ts';
export type { Inventory, RecoveryOrders, ReplicaReport } from './protocol/recovery-orders.ts';
export type { Loss, RecoveryRecord } from './protocol/recovery-record.ts';
export type { ReplicaId, StoreTrouble, StoreTroubleKind } from './protocol/store-trouble.ts';
export type { DataLossReport } from './recovery/recovery.ts';
export type { ScheduleConfig } from './schedule/config.ts';
export type { RuleGroupJson, RuleJson } from './schedule/rules/rule-json.ts';
export { STORE_CONDITIONS, type StoreCondition } from './schedule/store-condition.ts';
export {
  type ColumnarNodeList,
  columnarNodes,
  withColumnarNode,
  withoutColumnarNode,
} from './server/columnar-nodes.ts';
export { LocalOracle } from './server/local-oracle.ts';
export { LocalPdClient } from './server/local-pd-client.ts';
export { PlacementDriver } from './server/placement-driver.ts';
export { verifyStandaloneDirectory } from './server/verify-standalone.ts';
