/** Converts prewrite and flush requests to and from their kvrpcpb messages. */

import { keyFromBytes, keyToBytes, type Ts } from '../../../base/index.ts';
import { kvrpcpb } from '../../../base/rpc/index.ts';
import { copyOutOfFrame } from '../../../pd/rpc/index.ts';
import type { Mutation, PessimisticAction, PrewriteRequest } from '../../mvcc/commands/prewrite.ts';
import type { MutationOp } from '../../mvcc/lock.ts';
import { clampToUint32, keysFromBytes, NO_BYTES, ttlFromProto, ttlToProto } from './basics.ts';
import { rangeReadFromProto, rangeReadToProto } from './range-locks.ts';

const MUTATION_OPS_TO_PROTO: Readonly<Record<MutationOp, kvrpcpb.Op>> = {
  put: kvrpcpb.Op.Put,
  delete: kvrpcpb.Op.Del,
  lock: kvrpcpb.Op.Lock,
  insert: kvrpcpb.Op.Insert,
  'check-not-exists': kvrpcpb.Op.CheckNotExists,
};
const MUTATION_OPS_FROM_PROTO = new Map(
  Object.entries(MUTATION_OPS_TO_PROTO).map(([word, op]) => [op, word as MutationOp]),
);
const ACTIONS: readonly PessimisticAction[] = ['skip-check', 'pessimistic-check', 'constraint-check'];
const ASSERTIONS = [undefined, 'exist', 'not-exist'] as const;
const ASSERTION_LEVELS = ['off', 'fast', 'strict'] as const;

/** Returns an error message if the request is invalid. */
export function prewriteFromProto(request: kvrpcpb.PrewriteRequest): PrewriteRequest | string {
  const expected = new Map<number, Ts>();
  for (const { index, expectedForUpdateTs } of request.forUpdateTsConstraints) {
    if (index >= request.mutations.length) return `for_update_ts of mutation ${index} of ${request.mutations.length}`;
    expected.set(index, expectedForUpdateTs as Ts);
  }
  const outside = request.heldIntents.find((index) => index >= request.mutations.length);
  if (outside !== undefined) return `write intent of mutation ${outside} of ${request.mutations.length}`;
  const mutations: Mutation[] = [];
  for (const [at, mutation] of request.mutations.entries()) {
    const op = MUTATION_OPS_FROM_PROTO.get(mutation.op);
    if (op === undefined) return `unsupported operation ${mutation.op} in a prewrite`;
    // The spread comes last, because V8 is slow to add properties after one.
    mutations.push({
      action: ACTIONS[request.pessimisticActions[at] ?? 0],
      expectedForUpdateTs: expected.get(at),
      ...mutationFromProto(op, mutation),
    });
  }
  return {
    mutations,
    primary: keyFromBytes(request.primaryLock),
    startTs: request.startVersion as Ts,
    lockTtlMs: ttlFromProto(request.lockTtl),
    forUpdateTs: request.forUpdateTs as Ts,
    txnSize: clampToUint32(request.txnSize),
    minCommitTs: request.minCommitTs as Ts,
    maxCommitTs: request.maxCommitTs as Ts,
    secondaries: request.useAsyncCommit ? keysFromBytes(request.secondaries) : undefined,
    tryOnePc: request.tryOnePc,
    skipConstraintCheck: request.skipConstraintCheck,
    isRetryRequest: request.context?.isRetryRequest === true,
    assertionLevel: ASSERTION_LEVELS[request.assertionLevel] ?? 'off',
    reads: request.reads.length === 0 ? undefined : request.reads.map(rangeReadFromProto),
    requiresLocks: request.requiresLocks,
    heldIntents: request.heldIntents.length === 0 ? undefined : request.heldIntents,
  };
}

export function prewriteToProto(request: PrewriteRequest): kvrpcpb.PrewriteRequest {
  const { mutations, secondaries } = request;
  const forUpdateTsConstraints: kvrpcpb.PrewriteRequest_ForUpdateTSConstraint[] = [];
  for (const [index, { expectedForUpdateTs }] of mutations.entries()) {
    if (expectedForUpdateTs !== undefined) forUpdateTsConstraints.push({ index, expectedForUpdateTs });
  }
  return {
    mutations: mutations.map(mutationToProto),
    primaryLock: keyToBytes(request.primary),
    startVersion: request.startTs,
    lockTtl: ttlToProto(request.lockTtlMs),
    skipConstraintCheck: request.skipConstraintCheck === true,
    pessimisticActions: request.forUpdateTs === 0n ? [] : mutations.map(actionToProto),
    txnSize: BigInt(request.txnSize),
    forUpdateTs: request.forUpdateTs,
    minCommitTs: request.minCommitTs,
    useAsyncCommit: secondaries !== undefined,
    secondaries: secondaries === undefined ? [] : secondaries.map(keyToBytes),
    tryOnePc: request.tryOnePc,
    maxCommitTs: request.maxCommitTs,
    assertionLevel: ASSERTION_LEVELS.indexOf(request.assertionLevel ?? 'off') as kvrpcpb.AssertionLevel,
    forUpdateTsConstraints,
    txnFileChunks: [],
    reads: request.reads?.map(rangeReadToProto) ?? [],
    requiresLocks: request.requiresLocks === true,
    heldIntents: request.heldIntents?.slice() ?? [],
  };
}

function actionToProto({ action }: Mutation): kvrpcpb.PrewriteRequest_PessimisticAction {
  return ACTIONS.indexOf(action ?? 'skip-check') as kvrpcpb.PrewriteRequest_PessimisticAction;
}

function mutationFromProto(op: MutationOp, { key, value, statementOrder, assertion }: kvrpcpb.Mutation): Mutation {
  return {
    op,
    key: keyFromBytes(key),
    value: op === 'put' || op === 'insert' ? copyOutOfFrame(value) : undefined,
    order: statementOrder === 0n ? undefined : Number(statementOrder),
    assertion: ASSERTIONS[assertion],
  };
}

function mutationToProto(mutation: Mutation): kvrpcpb.Mutation {
  return {
    op: MUTATION_OPS_TO_PROTO[mutation.op],
    key: keyToBytes(mutation.key),
    value: mutation.value ?? NO_BYTES,
    assertion: ASSERTIONS.indexOf(mutation.assertion) as kvrpcpb.Assertion,
    statementOrder: mutation.order === undefined ? 0n : BigInt(mutation.order),
  };
}
