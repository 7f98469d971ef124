/** Decides from a view's SELECT whether the view is updatable. */

import type { TableInfo, ViewInfo } from '../../../engine/index.ts';
import {
  type BaseTable,
  parse,
  type QueryExpression,
  type Select,
  type TableReference,
} from '../../../parser/index.ts';
import { aggregateCalls } from './ast-walk.ts';

/** The maximum nesting depth of views. */
export const MAX_VIEW_DEPTH = 32;

/**
 * Returns the view's SELECT if its rows correspond one to one to base table rows. Returns undefined if it uses
 * grouping, set operations, LIMIT or the like.
 */
export function mergeableSelect(view: ViewInfo): Select | undefined {
  if (view.algorithm === 'TEMPTABLE') return undefined;
  const statement = parse(view.select, {});
  return statement.kind === 'query' ? asSimpleSelect(statement) : undefined;
}

function asSimpleSelect({ with: ctes, body, limit }: QueryExpression): Select | undefined {
  if (ctes !== undefined || limit !== undefined) return undefined;
  if (body.kind === 'query') return body.orderBy.length === 0 ? asSimpleSelect(body) : undefined;
  if (body.kind !== 'select' || body.from.length === 0) return undefined;
  const { distinct, groupBy, having, windows, items } = body;
  if (distinct || groupBy !== undefined || having !== undefined || windows.length > 0) return undefined;
  if (body.qualify !== undefined || body.from.some(hasOuterJoin)) return undefined;
  return aggregateCalls(items).length > 0 ? undefined : body;
}

function hasOuterJoin(reference: TableReference): boolean {
  if (reference.kind !== 'join') return false;
  const { type, left, right } = reference;
  return type === 'left' || type === 'right' || type === 'full' || hasOuterJoin(left) || hasOuterJoin(right);
}

/** Returns whether some base table column can be changed through the view. `find` looks up tables and views. */
export function isUpdatable(
  view: ViewInfo,
  database: string,
  find: (database: string, name: string) => TableInfo | undefined,
  depth = 0,
): boolean {
  const select = depth < MAX_VIEW_DEPTH ? mergeableSelect(view) : undefined;
  if (select?.items.some((item) => item.kind === 'wildcard' || item.expression.kind === 'column') !== true)
    return false;
  return tablesIn(select.from).some(({ table: { schema, name } }) => {
    const table = find(schema?.name ?? database, name.name);
    if (table?.view === undefined) return table !== undefined;
    return isUpdatable(table.view, schema?.name ?? database, find, depth + 1);
  });
}

/** Returns the tables and views that a FROM clause names directly. */
export function tablesIn(references: readonly TableReference[]): readonly BaseTable[] {
  return references.flatMap((reference) => {
    if (reference.kind === 'table') return [reference];
    return reference.kind === 'join' ? tablesIn([reference.left, reference.right]) : [];
  });
}
