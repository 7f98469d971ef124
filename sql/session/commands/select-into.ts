/**
 * SELECT … INTO, which writes the result to a file or its single row to user variables, instead of sending it to the
 * client.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { QueryExpression, Statement } from '../../../parser/index.ts';
import { CapturingWriter } from '../state/capture.ts';
import type { ResultDestination, SessionWith } from '../state/session.ts';
import { userVariableOf } from '../variables/typed-variable.ts';
import { addWarning } from './rows.ts';
import { selectIntoFile } from './select-into-file.ts';

type QueryInto = QueryExpression & { readonly into: NonNullable<QueryExpression['into']> };

export function hasInto(statement: Statement): statement is QueryInto {
  return statement.kind === 'query' && statement.into !== undefined;
}

/**
 * With variables, throws error 1172 for more than one row and 1222 for a wrong number of columns. An empty result gives
 * a warning.
 */
export async function selectInto(
  session: SessionWith<'files'>,
  query: QueryInto,
  run: (answer: ResultDestination) => ValueOrPromise<void>,
  answer: ResultDestination,
): Promise<void> {
  const { into } = query;
  if (into.kind !== 'variables') return selectIntoFile(session, query, into, run, answer);
  const writer = new CapturingWriter();
  await run({ writer, more: false });
  const { resultColumns, resultRows } = writer;
  if (resultColumns.length !== into.targets.length) throw sqlErrors.wrongNumberOfColumnsInSelect();
  if (resultRows.length > 1) throw sqlErrors.tooManyRows();
  const [row] = resultRows;
  if (row === undefined)
    addWarning(session, { errno: 1329, message: 'No data - zero rows fetched, selected, or processed' });
  for (const [i, target] of into.targets.entries()) {
    const type = resultColumns[i]?.type;
    if (row === undefined || type === undefined) continue;
    if (target.kind !== 'user-variable') throw sqlErrors.spUndeclaredVar(target.name.name);
    session.state.userVariables.set(target.name, userVariableOf({ value: row[i] ?? null, type }));
  }
  session.ok(answer, resultRows.length);
}
