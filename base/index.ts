/** The public exports of `base`. */

export { AssertionError, assert, assertNever, assertOpen, defined } from './assert.ts';
export { isBug, RECOVERED_BUG, recoverWith, reportBugsTo, reportIfBug, reportIfDecoderBug, tryOr } from './bugs.ts';
export { capitalized } from './capitalized.ts';
export { ByteReader } from './codec/byte-reader.ts';
export { ByteWriter } from './codec/byte-writer.ts';
export {
  bufferOver,
  copyBytes,
  copyRange,
  maxUtf8Bytes,
  partOf,
  readBinary,
  readUtf8,
  viewOf,
  writeBinary,
  writeUtf8,
} from './codec/bytes.ts';
export { validityProblem } from './codec/certificates.ts';
export { keyFromHex, keyToHex } from './codec/hex-key.ts';
export {
  commonPrefixLength,
  keyFromBytes,
  keyOf,
  keyToBytes,
  nextKey,
  prefixNextKey,
  prefixRange,
  rangesOverlap,
} from './codec/key.ts';
export {
  type Decoded,
  decodeBytes,
  decodeDouble,
  decodeInt64,
  decodeUint64,
  decodeUint64PreferNumber,
  encodeBytes,
  encodeDouble,
  encodeInt64,
  encodeUint64,
  encodeUint64Halves,
  invertBytes,
  readWord,
  skipBytes,
} from './codec/memcomparable.ts';
export { lengthPrefixedSize, readUvarint, uvarintLength, writeUvarint } from './codec/varint.ts';
export { lowerBound, partitionPoint } from './collections/binary-search.ts';
export { flatMap, maxOf, pushAll, without } from './collections/flat-map.ts';
export { Heap } from './collections/heap.ts';
export { LruCache } from './collections/lru-cache.ts';
export { memoized } from './collections/memoized.ts';
export { appendTo, findDuplicate, groupBy } from './collections/multimap.ts';
export { PersistentMap } from './collections/persistent-map.ts';
export { sum } from './collections/sum.ts';
export { loadConfig } from './config.ts';
export { ConfigError } from './config-file.ts';
export { formatCount } from './counted.ts';
export { detachString } from './detach-string.ts';
export { parseDuration } from './duration.ts';
export type {
  Address,
  Clock,
  Connection,
  Disk,
  DiskErrorCode,
  DiskFile,
  Env,
  FileIdentity,
  Host,
  HttpsRoute,
  Listener,
  Network,
  Random,
  TimerHandle,
  Timers,
  TlsClientOptions,
} from './env/env.ts';
export { DiskError, OwnLockError } from './env/env.ts';
export {
  HeapLruCache,
  hasHeapHeadroom,
  isHeapTight,
  registerHeapCache,
  relieveHeap,
  YOUNG_GENERATION_BYTES,
} from './env/heap-headroom.ts';
export { InterruptibleWaits } from './env/interruptible-waits.ts';
export { descriptorBudget, type IoLimits, threadBudget } from './env/io-budget.ts';
export { pathOfLocalUrl } from './env/local-url.ts';
export { type FileImage, MemoryDisk } from './env/memory-disk.ts';
export {
  OutsideFileError,
  type OutsideFiles,
  type RandomAccessFile,
  type SourceFile,
  type WritableOutputFile,
} from './env/outside-files.ts';
export { pause, withTimeout } from './env/pauses.ts';
export { PeriodicTask } from './env/periodic-task.ts';
export type { ChildProcess, ProcessExit, Processes } from './env/processes.ts';
export { randomHex } from './env/random-hex.ts';
export { readDirectly, writeDirectly } from './env/real/direct-socket.ts';
export { loadInstalled, programDirectory } from './env/real/installed-package.ts';
export { canIdentifyPeers, isPeerSameUser, markPeerAsSameUser } from './env/real/peer-user.ts';
export { realEnv } from './env/real/real-env.ts';
export { realOutsideFiles } from './env/real/real-outside-files.ts';
export { backgroundProcesses, connectToParent, realProcesses } from './env/real/real-processes.ts';
export { batchesOver, canMoveSockets, parentThreadLink, realThreads, startThread } from './env/real/real-threads.ts';
export { renameFile } from './env/real/rename-file.ts';
export { runtime } from './env/real/runtime.ts';
export { detectTls, takeListeners } from './env/real/tls-detection.ts';
export { acceptTlsByRelay } from './env/real/tls-relay.ts';
export { listenOnSocket } from './env/real/unix-socket.ts';
export { wallClock } from './env/real/wall-clock.ts';
export { SeededRandom } from './env/seeded-random.ts';
export type { PairChange, PairStore, Site, TabChannel } from './env/site.ts';
export type { ParentThreadLink, Thread, ThreadPort } from './env/threads.ts';
export { TRACE_PARENT_BYTES, type Tracer, traceParentOf } from './env/trace.ts';
export { unavailableInBrowser } from './env/unavailable.ts';
export { messageOf } from './error-message.ts';
export { ExpectedError } from './expected-error.ts';
export {
  type ActiveFeatures,
  BASELINE_EVENT_FORMAT,
  BASELINE_FEATURE_VERSION,
  commonVersion,
  eventFormatAt,
  FEATURES,
  type Feature,
  featuresAt,
  hasFeature,
  NEWEST_EVENT_FORMAT,
  NEWEST_FEATURE_VERSION,
  type ProcessVersion,
  whyTooNew,
} from './feature-versions.ts';
export { GcFriendlyMap, GcFriendlySet } from './gc-friendly-map.ts';
export { FULL_DISK_DEBOUNCE_MS, HealthReports } from './health-reports.ts';
export { Hysteresis } from './hysteresis.ts';
export type {
  ColumnId,
  DatabaseId,
  IndexId,
  Key,
  KeyRange,
  KvPair,
  PeerId,
  RegionId,
  StoreId,
  TableId,
  Ts,
} from './ids.ts';
export {
  bytesOfPairs,
  composeTs,
  earlierTs,
  LOGICALS_PER_MICRO,
  LOGICALS_PER_MS,
  lastTsOfMicros,
  logicalOf,
  MAX_TS,
  MIN_KEY,
  maxOfTs,
  NO_TS,
  physicalMsOf,
} from './ids.ts';
export { createLogger, type Logger } from './log.ts';
export { apportion } from './memory/apportion.ts';
export { startBufferCollection } from './memory/buffer-collection.ts';
export { startHeapGrowthTuning } from './memory/heap-pacing.ts';
export { MemoryBudget } from './memory/memory-budget.ts';
export {
  defaultBudgetMb,
  type MemoryNeeds,
  type MemoryOverrides,
  type MemoryPlan,
  MIN_SERVER_BUDGET_MB,
  planMemory,
} from './memory/memory-plan.ts';
export { heapBytesFor, memoryShares } from './memory/memory-shares.ts';
export { Metrics, type MetricValue, sumOfMetricValues } from './metrics.ts';
export { readableLine } from './readable-log.ts';
export { ResourceStack, withResource } from './resource-stack.ts';
export { refuseHeldUpgrade, whyRetired } from './retired-processes.ts';
export { retry } from './retry.ts';
export { BatchSizer } from './scheduler/batch-sizer.ts';
export { SchedulingGroup } from './scheduler/fair-queue.ts';
export { withScheduler } from './scheduler/scheduler.ts';
export {
  forEachInSteps,
  mapInSteps,
  mapSteps,
  runInSlices,
  runSteps,
  runToCompletion,
  type Steps,
} from './scheduler/steps.ts';
export {
  type Deadline,
  isKilled,
  type Priority,
  Task,
  type TaskEnv,
  type TaskOwner,
  type YieldPoint,
  yieldNow,
  yieldToSockets,
} from './scheduler/task.ts';
export { isMuchSlower, medianLatency, SLOW_DISK_DEBOUNCE_MS, SyncLatency } from './slow-disk.ts';
export { SoftMap } from './soft-map.ts';
export { compareStrings, cooperativeSort } from './sort/cooperative-sort.ts';
export type { OpenRun } from './sort/external-sort.ts';
export { ExternalSort } from './sort/external-sort.ts';
export {
  arrayOrder,
  type BatchSource,
  type GatherRows,
  KWayMerge,
  type RowOrder,
  singleBatch,
} from './sort/k-way-merge.ts';
export { type RecordOrder, SortedRuns } from './sort/sorted-runs.ts';
export { closestName } from './spelling.ts';
export { SPILL_BLOCK_BYTES, type SpillBlock, SpillFile, SpillReader } from './spill/spill-file.ts';
export { type TemporaryFile, TemporaryFiles } from './spill/temporary-files.ts';
export { Starvation } from './starvation.ts';
export { TextBuilder } from './text-builder.ts';
export { decodeTextFile, lineAt, NOT_UTF8, TextFileDecoder, textFileBytes } from './text-file.ts';
export {
  blockForQuickReply,
  newQuickReplies,
  nextQuickCall,
  postQuickReply,
  type QuickReplies,
} from './threads/quick-replies.ts';
export { type Notified, type PackedError, type Remote, ThreadEndedError, ThreadLink } from './threads/thread-link.ts';
export { DAY_MS, MEGABYTE, MICROS_PER_MS, MINUTE_MS, SECOND_MS } from './units.ts';
export {
  chain,
  isPromise,
  suppressUnhandled,
  type ValueOrPromise,
  withCleanup,
  withFinally,
} from './value-or-promise.ts';
export { build, version } from './version.ts';
export { type Resolvers, withResolvers } from './with-resolvers.ts';
