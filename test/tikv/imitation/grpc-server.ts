/**
 * A gRPC server that is restricted to the protocols of TiKV 8.5 and its PD. Only the methods listed here
 * are served, and Shoal's extension fields (numbers from 1000 on) are removed from requests and responses. A method or
 * field that is added later is therefore left out without any change here.
 */

import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { EXTENDED_MESSAGES, FIRST_EXTENSION_FIELD, METHOD_MESSAGES } from '../../../base/rpc/generated/extensions.ts';
import { GrpcServer, type Handlers, pdpb } from '../../../base/rpc/index.ts';
import { decodeMessage } from '../../../base/rpc/message-codec.ts';
import type { AnyMessageType, ServiceDefinition, UnaryCall } from '../../../base/rpc/service.ts';

const TIKV_METHODS: Readonly<Record<string, string>> = {
  'tikvpb.Tikv': `
    KvGet KvScan KvPrewrite KvPessimisticLock KVPessimisticRollback KvTxnHeartBeat KvCheckTxnStatus
    KvCheckSecondaryLocks KvCommit KvCleanup KvBatchGet KvBatchRollback KvScanLock KvResolveLock KvDeleteRange
    UnsafeDestroyRange SplitRegion ReadIndex CheckLeader GetStoreSafeTS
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

export class TikvGrpcServer extends GrpcServer {
  constructor(options: ConstructorParameters<typeof GrpcServer>[0] = {}) {
    super({ ...options, directStreams: undefined });
  }

  override add<S extends ServiceDefinition>(service: S, handlers: Handlers<S>): void {
    const served = TIKV_METHODS[service.fullName]?.split(/\s+/) ?? [];
    const methods = Object.entries(service.methods).flatMap(([name, method]) => {
      const types = METHOD_MESSAGES[`${service.fullName}/${method.name}`];
      if (types === undefined || !served.includes(method.name)) return [];
      const requestType = withoutExtensions(method.requestType, types.request);
      return [[name, { ...method, requestType, responseType: withoutExtensions(method.responseType, types.response) }]];
    });
    const isPd = service.fullName === pdpb.PDDefinition.fullName;
    const replaced = isPd ? { splitRegions: splitAsTikv(handlers as unknown as SplitHandlers) } : {};
    super.add({ ...service, methods: Object.fromEntries(methods) }, { ...handlers, ...replaced });
  }
}

interface SplitHandlers {
  getRegion(request: pdpb.GetRegionRequest, call: UnaryCall): Promise<pdpb.GetRegionResponse>;
  splitRegions(request: pdpb.SplitRegionsRequest, call: UnaryCall): Promise<pdpb.SplitRegionsResponse>;
}

/** TiKV's PD counts a key that is already a boundary as unfinished, and returns only the new regions. */
function splitAsTikv(pd: SplitHandlers): SplitHandlers['splitRegions'] {
  return async (request, call) => {
    const splitKeys: Uint8Array[] = [];
    for (const regionKey of request.splitKeys) {
      const { region } = await pd.getRegion(pdpb.GetRegionRequest.create({ header: request.header, regionKey }), call);
      if (region === undefined || Buffer.compare(region.startKey, regionKey) !== 0) splitKeys.push(regionKey);
    }
    const response = await pd.splitRegions({ ...request, splitKeys }, call);
    const percentage = Math.floor((100 * response.regionsId.length) / Math.max(1, request.splitKeys.length));
    return { ...response, finishedPercentage: BigInt(percentage) };
  };
}

function withoutExtensions(type: AnyMessageType, name: string): AnyMessageType {
  return {
    encode: (message, writer = new BinaryWriter()) =>
      writer.raw(stripExtensionFields(name, type.encode(message).finish())),
    decode(input: Uint8Array | BinaryReader) {
      const bytes = input instanceof BinaryReader ? remainingBytes(input) : input;
      return decodeMessage(type as never, stripExtensionFields(name, bytes));
    },
  };
}

function remainingBytes(reader: BinaryReader): Uint8Array {
  const writer = new BinaryWriter();
  while (reader.pos < reader.len) {
    const [field, wireType] = reader.tag();
    writer.tag(field, wireType).raw(reader.skip(wireType, field));
  }
  return writer.finish();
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
