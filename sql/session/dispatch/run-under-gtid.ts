/** Runs statements while GTID_NEXT names a GTID. A transaction whose GTID has been executed is skipped. */

import { recoverWith, type ValueOrPromise } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { Statement } from '../../../parser/index.ts';
import { binlogMetadataKey, encodeBinlogMetadata } from '../../schema/catalog/binlog-records.ts';
import { traitsOf } from '../../statement/traits.ts';
import { endsPreparedTransaction } from '../commands/xa.ts';
import { lockGtid, unlockGtid } from '../state/gtid-lock.ts';
import type { ResultDestination, Session, SessionWith } from '../state/session.ts';

type GtidSession = SessionWith<'binlog' | 'logSettings' | 'userLocks'>;

/** Runs a statement while GTID_NEXT is a GTID. */
export async function runUnderGtid(
  session: GtidSession,
  statement: Statement,
  answer: ResultDestination,
  run: () => ValueOrPromise<void>,
): Promise<void> {
  try {
    await runOrSkip(session, statement, answer, run);
  } finally {
    await session.gtidNext.unlockIfEnded();
  }
}

async function runOrSkip(
  session: GtidSession,
  statement: Statement,
  answer: ResultDestination,
  run: () => ValueOrPromise<void>,
): Promise<void> {
  if (statement.kind === 'commit' || statement.kind === 'rollback') return endUnderGtid(session, statement, run);
  if (statement.kind === 'xa') return withGtidLocked(session, () => endUnderGtid(session, statement, run));
  const { logged } = traitsOf(statement);
  if (logged === 'never') return run();
  if (logged === 'rows') return applyOrSkip(session, statement, answer, run);
  return withGtidLocked(session, async () => {
    await session.gtidNext.skipIfExecuted();
    await applyOrSkip(session, statement, answer, run);
  });
}

/**
 * DDL and XA take several storage transactions, so none of them can claim the GTID. They exclude other sessions with a
 * cluster-wide lock, and store the claim afterwards. After a crash in between, the GTID is known from the binlog.
 */
async function withGtidLocked(session: SessionWith<'userLocks'>, run: () => Promise<void>): Promise<void> {
  const { gtidNext } = session;
  const gtid = gtidNext.ownedGtid;
  if (gtid === undefined || gtidNext.isLocked) return run();
  await lockGtid(session, gtid);
  gtidNext.isLocked = true;
  try {
    await run();
  } finally {
    gtidNext.isLocked = false;
    await unlockGtid(session, gtid);
  }
}

async function applyOrSkip(
  session: Session,
  statement: Statement,
  answer: ResultDestination,
  run: () => ValueOrPromise<void>,
): Promise<void> {
  const { gtidNext, transaction } = session;
  const { logged } = traitsOf(statement);
  if (!gtidNext.shouldApplyChanges) {
    if (!transaction.inTransaction) gtidNext.end();
    return session.ok(answer);
  }
  const { commits } = transaction.committer;
  try {
    await run();
  } catch (error) {
    if (logged === 'rows' && error instanceof SqlError && (await undoIfOvertaken(session)))
      return applyOrSkip(session, statement, answer, run);
    if (!transaction.inTransaction) gtidNext.end();
    throw error;
  }
  // A statement that changed no rows leaves the GTID for the next statement.
  const isUnused = logged === 'rows' && transaction.committer.commits === commits && gtidNext.ownedGtid !== undefined;
  if (transaction.inTransaction || isUnused) return;
  await gtidNext.noteExecuted();
  gtidNext.end();
}

/**
 * A statement fails, for example on a duplicate key, if another session commits the same transaction first. This undoes
 * the transaction in that case, so that its remainder is skipped, and returns whether it did.
 */
async function undoIfOvertaken(session: Session): Promise<boolean> {
  const { gtidNext, programs, transaction, xa } = session;
  if (programs.calls.length > 0 || xa.branch !== undefined) return false;
  if (!(await gtidNext.skipIfExecuted().catch(recoverWith(() => false)))) return false;
  const { inTransaction } = transaction;
  await transaction.rollback();
  if (inTransaction) await transaction.start({ snapshot: false });
  return true;
}

/** Ends a transaction under GTID_NEXT. As in MySQL, an empty transaction still logs its GTID. */
async function endUnderGtid(
  session: SessionWith<'binlog' | 'logSettings'>,
  statement: Statement,
  run: () => ValueOrPromise<void>,
): Promise<void> {
  const { transaction, gtidNext } = session;
  const isXa = statement.kind === 'xa';
  const ends = isXa ? statement.action !== 'start' && statement.action !== 'end' : transaction.inTransaction;
  const { commits } = transaction.committer;
  const wasPrepared = isXa && endsPreparedTransaction(session, statement);
  const commitsHere =
    statement.kind === 'commit' ||
    (isXa && (statement.action === 'commit' || statement.action === 'prepare' || wasPrepared));
  if (ends && commitsHere && !isXa && !transaction.isDirty && gtidNext.ownedGtid !== undefined)
    await recordGtidInTransaction(session);
  try {
    await run();
    // A prepared XA transaction commits under the GTID with which it was prepared, and may log the current GTID itself.
    const hasCommitted = transaction.committer.commits > commits;
    const isLogged = hasCommitted && (!wasPrepared || session.server.logSettings !== undefined);
    if (isXa && statement.action === 'commit' && !isLogged) await commitEmptyTransaction(session);
    if (ends && commitsHere) await gtidNext.noteExecuted();
  } finally {
    if (ends) gtidNext.end();
  }
}

/** Records the GTID in the open transaction, or in a new one, so that it is logged even without changes. */
async function recordGtidInTransaction(session: Session): Promise<void> {
  const gtid = session.gtidNext.ownedGtid;
  if (gtid === undefined) return;
  const transaction = await session.transaction.transactionForLocking();
  const note = { kind: 'transaction', gtid } as const;
  transaction.put(binlogMetadataKey({ startTs: transaction.startTs, order: 0 }, note), encodeBinlogMetadata(note));
}

async function commitEmptyTransaction(session: SessionWith<'binlog'>): Promise<void> {
  if (session.gtidNext.ownedGtid === undefined || session.server.binlog === undefined) return;
  await session.transaction.start({ snapshot: false });
  await recordGtidInTransaction(session);
  await session.transaction.commit();
}
