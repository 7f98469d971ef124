/** read_only, super_read_only and READ ONLY transactions, as one session meets them. */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import { type SqlError, sqlErrors } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import { readOnlyRefusal } from '../privilege/read-only.ts';
import type { StatementAccess } from '../statement/statement-access.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import type { GlobalVariables } from '../variables/variable-store.ts';
import type { TransactionControl } from './transaction-control.ts';

const READ_ONLY = requireVariable('read_only');
const SUPER_READ_ONLY = requireVariable('super_read_only');

/** What a server that is read-only answers to those who want to write; undefined when they may. */
export function readOnlyServerError(globals: GlobalVariables, access: StatementAccess): SqlError | undefined {
  const isSuper = globals.get(SUPER_READ_ONLY) === 1;
  if (!isSuper && globals.get(READ_ONLY) !== 1) return undefined;
  if (access.account === undefined || (!isSuper && access.holdsGlobally('SUPER', 'CONNECTION_ADMIN'))) return undefined;
  return sqlErrors.optionPreventsStatement(isSuper ? '--super-read-only' : '--read-only');
}

interface Gate {
  readonly transaction: TransactionControl;
  readonly access: StatementAccess;
  readonly server: { readonly globals: GlobalVariables };
  /** transaction_read_only: what transactions of the session are by default. */
  readonly isReadOnlyByDefault: boolean;
}

/** Throws 1290 and 1792 for statements other than changes of rows, as `readOnlyRefusal` has them. */
export function refuseInReadOnlyModes(session: Gate, statement: Statement): ValueOrPromise<void> {
  const { transaction, server } = readOnlyRefusal(statement);
  const error = server ? readOnlyServerError(session.server.globals, session.access) : undefined;
  if (error !== undefined) throw error;
  if (transaction === 'within' && session.transaction.isReadOnly) throw sqlErrors.cantExecuteInReadOnlyTransaction();
  if (transaction !== 'after commit' || !session.isReadOnlyByDefault) return;
  return chain(session.transaction.commit(), () => {
    throw sqlErrors.cantExecuteInReadOnlyTransaction();
  });
}
