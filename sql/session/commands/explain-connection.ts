/**
 * EXPLAIN FOR CONNECTION. It plans the statement that another connection of this server is running, so it shows the
 * plan that would be chosen now.
 */

import { withFinally } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { ExplainStatement } from '../../../parser/index.ts';
import { visitConnection } from '../monitoring/thread-connections.ts';
import type { ResultDestination, SessionWith } from '../state/session.ts';
import { integerOf } from './dynamic-statements.ts';
import { literalValue } from './literal-value.ts';

const EXPLAINABLE_STATEMENT = /^\s*(select|with|table|values|\(|insert|replace|update|delete)/i;

export async function explainConnection(
  session: SessionWith<'processes' | 'threads'>,
  { format, target: what }: ExplainStatement,
  answer: ResultDestination,
): Promise<void> {
  // EXPLAIN of a statement is handled by the planner and does not get here.
  const id = what.kind === 'connection' ? literalValue(session, what.id) : undefined;
  const connectionId = id === undefined ? 0 : (integerOf(id) ?? 0);
  const target = await visitConnection(session.server, connectionId);
  if (target === undefined) throw sqlErrors.noSuchThread(connectionId);
  if (!session.process.ownsConnectionsOf(target.user) && !session.access.hasGlobalPrivilege('PROCESS', 'SUPER')) {
    throw sqlErrors.accessDenied(session.process.user, session.process.host, true);
  }
  const text = target.statementText;
  if (text === null || connectionId === session.process.connectionId || !EXPLAINABLE_STATEMENT.test(text))
    throw sqlErrors.explainNotSupported();
  const { state } = session;
  const own = state.database;
  const back = (): void => state.useDatabase(own);
  state.useDatabase(target.database);
  const explain = `EXPLAIN ${format === undefined ? '' : `FORMAT=${format} `}${text}`;
  return withFinally(() => session.statements.runText(explain, answer), back);
}
