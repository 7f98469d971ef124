/**
 * The privileges that CREATE VIEW requires of its creator once the query is bound. The query's own privileges are
 * checked whenever the view is used.
 */

import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';

/** The creator needs EXECUTE on the functions that the query calls, and some privilege on each column. Throws 1143 and 1370. */
export function checkViewCreator(access: StatementAccess, queryPrivileges: readonly PrivilegeRequirement[]): void {
  const unmet = queryPrivileges.flatMap((need): readonly PrivilegeRequirement[] => {
    if (need.kind !== 'columns') return need.kind === 'routine' ? [need] : [];
    const hidden = [...need.columns].filter(
      (name) => access.columnPrivileges(need.database, need.table, name).length === 0,
    );
    // No account holds a privilege named ANY, which is the word that MySQL's message has.
    return hidden.length === 0 ? [] : [{ ...need, privilege: 'ANY', columns: new Set(hidden), isWildcard: false }];
  });
  access.check(unmet);
}
