/** The public API of `tikv-lite`. */

export { CachedEngine, MAX_FILL_PAIRS } from './cache/cached-engine.ts';
export { TransactionalBulkWrite } from './client/bulk-write.ts';
export { ChangeNotices, LOST_NOTICE_MS, noticeTriggeredTask } from './client/change-notices.ts';
export { ClusterStorage, openClusterStorage } from './client/cluster-storage.ts';
export { type ClusterClock, openClusterClock } from './client/cluster-time.ts';
export { type ClusterView, clusterViewOf, type RegionStatus, type StoreStatus } from './client/cluster-view.ts';
export { BINLOG_NOTE_FORMAT, BINLOG_NOTE_PREFIX, noteOfTableKey } from './client/commit/table-notes.ts';
export { GARBAGE_COLLECTION, type GcOptions } from './client/garbage-collector.ts';
export { BATCH_BYTES, KeyListScanner, KeyQueue, MAX_BATCH_BYTES } from './client/key-list-scanner.ts';
export { LocalDagStream } from './client/local-dag-stream.ts';
export { LocalStorage, openStorage } from './client/local-storage.ts';
export {
  decodeOrderRecord,
  isOrderRecord,
  ORDER_RECORD_FORMAT,
  orderRecordContents,
  orderRecordRange,
} from './client/order-records.ts';
export { RangesScanner } from './client/ranges-scanner.ts';
export { readRecordedSafePoint } from './client/recorded-safe-point.ts';
export { changeRetention, DEFAULT_RETENTION, maxPossibleSafePoint, readRetention } from './client/retention.ts';
export type { ConflictBackOff } from './client/storage.ts';
export {
  BatchTooLargeError,
  type BulkWrite,
  type BulkWriteOptions,
  type Checkpoint,
  type CommitTsUpperBound,
  type DagSelect,
  type DagStream,
  DeadlockError,
  type GarbageCollection,
  type LockOptions,
  type LockResult,
  type LockWaitState,
  LostLockError,
  MAX_REMOTE_VALUE_BYTES,
  PACKED_PAIRS,
  type Prefetcher,
  type PreparedLocks,
  type PreparedTransactions,
  type PriorBufferedWrite,
  type Reader,
  type ReadOptions,
  type ReplicaRead,
  type ScanFilter,
  type Scanner,
  type ScanOptions,
  type Snapshot,
  type Storage,
  type Transaction,
  type TransactionActivity,
  TransactionError,
  type TransactionErrorKind,
  type TransactionOptions,
  type TransactionRangeLocks,
  type WriteSpillOptions,
} from './client/storage.ts';
export { areTikv, hasTikvStores } from './client/store-vendor.ts';
export { tikvClusterViewOf } from './client/tikv-cluster-view.ts';
export { overlayScanner } from './client/union-reader.ts';
export { waitUntilStorageReady } from './client/until-served.ts';
export type { DagExecutor, DagLimit, DagRequest } from './coprocessor/dag.ts';
export { type CoprocessorAbilities, isPushableAggregate } from './coprocessor/pushable.ts';
export {
  type ChangeFeed,
  ChangesCollectedError,
  type CommittedChange,
  type FeedStall,
  type FeedSubscription,
} from './feed/change-feed.ts';
export { leastResolvedTs } from './feed/subscribed-range.ts';
export { clipRange, endOf, type KeyTree, newKeyTree, rangeContains } from './kv/key-tree.ts';
export type { KvEngine, KvReader, WriteOperation } from './kv/kv-engine.ts';
export { MemoryEngine } from './kv/memory-engine.ts';
export { PAGE_BYTES, PageSizer } from './kv/page-size.ts';
export { openLevelEngine } from './leveldb/level-engine.ts';
export { listFileNames } from './leveldb/recovery/stored-files.ts';
export type { RangeLock } from './mvcc/range-lock.ts';
export { locksOfPage, rangeAround } from './mvcc/range-lock.ts';
export {
  MAX_SESSION_SETTINGS_ID,
  type StatementOrder,
  settingsIdOf,
  statementNumberOf,
} from './mvcc/statement-order.ts';
export { RELAY_DATA_PREFIX } from './raftstore/admission.ts';
export { type LockedDirectory, lockStoreDirectory, openStore, readStoreIdentity } from './raftstore/open-store.ts';
export { regionRangeOf } from './raftstore/region-keys.ts';
export type { RegionAdmin, RegionKv, RegionObserver, RegionSplit } from './raftstore/region-kv.ts';
export type { SplitLimits } from './raftstore/split-checker.ts';
export type { Store } from './raftstore/store.ts';
export { StoreError } from './raftstore/store-error.ts';
export { METADATA_TABLE_ID, OTHER_TABLE_ID, type TableCounter, TableTraffic } from './raftstore/table-traffic.ts';
export type { RegionMessage, StoreTransport } from './raftstore/transport.ts';
export { localCompaction } from './server/compaction.ts';
export { NODE_FILE, refuseForeignDirectory, refuseNodeDirectory } from './server/foreign-directory.ts';
export { retryUntilPdResponds } from './server/join-cluster.ts';
export {
  allPairsOf,
  copyInMemory,
  copyToDirectory,
  engineOfPairs,
  expireHistory,
  readTimestampFloorMs,
} from './server/memory-copies.ts';
export { MemoryStore } from './server/memory-store.ts';
export { installReplacementStore } from './server/replacement.ts';
export { openStandaloneStore, type StandaloneStore } from './server/standalone-store.ts';
export type { FlowListener } from './server/store-flow.ts';
export { measureStoreMemory, storeMemoryOptions } from './server/store-memory.ts';
export { openStoreNode, type StoreAdapter, type StoreNode } from './server/store-node.ts';
export { loadEngine, storeEngine } from './server/write-through.ts';
export type { RequestContext } from './txn/kv-service.ts';
export { RegionHost } from './txn/region-host.ts';
export type { RecordCount } from './txn/region-service.ts';
