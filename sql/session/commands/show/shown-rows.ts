/** Sends the rows of a SHOW statement that are not in a system table. */

import type { ValueOrPromise } from '../../../../base/index.ts';
import { quoteIdentifier, quoteStringFor } from '../../../../parser/index.ts';
import type { ResultDestination, Session } from '../../state/session.ts';

/** `where` is the SQL text of the WHERE clause that filters the rows, or empty. */
export function sendShowRows(
  session: Session,
  titles: readonly string[],
  rows: readonly (readonly string[])[],
  where: string,
  answer: ResultDestination,
): ValueOrPromise<void> {
  const lines = (rows.length === 0 ? [titles.map(() => '')] : rows).map(
    (row) =>
      `SELECT ${row.map((text, at) => `${quoteStringFor(session.state.sqlMode, text)} AS ${quoteIdentifier(titles[at] ?? '')}`).join(', ')}`,
  );
  const limit = rows.length === 0 ? ' LIMIT 0' : '';
  return session.statements.runText(`SELECT * FROM (${lines.join(' UNION ALL ')}${limit}) AS shown${where}`, answer);
}
