/**
 * XA statements. Before XA PREPARE, an XA transaction belongs to its session and ends with it. After that, it belongs
 * to the cluster (`session/xa-transactions.ts`). It stays attached to the session if that has temporary tables or
 * xa_detach_on_prepare is off.
 */

import { type Datum, fieldTypes, sqlErrors } from '../../../engine/index.ts';
import type { XaStatement } from '../../../parser/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { putBinlogMetadata, type XaMetadataRecord } from '../../schema/catalog/binlog-records.ts';
import { isSameXid, type Xid } from '../../schema/catalog/xa-records.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { loggingTransactionLimits, logRolledBackXa } from '../state/xa-rollback.ts';
import type { XaBranch, XaDecision } from '../state/xa-transactions.ts';
import type { CommandResult } from './command.ts';
import { resultColumn, textColumn } from './rows.ts';

/** Returns whether the statement commits or rolls back a prepared XA transaction. */
export function endsPreparedTransaction(session: Session, { action, xid }: XaStatement): boolean {
  if (xid === undefined || (action !== 'commit' && action !== 'rollback')) return false;
  return session.xa.isPrepared || session.xa.branch === undefined;
}

const RECOVER_COLUMNS = [
  resultColumn('formatID', fieldTypes.bigint()),
  resultColumn('gtrid_length', fieldTypes.bigint()),
  resultColumn('bqual_length', fieldTypes.bigint()),
];
/** The length of two XID parts in hexadecimal, with `0x`. */
const DATA_LENGTH = 258;

export async function runXa(
  session: SessionWith<'branches' | 'logSettings'>,
  statement: XaStatement,
): Promise<CommandResult | undefined> {
  const { xid, action, option } = statement;
  if (action === 'recover') return recover(await session.server.branches.recover(), option === 'convert xid');
  if (xid === undefined) throw sqlErrors.xaerInval();
  if (action === 'start') await runXaStart(session, xid, option);
  else if (action === 'end') runXaEnd(session, xid, option);
  else if (action === 'prepare') await prepare(session, xid);
  else await commitOrRollbackXa(session, statement, xid);
  return undefined;
}

async function runXaStart(session: SessionWith<'branches'>, xid: Xid, option: XaStatement['option']): Promise<void> {
  const { branch } = session.xa;
  if (option === 'resume' && branch?.phase === 'idle') {
    if (!isSameXid(branch.xid, xid)) throw sqlErrors.xaerNota();
    branch.phase = 'active';
    return;
  }
  if (option !== undefined) throw sqlErrors.xaerInval();
  if (branch !== undefined) throw session.xa.wrongStateError();
  if (session.transaction.inTransaction || session.locks.hasTables) throw sqlErrors.xaerOutside();
  const opened = session.server.branches.open(xid);
  session.xa.branch = opened;
  try {
    await session.server.branches.reserve(opened);
  } catch (error) {
    await session.xa.onSessionEnd();
    throw error;
  }
  await session.transaction.start({ snapshot: false });
}

function runXaEnd(session: Session, xid: Xid, option: XaStatement['option']): void {
  const { branch } = session.xa;
  if (option !== undefined) throw sqlErrors.xaerInval();
  if (branch?.phase !== 'active') throw session.xa.wrongStateError();
  if (!isSameXid(branch.xid, xid)) throw sqlErrors.xaerNota();
  const { isRolledBack } = session.xa;
  branch.phase = isRolledBack ? 'rollback only' : 'idle';
  if (isRolledBack) throw sqlErrors.xaRbdeadlock();
}

async function prepare(session: SessionWith<'branches'>, xid: Xid): Promise<void> {
  const { server, transaction, xa } = session;
  const { branch } = xa;
  if (branch?.phase !== 'idle') throw xa.wrongStateError();
  if (!isSameXid(branch.xid, xid)) throw sqlErrors.xaerNota();
  await server.branches.checkLimit();
  await transaction.storePendingFormats();
  await transaction.committer.asCommit(async () => {
    // The session may have been closed during a wait.
    if (xa.branch !== branch) throw sqlErrors.queryInterrupted();
    if (xa.isRolledBack) {
      branch.phase = 'rollback only';
      throw sqlErrors.xaRbdeadlock();
    }
    branch.transaction = transaction.detach();
    await prepareDurably(session, branch);
  });
  const isKept = session.plans.temporary !== undefined || session.state.numericVariable('xa_detach_on_prepare') === 0;
  if (isKept) transaction.attach(undefined);
  else xa.detach();
}

async function prepareDurably({ server, planner, xa }: SessionWith<'branches'>, branch: XaBranch): Promise<void> {
  const { transaction } = branch;
  branch.phase = 'preparing';
  try {
    await server.branches.prepare(
      branch,
      transaction ? planner.catalog.locks.metadataLocks.locksHeldBy(transaction) : [],
    );
  } catch (error) {
    xa.detach();
    throw error;
  } finally {
    // From here on, the transaction's record makes DDL wait.
    if (transaction !== undefined) planner.catalog.locks.metadataLocks.release(transaction);
  }
}

/** XA COMMIT and XA ROLLBACK. */
async function commitOrRollbackXa(
  session: SessionWith<'branches' | 'logSettings'>,
  { action, option }: XaStatement,
  xid: Xid,
): Promise<void> {
  const { server, transaction, xa } = session;
  const own = xa.branch;
  const isCommit = action === 'commit';
  if (
    own === undefined
      ? transaction.inTransaction
      : !mayCommitOrRollback(own, isCommit, option) || !isSameXid(own.xid, xid)
  )
    throw xa.wrongStateError();
  if (own === undefined || own.phase === 'prepared') return finishDurable(session, xid, isCommit, own);
  const { isRolledBack } = xa;
  xa.branch = undefined;
  try {
    if (!isCommit || isRolledBack) await transaction.rollback();
    else await commitInOnePhase(session, xid);
  } finally {
    await server.branches.releaseXid(own);
  }
  if (isCommit && isRolledBack) throw sqlErrors.xaRbdeadlock();
}

/** Returns whether a session may commit or roll back its own XA transaction in its current state. */
function mayCommitOrRollback({ phase }: XaBranch, isCommit: boolean, option: XaStatement['option']): boolean {
  if (phase === 'prepared') return option !== 'one phase';
  return phase === 'rollback only' || (phase === 'idle' && (!isCommit || option === 'one phase'));
}

async function finishDurable(
  session: SessionWith<'branches' | 'logSettings'>,
  xid: Xid,
  isCommit: boolean,
  own: XaBranch | undefined,
): Promise<void> {
  const { server, transaction, xa } = session;
  let isLogged = false;
  const rolledBack = isCommit ? undefined : rollbackMetadataOf(session, xid);
  const log = async (told: Transaction, prepared: Transaction): Promise<void> => {
    if (rolledBack !== undefined) isLogged = await logRolledBackXa(told, prepared, rolledBack);
  };
  const decision: XaDecision = isCommit
    ? { state: 'committing', note: binlogMetadataOf(session, xid, { isOnePhase: false }) }
    : { state: 'rolling back', log, limits: loggingTransactionLimits(server) };
  await transaction.committer.asCommit(async () => {
    try {
      const { hasWrites = false } = await server.branches.decide(xid, decision, own);
      if (isCommit ? hasWrites : isLogged) transaction.committer.commits++;
    } finally {
      // After a failure, any session can try again.
      xa.detach();
      await transaction.rollback();
    }
  });
}

/** Commits a transaction that has no locks in the store yet. */
async function commitInOnePhase(session: SessionWith<'logSettings'>, xid: Xid): Promise<void> {
  const note = binlogMetadataOf(session, xid, { isOnePhase: true });
  const { transactionWithWrites: written } = session.transaction;
  if (note !== undefined && written !== undefined) putBinlogMetadata(written, 0, note);
  await session.transaction.commit();
}

function rollbackMetadataOf(session: SessionWith<'logSettings'>, xid: Xid): XaMetadataRecord | undefined {
  return binlogMetadataOf(session, xid, { isOnePhase: false, isRolledBack: true });
}

/** Returns the binlog metadata record for the XA transaction, or undefined if it is not logged. */
function binlogMetadataOf(
  session: SessionWith<'logSettings'>,
  xid: Xid,
  how: Pick<XaMetadataRecord, 'isOnePhase' | 'isRolledBack'>,
): XaMetadataRecord | undefined {
  const { changeNotes } = session.state;
  if (changeNotes === undefined || changeNotes.transaction?.isHidden === true) return undefined;
  const endedAs = how.isOnePhase ? undefined : session.gtidNext.ownedGtid;
  const settings = {
    ...changeNotes.session?.sessionMetadata(false)?.settings,
    foreign_key_checks: session.state.numericVariable('foreign_key_checks'),
    unique_checks: session.state.numericVariable('unique_checks'),
  };
  return { kind: 'xa', ...xid, ...how, endedAs, settings, recordsCascades: true };
}

function recover(xids: readonly Xid[], isHex: boolean): CommandResult {
  // Transaction managers use arbitrary bytes, which a text column would convert.
  const isBinary = !isHex && xids.some(({ gtrid, bqual }) => /[\x80-\xff]/.test(gtrid + bqual));
  const rows = xids.map(({ formatId, gtrid, bqual }): Datum[] => {
    const bytes = Buffer.from(gtrid + bqual, 'latin1');
    const data = isBinary ? bytes : isHex ? `0x${bytes.toString('hex').toUpperCase()}` : gtrid + bqual;
    return [formatId, gtrid.length, bqual.length, data];
  });
  const column = isBinary ? resultColumn('data', fieldTypes.varbinary(DATA_LENGTH)) : textColumn('data', DATA_LENGTH);
  return { columns: [...RECOVER_COLUMNS, column], rows };
}
