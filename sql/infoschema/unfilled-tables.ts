/** The system tables that have no row provider. An empty monitoring table could be taken for a healthy one, so it warns. */

import { sqlErrors } from '../../engine/index.ts';
import type { StatementContext } from '../statement/statement-context.ts';
import type { RowProvider } from './virtual-rows.ts';

/** Matches the tables of features that cannot be in use, for which no rows are the correct result. */
const CORRECTLY_EMPTY = /^(replication_(group|asynchronous)_|keyring_|binary_log_|user_defined_functions$|files$)/i;

export function unfilledTableProvider(schema: string, table: string): RowProvider {
  if (schema === 'mysql' || CORRECTLY_EMPTY.test(table)) return () => [];
  // A statement may scan the table many times.
  let warned: WeakSet<StatementContext> | undefined;
  return ({ statement }) => {
    warned ??= new WeakSet();
    if (warned.has(statement)) return [];
    warned.add(statement);
    const message = `Shoal does not collect the data of ${schema}.${table}, so the table is always empty`;
    statement.warn({ level: 'Warning', errno: sqlErrors.notSupportedYet(table).errno, message });
    return [];
  };
}
