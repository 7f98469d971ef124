/**
 * CREATE TABLE … START TRANSACTION. MySQL's binlog records a CREATE TABLE … SELECT as this statement, followed by the
 * inserted rows. Shoal creates the table immediately and inserts the rows in a separate transaction. Its own binlog
 * logs the CREATE TABLE as part of that transaction.
 */

import { type CreateTable, type Statement, statementSource } from '../../../parser/index.ts';
import type { ResultDestination, SessionWith } from '../state/session.ts';
import { statementTextLogger } from './logged-statements.ts';

/** Matches the clause between the column list and the other table options. */
const START_TRANSACTION_CLAUSE = /\)\s*START\s+TRANSACTION\b/gi;

export function startsTransaction(statement: Statement): statement is CreateTable {
  return (
    statement.kind === 'create-table' &&
    statement.options.some((option) => option.kind === 'other' && option.name === 'start_transaction')
  );
}

export function withoutStartTransaction(text: string): string {
  const last = [...text.matchAll(START_TRANSACTION_CLAUSE)].at(-1);
  return last === undefined ? text : `${text.slice(0, last.index + 1)}${text.slice(last.index + last[0].length)}`;
}

/** A GTID that the client has set applies to the transaction with the rows. */
export async function createInTransaction(
  session: SessionWith<'logSettings'>,
  { start, end }: CreateTable,
  source: Buffer,
  answer: ResultDestination,
): Promise<void> {
  const { gtidNext, state, transaction } = session;
  if (gtidNext.isExplicit && !gtidNext.shouldApplyChanges) return session.ok(answer);
  const gtid = state.variables.getByName('gtid_next');
  const setGtid = (value: typeof gtid): void => {
    state.variables.setByName('gtid_next', value);
    state.refresh();
  };
  const text = statementSource(source, { start, end }, state.sqlMode);
  const tell = statementTextLogger(session, text, { opensTransaction: true });
  const isLogged = state.variables.getByName('sql_log_bin');
  if (tell !== undefined) state.variables.setByName('sql_log_bin', 0);
  setGtid('AUTOMATIC');
  try {
    await session.statements.runText(withoutStartTransaction(text), answer);
  } finally {
    state.variables.setByName('sql_log_bin', isLogged);
    setGtid(gtid);
  }
  await transaction.start({ snapshot: false });
  await tell?.(await transaction.transactionForLocking());
}
