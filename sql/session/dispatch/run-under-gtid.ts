/** Runs statements while GTID_NEXT names a GTID. A transaction whose GTID the binlog already has is skipped. */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Statement } from '../../../parser/index.ts';
import { binlogMetadataKey, encodeBinlogMetadata } from '../../schema/catalog/binlog-records.ts';
import { traitsOf } from '../../statement/traits.ts';
import { endsPreparedTransaction, hasExactBinlog } from '../commands/xa.ts';
import type { ResultDestination, Session } from '../state/session.ts';

/** Runs a statement while GTID_NEXT is a GTID. */
export async function runUnderGtid(
  session: Session,
  statement: Statement,
  answer: ResultDestination,
  run: () => ValueOrPromise<void>,
): Promise<void> {
  const { gtidNext, transaction } = session;
  if (statement.kind === 'commit' || statement.kind === 'rollback' || statement.kind === 'xa') {
    return endUnderGtid(session, statement, run);
  }
  const { logged } = traitsOf(statement);
  if (logged === 'never') return run();
  if (!gtidNext.shouldApplyChanges) {
    if (!transaction.inTransaction) gtidNext.end();
    return session.ok(answer);
  }
  const { commits } = transaction.committer;
  try {
    await run();
  } catch (error) {
    if (!transaction.inTransaction) gtidNext.end();
    throw error;
  }
  // A statement that changed no rows leaves the GTID for the next statement.
  if (transaction.inTransaction || (logged === 'rows' && transaction.committer.commits === commits)) return;
  addToRecentGtids(session);
  gtidNext.end();
}

/** Ends a transaction under GTID_NEXT. As in MySQL, an empty transaction still logs its GTID. */
async function endUnderGtid(session: Session, statement: Statement, run: () => ValueOrPromise<void>): Promise<void> {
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
    const isLogged = hasCommitted && (!wasPrepared || hasExactBinlog(session));
    if (isXa && statement.action === 'commit' && !isLogged) await commitEmptyTransaction(session);
    if (ends && commitsHere) addToRecentGtids(session);
  } finally {
    if (ends) gtidNext.end();
  }
}

function addToRecentGtids({ gtidNext, server }: Session): void {
  const { ownedGtid: owned } = gtidNext;
  if (owned === undefined) return;
  server.recentGtids.set(owned, true);
}

/** Records the GTID in the open transaction, or in a new one, so that it is logged even without changes. */
async function recordGtidInTransaction(session: Session): Promise<void> {
  const gtid = session.gtidNext.ownedGtid;
  if (gtid === undefined) return;
  const transaction = await session.transaction.transactionForLocking();
  const note = { kind: 'transaction', gtid } as const;
  transaction.put(binlogMetadataKey({ startTs: transaction.startTs, order: 0 }, note), encodeBinlogMetadata(note));
}

async function commitEmptyTransaction(session: Session): Promise<void> {
  if (session.gtidNext.ownedGtid === undefined || session.server.binlog === undefined) return;
  await session.transaction.start({ snapshot: false });
  await recordGtidInTransaction(session);
  await session.transaction.commit();
}
