/** Runs a statement that the server has composed, with its values bound as parameters so that they need no quoting. */

import { fieldTypes } from '../../../engine/index.ts';
import type { ResultWriter, SqlSession } from './session-port.ts';

/** `values` belong to the placeholders of `sql`, in order. Rejects with SqlError. */
export async function runWithValues(
  session: Pick<SqlSession, 'prepare' | 'execute' | 'closeStatement'>,
  sql: string,
  values: readonly string[],
  writer: ResultWriter,
): Promise<void> {
  const parameters = values.map((value) => ({ value, type: fieldTypes.varchar(value.length) }));
  const { statementId } = await session.prepare(Buffer.from(sql, 'utf8'));
  try {
    await session.execute(statementId, parameters, writer);
  } finally {
    session.closeStatement(statementId);
  }
}
