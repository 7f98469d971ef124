/** The read_only and super_read_only variables. */

import { type SqlError, sqlErrors } from '../../../engine/index.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';
import { requireVariable } from './variable-definition.ts';
import type { GlobalVariables } from './variable-store.ts';

const READ_ONLY = requireVariable('read_only');
const SUPER_READ_ONLY = requireVariable('super_read_only');

/** Returns error 1290 if these variables forbid the account to write. Internal sessions may always write. */
export function readOnlyServerError(globals: GlobalVariables, access: StatementAccess): SqlError | undefined {
  const isSuper = globals.get(SUPER_READ_ONLY) === 1;
  if (!isSuper && globals.get(READ_ONLY) !== 1) return undefined;
  if (access.account === undefined || (!isSuper && access.hasGlobalPrivilege('SUPER', 'CONNECTION_ADMIN')))
    return undefined;
  return sqlErrors.optionPreventsStatement(isSuper ? '--super-read-only' : '--read-only');
}
