/**
 * Logs statements that change neither rows nor the schema, such as FLUSH and ANALYZE TABLE, to the binlog as SQL text.
 */

import { DdlTextEditor, type Statement, statementSource } from '../../../parser/index.ts';
import { ddlSessionSettings } from '../../execution/ddl/statement-job.ts';
import { changeKeys, type TransactionWriter } from '../../metadata/metadata-transaction.ts';
import { type QueryMetadataRecord, statementLogger } from '../../schema/catalog/binlog-records.ts';
import { traitsOf } from '../../statement/traits.ts';
import type { Session } from '../state/session.ts';
import { type Command, type Handler, handlerOf } from './command.ts';

/**
 * Returns a function that logs the text in the transaction that carries out the statement, or undefined if the session
 * is not logged.
 */
export function statementTextLogger(
  session: Session,
  text: string,
  more: Pick<QueryMetadataRecord, 'opensTransaction'> = {},
): TransactionWriter | undefined {
  const { functions, state, env } = session;
  const { connectionId } = session.identity;
  if (state.changeNotes === undefined && session.replicatedStep === undefined) return undefined;
  const fixed = state.numericVariable('timestamp');
  const micros = fixed > 0 ? Math.round(fixed * 1_000_000) : env.clock.nowMicros();
  const variable = (name: string) => functions.systemVariable(undefined, name).value;
  const variables = ddlSessionSettings(variable, state.database, micros);
  const note: QueryMetadataRecord = {
    kind: 'query',
    text,
    database: state.database ?? undefined,
    variables,
    connectionId,
  };
  return statementLogger(state.changeNotes, { ...note, ...more }, session.replicatedStep);
}

/** Like `handlerOf`, but the statement's text goes to the binlog before its result is sent, if its traits require that. */
export function withStatementBinlogging<S extends Statement, In extends Session = Session>(
  command: Command<S, In>,
): Handler<S, In> {
  return handlerOf(async (session, statement, source) => {
    const result = await command(session, statement, source);
    if (traitsOf(statement).logged === 'text') await logStatement(session, statement, source);
    return result ?? undefined;
  });
}

async function logStatement(session: Session, statement: Statement, source: Buffer): Promise<void> {
  const { sqlMode } = session.state;
  const text = statementSource(source, statement, sqlMode);
  const editor = new DdlTextEditor(text, sqlMode);
  const tell = statementTextLogger(session, editor.isEdited ? editor.toString() : text);
  if (tell !== undefined) await changeKeys(session.server.storage, [], tell);
}
