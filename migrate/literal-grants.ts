/**
 * With partial_revokes, `_` and `%` are ordinary characters in database grants. The target gets the source's setting,
 * so that copied and replicated grants, and those that return to the source, cover the same databases on both.
 */

import { unquoteName } from '../parser/index.ts';
import type { Connection } from './connection.ts';
import type { Migration } from './migration.ts';

const DATABASE_GRANT = /^GRANT [^`]* ON (`(?:[^`]|``)*`)\.\* TO /;

export async function hasLiteralGrants(server: Connection): Promise<boolean> {
  return (await server.variables('partial_revokes'))['partial_revokes'] === 'ON';
}

/** Returns whether the source's database grants would cover more on the target. */
export async function widensGrants({ source, target, state }: Migration): Promise<boolean> {
  return state.selection.hasAccounts && (await hasLiteralGrants(source)) && !(await hasLiteralGrants(target));
}

/** Returns the database of a row of SHOW GRANTS, or '' if it is not a grant on a database. */
export function grantedDatabase(grant: string): string {
  const name = DATABASE_GRANT.exec(grant)?.[1];
  return name === undefined ? '' : unquoteName(name);
}

export async function adoptLiteralGrants({ source, target, state, progress }: Migration): Promise<void> {
  if (!state.selection.hasAccounts || !(await hasLiteralGrants(source))) return;
  if (!(await hasLiteralGrants(target)))
    progress.warn('turning partial_revokes on, as on the source, so that _ and % in database grants are not wildcards');
  await target.run('SET PERSIST partial_revokes = ON');
}
