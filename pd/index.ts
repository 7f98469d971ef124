/** The public API of the placement driver (PD). */

export type { AdminOperator, AdminRequest, RuleChangeRequest } from './client/admin-requests.ts';
export type {
  AdminResponse,
  HexKeyRange,
  PdAdmin,
  PlacementState,
  RegionResponse,
  StoreResponse,
} from './client/pd-admin.ts';
export {
  COLUMNAR_NODES_TOPIC,
  type FeatureVersionResponse,
  FLOW_KINDS,
  longPollMsOf,
  type NotificationCursor,
} from './client/pd-admin.ts';
export type { PdClient } from './client/pd-client.ts';
export { ThreadTimestampOracle } from './client/thread-oracle.ts';
export type { StoreBalanceScores, TikvPdStats, TikvRegionStats, TikvStoreStats } from './client/tikv-figures.ts';
export type { TimestampOracle } from './client/timestamp-oracle.ts';
export { withFeatureVersion } from './cluster/features.ts';
export { ZERO_TRAFFIC } from './cluster/hot-regions.ts';
export { isJoint } from './cluster/region-info.ts';
export {
  applyMoves,
  type CounterGrant,
  type CounterMove,
  type CounterState,
  counterStateAt,
  MAX_COUNTER_VALUE,
  SequencedCounter,
  type SequenceRequest,
  type SequenceResponse,
  Sequencer,
} from './cluster/sequencer.ts';
export {
  CLOCK_SLEW_FRACTION,
  MAX_SKEW_MS,
  TimestampState,
  TSO_SAVE_WINDOW_MS,
  untilClockReaches,
} from './cluster/tso.ts';
export { type ClusterHealth, idsText, PD_CONDITIONS, quorumProblem } from './health/cluster-problems.ts';
export { type Health, healthOf, type Problem, problem } from './health/conditions.ts';
export { REGION_FAULTS, type RegionFault } from './health/region-faults.ts';
export {
  ACTIVITY_LIMITS,
  type CrossRegionCommitSample,
  type StoreActivity,
  type StoreCpu,
} from './protocol/activity.ts';
export { LOAD_SAMPLE_KEY_COUNT, loadOfRead, loadOfWrite, MAX_INDEPENDENT_PARTS } from './protocol/load.ts';
export {
  type GcState,
  PdError,
  type PdErrorKind,
  type PeerChange,
  type PeerChangeKind,
  type ReadWriteTraffic,
  type RegionHeartbeat,
  type RegionInstruction,
  type RegionStatistics,
  type RegionTraffic,
  type RegionWithLeader,
  type SplitIds,
  type StoreHeartbeat,
  type StoreTraffic,
} from './protocol/messages.ts';
export {
  compareEpochs,
  type PeerDescriptor,
  type PeerRole,
  type Region,
  type RegionEpoch,
  type StoreDescriptor,
} from './protocol/meta.ts';
export type { RecoveryOrders, ReplicaReport, StoreReplicaInventory } from './protocol/recovery-orders.ts';
export type { PossibleDataLoss, RecoveryRecord } from './protocol/recovery-record.ts';
export type { ReplicaId, StoreFault, StoreFaultKind } from './protocol/store-trouble.ts';
export type { DataLossReport } from './recovery/recovery.ts';
export { outlastEarlierLeases } from './replica/earlier-leases.ts';
export type { ScheduleConfig } from './schedule/config.ts';
export { MACHINE_LABEL } from './schedule/rules/isolation.ts';
export type { RuleGroupJson, RuleJson } from './schedule/rules/rule-json.ts';
export { STORE_CONDITIONS, type StoreCondition } from './schedule/store-condition.ts';
export {
  type ColumnarNodeList,
  columnarNodes,
  withColumnarNode,
  withoutColumnarNode,
} from './server/columnar-nodes.ts';
export { LocalTimestampOracle } from './server/local-oracle.ts';
export { localPdClient } from './server/local-pd-client.ts';
export { PlacementDriver } from './server/placement-driver.ts';
export { verifyStandaloneDirectory } from './server/verify-standalone.ts';
