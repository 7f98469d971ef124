/** Views: their SELECT is parsed and bound where the view stands, with the view's own database as the current one. */

import { sqlErrors, type TableInfo } from '../../engine/index.ts';
import { parse } from '../../parser/index.ts';
import { readingNeeds } from '../privilege/read-tables.ts';
import { literalCollation } from '../statement/literal-collation.ts';
import type { BindContext, ViewSettings } from './bind-context.ts';
import { type BoundQuery, newBlock } from './block.ts';
import { roundMaterialized } from './materialized-digits.ts';

/** Option of a view's TableInfo: the database that unqualified names in its text belong to. */
export const VIEW_DATABASE_OPTION = 'view_database';

export function viewDatabase(view: TableInfo, database: string): string {
  return view.options[VIEW_DATABASE_OPTION] ?? database;
}

/** What names and literals in the view's text mean, whoever reads it. */
export function settingsOf(view: TableInfo, database: string): ViewSettings {
  const collation = view.view?.collationConnection;
  return {
    currentDatabase: viewDatabase(view, database),
    ...(collation === undefined ? {} : { collationConnection: literalCollation(collation) }),
  };
}

/** Whose rights the view's text runs with; undefined: those of whoever asks. */
export function definerOf({ view }: TableInfo): string | undefined {
  return view?.security === 'INVOKER' ? undefined : view?.definer;
}

export function bindView(context: BindContext, view: TableInfo, database: string): BoundQuery {
  const statement = parse(view.view?.select ?? '', {});
  if (statement.kind !== 'query') throw sqlErrors.viewInvalid(database, view.name);
  const settings = settingsOf(view, database);
  try {
    return context.inView({ database, view: view.name, definer: definerOf(view) }, settings, () => {
      context.environment.needs.push(...readingNeeds(statement, settings.currentDatabase));
      return roundMaterialized(context, statement, context.bindQuery(statement, newBlock(undefined, undefined)));
    });
  } catch (error) {
    if (isMissingName(error)) throw sqlErrors.viewInvalid(database, view.name);
    throw error;
  }
}

const MISSING: ReadonlySet<number> = new Set([1049, 1054, 1146, 1305]);

function isMissingName(error: unknown): boolean {
  return error instanceof Error && 'errno' in error && MISSING.has(error.errno as number);
}
