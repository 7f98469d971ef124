/**
 * Binds views. A view's SELECT is parsed and bound at each reference, with the view's database as the current database.
 */

import { sqlErrors, type TableInfo } from '../../../engine/index.ts';
import { parse } from '../../../parser/index.ts';
import { readPrivileges } from '../../schema/privilege/read-tables.ts';
import { literalCollation } from '../../statement/literal-collation.ts';
import type { BindContext, ViewSettings } from './bind-context.ts';
import { type BoundQuery, newBlock } from './block.ts';
import { roundMaterialized } from './materialized-digits.ts';

/** The `TableInfo` option that holds the default database for unqualified names in a view's definition. */
export const VIEW_DATABASE_OPTION = 'view_database';

export function viewDatabase(view: TableInfo, database: string): string {
  return view.options[VIEW_DATABASE_OPTION] ?? database;
}

/** Returns the settings under which the view's definition is bound, independent of the current session. */
export function settingsOf(view: TableInfo, database: string): ViewSettings {
  const collation = view.view?.collationConnection;
  return {
    currentDatabase: viewDatabase(view, database),
    ...(collation === undefined ? {} : { collationConnection: literalCollation(collation) }),
  };
}

/** Returns the account whose privileges the view uses, or undefined for SQL SECURITY INVOKER. */
export function definerOf({ view }: TableInfo): string | undefined {
  return view?.security === 'INVOKER' ? undefined : view?.definer;
}

export function bindView(context: BindContext, view: TableInfo, database: string): BoundQuery {
  const statement = parse(view.view?.select ?? '', {});
  if (statement.kind !== 'query') throw sqlErrors.viewInvalid(database, view.name);
  const settings = settingsOf(view, database);
  try {
    return context.inView({ database, view: view.name, definer: definerOf(view) }, settings, () => {
      context.environment.needs.push(...readPrivileges(statement, settings.currentDatabase));
      return roundMaterialized(context, statement, context.bindQuery(statement, newBlock(undefined, undefined)));
    });
  } catch (error) {
    if (isUnknownNameError(error)) throw sqlErrors.viewInvalid(database, view.name);
    throw error;
  }
}

const UNKNOWN_NAME_ERRNOS: ReadonlySet<number> = new Set([1049, 1054, 1146, 1305]);

function isUnknownNameError(error: unknown): boolean {
  return error instanceof Error && 'errno' in error && UNKNOWN_NAME_ERRNOS.has(error.errno as number);
}
