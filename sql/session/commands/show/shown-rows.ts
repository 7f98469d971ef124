/** Builds the query for the rows of a SHOW statement that are not in a system table. */

import { quoteIdentifier, quoteStringFor } from '../../../../parser/index.ts';
import type { Session } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';

/** `where` is the SQL text of the WHERE clause that filters the rows, or empty. */
export function showRowsQuery(
  session: Session,
  titles: readonly string[],
  rows: readonly (readonly string[])[],
  where: string,
): CommandResult {
  const lines = (rows.length === 0 ? [titles.map(() => '')] : rows).map(
    (row) =>
      `SELECT ${row.map((text, at) => `${quoteStringFor(session.state.sqlMode, text)} AS ${quoteIdentifier(titles[at] ?? '')}`).join(', ')}`,
  );
  const limit = rows.length === 0 ? ' LIMIT 0' : '';
  return { query: `SELECT * FROM (${lines.join(' UNION ALL ')}${limit}) AS shown${where}` };
}
