/**
 * GTID_NEXT: a transaction of another server comes under the name that it has there. One that the log has already is passed
 * over; after each the client says what the next one is.
 */

import type { ValueOrPromise } from '../../base/index.ts';
import { GtidSet, sqlErrors } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import { binlogNoteKey, encodeBinlogNote } from '../catalog/binlog-records.ts';
import { isLogged } from '../commands/logged-statements.ts';
import { endsPrepared, hasExactLog, isPrepared } from '../commands/xa.ts';
import { readOnlyRefusal } from '../privilege/read-only.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import type { Answer, Session } from './session.ts';

/** What this server committed before the log has it: enough for the moments between. */
const MAX_RECENT = 4096;
const GTID_MODE = requireVariable('gtid_mode');

/** `spent`: its transaction is over. */
type State = 'automatic' | 'owned' | 'known' | 'spent';

export class GtidNext {
  #state: State = 'automatic';
  #gtid = '';

  /** Statements do not go their usual way. */
  get isGiven(): boolean {
    return this.#state !== 'automatic';
  }

  /** The GTID that the next commit has. */
  get owned(): string | undefined {
    return this.#state === 'owned' ? this.#gtid : undefined;
  }

  /** Whether statements that change something run. Throws 1837. */
  get admitsChanges(): boolean {
    if (this.#state === 'spent') throw sqlErrors.gtidNextIsUndefined(this.#gtid);
    return this.#state !== 'known';
  }

  /** Answers what the variable says from now on. Throws 1766, 1774, 1782 and 1790. */
  set(text: string, session: Session): string {
    if (session.transaction.inTransaction && !isPrepared(session))
      throw sqlErrors.notSettableInTransaction('gtid_next');
    if (this.#state === 'owned') {
      this.#state = 'spent';
      throw sqlErrors.cannotSetGtidNextWhileOwning(this.#gtid);
    }
    const name = text.trim().toUpperCase();
    if (name === 'ANONYMOUS' && session.server.globals.get(GTID_MODE) === 'ON') {
      throw sqlErrors.cannotSetGtidNextToAnonymous();
    }
    if (name === 'AUTOMATIC' || name === 'ANONYMOUS') {
      this.#state = 'automatic';
      return name;
    }
    const [, source = '', number = ''] = /^([0-9a-f-]{36})\s*:\s*(\d+)$/i.exec(text.trim()) ?? [];
    const gtid = `${source.toLowerCase()}:${number}`;
    if (number === '' || BigInt(number) === 0n || GtidSet.parse(gtid) === undefined)
      throw sqlErrors.malformedGtid(text);
    const isKnown = session.server.recentGtids.has(gtid) || hasLogged(session, source.toLowerCase(), BigInt(number));
    this.#gtid = gtid;
    this.#state = isKnown ? 'known' : 'owned';
    return gtid;
  }

  /** The transaction is over, committed or not. */
  end(): void {
    if (this.isGiven) this.#state = 'spent';
  }

  reset(): void {
    this.#state = 'automatic';
  }
}

function hasLogged({ server }: Session, source: string, number: bigint): boolean {
  return server.binlog?.written.executed.has(source, number) === true;
}

const ROW_CHANGES: ReadonlySet<Statement['kind']> = new Set([
  'insert',
  'update',
  'delete',
  'load-data',
  'binlog',
  'batch',
]);

function changesSomething(statement: Statement): boolean {
  const { kind } = statement;
  if (ROW_CHANGES.has(kind)) return true;
  if (statement.kind === 'analyze-table' || statement.kind === 'table-maintenance' || statement.kind === 'flush') {
    return isLogged(statement);
  }
  const { transaction, server } = readOnlyRefusal(statement);
  return kind === 'set-default-role' || (transaction === 'after commit' && server && kind !== 'lock-tables');
}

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
  if (!changesSomething(statement)) return run();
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
  if (transaction.inTransaction || (ROW_CHANGES.has(statement.kind) && transaction.commits === commits)) return;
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
