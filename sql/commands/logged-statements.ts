/** Statements that the binlog has as text, though they change no row and no definition. */

import type { ValueOrPromise } from '../../base/index.ts';
import {
  type AnalyzeTable,
  DefinitionEditor,
  type FlushStatement,
  statementSource,
  type TableMaintenance,
} from '../../parser/index.ts';
import type { Transaction } from '../../tikv-lite/index.ts';
import { type TextNote, tellText } from '../catalog/binlog-records.ts';
import { changeKeys } from '../catalog/change-keys.ts';
import { settingsOf } from '../ddl/statement-job.ts';
import type { Session } from '../session/session.ts';

/** For the transaction that does what the text says; undefined where the binlog does not hear of it. */
export function tellStatement(
  session: Session,
  text: string,
  more: Pick<TextNote, 'opensTransaction'> = {},
): ((transaction: Transaction) => void) | undefined {
  const { functions, state, env, connectionId } = session;
  if (state.changeNotes === undefined) return undefined;
  const fixed = state.number('timestamp');
  const micros = fixed > 0 ? Math.round(fixed * 1_000_000) : env.clock.nowMicros();
  const variable = (name: string) => functions.systemVariable(undefined, name).value;
  const variables = settingsOf(variable, state.database, micros);
  return tellText(state.changeNotes, {
    kind: 'query',
    text,
    database: state.database ?? undefined,
    variables,
    connectionId,
    ...more,
  });
}

type Maintenance = AnalyzeTable | FlushStatement | TableMaintenance;

/** Writes the statement down once it has `run`. */
export async function logged(
  session: Session,
  statement: Maintenance,
  source: Buffer,
  run: ValueOrPromise<void>,
): Promise<void> {
  await run;
  if (!isLogged(statement)) return;
  const { sqlMode } = session.state;
  const text = statementSource(source, statement, sqlMode);
  const editor = new DefinitionEditor(text, sqlMode);
  const tell = tellStatement(session, editor.isEdited ? editor.toString() : text);
  if (tell !== undefined) await changeKeys(session.server.storage, [], tell);
}

export function isLogged(statement: Maintenance): boolean {
  if (statement.isLocal) return false;
  if (statement.kind === 'table-maintenance')
    return statement.operation === 'optimize' || statement.operation === 'repair';
  if (statement.kind === 'analyze-table') return true;
  return statement.lock === undefined && !statement.targets.some((target) => target.endsWith('logs'));
}
