/**
 * The client-side mapping of region calls to BatchCommands: arguments to requests, and responses to results. A region
 * error in a response is thrown as RegionError.
 */

import {
  type Key,
  type KeyRange,
  keyFromBytes,
  keyToBytes,
  MAX_TS,
  NO_TS,
  type RegionId,
  type Ts,
} from '../../../base/index.ts';
import { type errorpb, kvrpcpb, type tikvpb } from '../../../base/rpc/index.ts';
import { endToProto, rangeFromProto } from '../../../pd/rpc/index.ts';
import { keyFailure } from '../../client/failures.ts';
import { tikvReplyFromProto, tikvRequestToProto } from '../../coprocessor/tikv/messages.ts';
import {
  replyFromProto as coprocessorReplyFromProto,
  requestToProto as coprocessorToProto,
} from '../../coprocessor/wire/messages.ts';
import type { PessimisticLockAllRequest } from '../../mvcc/commands/pessimistic-lock-all.ts';
import type { LockInfo } from '../../mvcc/lock.ts';
import { LockedRead, type PointRead, type ReadTs } from '../../mvcc/read.ts';
import { RegionError } from '../../raftstore/region-kv.ts';
import type { RegionArguments, RegionMethod, RegionReply, RequestContext } from '../../txn/kv-service.ts';
import type { Failed, OkOrFailed } from '../../txn/region-service.ts';
import {
  type CallFlags,
  contextToProto,
  NO_BYTES,
  pairFromProto,
  rangeToProto,
  ttlFromProto,
  ttlToProto,
} from './basics.ts';
import { ingestToProto } from './ingest.ts';
import { keyErrorFromProto, lockInfoFromProto } from './key-error.ts';
import { prewriteToProto } from './prewrite.ts';
import {
  attachedIntentsToProto,
  checkRangesToProto,
  lockRangesToProto,
  releaseRangesToProto,
  reserveCommitToProto,
} from './range-locks.ts';
import { readIndexesFromProto, readIndexesRequestToProto } from './read-indexes.ts';
import { regionErrorFromProto } from './region-error.ts';
import { pagesFromProto, scanRangesToProto } from './scan-ranges.ts';
import { txnStatusFromProto } from './txn-status.ts';

/** The wait timeout of a pessimistic lock request that does not wait. */
const NO_WAIT = -1n;

export type WireRequest = NonNullable<tikvpb.BatchCommandsRequest_Request['cmd']>;
export type WireResponse = NonNullable<tikvpb.BatchCommandsResponse_Response['cmd']>;
type CommandName = WireRequest['$case'] & WireResponse['$case'];
type RequestValue<C extends CommandName> = Extract<WireRequest, { $case: C }>['value'];
type ResponseValue<C extends CommandName> = Extract<WireResponse, { $case: C }>['value'];

interface WireCall<M extends RegionMethod> {
  /** The request has no context yet. */
  request(args: RegionArguments<M>): WireRequest;
  reply(response: WireResponse, args: RegionArguments<M>, regionId: RegionId): RegionReply<M>;
}

/** Ties a method to a case of BatchCommands. */
function defineWireCall<M extends RegionMethod, C extends CommandName>(
  $case: C,
  encode: (...args: RegionArguments<M>) => RequestValue<C>,
  decode: (reply: ResponseValue<C>, args: RegionArguments<M>, regionId: RegionId) => RegionReply<M>,
): WireCall<M> {
  return {
    request: (args) => ({ $case, value: encode(...args) }) as WireRequest,
    reply(response, args, regionId) {
      if (response.$case !== $case)
        throw new RegionError('server-is-busy', regionId, `${$case} was answered as ${response.$case}`);
      const { regionError } = response.value as { readonly regionError?: errorpb.Error | undefined };
      if (regionError !== undefined) throw regionErrorFromProto(regionError, regionId);
      return decode(response.value as ResponseValue<C>, args, regionId);
    },
  };
}

/** Returns the lock that a read met, and throws for any other key error. */
function lockInfoFromError(error: kvrpcpb.KeyError, regionId: RegionId): LockInfo {
  if (error.locked !== undefined) return lockInfoFromProto(error.locked);
  throw keyErrorToException(error, regionId);
}

/** Converts a key error that the command's result cannot express. An abort is permanent, and the others are retried. */
function keyErrorToException(error: kvrpcpb.KeyError, regionId: RegionId): Error {
  if (error.abort !== '') return keyFailure(keyErrorFromProto(error));
  const reason =
    error.locked === undefined ? error.retryable || keyErrorFromProto(error).kind : 'a lock is still being written';
  return storeBusyError(reason, regionId);
}

function storeBusyError(reason: string, regionId: RegionId): RegionError {
  return new RegionError('server-is-busy', regionId, `the store could not answer: ${reason}`);
}

/** The arguments that travel in the context of a request. */
const CONTEXT_FLAGS: { readonly [M in RegionMethod]?: (args: RegionArguments<M>) => CallFlags } = {
  get: ([_key, _at, bypass]) => ({ bypass }),
  batchGet: ([_keys, _at, bypass]) => ({ bypass }),
  scan: ([_range, _at, _limit, _reverse, bypass]) => ({ bypass }),
  scanRanges: ([{ bypass }]) => ({ bypass }),
  coprocessor: ([{ bypass }]) => ({ bypass }),
  prewrite: ([{ isRetryRequest }]) => ({ isRetryRequest }),
};

const WIRE_CALLS: { readonly [M in RegionMethod]: WireCall<M> } = {
  get: defineWireCall('get', getToProto, getReplyFromProto),
  getLatest: defineWireCall('get', getToProto, getReplyFromProto),

  batchGet: defineWireCall(
    'batchGet',
    (keys, at) => ({ keys: keys.map(keyToBytes), version: at.ts, needCommitTs: false, singlePage: true }),
    ({ pairs, error, unread }, [keys], regionId) => {
      if (error !== undefined) {
        // TiKV reads none of the keys if one has an in-memory lock, which a commit holds while it is being written.
        const lock = lockInfoFromError(error, regionId);
        return { pairs: [], locks: [lock], unread: keys.filter((key) => key !== lock.key) };
      }
      const locks: LockInfo[] = [];
      const found: { key: Key; value: Uint8Array }[] = [];
      for (const pair of pairs) {
        if (pair.error !== undefined) locks.push(lockInfoFromError(pair.error, regionId));
        else if (pair.value.length > 0) found.push(pairFromProto(pair));
      }
      return unread === 0 ? { pairs: found, locks } : { pairs: found, locks, unread: keys.slice(-unread) };
    },
  ),

  scan: defineWireCall('scan', scanToProto, scanPageFromProto),

  readIndexes: defineWireCall('readIndexes', readIndexesRequestToProto, readIndexesFromProto),
  scanRanges: defineWireCall('scanRanges', scanRangesToProto, pagesFromProto),

  prewrite: defineWireCall('prewrite', prewriteToProto, ({ errors, minCommitTs, onePcCommitTs }) => {
    if (errors.length > 0) return { kind: 'failed', errors: errors.map(keyErrorFromProto) };
    if (onePcCommitTs > 0n) return { kind: 'one-pc', commitTs: onePcCommitTs as Ts };
    return { kind: 'prewritten', minCommitTs: minCommitTs as Ts };
  }),

  ingest: defineWireCall('ingest', ingestToProto, ({ error, rejected }, _args, regionId) => {
    if (error !== '') throw new RegionError('invalid-change', regionId, error);
    return rejected.map((key) => keyFromBytes(key));
  }),

  commit: defineWireCall(
    'commit',
    ({ keys, startTs, commitTs, isSecondary }) => ({
      startVersion: startTs,
      keys: keys.map(keyToBytes),
      commitVersion: commitTs,
      commitRole: isSecondary === true ? kvrpcpb.CommitRole.Secondary : kvrpcpb.CommitRole.Unknown,
      primaryKey: NO_BYTES,
      useAsyncCommit: false,
      isTxnFile: false,
    }),
    outcomeFromProto,
  ),

  batchRollback: defineWireCall(
    'batchRollback',
    ({ keys, startTs }) => ({ startVersion: startTs, keys: keys.map(keyToBytes), isTxnFile: false }),
    outcomeFromProto,
  ),

  cleanup: defineWireCall(
    'cleanup',
    ({ key, startTs, currentTs }) => ({ key: keyToBytes(key), startVersion: startTs, currentTs }),
    (reply, [{ key }]) => {
      if (reply.commitVersion === 0n) return outcomeFromProto(reply);
      return { kind: 'failed', error: { kind: 'committed', key, commitTs: reply.commitVersion as Ts } };
    },
  ),

  checkTxnStatus: defineWireCall(
    'checkTxnStatus',
    (request) => ({
      primaryKey: keyToBytes(request.primary),
      lockTs: request.lockTs,
      callerStartTs: request.callerStartTs,
      currentTs: request.currentTs,
      rollbackIfNotExist: request.rollbackIfNotExist,
      forceSyncCommit: request.forceSyncCommit,
      resolvingPessimisticLock: request.resolvingPessimisticLock,
      verifyIsPrimary: request.verifyIsPrimary,
      isTxnFile: false,
    }),
    (reply, [{ primary, lockTs }]) =>
      reply.error === undefined
        ? { kind: 'ok', status: txnStatusFromProto(reply, primary, lockTs) }
        : failedReplyFromProto(reply.error),
  ),

  checkSecondaryLocks: defineWireCall(
    'checkSecondaryLocks',
    ({ keys, startTs }) => ({ keys: keys.map(keyToBytes), startVersion: startTs }),
    ({ locks, commitTs, error }, [{ keys }], regionId) => {
      if (error !== undefined) throw keyErrorToException(error, regionId);
      if (commitTs > 0n) return { kind: 'committed', commitTs: commitTs as Ts };
      if (locks.length === 0 && keys.length > 0) return { kind: 'rolled-back' };
      return { kind: 'locked', locks: locks.map(lockInfoFromProto) };
    },
  ),

  resolveLock: defineWireCall(
    'resolveLock',
    ({ keys, startTs, commitTs }) => ({
      startVersion: startTs,
      commitVersion: commitTs,
      txnInfos: [],
      keys: keys.map(keyToBytes),
      isAsync: false,
      isTxnFile: false,
    }),
    outcomeFromProto,
  ),

  pessimisticLock: defineWireCall('pessimisticLock', lockToProto, lockReplyFromProto),

  pessimisticLockAll: defineWireCall('pessimisticLock', lockAllToProto, ({ errors }) =>
    outcomeFromProto({ error: errors[0] }),
  ),

  pessimisticRollback: defineWireCall(
    'pessimisticRollback',
    ({ keys, startTs, forUpdateTs }) => ({ startVersion: startTs, forUpdateTs, keys: keys.map(keyToBytes) }),
    () => undefined,
  ),

  lockRanges: defineWireCall('lockRanges', lockRangesToProto, ({ error, mayHaveChanged, attachedCount, hasWaited }) =>
    error === undefined ? { kind: 'locked', mayHaveChanged, attachedCount, hasWaited } : failedReplyFromProto(error),
  ),
  checkRanges: defineWireCall('checkRanges', checkRangesToProto, outcomeFromProto),
  reserveCommit: defineWireCall('reserveCommit', reserveCommitToProto, ({ minCommitTs }) => minCommitTs as Ts),
  releaseRanges: defineWireCall('releaseRanges', releaseRangesToProto, () => undefined),
  txnHeartBeat: defineWireCall(
    'txnHeartBeat',
    ({ primary, startTs, adviseTtlMs }) => ({
      primaryLock: keyToBytes(primary),
      startVersion: startTs,
      adviseLockTtl: ttlToProto(adviseTtlMs),
      minCommitTs: NO_TS,
      isTxnFile: false,
    }),
    ({ error, lockTtl }) =>
      error === undefined ? { kind: 'ok', ttlMs: ttlFromProto(lockTtl) } : failedReplyFromProto(error),
  ),

  scanLocks: defineWireCall(
    'scanLock',
    (range, limit, maxTs, startTs) => ({
      maxVersion: maxTs,
      startKey: keyToBytes(range.start),
      limit,
      endKey: endToProto(range.end),
      startVersion: startTs ?? NO_TS,
    }),
    ({ locks, error }, _args, regionId) => {
      // TiKV reports an in-memory lock as an error and omits the other locks, so retry.
      if (error !== undefined) throw keyErrorToException(error, regionId);
      return locks.map(lockInfoFromProto);
    },
  ),

  lockFreeRanges: defineWireCall(
    'lockFreeRanges',
    (safePoint) => ({ safePoint }),
    ({ ranges }) => ranges.map(({ startKey, endKey }) => rangeFromProto(startKey, endKey)),
  ),

  collectGarbage: defineWireCall(
    'gc',
    (safePoint, cursor) => ({ safePoint, cursor: keyToBytes(cursor) }),
    ({ next, isComplete, removedRecords }) => ({
      next: isComplete ? undefined : keyFromBytes(next),
      removedRecords: Number(removedRecords),
    }),
  ),

  coprocessor: defineWireCall(
    'coprocessor',
    (request) => (request.translated ? tikvRequestToProto(request, request.translated) : coprocessorToProto(request)),
    (reply, [request]) => {
      if (reply.locked !== undefined) return new LockedRead(lockInfoFromProto(reply.locked));
      const { translated } = request;
      return translated ? tikvReplyFromProto(request, translated, reply) : coprocessorReplyFromProto(request, reply);
    },
  ),

  destroyRange: defineWireCall(
    'deleteRange',
    (range) => ({ notifyOnly: false, ...rangeToProto(range) }),
    ({ error }, _args, regionId) => {
      if (error !== '') throw storeBusyError(error, regionId);
    },
  ),
};

/**
 * TiKV drops a request that is still queued after `timeoutMs`, when its client no longer waits for it. It does not know
 * Shoal's identity headers, but refuses a request with another `clusterId`.
 */
export function toWireRequest<M extends RegionMethod>(
  method: M,
  context: RequestContext,
  args: RegionArguments<M>,
  { timeoutMs = 0, clusterId = 0n }: { readonly timeoutMs?: number; readonly clusterId?: bigint | undefined } = {},
): WireRequest {
  const sent = contextToProto(context, CONTEXT_FLAGS[method]?.(args));
  sent.maxExecutionDurationMs = BigInt(Math.ceil(timeoutMs));
  sent.clusterId = clusterId;
  const request = (WIRE_CALLS[method] as WireCall<M>).request(args);
  (request.value as { context?: kvrpcpb.Context | undefined }).context = sent;
  return request;
}

/** Throws RegionError if the response has a region error. */
export function fromWireResponse<M extends RegionMethod>(
  method: M,
  response: WireResponse,
  args: RegionArguments<M>,
  regionId: RegionId,
): RegionReply<M> {
  return (WIRE_CALLS[method] as WireCall<M>).reply(response, args, regionId);
}

/** Without `at`, the request reads the latest version. */
function getToProto(key: Key, at?: ReadTs): kvrpcpb.GetRequest {
  return { key: keyToBytes(key), version: at?.ts ?? MAX_TS, needCommitTs: false };
}

/** As in client-go, an empty value means absent: no transaction writes one, and not every store sets `not_found`. */
function getReplyFromProto(
  { error, notFound, value }: kvrpcpb.GetResponse,
  _args: unknown,
  regionId: RegionId,
): PointRead {
  if (error !== undefined) return new LockedRead(lockInfoFromError(error, regionId));
  return notFound || value.length === 0 ? undefined : value;
}

function scanToProto({ start, end }: KeyRange, at: ReadTs, limit: number, reverse: boolean): kvrpcpb.ScanRequest {
  return {
    startKey: reverse ? endToProto(end) : keyToBytes(start),
    limit,
    version: at.ts,
    keyOnly: false,
    reverse,
    endKey: reverse ? keyToBytes(start) : endToProto(end),
    sampleStep: 0,
    singlePage: true,
  };
}

/**
 * TiKV fills the page unless the range is exhausted. A page of Shoal's stores has an explicit `rest`, and ends before a
 * lock.
 */
function scanPageFromProto(
  { pairs, rest, ...reply }: kvrpcpb.ScanResponse,
  [range, , limit, reverse]: RegionArguments<'scan'>,
  regionId: RegionId,
): RegionReply<'scan'> {
  if (reply.error !== undefined) return new LockedRead(lockInfoFromError(reply.error, regionId));
  const found: { key: Key; value: Uint8Array }[] = [];
  for (const { key, value, error } of pairs) {
    if (error === undefined) {
      found.push({ key: keyFromBytes(key), value });
      continue;
    }
    const lock = lockInfoFromError(error, regionId);
    if (found.length === 0) return new LockedRead(lock);
    const from = reverse ? { start: range.start, end: `${lock.key}\0` as Key } : { start: lock.key, end: range.end };
    return { pairs: found, rest: from };
  }
  if (rest !== undefined) return { pairs: found, rest: rangeFromProto(rest.startKey, rest.endKey) };
  const last = found.length < limit ? undefined : found.at(-1)?.key;
  if (last === undefined) return { pairs: found, rest: undefined };
  const after = reverse ? { start: range.start, end: last } : { start: `${last}\0` as Key, end: range.end };
  return { pairs: found, rest: after };
}

function lockToProto(
  { key, ...request }: RegionArguments<'pessimisticLock'>[0],
  waitMs: number,
): kvrpcpb.PessimisticLockRequest {
  const { WakeUpModeForceLock, WakeUpModeNormal } = kvrpcpb.PessimisticLockWakeUpMode;
  return {
    ...lockAllToProto({ ...request, keys: [key] }),
    waitTimeout: waitMs <= 0 ? NO_WAIT : BigInt(Math.ceil(waitMs)),
    returnValues: request.returnValues === true,
    checkExistence: request.checkExistence === true || request.shouldNotExist === true,
    lockOnlyIfExists: request.lockOnlyIfExists === true,
    keepsPlace: request.keepsPlace === true,
    isHeld: request.isHeld === true,
    attached: request.attached && attachedIntentsToProto(request.attached),
    wakeUpMode: request.allowLockWithConflict === true ? WakeUpModeForceLock : WakeUpModeNormal,
  };
}

function lockAllToProto(request: PessimisticLockAllRequest): kvrpcpb.PessimisticLockRequest {
  const assertion = request.shouldNotExist === true ? kvrpcpb.Assertion.NotExist : kvrpcpb.Assertion.None;
  return {
    mutations: request.keys.map((key) => ({
      op: kvrpcpb.Op.PessimisticLock,
      key: keyToBytes(key),
      value: NO_BYTES,
      assertion,
      statementOrder: 0n,
    })),
    primaryLock: keyToBytes(request.primary),
    startVersion: request.startTs,
    lockTtl: BigInt(request.lockTtlMs),
    forUpdateTs: request.forUpdateTs,
    isFirstLock: false,
    waitTimeout: NO_WAIT,
    force: false,
    returnValues: false,
    minCommitTs: request.minCommitTs ?? NO_TS,
    checkExistence: false,
    lockOnlyIfExists: false,
    keepsPlace: false,
    isHeld: false,
    wakeUpMode: kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeNormal,
  };
}

/**
 * TiKV skips the existence check for a key that the transaction has already locked, so the client checks the returned
 * existence.
 */
function lockReplyFromProto(
  { errors, results, values, notFounds, attachedCount, hasWaited }: kvrpcpb.PessimisticLockResponse,
  [request]: RegionArguments<'pessimisticLock'>,
): RegionReply<'pessimisticLock'> {
  if (errors[0] !== undefined) return failedReplyFromProto(errors[0]);
  const result = results[0];
  const exists = result === undefined ? notFounds[0] === false : result.existence;
  const value = request.returnValues === true && exists ? (result?.value ?? values[0]) : undefined;
  const lockedWithConflictTs = (result?.lockedWithConflictTs ?? NO_TS) as Ts;
  if (request.shouldNotExist === true && exists && lockedWithConflictTs === NO_TS)
    return { kind: 'failed', error: { kind: 'already-exist', key: request.key } };
  return {
    kind: 'locked',
    isLocked: request.lockOnlyIfExists !== true || exists,
    value,
    exists,
    lockedWithConflictTs,
    attachedCount,
    hasWaited,
    forUpdateTs: lockedWithConflictTs > request.forUpdateTs ? lockedWithConflictTs : request.forUpdateTs,
  };
}

function outcomeFromProto({ error }: { readonly error?: kvrpcpb.KeyError | undefined }): OkOrFailed {
  return error === undefined ? { kind: 'ok' } : failedReplyFromProto(error);
}

function failedReplyFromProto(error: kvrpcpb.KeyError): Failed {
  return { kind: 'failed', error: keyErrorFromProto(error) };
}
