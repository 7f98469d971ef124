/**
 * INSERT … SELECT … ON DUPLICATE KEY UPDATE may read source columns that are not in the select list. This module
 * appends them to the list, after the inserted columns.
 */

import { memoized } from '../../../base/index.ts';
import { type FieldType, sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { nodesOfKind, plainSelectItem } from '../../../parser/index.ts';
import { reportTolerated } from '../../statement/compatibility.ts';
import { aggregateCalls } from './ast-walk.ts';
import type { PlanEnvironment } from './bind-context.ts';
import { displayName, FromScope, type Relation, type ScopeColumn } from './scope.ts';

export interface UpsertSource {
  readonly query: ast.QueryExpression;
  readonly added: readonly ast.ColumnReference[];
}

/**
 * `isOwn` returns whether a name refers to the target table. Grouped queries and set operations get no extra columns.
 */
export function upsertSource(
  query: ast.QueryExpression,
  assignments: readonly ast.Assignment[],
  isOwn: (reference: ast.ColumnReference) => boolean,
): UpsertSource {
  const { body } = query;
  if (assignments.length === 0 || body.kind !== 'select' || body.distinct || isGrouped(body)) {
    return { query, added: [] };
  }
  const named = new Map<string, ast.ColumnReference>();
  for (const reference of assignments.flatMap(({ value }) => columnReferencesIn(value))) {
    if (!isOwn(reference)) named.set(displayName(reference).toLowerCase(), reference);
  }
  const added = [...named.values()];
  const items = added.map((column) => plainSelectItem(column, column.name.name));
  return { query: { ...query, body: { ...body, items: [...body.items, ...items] } }, added };
}

/** Reports a name that both the target and `source`, the FROM clause of the query, have. MySQL refuses it. */
export function reportAmbiguousNames(
  { checks }: PlanEnvironment,
  { body }: ast.QueryExpression,
  assignments: readonly ast.Assignment[],
  isOwn: (reference: ast.ColumnReference) => boolean,
  source: FromScope,
): void {
  if (assignments.length === 0 || body.kind !== 'select' || isGrouped(body)) return;
  for (const reference of assignments.flatMap(({ value }) => columnReferencesIn(value))) {
    const isInSource = source.isAmbiguous(displayName(reference)) || source.find(reference, 'field list') !== undefined;
    if (!isInSource || !isOwn(reference)) continue;
    const error = sqlErrors.nonUniq(displayName(reference), 'field list');
    checks?.set(error.message, (context) => reportTolerated(context, error, 'the column of the target table is used'));
  }
}

function isGrouped({ groupBy, items }: ast.Select): boolean {
  return groupBy !== undefined || aggregateCalls(items).some(({ over }) => over === undefined);
}

/** Returns the column references of an expression, excluding those in subqueries. */
function columnReferencesIn(node: unknown): ast.ColumnReference[] {
  return nodesOfKind(node, 'column', ({ kind }) => kind !== 'query' && kind !== 'inserted-value' && kind !== 'default');
}

/** Returns the scope of the appended columns, with uids starting at `base`. */
export function appendedColumnsScope(
  added: readonly ast.ColumnReference[],
  types: readonly FieldType[],
  base: number,
): FromScope {
  const relations = new Map<string, Relation>();
  const columns = added.map((reference, i): ScopeColumn => {
    const alias = reference.table?.name ?? '';
    const relation = memoized(relations, alias, () => ({ alias, database: '' }));
    const type = types[i] as FieldType;
    return { uid: base + i, type, name: reference.name.name, relation, origin: undefined, hidden: false };
  });
  const visible = columns.filter(({ relation }) => relation.alias === '');
  return new FromScope(columns, visible, [...relations.values()]);
}
