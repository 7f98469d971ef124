/**
 * The KvPessimisticLock command. A request with several keys first tries to lock all or none. If a key is locked and
 * the request may wait, or if it allows locking with conflicts, the keys are locked one by one until the first failure.
 */

import { keyFromBytes, NO_TS, type Ts } from '../../base/index.ts';
import { kvrpcpb } from '../../base/rpc/index.ts';
import type { PessimisticLockAllRequest } from '../mvcc/commands/pessimistic-lock-all.ts';
import type { KvService } from '../txn/kv-service.ts';
import type { PessimisticLockReply } from '../txn/region-service.ts';
import { clampToUint32, contextFromProto, NO_BYTES } from './convert/basics.ts';
import { keyErrorToProto } from './convert/key-error.ts';
import { attachedIntentsFromProto } from './convert/range-locks.ts';

/** The wait timeout of a request that specifies none. */
const DEFAULT_WAIT_MS = 1000;

type LockedReply = Extract<PessimisticLockReply, { kind: 'locked' }>;

export async function lockPessimistically(
  kv: KvService,
  request: kvrpcpb.PessimisticLockRequest,
): Promise<kvrpcpb.PessimisticLockResponse> {
  const context = contextFromProto(request.context);
  const allowLockWithConflict = request.wakeUpMode === kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock;
  const waitMs = request.waitTimeout === 0n ? DEFAULT_WAIT_MS : Math.max(Number(request.waitTimeout), 0);
  const taken: LockedReply[] = [];
  if (locksAllKeysOrNone(request)) {
    const reply = await kv.handle(context, 'pessimisticLockAll', [toLockAllRequest(request)]);
    if (reply.kind === 'ok') return response({});
    if (reply.error.kind !== 'key-is-locked' || waitMs === 0)
      return response({ errors: [keyErrorToProto(reply.error)] });
  }
  for (const { key, assertion } of request.mutations) {
    // The spread comes last, because V8 is slow to add properties after one.
    const command = {
      key: keyFromBytes(key),
      shouldNotExist: assertion === kvrpcpb.Assertion.NotExist,
      returnValues: request.returnValues,
      checkExistence: request.checkExistence,
      lockOnlyIfExists: request.lockOnlyIfExists,
      allowLockWithConflict,
      keepsPlace: request.keepsPlace,
      isHeld: request.isHeld,
      attached: request.attached && attachedIntentsFromProto(request.attached),
      ...commonLockFields(request),
    };
    const reply = await kv.handle(context, 'pessimisticLock', [command, waitMs]);
    if (reply.kind === 'failed') {
      const results = allowLockWithConflict ? [FAILED_KEY_RESULT] : [];
      return response({ errors: [keyErrorToProto(reply.error)], results });
    }
    taken.push(reply);
  }
  const attachedCount = taken[0]?.attachedCount ?? 0;
  const hasWaited = taken.some((reply) => reply.hasWaited === true);
  return allowLockWithConflict
    ? response({ attachedCount, hasWaited, results: taken.map(keyResultToProto) })
    : response({ attachedCount, hasWaited, ...lockedValuesToProto(request, taken) });
}

/** Returns whether the request has several keys with the same options and needs no per-key results. */
function locksAllKeysOrNone(request: kvrpcpb.PessimisticLockRequest): boolean {
  const { mutations, returnValues, checkExistence, lockOnlyIfExists, wakeUpMode } = request;
  const [first] = mutations;
  if (first === undefined || mutations.length === 1 || returnValues || checkExistence || lockOnlyIfExists) return false;
  if (wakeUpMode !== kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeNormal) return false;
  return mutations.every(({ assertion }) => assertion === first.assertion);
}

function toLockAllRequest(request: kvrpcpb.PessimisticLockRequest): PessimisticLockAllRequest {
  const shouldNotExist = request.mutations[0]?.assertion === kvrpcpb.Assertion.NotExist;
  return { keys: request.mutations.map(({ key }) => keyFromBytes(key)), shouldNotExist, ...commonLockFields(request) };
}

function commonLockFields(request: kvrpcpb.PessimisticLockRequest) {
  return {
    primary: keyFromBytes(request.primaryLock),
    startTs: request.startVersion as Ts,
    forUpdateTs: request.forUpdateTs as Ts,
    lockTtlMs: clampToUint32(request.lockTtl),
    minCommitTs: request.minCommitTs as Ts,
  };
}

const FAILED_KEY_RESULT: kvrpcpb.PessimisticLockKeyResult = {
  type: kvrpcpb.PessimisticLockKeyResultType.LockResultFailed,
  value: NO_BYTES,
  existence: false,
  lockedWithConflictTs: 0n,
  skipResolvingLock: false,
};

function keyResultToProto({ value, exists, lockedWithConflictTs }: LockedReply): kvrpcpb.PessimisticLockKeyResult {
  const type =
    lockedWithConflictTs === NO_TS
      ? kvrpcpb.PessimisticLockKeyResultType.LockResultNormal
      : kvrpcpb.PessimisticLockKeyResultType.LockResultLockedWithConflict;
  return { ...FAILED_KEY_RESULT, type, value: value ?? NO_BYTES, existence: exists, lockedWithConflictTs };
}

function lockedValuesToProto(
  { returnValues, checkExistence }: kvrpcpb.PessimisticLockRequest,
  taken: readonly LockedReply[],
): Partial<kvrpcpb.PessimisticLockResponse> {
  if (!returnValues && !checkExistence) return {};
  const notFounds = taken.map(({ exists }) => !exists);
  return returnValues ? { notFounds, values: taken.map(({ value }) => value ?? NO_BYTES) } : { notFounds };
}

function response(fields: Partial<kvrpcpb.PessimisticLockResponse>): kvrpcpb.PessimisticLockResponse {
  return {
    errors: [],
    commitTs: 0n,
    value: NO_BYTES,
    values: [],
    notFounds: [],
    results: [],
    attachedCount: 0,
    hasWaited: false,
    ...fields,
  };
}
