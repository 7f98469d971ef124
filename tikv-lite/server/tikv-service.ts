/**
 * The gRPC service tikvpb.Tikv. Each command is one function, reachable both as its own method and through
 * BatchCommands. Raft messages and snapshots from other stores arrive here too.
 */

import {
  type Key,
  type KeyRange,
  keyFromBytes,
  messageOf,
  type RegionId,
  type Tracer,
  type Ts,
} from '../../base/index.ts';
import {
  addHealthService,
  DirectStreamsDefinition,
  deadlock,
  type GrpcServer,
  type Handlers,
  type IdentityGuard,
  kvrpcpb,
  pathOf,
  type RpcContext,
  tikvpb,
  type UnaryCall,
} from '../../base/rpc/index.ts';
import type { PdClient, Region } from '../../pd/index.ts';
import { rangeFromProto, regionToProto } from '../../pd/rpc/index.ts';
import { clipRange, endOf } from '../kv/key-tree.ts';
import { regionKeyOf } from '../raftstore/region-keys.ts';
import type { RegionAdmin } from '../raftstore/region-kv.ts';
import type { KvService } from '../txn/kv-service.ts';
import { confirmLeaderClaims } from '../txn/leader-check.ts';
import type { LockWait } from '../txn/lock-waits.ts';
import type { SafeTimestamps } from '../txn/safe-timestamps.ts';
import { type CommandTable, serveBatchCommands } from './batch-commands.ts';
import { clusterIdOf, commandWrapper, type RegionsOfStore } from './command-support.ts';
import { contextFromProto, NO_BYTES } from './convert/basics.ts';
import { FORWARDED_HOST_HEADER, Forwarder } from './forwarding.ts';
import { addDeadlockService, type DeadlockHandler, waitToProto } from './grpc-deadlock-client.ts';
import { LeaderCheckReceiver } from './leader-check-deltas.ts';
import { type RaftReceiver, raftHandlers } from './raft-handlers.ts';
import { splitInSteps } from './split-in-steps.ts';
import type { StoreAdapter } from './store-node.ts';
import { withTracing } from './traced-commands.ts';
import { type TxnCommands, txnCommands } from './txn-commands.ts';
import { TxnOwners } from './txn-owners.ts';

/** What the service needs of its store. */
export interface NetworkedStore extends RaftReceiver, RegionsOfStore {
  readonly regions: readonly RegionAdmin[];
  region(regionId: RegionId): RegionAdmin | undefined;
  readonly flow: { readonly slowScore: number };
}

export interface TikvServiceOptions extends RpcContext {
  readonly store: NetworkedStore;
  readonly kv: KvService;
  /** The safe timestamps of the store's replicas. */
  readonly safe: SafeTimestamps;
  readonly pd: Pick<PdClient, 'askBatchSplit' | 'clusterId' | 'getAllStores'>;
  /** Serves the deadlock detection requests of other stores. */
  readonly deadlocks?: DeadlockHandler | undefined;
  /** Returns the lock waits on this store. */
  readonly lockWaits?: (() => readonly LockWait[]) | undefined;
  /** Receives the function that tells whether the client of a transaction is gone. */
  readonly watchClients?: ((isAbandoned: (startTs: Ts) => boolean) => void) | undefined;
  readonly adapter?: StoreAdapter | undefined;
  readonly tracer?: Tracer | undefined;
}

/** The methods that only Shoal's own processes call. They must name their cluster once all its members can. */
export const INTERNAL_METHODS: ReadonlySet<string> = new Set([
  ...(['raft', 'batchRaft', 'snapshot'] as const).map((name) =>
    pathOf(tikvpb.TikvDefinition, tikvpb.TikvDefinition.methods[name]),
  ),
  pathOf(deadlock.DeadlockDefinition, deadlock.DeadlockDefinition.methods.detect),
  pathOf(DirectStreamsDefinition, DirectStreamsDefinition.methods.check),
]);

/** Adds the service of a store, and the health check for it. */
export function addTikvService(server: GrpcServer, options: TikvServiceOptions): void {
  const { store, kv, timers, logger } = options;
  const owners = new TxnOwners(timers);
  server.onClose(() => owners.close());
  options.watchClients?.((startTs) => owners.isAbandoned(startTs));
  const own = txnCommands(kv, store, logger);
  const txn = withTracing(options.tracer, options.adapter?.commands(own, kv, logger) ?? own);
  let feedbacks = 0n;
  const getHealthFeedback = (): kvrpcpb.GetHealthFeedbackResponse => {
    const slowScore = Math.floor(store.flow.slowScore);
    return { healthFeedback: { storeId: BigInt(store.storeId), feedbackSeqNo: ++feedbacks, slowScore } };
  };
  const commands: CommandTable = {
    ...txn,
    getHealthFeedback: () => Promise.resolve(getHealthFeedback()),
    broadcastTxnStatus: () => Promise.resolve({}),
    empty: ({ testId }) => Promise.resolve({ testId }),
  };
  const { guard } = server;
  const forwarder = new Forwarder(options);
  server.add(tikvpb.TikvDefinition, {
    ...withClusterCheck(guard, { ...txnMethods(txn), ...storeMethods(options), getHealthFeedback }),
    ...raftHandlers(store, logger),
    batchCommands: (stream) => {
      const target = stream.header(FORWARDED_HOST_HEADER) ?? '';
      if (target === '') serveBatchCommands(stream, commands, timers, { owners, guard });
      else forwarder.forward(stream, target);
    },
  });
  if (options.deadlocks !== undefined) addDeadlockService(server, options.deadlocks);
  addHealthService(server, [tikvpb.TikvDefinition.fullName]);
}

type TikvHandlers = Handlers<typeof tikvpb.TikvDefinition>;

/** Makes unary methods refuse a request whose context names another cluster. */
function withClusterCheck(guard: IdentityGuard | undefined, handlers: TikvHandlers): TikvHandlers {
  type UnaryHandler = (request: object, call: UnaryCall) => unknown;
  const checked =
    (handler: UnaryHandler): UnaryHandler =>
    (request, call) => {
      const refusal = guard?.checkClusterId(clusterIdOf(request), call.peer);
      if (refusal !== undefined) throw refusal;
      return handler(request, call);
    };
  return Object.fromEntries(
    Object.entries(handlers).map(([name, handler]) => [name, checked(handler as UnaryHandler)]),
  );
}

function txnMethods(txn: TxnCommands): TikvHandlers {
  return {
    kvGet: txn.get,
    coprocessor: txn.coprocessor,
    kvBatchGet: txn.batchGet,
    kvScan: txn.scan,
    kvPrewrite: txn.prewrite,
    kvCommit: txn.commit,
    kvCleanup: txn.cleanup,
    kvBatchRollback: txn.batchRollback,
    kvCheckTxnStatus: txn.checkTxnStatus,
    kvCheckSecondaryLocks: txn.checkSecondaryLocks,
    kvResolveLock: txn.resolveLock,
    kvPessimisticLock: txn.pessimisticLock,
    kVPessimisticRollback: txn.pessimisticRollback,
    kvTxnHeartBeat: txn.txnHeartBeat,
    kvScanLock: txn.scanLock,
    kvDeleteRange: txn.deleteRange,
    kvGC: txn.gc,
  };
}

function storeMethods({ store, kv, safe, pd, clock, timers, lockWaits, logger }: TikvServiceOptions): TikvHandlers {
  const answering = commandWrapper(logger);
  const leaderChecks = new LeaderCheckReceiver((claims) => confirmLeaderClaims(store, safe, claims));
  return {
    splitRegion: answering(kvrpcpb.SplitRegionResponse, async (request: kvrpcpb.SplitRegionRequest) => {
      const context = contextFromProto(request.context);
      kv.requireReplica(context);
      const region = store.region(context.regionId)!;
      const keys = splitKeysOf(request, region.region.range);
      if (keys.length === 0) return { regions: [regionToProto(region.region)], errors: [] };
      const split = async (part: Region, some: readonly Key[]): Promise<readonly Region[]> => {
        const ids = await pd.askBatchSplit(part, some.length);
        return await region.admin.split(some.map((splitKey, at) => ({ splitKey, ...ids[at]! })));
      };
      const regions = await splitInSteps(region.region, keys, split, {
        clock,
        timers,
        requests: () => region.statistics.flow.requests,
      });
      const messages = regions.map(regionToProto);
      return { regions: messages, left: messages[0], right: messages.at(-1), errors: [] };
    }),

    async unsafeDestroyRange(request) {
      const range = rangeFromProto(request.startKey, request.endKey);
      try {
        for (const region of store.regions) if (region.isLeader) await destroyRangeInRegion(kv, region, range);
        return { error: '' };
      } catch (error) {
        return { error: messageOf(error) };
      }
    },

    readIndex: answering(kvrpcpb.ReadIndexResponse, async (request: kvrpcpb.ReadIndexRequest) => {
      const context = { ...contextFromProto(request.context), replicaRead: true };
      kv.requireReplica(context);
      const region = store.region(context.regionId)!;
      await region.readIndex(request.startTs as Ts);
      kv.requireReplica(context);
      return { readIndex: BigInt(region.appliedIndex) };
    }),

    checkLeader: (request) => leaderChecks.respond(request),
    getStoreSafeTS({ keyRange }) {
      const range = rangeFromProto(keyRange?.startKey ?? NO_BYTES, keyRange?.endKey ?? NO_BYTES);
      safe.noteStaleRead();
      return { safeTs: safe.minSafeTs(store.regions, range) };
    },
    broadcastTxnStatus: () => ({}),
    getLockWaitInfo: () => ({ error: '', entries: lockWaits?.().map(waitToProto) ?? [] }),
    getLockWaitHistory: () => ({ error: '', entries: [] }),
  };
}

/** Returns the sorted, distinct split keys that are strictly inside the region. */
function splitKeysOf({ splitKeys, splitKey }: kvrpcpb.SplitRegionRequest, range: KeyRange): Key[] {
  const asked = splitKeys.length > 0 ? splitKeys : [splitKey];
  const keys = new Set<Key>();
  for (const bytes of asked) {
    const key = regionKeyOf(keyFromBytes(bytes));
    if (key > range.start && (range.end === undefined || key < range.end)) keys.add(key);
  }
  return [...keys].sort();
}

/** Destroys the part of the range that the region holds. */
async function destroyRangeInRegion(kv: KvService, region: RegionAdmin, range: KeyRange): Promise<void> {
  const part = clipRange(range, region.regionRange);
  const context = { regionId: region.regionId, epoch: region.epoch, peer: region.peer };
  if (part.start < endOf(part)) await kv.handle(context, 'destroyRange', [part]);
}
