/** Converts the range lock requests to and from their kvrpcpb messages. */

import { keyFromBytes, keyToBytes, type Ts } from '../../../base/index.ts';
import type { kvrpcpb } from '../../../base/rpc/index.ts';
import { rangeFromProto } from '../../../pd/rpc/index.ts';
import {
  type AttachedIntents,
  RANGE_LOCK_MODES,
  type RangeLock,
  type RangeLockMode,
  type RangeRead,
} from '../../mvcc/range-lock.ts';
import { MAX_WAIT_MS } from '../../txn/lock-waits.ts';
import type {
  CheckRangesRequest,
  RangeLockRequest,
  ReleaseRangesRequest,
  ReserveCommitRequest,
} from '../../txn/region-service.ts';
import { keysFromBytes, NO_BYTES, rangeToProto } from './basics.ts';

export function modeToProto(mode: RangeLockMode): kvrpcpb.RangeLock_Mode {
  return RANGE_LOCK_MODES.indexOf(mode) as kvrpcpb.RangeLock_Mode;
}

/** An unknown mode counts as the strongest. */
export function modeFromProto(mode: kvrpcpb.RangeLock_Mode): RangeLockMode {
  return RANGE_LOCK_MODES[mode] ?? 'exclusive';
}

function rangeLockToProto({ range, mode }: RangeLock): kvrpcpb.RangeLock {
  return { mode: modeToProto(mode), ...rangeToProto(range) };
}

function rangeLockFromProto({ startKey, endKey, mode }: kvrpcpb.RangeLock): RangeLock {
  return { range: rangeFromProto(startKey, endKey), mode: modeFromProto(mode) };
}

export function rangeReadToProto({ range, sinceTs, mode }: RangeRead): kvrpcpb.RangeRead {
  return { sinceTs, isHeld: mode !== undefined, mode: modeToProto(mode ?? 'gap'), ...rangeToProto(range) };
}

export function rangeReadFromProto({ startKey, endKey, sinceTs, isHeld, mode }: kvrpcpb.RangeRead): RangeRead {
  const range = rangeFromProto(startKey, endKey);
  return isHeld ? { range, sinceTs: sinceTs as Ts, mode: modeFromProto(mode) } : { range, sinceTs: sinceTs as Ts };
}

export function attachedIntentsToProto({ keys, expectedValue = NO_BYTES }: AttachedIntents): kvrpcpb.AttachedIntents {
  return { keys: keys.map(keyToBytes), expectedValue };
}

export function attachedIntentsFromProto({ keys, expectedValue }: kvrpcpb.AttachedIntents): AttachedIntents {
  return { keys: keysFromBytes(keys), expectedValue: expectedValue.length === 0 ? undefined : expectedValue };
}

export function lockRangesToProto(request: RangeLockRequest, waitMs: number): kvrpcpb.LockRangesRequest {
  return {
    startVersion: request.startTs,
    locks: request.locks.map(rangeLockToProto),
    held: request.held?.map(rangeLockToProto) ?? [],
    intents: request.intents.map(keyToBytes),
    readTs: request.readTs,
    isInstant: request.isInstant,
    waitMs: Math.ceil(Math.min(Math.max(waitMs, 0), MAX_WAIT_MS)),
    keepsPlace: request.keepsPlace === true,
    attached: request.attached && attachedIntentsToProto(request.attached),
  };
}

export function lockRangesFromProto(request: kvrpcpb.LockRangesRequest): RangeLockRequest {
  return {
    startTs: request.startVersion as Ts,
    locks: request.locks.map(rangeLockFromProto),
    held: request.held.length === 0 ? undefined : request.held.map(rangeLockFromProto),
    intents: keysFromBytes(request.intents),
    readTs: request.readTs as Ts,
    isInstant: request.isInstant,
    expires: true,
    keepsPlace: request.keepsPlace,
    attached: request.attached && attachedIntentsFromProto(request.attached),
  };
}

export function checkRangesToProto(request: CheckRangesRequest): kvrpcpb.CheckRangesRequest {
  return {
    startVersion: request.startTs,
    commitVersion: request.commitTs,
    reads: request.reads.map(rangeReadToProto),
    lockedKeys: request.lockedKeys.map(keyToBytes),
    prepares: request.prepares === true,
  };
}

export function checkRangesFromProto(request: kvrpcpb.CheckRangesRequest): CheckRangesRequest {
  return {
    startTs: request.startVersion as Ts,
    commitTs: request.commitVersion as Ts,
    reads: request.reads.map(rangeReadFromProto),
    lockedKeys: keysFromBytes(request.lockedKeys),
    prepares: request.prepares,
  };
}

export function releaseRangesToProto({ startTs, commitTs, range }: ReleaseRangesRequest): kvrpcpb.ReleaseRangesRequest {
  return { startVersion: startTs, commitVersion: commitTs, ...rangeToProto(range) };
}

export function releaseRangesFromProto(request: kvrpcpb.ReleaseRangesRequest): ReleaseRangesRequest {
  return {
    startTs: request.startVersion as Ts,
    commitTs: request.commitVersion as Ts,
    range: rangeFromProto(request.startKey, request.endKey),
    expires: true,
  };
}

export function reserveCommitToProto(request: ReserveCommitRequest): kvrpcpb.ReserveCommitRequest {
  return {
    startVersion: request.startTs,
    primaryLock: keyToBytes(request.primary),
    keys: request.keys.map(keyToBytes),
    lockTtl: BigInt(Math.ceil(request.lockTtlMs)),
  };
}

export function reserveCommitFromProto(request: kvrpcpb.ReserveCommitRequest): ReserveCommitRequest {
  return {
    startTs: request.startVersion as Ts,
    primary: keyFromBytes(request.primaryLock),
    keys: keysFromBytes(request.keys),
    lockTtlMs: Number(request.lockTtl),
  };
}
