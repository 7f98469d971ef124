/**
 * XA statements. Before XA PREPARE, an XA transaction belongs to its session and ends with it. After that, it belongs
 * to the server (`session/prepared-xa-transactions.ts`). It stays attached if the session has temporary tables or
 * xa_detach_on_prepare is off.
 */

import { type Datum, fieldTypes, sqlErrors } from '../../engine/index.ts';
import type { XaStatement } from '../../parser/index.ts';
import { EXACT_FORMAT, type XaNote } from '../catalog/binlog-records.ts';
import { type Branch, nameOf, type Xid } from '../session/prepared-xa-transactions.ts';
import type { Answer, Session } from '../session/session.ts';
import { logRolledBackXa, logsRolledBackXa } from '../session/xa-rollback.ts';
import { answerRows, resultColumn, textColumn } from './rows.ts';

/** Returns whether the statement commits or rolls back a prepared XA transaction. */
export function endsPrepared(session: Session, { action, xid }: XaStatement): boolean {
  if (xid === undefined || (action !== 'commit' && action !== 'rollback')) return false;
  return session.xa.isPrepared || session.server.branches.has(xid);
}

const RECOVER_COLUMNS = [
  resultColumn('formatID', fieldTypes.bigint()),
  resultColumn('gtrid_length', fieldTypes.bigint()),
  resultColumn('bqual_length', fieldTypes.bigint()),
  textColumn('data', 128),
];

export async function runXa(session: Session, statement: XaStatement, answer: Answer): Promise<void> {
  const { xid, action, option } = statement;
  if (action === 'recover') {
    answerRows(session, RECOVER_COLUMNS, recoverable(session), answer);
    return;
  }
  if (xid === undefined) throw sqlErrors.xaerInval();
  const branch = session.xa.branch;
  if (action === 'start') await start(session, xid, option, branch);
  else if (action === 'end') end(session, xid, option, branch);
  else if (action === 'prepare') prepare(session, xid, branch);
  else await finish(session, statement, xid, branch);
  session.ok(answer);
}

async function start(
  session: Session,
  xid: Xid,
  option: XaStatement['option'],
  branch: Branch | undefined,
): Promise<void> {
  if (option === 'resume' && branch?.phase === 'idle') {
    if (nameOf(branch.xid) !== nameOf(xid)) throw sqlErrors.xaerNota();
    branch.phase = 'active';
    return;
  }
  if (option !== undefined) throw sqlErrors.xaerInval();
  if (branch !== undefined) throw session.xa.wrongState();
  if (session.transaction.inTransaction) throw sqlErrors.xaerOutside();
  session.server.branches.begin(xid);
  session.xa.branch = { xid, phase: 'active' };
  await session.transaction.start({ snapshot: false });
}

function end(session: Session, xid: Xid, option: XaStatement['option'], branch: Branch | undefined): void {
  if (option !== undefined) throw sqlErrors.xaerInval();
  if (branch?.phase !== 'active') throw session.xa.wrongState();
  if (nameOf(branch.xid) !== nameOf(xid)) throw sqlErrors.xaerNota();
  branch.phase = 'idle';
}

function prepare(session: Session, xid: Xid, branch: Branch | undefined): void {
  if (branch?.phase !== 'idle') throw session.xa.wrongState();
  if (nameOf(branch.xid) !== nameOf(xid)) throw sqlErrors.xaerNota();
  const isKept = session.plans.temporary !== undefined || session.state.number('xa_detach_on_prepare') === 0;
  if (!isKept) session.server.branches.checkRoom();
  branch.phase = 'prepared';
  if (!isKept) session.xa.detach(branch);
}

/** XA COMMIT and XA ROLLBACK. */
async function finish(
  session: Session,
  { action, option }: XaStatement,
  xid: Xid,
  branch: Branch | undefined,
): Promise<void> {
  const isOnePhase = option === 'one phase' && branch?.phase === 'idle';
  let wasPrepared = branch?.phase === 'prepared';
  if (branch !== undefined) {
    const mayEnd = wasPrepared || (branch.phase === 'idle' && (isOnePhase || action === 'rollback'));
    if (!mayEnd) throw session.xa.wrongState();
    if (nameOf(branch.xid) !== nameOf(xid)) throw session.xa.wrongState();
    session.xa.branch = undefined;
    session.server.branches.forget(xid);
  } else {
    if (session.transaction.inTransaction) throw session.xa.wrongState();
    session.transaction.takeOver(session.server.branches.take(xid).transaction);
    wasPrepared = true;
  }
  if (action === 'rollback') return rollback(session, xid, wasPrepared);
  const note = noteOf(session, xid, { isOnePhase });
  if (note !== undefined) session.transaction.noteBranch(note);
  await session.transaction.commit();
}

/**
 * Rolls back an XA transaction. If it was prepared, the binlog records it with its rows, as MySQL's does, although they
 * are never committed.
 */
async function rollback(session: Session, xid: Xid, wasPrepared: boolean): Promise<void> {
  const { transaction, server } = session;
  const note = wasPrepared ? noteOf(session, xid, { isOnePhase: false, isRolledBack: true }) : undefined;
  if (note === undefined || !logsRolledBackXa(server)) return transaction.rollback();
  const branch = transaction.handOver();
  try {
    const told = branch && (await logRolledBackXa(server, branch, note));
    if (told !== undefined) {
      transaction.takeOver(told);
      await transaction.commit();
    }
  } finally {
    transaction.takeOver(branch);
    await transaction.rollback();
  }
}

/** Returns whether the binlog format logs XA transactions and CREATE TABLE … SELECT exactly as MySQL does. */
export function hasExactLog({ server }: Session): boolean {
  return (server.logSettings?.kinds.eventFormat ?? 1) >= EXACT_FORMAT;
}

/** Returns the binlog metadata record for the XA transaction, or undefined if it is not logged. */
function noteOf(session: Session, xid: Xid, how: Pick<XaNote, 'isOnePhase' | 'isRolledBack'>): XaNote | undefined {
  const { changeNotes } = session.state;
  if (changeNotes === undefined || changeNotes.transaction?.isHidden === true) return undefined;
  const endedAs = how.isOnePhase || !hasExactLog(session) ? undefined : session.gtidNext.owned;
  const settings = {
    ...changeNotes.session?.noted(false)?.settings,
    foreign_key_checks: session.state.number('foreign_key_checks'),
    unique_checks: session.state.number('unique_checks'),
  };
  return { kind: 'xa', ...xid, ...how, endedAs, settings };
}

function recoverable(session: Session): Datum[][] {
  const own = session.xa.branch;
  const all = [...session.server.branches.all].map(({ xid }) => xid);
  return [...all, ...(own?.phase === 'prepared' ? [own.xid] : [])].map(recoverRow);
}

function recoverRow({ formatId, gtrid, bqual }: Xid): Datum[] {
  return [formatId, gtrid.length, bqual.length, gtrid + bqual];
}
