/**
 * The entry to the client side of the Percolator commit protocol. It builds the mutations of a transaction, gathers the
 * facts for the planner (`commit-plan.ts`), and starts the protocol that the plan names.
 *
 * Success is reported once the outcome is decided and durable: after the one-phase write, after all prewrites of an
 * async commit, or after the commit of the primary key.
 */

import {
  assert,
  assertNever,
  defined,
  isPromise,
  type KvPair,
  type ValueOrPromise,
  yieldNow,
} from '../../../base/index.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';
import type { RangeRead } from '../../mvcc/range-lock.ts';
import type { RegionService } from '../../txn/region-service.ts';
import { sizeOfMutations } from '../../txn/write-quota.ts';
import { MAX_CLEAN_UP_BACK_OFF_MS } from '../back-off.ts';
import { ingestPairs } from '../bulk-write.ts';
import { newBackOff } from '../client-context.ts';
import { regionFailure } from '../failures.ts';
import { groupByRegion } from '../region-groups.ts';
import {
  type CommitFacts,
  MAX_ONE_PHASE_BYTES,
  MAX_SMALL_TRANSACTION_KEYS,
  maxSmallKeys,
  planCommit,
} from './commit-plan.ts';
import { type CommitResult, CommitState, type CommittingTransaction } from './commit-state.ts';
import { type LargeMutationList, largeMutationListOf, mutationsOf } from './mutations.ts';
import { OnePhaseCommit } from './one-phase-commit.ts';
import { withNotesBesideRows } from './table-notes.ts';
import { TwoPhaseCommit, unlock } from './two-phase-commit.ts';

/** The limits on one batch of new keys. */
const NEW_KEYS_PER_BATCH = 1024;
const NEW_KEY_BATCH_BYTES = MAX_ONE_PHASE_BYTES / 4;

/** Commits or prepares a transaction. The commit_ts is the start_ts if the transaction has made no version of its own. */
export function commitTransaction(committing: CommittingTransaction): ValueOrPromise<CommitResult> {
  const { context, buffer, locked, startTs } = committing;
  if (buffer.packed !== undefined || buffer.size + (locked?.size ?? 0) > maxSmallKeys(committing, context.traits))
    return sortAndCommit(committing);
  const mutations = mutationsOf(committing);
  if (mutations.length === 0) return { commitTs: startTs };
  return locateAndRun(new CommitState(committing, committing.movesNotes ? withNotesBesideRows(mutations) : mutations));
}

/** Sorts the keys of a transaction that may be large. If that is interrupted, the transaction is rolled back. */
async function sortAndCommit(committing: CommittingTransaction): Promise<CommitResult> {
  const { context, buffer, isPrepared } = committing;
  const yieldPoint = async (): Promise<void> => {
    await yieldNow(context.timers);
    committing.checkInterrupted?.();
  };
  const mutations = await largeMutationListOf(committing, yieldPoint).catch(async (error: unknown) => {
    buffer.release();
    await context.background.run(() => unlock(committing, newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS)));
    throw error;
  });
  // Keys that are both written and locked were counted twice.
  const isSmall = !isPrepared && buffer.packed === undefined && mutations.length <= MAX_SMALL_TRANSACTION_KEYS;
  return locateAndRun(new CommitState(committing, isSmall ? mutations.slice(0, mutations.length) : mutations));
}

/** Starts an attempt. A one-phase commit comes back here to try again. */
function locateAndRun(state: CommitState): ValueOrPromise<CommitResult> {
  const { context, small } = state;
  if (small === undefined) return planAndRun(state, undefined, undefined);
  const first = context.router.locate(small[0]!.key);
  if (!isPromise(first)) return runFromFirstRegion(state, small, first);
  return first.then(
    (late) => runFromFirstRegion(state, small, late),
    (error: unknown) => new TwoPhaseCommit(state).abort(regionFailure(error)),
  );
}

/** The other regions matter to the plan only if their prewrites could validate ranges. */
function runFromFirstRegion(
  state: CommitState,
  mutations: readonly Mutation[],
  first: RegionService,
): ValueOrPromise<CommitResult> {
  const { end } = first.range;
  const onlyRegion = end === undefined || mutations[mutations.length - 1]!.key < end ? first : undefined;
  const { ranges } = state.committing;
  if (ranges?.needsValidation !== true) return planAndRun(state, onlyRegion, undefined);
  if (onlyRegion !== undefined) return planAndRun(state, onlyRegion, ranges.readsForPrewrite?.([onlyRegion]));
  const keys = mutations.map(({ key }) => key);
  return groupByRegion(state.context.router, keys).then(
    (groups) => planAndRun(state, undefined, ranges.readsForPrewrite?.(groups.map(([region]) => region))),
    (error: unknown) => new TwoPhaseCommit(state).abort(regionFailure(error)),
  );
}

/** `onlyRegion` is set if it holds all keys, and `reads` if the prewrites can validate the transaction's ranges. */
function planAndRun(
  state: CommitState,
  onlyRegion: RegionService | undefined,
  reads: readonly RangeRead[] | undefined,
): ValueOrPromise<CommitResult> {
  const plan = planCommit(factsOf(state, onlyRegion !== undefined, reads !== undefined), state.context.traits);
  switch (plan.protocol) {
    case 'one-phase':
    case 'reserved-one-phase':
      return new OnePhaseCommit(state, plan, defined(onlyRegion, 'one region'), reads, locateAndRun).run();
    case 'async':
    case 'two-phase':
    case 'large-two-phase':
      return new TwoPhaseCommit(state).run(plan.protocol, reads);
    case 'prepare':
      return new TwoPhaseCommit(state).prepare();
    case 'ingestion':
      state.enter('not-atomic');
      return ingestNewKeys(state.committing, defined(state.small, 'only a small transaction is ingested'));
    case 'new-key-batches':
      state.enter('not-atomic');
      return commitNewKeyBatches(state.committing, defined(state.large, 'only a large transaction has batches'));
    default:
      return assertNever(plan);
  }
}

function factsOf(state: CommitState, isInOneRegion: boolean, prewritesValidate: boolean): CommitFacts {
  const { committing, small } = state;
  const { buffer, ranges } = committing;
  let keyBytes = 0;
  let hasOnlyPuts = true;
  if (small !== undefined) {
    for (let at = 0; at < small.length; at++) {
      const { key, op } = small[at]!;
      // The regions are found from the first key and the last.
      assert(at === 0 || small[at - 1]!.key < key, 'the keys of the mutations ascend');
      keyBytes += key.length;
      hasOnlyPuts &&= op === 'put' || op === 'insert';
    }
  }
  return {
    isPrepared: committing.isPrepared,
    writesNewKeys: committing.writesNewKeys,
    isLarge: small === undefined,
    keyCount: state.mutations.length,
    keyBytes,
    sizeBytes: committing.hasUnlockedInserts ? buffer.contentBytes : committing.sizeBytes,
    longestValueBytes: buffer.longestValue,
    hasOnlyPuts,
    isInOneRegion,
    sharesKeys: committing.sharesKeys,
    checksForeignKeys: committing.references !== undefined,
    rangeValidation: ranges?.needsValidation !== true ? 'none' : prewritesValidate ? 'in-prewrite' : 'separate',
    combinesRangeRequests: ranges?.combinesRequests === true,
  };
}

async function ingestNewKeys(committing: CommittingTransaction, mutations: readonly Mutation[]): Promise<CommitResult> {
  const { context, startTs, bound } = committing;
  // This stops a client that has lost its schema lease, and whose keys may have been discarded.
  if (bound !== undefined && startTs > bound.allowedUntil) await bound.allow(startTs);
  const pairs = mutations as readonly KvPair[];
  const rejected = new Set(await ingestPairs(context, { pairs, asOf: startTs, areDistinct: false }));
  if (rejected.size === 0) return { commitTs: startTs };
  const left = mutations.filter(({ key }) => rejected.has(key));
  return locateAndRun(new CommitState({ ...committing, writesNewKeys: false }, left));
}

/** This is safe because the keys are not read until all are written, and are not needed if the commit fails. */
async function commitNewKeyBatches(
  committing: CommittingTransaction,
  mutations: LargeMutationList,
): Promise<CommitResult> {
  let commitTs = committing.startTs;
  for (let at = 0; at < mutations.length;) {
    const end = mutations.endOfPiece(at, NEW_KEYS_PER_BATCH, NEW_KEY_BATCH_BYTES);
    const batch = mutations.slice(at, end);
    at = end;
    const sizeBytes = sizeOfMutations({ mutations: batch });
    if (batch.length > 0) ({ commitTs } = await locateAndRun(new CommitState({ ...committing, sizeBytes }, batch)));
    await yieldNow(committing.context.timers);
  }
  return { commitTs };
}
