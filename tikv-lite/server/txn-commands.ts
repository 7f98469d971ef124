/**
 * The transactional commands of tikvpb.Tikv, which translate between any TiKV client and the store's `KvService`.
 * Region errors and key errors are part of the response; an exception here is a bug.
 */

import {
  type Key,
  type KeyRange,
  keyFromBytes,
  keyToBytes,
  type Logger,
  MAX_TS,
  NO_TS,
  type Ts,
} from '../../base/index.ts';
import { coprocessor, kvrpcpb } from '../../base/rpc/index.ts';
import { rangeFromProto } from '../../pd/rpc/index.ts';
import { replyToProto, requestFromProto } from '../coprocessor/wire/messages.ts';
import { clipRange, rangeAfterPage } from '../kv/key-tree.ts';
import type { LockInfo } from '../mvcc/lock.ts';
import { LockedRead, readTsOf } from '../mvcc/read.ts';
import type { KvService, RequestContext } from '../txn/kv-service.ts';
import type { OkOrFailed } from '../txn/region-service.ts';
import { commandWrapper, keyLockedError, lockedPair, type RegionsOfStore, regionRange } from './command-support.ts';
import {
  bypassedLocksOf,
  contextFromProto,
  keysFromBytes,
  NO_BYTES,
  pairToProto,
  rangeToProto,
  ttlFromProto,
} from './convert/basics.ts';
import { ingestFromProto } from './convert/ingest.ts';
import { keyErrorToProto, lockInfoToProto } from './convert/key-error.ts';
import { prewriteFromProto } from './convert/prewrite.ts';
import {
  checkRangesFromProto,
  lockRangesFromProto,
  releaseRangesFromProto,
  reserveCommitFromProto,
} from './convert/range-locks.ts';
import { readIndexesRequestFromProto, readIndexesToProto } from './convert/read-indexes.ts';
import { pagesToProto, scanRangesFromProto } from './convert/scan-ranges.ts';
import { txnStatusToProto } from './convert/txn-status.ts';
import { lockPessimistically } from './pessimistic-lock-command.ts';
import { scanForClient } from './scan-command.ts';

const LOCKS_PER_PAGE = 256;

export type TxnCommands = ReturnType<typeof txnCommands>;

/** Returns the handlers, keyed by the case names of BatchCommands. */
export function txnCommands(kv: KvService, store: RegionsOfStore, logger: Logger | undefined) {
  const answering = commandWrapper(logger);
  return {
    get: answering(kvrpcpb.GetResponse, async (request: kvrpcpb.GetRequest) => {
      const context = contextFromProto(request.context);
      const key = keyFromBytes(request.key);
      const bypass = bypassedLocksOf(request.context);
      const isLatest = request.version === MAX_TS && bypass === undefined && context.replicaRead !== true;
      const found = isLatest
        ? await kv.handle(context, 'getLatest', [key])
        : await kv.handle(context, 'get', [key, readTsOf(request.version as Ts), bypass]);
      if (found === undefined) return { value: NO_BYTES, notFound: true, commitTs: 0n };
      if (found instanceof LockedRead)
        return { error: keyLockedError(found.lock), value: NO_BYTES, notFound: false, commitTs: 0n };
      return { value: found, notFound: false, commitTs: 0n };
    }),

    batchGet: answering(kvrpcpb.BatchGetResponse, async (request: kvrpcpb.BatchGetRequest) => {
      const at = readTsOf(request.version as Ts);
      const context = contextFromProto(request.context);
      const bypass = bypassedLocksOf(request.context);
      const pairs: kvrpcpb.KvPair[] = [];
      // TiKV clients treat a key missing from the response as absent, so they get all keys, whatever the size.
      for (let keys: readonly Key[] = keysFromBytes(request.keys); ;) {
        const read = await kv.handle(context, 'batchGet', [keys, at, bypass]);
        for (const pair of read.pairs) pairs.push(pairToProto(pair));
        for (const lock of read.locks) pairs.push(lockedPair(lock));
        keys = read.unread ?? [];
        if (keys.length === 0 || request.singlePage) return { pairs, unread: keys.length };
      }
    }),

    scan: answering(kvrpcpb.ScanResponse, (request: kvrpcpb.ScanRequest) => scanForClient(kv, store, request)),

    coprocessor: answering(coprocessor.Response, async (request: coprocessor.Request) => {
      const decoded = requestFromProto(request, bypassedLocksOf(request.context));
      if (typeof decoded === 'string') return coprocessor.Response.create({ otherError: decoded });
      const reply = await kv.handle(contextFromProto(request.context), 'coprocessor', [decoded]);
      return reply instanceof LockedRead
        ? coprocessor.Response.create({ locked: lockInfoToProto(reply.lock) })
        : replyToProto(decoded, reply);
    }),

    prewrite: answering(kvrpcpb.PrewriteResponse, async (request: kvrpcpb.PrewriteRequest) => {
      const decoded = prewriteFromProto(request);
      if (typeof decoded === 'string') return prewriteReply({ errors: [invalidRequestError(decoded)] });
      const reply = await kv.handle(contextFromProto(request.context), 'prewrite', [decoded]);
      switch (reply.kind) {
        case 'prewritten':
          return prewriteReply({ minCommitTs: reply.minCommitTs });
        case 'one-pc':
          return prewriteReply({ onePcCommitTs: reply.commitTs });
        case 'failed':
          return prewriteReply({ errors: reply.errors.map(keyErrorToProto) });
        case 'max-timestamp-not-synced':
          return prewriteReply({ regionError: { message: 'max timestamp not synced', maxTimestampNotSynced: {} } });
      }
    }),

    ingest: answering(kvrpcpb.IngestResponse, async (request: kvrpcpb.IngestRequest) => {
      const decoded = ingestFromProto(request);
      if (typeof decoded === 'string') return { error: decoded, rejected: [] };
      const rejected = await kv.handle(contextFromProto(request.context), 'ingest', [decoded]);
      return { error: '', rejected: rejected.map((key) => keyToBytes(key)) };
    }),

    commit: answering(kvrpcpb.CommitResponse, async (request: kvrpcpb.CommitRequest) => {
      const keys = keysFromBytes(request.keys);
      const { startVersion, commitVersion } = request;
      const isSecondary = request.commitRole === kvrpcpb.CommitRole.Secondary;
      const command = { keys, startTs: startVersion as Ts, commitTs: commitVersion as Ts, isSecondary };
      const done = await kv.handle(contextFromProto(request.context), 'commit', [command]);
      return done.kind === 'ok' ? { commitVersion } : { commitVersion: 0n, error: keyErrorToProto(done.error) };
    }),

    cleanup: answering(kvrpcpb.CleanupResponse, async (request: kvrpcpb.CleanupRequest) => {
      const { startVersion, currentTs } = request;
      const command = { key: keyFromBytes(request.key), startTs: startVersion as Ts, currentTs: currentTs as Ts };
      const done = await kv.handle(contextFromProto(request.context), 'cleanup', [command]);
      if (done.kind === 'ok') return { commitVersion: 0n };
      if (done.error.kind === 'committed') return { commitVersion: done.error.commitTs };
      return { commitVersion: 0n, error: keyErrorToProto(done.error) };
    }),

    batchRollback: answering(kvrpcpb.BatchRollbackResponse, async (request: kvrpcpb.BatchRollbackRequest) => {
      const command = { keys: keysFromBytes(request.keys), startTs: request.startVersion as Ts };
      return errorOf(await kv.handle(contextFromProto(request.context), 'batchRollback', [command]));
    }),

    checkTxnStatus: answering(kvrpcpb.CheckTxnStatusResponse, async (request: kvrpcpb.CheckTxnStatusRequest) => {
      const command = {
        primary: keyFromBytes(request.primaryKey),
        lockTs: request.lockTs as Ts,
        callerStartTs: request.callerStartTs as Ts,
        currentTs: request.currentTs as Ts,
        rollbackIfNotExist: request.rollbackIfNotExist,
        forceSyncCommit: request.forceSyncCommit,
        resolvingPessimisticLock: request.resolvingPessimisticLock,
        verifyIsPrimary: request.verifyIsPrimary,
      };
      const reply = await kv.handle(contextFromProto(request.context), 'checkTxnStatus', [command]);
      if (reply.kind === 'ok') return txnStatusToProto(reply.status);
      return { lockTtl: 0n, commitVersion: 0n, action: kvrpcpb.Action.NoAction, error: keyErrorToProto(reply.error) };
    }),

    checkSecondaryLocks: answering(
      kvrpcpb.CheckSecondaryLocksResponse,
      async (request: kvrpcpb.CheckSecondaryLocksRequest) => {
        const command = { keys: keysFromBytes(request.keys), startTs: request.startVersion as Ts };
        const status = await kv.handle(contextFromProto(request.context), 'checkSecondaryLocks', [command]);
        if (status.kind === 'committed') return { locks: [], commitTs: status.commitTs };
        return { locks: status.kind === 'locked' ? status.locks.map(lockInfoToProto) : [], commitTs: 0n };
      },
    ),

    resolveLock: answering(kvrpcpb.ResolveLockResponse, async (request: kvrpcpb.ResolveLockRequest) => {
      const context = contextFromProto(request.context);
      const { startVersion, commitVersion, txnInfos, keys } = request;
      if (keys.length > 0) {
        const command = { keys: keysFromBytes(keys), startTs: startVersion as Ts, commitTs: commitVersion as Ts };
        return errorOf(await kv.handle(context, 'resolveLock', [command]));
      }
      const fates = txnInfos.length > 0 ? txnInfos : [{ txn: startVersion, status: commitVersion }];
      for (const { txn, status } of fates) {
        const outcome = { startTs: txn as Ts, commitTs: status as Ts };
        const cleaned = await kv.handle(context, 'resolveLock', [{ keys: [], ...outcome }]);
        if (cleaned.kind === 'failed') return errorOf(cleaned);
        // That leaves the pessimistic locks, which TiKV resolves too.
        for await (const locks of lockPages(kv, regionRange(store, context), context, outcome.startTs)) {
          const done = await kv.handle(context, 'resolveLock', [{ keys: locks.map(({ key }) => key), ...outcome }]);
          if (done.kind === 'failed') return errorOf(done);
        }
      }
      return {};
    }),

    pessimisticLock: answering(kvrpcpb.PessimisticLockResponse, (request: kvrpcpb.PessimisticLockRequest) =>
      lockPessimistically(kv, request),
    ),

    pessimisticRollback: answering(
      kvrpcpb.PessimisticRollbackResponse,
      async (request: kvrpcpb.PessimisticRollbackRequest) => {
        const context = contextFromProto(request.context);
        const startTs = request.startVersion as Ts;
        const forUpdateTs = request.forUpdateTs as Ts;
        if (request.keys.length > 0) {
          await kv.handle(context, 'pessimisticRollback', [
            { keys: keysFromBytes(request.keys), startTs, forUpdateTs },
          ]);
          return { errors: [] };
        }
        for await (const locks of lockPages(kv, regionRange(store, context), context, startTs)) {
          const keys = locks.filter(({ kind }) => kind === 'pessimistic').map(({ key }) => key);
          await kv.handle(context, 'pessimisticRollback', [{ keys, startTs, forUpdateTs }]);
        }
        return { errors: [] };
      },
    ),

    lockRanges: answering(kvrpcpb.LockRangesResponse, async (request: kvrpcpb.LockRangesRequest) => {
      const context = contextFromProto(request.context);
      const reply = await kv.handle(context, 'lockRanges', [lockRangesFromProto(request), request.waitMs]);
      return reply.kind === 'locked'
        ? {
            mayHaveChanged: reply.mayHaveChanged,
            attachedCount: reply.attachedCount ?? 0,
            hasWaited: reply.hasWaited === true,
          }
        : { error: keyErrorToProto(reply.error), mayHaveChanged: false, attachedCount: 0, hasWaited: false };
    }),
    scanRanges: answering(kvrpcpb.ScanRangesResponse, async (request: kvrpcpb.ScanRangesRequest) =>
      pagesToProto(await kv.handle(contextFromProto(request.context), 'scanRanges', [scanRangesFromProto(request)])),
    ),

    checkRanges: answering(kvrpcpb.CheckRangesResponse, async (request: kvrpcpb.CheckRangesRequest) =>
      errorOf(await kv.handle(contextFromProto(request.context), 'checkRanges', [checkRangesFromProto(request)])),
    ),
    readIndexes: answering(kvrpcpb.ReadIndexesResponse, async (request: kvrpcpb.ReadIndexesRequest) =>
      readIndexesToProto(
        await kv.handle(contextFromProto(request.context), 'readIndexes', [readIndexesRequestFromProto(request)]),
      ),
    ),
    reserveCommit: answering(kvrpcpb.ReserveCommitResponse, async (request: kvrpcpb.ReserveCommitRequest) => ({
      minCommitTs: await kv.handle(contextFromProto(request.context), 'reserveCommit', [
        reserveCommitFromProto(request),
      ]),
    })),
    releaseRanges: answering(kvrpcpb.ReleaseRangesResponse, async (request: kvrpcpb.ReleaseRangesRequest) => {
      await kv.handle(contextFromProto(request.context), 'releaseRanges', [releaseRangesFromProto(request)]);
      return {};
    }),
    txnHeartBeat: answering(kvrpcpb.TxnHeartBeatResponse, async (request: kvrpcpb.TxnHeartBeatRequest) => {
      const command = {
        primary: keyFromBytes(request.primaryLock),
        startTs: request.startVersion as Ts,
        adviseTtlMs: ttlFromProto(request.adviseLockTtl),
      };
      const reply = await kv.handle(contextFromProto(request.context), 'txnHeartBeat', [command]);
      if (reply.kind === 'ok') return { lockTtl: BigInt(reply.ttlMs) };
      return { lockTtl: 0n, error: keyErrorToProto(reply.error) };
    }),

    scanLock: answering(kvrpcpb.ScanLockResponse, async (request: kvrpcpb.ScanLockRequest) => {
      const context = contextFromProto(request.context);
      const range = clipRange(rangeFromProto(request.startKey, request.endKey), regionRange(store, context));
      const limit = request.limit === 0 ? Number.POSITIVE_INFINITY : request.limit;
      const of = request.startVersion === 0n ? undefined : (request.startVersion as Ts);
      const locks = await kv.handle(context, 'scanLocks', [range, limit, request.maxVersion as Ts, of]);
      return { locks: locks.map(lockInfoToProto) };
    }),

    lockFreeRanges: answering(kvrpcpb.LockFreeRangesResponse, async (request: kvrpcpb.LockFreeRangesRequest) => {
      const ranges = await kv.handle(contextFromProto(request.context), 'lockFreeRanges', [request.safePoint as Ts]);
      return { ranges: ranges.map(rangeToProto) };
    }),

    deleteRange: answering(kvrpcpb.DeleteRangeResponse, async (request: kvrpcpb.DeleteRangeRequest) => {
      const range = rangeFromProto(request.startKey, request.endKey);
      if (!request.notifyOnly) await kv.handle(contextFromProto(request.context), 'destroyRange', [range]);
      return { error: '' };
    }),

    gc: answering(kvrpcpb.GCResponse, async (request: kvrpcpb.GCRequest) => {
      const args = [request.safePoint as Ts, keyFromBytes(request.cursor)] as const;
      const { next, removedRecords } = await kv.handle(contextFromProto(request.context), 'collectGarbage', [...args]);
      return {
        next: next === undefined ? NO_BYTES : keyToBytes(next),
        isComplete: next === undefined,
        removedRecords: BigInt(removedRecords),
      };
    }),
  };
}

function invalidRequestError(message: string): kvrpcpb.KeyError {
  return keyErrorToProto({ kind: 'invalid-request', message });
}

function errorOf(done: OkOrFailed): { error?: kvrpcpb.KeyError } {
  return done.kind === 'ok' ? {} : { error: keyErrorToProto(done.error) };
}

function prewriteReply(fields: Partial<kvrpcpb.PrewriteResponse>): kvrpcpb.PrewriteResponse {
  return { errors: [], minCommitTs: NO_TS, onePcCommitTs: NO_TS, ...fields };
}

/** Yields the locks of one transaction in a region. No page is empty. */
async function* lockPages(
  kv: KvService,
  region: KeyRange,
  context: RequestContext,
  startTs: Ts,
): AsyncGenerator<readonly LockInfo[]> {
  for (let range: KeyRange | undefined = region; range !== undefined;) {
    const locks: readonly LockInfo[] = await kv.handle(context, 'scanLocks', [range, LOCKS_PER_PAGE, startTs, startTs]);
    const own = locks.filter((lock) => lock.startTs === startTs);
    if (own.length > 0) yield own;
    range = rangeAfterPage(range, locks, LOCKS_PER_PAGE);
  }
}
