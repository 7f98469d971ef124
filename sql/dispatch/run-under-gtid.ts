/** Runs statements while GTID_NEXT names a GTID. A transaction whose GTID the binlog already has is skipped. */

import type { ValueOrPromise } from '../../base/index.ts';
import type { Statement } from '../../parser/index.ts';
import { binlogNoteKey, encodeBinlogNote } from '../catalog/binlog-records.ts';
import { endsPrepared, hasExactLog } from '../commands/xa.ts';
import type { Answer, Session } from '../session/session.ts';
import { traitsOf } from '../statement/traits.ts';

/** What this server committed before the log has it: enough for the moments between. */
const MAX_RECENT = 4096;

/** Runs a statement while GTID_NEXT is a GTID. */
export async function runUnderGtid(
  session: Session,
  statement: Statement,
  answer: Answer,
  run: () => ValueOrPromise<void>,
): Promise<void> {
  const { gtidNext, transaction } = session;
  if (statement.kind === 'commit' || statement.kind === 'rollback' || statement.kind === 'xa') {
    return endUnderGtid(session, statement, run);
  }
  const { logged } = traitsOf(statement);
  if (logged === 'never') return run();
  if (!gtidNext.admitsChanges) {
    if (!transaction.inTransaction) gtidNext.end();
    return session.ok(answer);
  }
  const { commits } = transaction;
  try {
    await run();
  } catch (error) {
    if (!transaction.inTransaction) gtidNext.end();
    throw error;
  }
  // Rows that were not there to be changed leave the GTID for the next statement.
  if (transaction.inTransaction || (logged === 'rows' && transaction.commits === commits)) return;
  remember(session);
  gtidNext.end();
}

/** What MySQL logs of a transaction without changes is its GTID. */
async function endUnderGtid(session: Session, statement: Statement, run: () => ValueOrPromise<void>): Promise<void> {
  const { transaction, gtidNext } = session;
  const isXa = statement.kind === 'xa';
  const ends = isXa ? statement.action !== 'start' && statement.action !== 'end' : transaction.inTransaction;
  const { commits } = transaction;
  const wasPrepared = isXa && endsPrepared(session, statement);
  const commitsHere =
    statement.kind === 'commit' ||
    (isXa && (statement.action === 'commit' || statement.action === 'prepare' || wasPrepared));
  if (ends && commitsHere && !isXa && !transaction.isDirty && gtidNext.owned !== undefined) await noteGtid(session);
  try {
    await run();
    // A prepared transaction commits under the GTID that it was prepared with, and may tell the other one itself.
    const hasCommitted = transaction.commits > commits;
    const isTold = hasCommitted && (!wasPrepared || hasExactLog(session));
    if (isXa && statement.action === 'commit' && !isTold) await commitNothing(session);
    if (ends && commitsHere) remember(session);
  } finally {
    if (ends) gtidNext.end();
  }
}

function remember({ gtidNext, server }: Session): void {
  const { owned } = gtidNext;
  if (owned === undefined) return;
  if (server.recentGtids.size >= MAX_RECENT) server.recentGtids.clear();
  server.recentGtids.add(owned);
}

/** The open transaction, or a new one, has the GTID although nothing else is in it. */
async function noteGtid(session: Session): Promise<void> {
  const gtid = session.gtidNext.owned;
  if (gtid === undefined) return;
  const transaction = await session.transaction.lockable();
  const note = { kind: 'transaction', gtid } as const;
  transaction.put(binlogNoteKey({ startTs: transaction.startTs, order: 0 }, note), encodeBinlogNote(note));
}

async function commitNothing(session: Session): Promise<void> {
  if (session.gtidNext.owned === undefined || session.server.binlog === undefined) return;
  await session.transaction.start({ snapshot: false });
  await noteGtid(session);
  await session.transaction.commit();
}
