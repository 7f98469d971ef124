/**
 * The entry to the client side of the Percolator commit protocol. It builds the mutations of a transaction and starts
 * their commit: in one phase if one region and one Raft log entry hold them (`one-phase-commit.ts`), and otherwise with
 * async commit or two phases (`two-phase-commit.ts`).
 *
 * Success is reported once the outcome is decided and durable: after the one-phase write, after all prewrites of an
 * async commit, or after the commit of the primary key.
 */

import { type KvPair, type ValueOrPromise, yieldNow } from '../../../base/index.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';
import { sizeOfMutations } from '../../txn/write-quota.ts';
import { MAX_CLEAN_UP_BACK_OFF_MS } from '../back-off.ts';
import { ingestPairs } from '../bulk-write.ts';
import { newBackOff } from '../client-context.ts';
import { MAX_ONE_PHASE_INSERTS } from '../membuffer.ts';
import { MAX_REMOTE_VALUE_BYTES, type PreparedLocks } from '../storage.ts';
import { type CommitResult, CommitState, type CommittingTransaction, FEW_COMMITTED_KEYS } from './commit-state.ts';
import { type LargeMutationList, largeMutationListOf, type Mutations, mutationsOf } from './mutations.ts';
import { ONE_PC_MAX_BYTES, OnePhaseCommit } from './one-phase-commit.ts';
import { withNotesBesideRows } from './table-notes.ts';
import { TwoPhaseCommit, unlock } from './two-phase-commit.ts';

/** The batch size for new keys that no reader can see yet. */
const NEW_KEYS_PER_CHUNK = 1024;

export function commitTransaction(committing: CommittingTransaction): ValueOrPromise<CommitResult> {
  const { context, buffer, locked, startTs, hasUnlockedInserts } = committing;
  const few = hasUnlockedInserts === true && !context.router.isRemote ? MAX_ONE_PHASE_INSERTS : FEW_COMMITTED_KEYS;
  if (buffer.packed !== undefined || buffer.size + (locked?.size ?? 0) > few) return commitInChunks(committing);
  const mutations = mutationsOf(committing);
  if (mutations.length === 0) return { commitTs: startTs };
  return commitOrIngest(committing, committing.movesNotes === true ? withNotesBesideRows(mutations) : mutations);
}

function commitOrIngest(
  committing: CommittingTransaction,
  mutations: readonly Mutation[],
): ValueOrPromise<CommitResult> {
  const ingests = committing.writesNewKeys && mayIngest(committing, mutations);
  return ingests ? ingestNewKeys(committing, mutations) : commitMutations(committing, mutations);
}

function commitMutations(committing: CommittingTransaction, mutations: Mutations): ValueOrPromise<CommitResult> {
  return new OnePhaseCommit(new CommitState(committing, mutations)).run();
}

function mayIngest({ context, buffer }: CommittingTransaction, mutations: readonly Mutation[]): boolean {
  if (!context.ingests || buffer.longestValue > MAX_REMOTE_VALUE_BYTES) return false;
  return mutations.every(({ op }) => op === 'put' || op === 'insert');
}

/** Like `commitNewKeys`, this is not atomic. The keys that the stores reject are committed in the ordinary way. */
async function ingestNewKeys(committing: CommittingTransaction, mutations: readonly Mutation[]): Promise<CommitResult> {
  const { context, startTs } = committing;
  const pairs = mutations as readonly KvPair[];
  const rejected = new Set(await ingestPairs(context, { pairs, asOf: startTs, areDistinct: false }));
  if (rejected.size === 0) return { commitTs: startTs };
  const left = mutations.filter(({ key }) => rejected.has(key));
  return commitMutations(committing, left);
}

async function commitInChunks(committing: CommittingTransaction): Promise<CommitResult> {
  const mutations = await sortMutations(committing);
  if (committing.writesNewKeys) return commitNewKeys(committing, mutations);
  if (mutations.length > FEW_COMMITTED_KEYS || committing.buffer.packed !== undefined)
    return commitMutations(committing, mutations);
  // Keys that are both written and locked were counted twice.
  return commitMutations(committing, mutations.slice(0, mutations.length));
}

/** See `Transaction.prepare`. */
export async function prepareTransaction(
  committing: CommittingTransaction,
  record: (locks: PreparedLocks) => Promise<void>,
): Promise<void> {
  const { buffer, locked } = committing;
  const isLarge = buffer.packed !== undefined || buffer.size + (locked?.size ?? 0) > FEW_COMMITTED_KEYS;
  const mutations = isLarge ? await sortMutations(committing) : mutationsOf(committing);
  if (mutations.length > 0) await new TwoPhaseCommit(new CommitState(committing, mutations)).prepare(record);
}

/** Sorts the keys of a large transaction. If that is interrupted, the transaction is rolled back. */
function sortMutations(committing: CommittingTransaction): Promise<LargeMutationList> {
  const { context } = committing;
  const yieldPoint = async (): Promise<void> => {
    await yieldNow(context.timers);
    committing.checkInterrupted?.();
  };
  return largeMutationListOf(committing, yieldPoint).catch(async (error: unknown) => {
    committing.buffer.release();
    await context.background.run(() => unlock(committing, newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS)));
    throw error;
  });
}

/**
 * Commits each batch as its own transaction. This is safe because the keys are not read until all are written, and are
 * not needed if the commit fails.
 */
async function commitNewKeys(committing: CommittingTransaction, mutations: LargeMutationList): Promise<CommitResult> {
  let commitTs = committing.startTs;
  for (let at = 0; at < mutations.length; ) {
    const end = mutations.endOfPiece(at, NEW_KEYS_PER_CHUNK, ONE_PC_MAX_BYTES / 4);
    const piece = mutations.slice(at, end);
    at = end;
    const sizeBytes = sizeOfMutations({ mutations: piece });
    if (piece.length > 0) ({ commitTs } = await commitOrIngest({ ...committing, sizeBytes }, piece));
    await yieldNow(committing.context.timers);
  }
  return { commitTs };
}
