/**
 * Restricts a gRPC server to the protocols of TiKV 8.5 and its PD, for the TiKV-only mode. Only the methods listed here
 * are served, and Shoal's extension fields (numbers from 1000 on) are removed from requests and responses. A method or
 * field that is added later is therefore left out without any change here.
 */

import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { EXTENDED_MESSAGES, FIRST_EXTENSION_FIELD, METHOD_MESSAGES } from './generated/extensions.ts';

const TIKV_METHODS: Readonly<Record<string, string>> = {
  'tikvpb.Tikv': `
    KvGet KvScan KvPrewrite KvPessimisticLock KVPessimisticRollback KvTxnHeartBeat KvCheckTxnStatus
    KvCheckSecondaryLocks KvCommit KvCleanup KvBatchGet KvBatchRollback KvScanLock KvResolveLock KvDeleteRange KvFlush
    KvBufferBatchGet RawGet RawBatchGet RawPut RawBatchPut RawDelete RawBatchDelete RawScan RawBatchScan RawDeleteRange
    RawGetKeyTTL RawCompareAndSwap RawChecksum UnsafeDestroyRange SplitRegion ReadIndex CheckLeader GetStoreSafeTS
    GetLockWaitInfo GetLockWaitHistory GetHealthFeedback BroadcastTxnStatus Coprocessor Raft BatchRaft Snapshot
    BatchCommands`,
  'cdcpb.ChangeData': 'EventFeed EventFeedV2',
  'deadlock.Deadlock': 'GetWaitForEntries Detect',
  'debugpb.Debug': 'GetClusterInfo GetStoreInfo',
  // The GC state API is missing, because it came after PD 8.5.
  'pdpb.PD': `
    GetClusterInfo GetMembers Tso Bootstrap IsBootstrapped AllocID GetStore PutStore GetAllStores StoreHeartbeat
    RegionHeartbeat GetRegion GetPrevRegion GetRegionByID ScanRegions BatchScanRegions AskSplit ReportSplit
    AskBatchSplit ReportBatchSplit GetClusterConfig PutClusterConfig ScatterRegion SplitRegions GetOperator
    GetGCSafePoint UpdateGCSafePoint UpdateServiceGCSafePoint StoreGlobalConfig LoadGlobalConfig WatchGlobalConfig
    ReportMinResolvedTS SetExternalTimestamp GetExternalTimestamp GetMinTS`,
  'keyspacepb.Keyspace': 'LoadKeyspace',
  'etcdserverpb.KV': 'Range Txn',
  'etcdserverpb.Cluster': 'MemberAdd MemberRemove MemberList',
  'etcdserverpb.Maintenance': 'Status MoveLeader',
  'grpc.health.v1.Health': 'Check Watch',
  // The Raft stream between PD members takes the place of etcd's peer protocol. No client uses it.
  'pdmemberpb.Replication': 'Exchange',
};

export interface MessageFilters {
  request(bytes: Buffer): Buffer;
  response(bytes: Buffer): Buffer;
}

/** Returns the functions that remove extension fields from a method's messages, or undefined if TiKV lacks the method. */
export function tikvFiltersOf(service: string, method: string): MessageFilters | undefined {
  const types = METHOD_MESSAGES[`${service}/${method}`];
  if (types === undefined || TIKV_METHODS[service]?.split(/\s+/).includes(method) !== true) return undefined;
  return {
    request: (bytes) => stripExtensionFields(types.request, bytes),
    response: (bytes) => stripExtensionFields(types.response, bytes),
  };
}

/** Removes the extension fields from an encoded message, at every depth. */
function stripExtensionFields(type: string, bytes: Uint8Array): Buffer {
  const nested = EXTENDED_MESSAGES[type];
  if (nested === undefined) return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const reader = new BinaryReader(bytes);
  const writer = new BinaryWriter();
  while (reader.pos < reader.len) {
    const [field, wireType] = reader.tag();
    const child = nested[field];
    if (field >= FIRST_EXTENSION_FIELD) reader.skip(wireType, field);
    else if (child === undefined) writer.tag(field, wireType).raw(reader.skip(wireType, field));
    else writer.tag(field, WireType.LengthDelimited).bytes(stripExtensionFields(child, reader.bytes()));
  }
  const kept = writer.finish();
  return Buffer.from(kept.buffer, kept.byteOffset, kept.length);
}
