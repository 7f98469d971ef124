/** Gives an in-process client access to its session's state, without running a statement. */

import { assert } from '../../../base/index.ts';
import type { SqlError, TimeZone } from '../../../engine/index.ts';
import type { SqlSession } from '../../protocol/mysql/session-port.ts';
import type { Session } from '../state/session.ts';
import { ClientSession } from './client-session.ts';

export interface SessionStatus {
  readonly database: string | null;
  readonly timeZone: TimeZone;
  /** The open transaction has written or locked something. */
  readonly isDirty: boolean;
  /** The next statement would not commit by itself. */
  readonly isTransactional: boolean;
  /** The number of dirty transactions that the session has committed. */
  readonly commits: number;
  /** The error for which the server last rolled a transaction back. */
  readonly lastAbortCause: SqlError | undefined;
}

function sessionOf(client: SqlSession): Session {
  assert(client instanceof ClientSession, 'the session belongs to the SQL layer');
  return client.session;
}

export function sessionStatusOf(client: SqlSession): SessionStatus {
  const { state, transaction } = sessionOf(client);
  const { isDirty, committer, lastAbortCause } = transaction;
  const { database, timeZone, autocommit } = state;
  const isTransactional = !autocommit || transaction.inTransaction;
  return { database, timeZone, isDirty, isTransactional, commits: committer.commits, lastAbortCause };
}

export function disableAutocommit(client: SqlSession): void {
  const { state } = sessionOf(client);
  state.variables.setByName('autocommit', 0);
  state.refresh();
}

/** Makes each later statement read one snapshot and write nothing, and collects the ids of its tables in `tables`. */
export function recordReads(client: SqlSession, tables: Set<number>): void {
  const { state, planRunner } = sessionOf(client);
  if (planRunner.usedTables === undefined) {
    state.variables.setByName('autocommit', 1);
    state.variables.setByName('transaction_read_only', 1);
    state.variables.setByName('transaction_isolation', 'REPEATABLE-READ');
    state.refresh();
  }
  planRunner.usedTables = tables;
}
