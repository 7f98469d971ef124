/** CALL statements from clients and from stored programs. */

import type { TypedValue } from '../../../../engine/index.ts';
import type { CallStatement, Expression } from '../../../../parser/index.ts';
import type { CallArgument } from '../../../execution/program/program-host.ts';
import type { BoundParameter } from '../../../protocol/mysql/session-port.ts';
import { Capability } from '../../../protocol/mysql/wire/constants.ts';
import { inVectorFormat } from '../../../statement/result.ts';
import { placeholdersOf } from '../../state/binlog-metadata.ts';
import type { ResultDestination, Session } from '../../state/session.ts';
import { userVariableOf } from '../../variables/typed-variable.ts';
import { resultColumn, sendRows } from '../rows.ts';
import type { ProgramSession } from './body-host.ts';
import { callProcedure, ProcedureWriter } from './body-host.ts';

/** An OUT parameter bound to a placeholder of a prepared CALL. The client receives these as one row. */
interface OutParameter {
  readonly name: string;
  readonly value: TypedValue;
}

/** Runs a CALL that a client sent. */
export async function runCall(
  session: ProgramSession,
  statement: CallStatement,
  answer: ResultDestination,
  source: Buffer,
): Promise<void> {
  const returned: OutParameter[] = [];
  const bound = session.statements.unbound;
  const args = statement.args.map((node) => argumentOf(session, node, { source, bound, returned }));
  await callProcedure(session, statement.procedure, args, { writer: new ProcedureWriter(answer.writer) });
  const { state } = session;
  const affectedRows = Math.max(0, state.rowCount);
  const mayTell = (session.identity.capabilities & Capability.PS_MULTI_RESULTS) !== 0;
  if (returned.length > 0 && mayTell) sendOutParameters(session, returned, answer);
  answer.writer.ok({ affectedRows, lastInsertId: 0, warnings: state.warningCount, info: '' }, answer.more);
}

function sendOutParameters(session: Session, returned: readonly OutParameter[], { writer }: ResultDestination): void {
  const { state } = session;
  const columns = inVectorFormat(
    returned.map(({ name, value }) => resultColumn(name, value.type)),
    (name) => session.functions.systemVariable('session', name),
  );
  state.answersParameters = true;
  try {
    sendRows(session, { columns, rows: [returned.map(({ value }) => value.value)] }, { writer, more: true });
  } finally {
    state.answersParameters = false;
  }
}

interface CallText {
  readonly source: Buffer;
  /** The values of the statement's placeholders. */
  readonly bound: readonly BoundParameter[];
  readonly returned: OutParameter[];
}

function argumentOf(session: Session, node: Expression, { source, bound, returned }: CallText): CallArgument {
  const value = (): Promise<TypedValue> => {
    session.statements.unbound = placeholdersOf(node).flatMap(({ index }) => bound[index] ?? []);
    return session.statements.evaluate(source.subarray(node.start, node.end));
  };
  if (node.kind === 'parameter') {
    const own = bound[node.index]?.store;
    return { value, store: own ?? ((back, name) => void returned.push({ name, value: back })) };
  }
  if (node.kind !== 'user-variable') return { value };
  const store = (back: TypedValue): void => session.state.userVariables.set(node.name, userVariableOf(back));
  return { value, store };
}
