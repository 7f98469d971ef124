/**
 * Binds MATCH … AGAINST. The full-text search runs once, before the main plan, and returns the table-wide word
 * statistics that ranking needs. Each row's relevance is then computed from those statistics and the row's columns.
 */

import {
  type Expression,
  fieldTypes,
  type IndexInfo,
  MATCH,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { columnUids } from '../plan/expressions.ts';
import type { TextSearch } from '../plan/logical-plan.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { tableOfOrigin } from './result-columns.ts';
import type { ScopeColumn } from './scope.ts';

/**
 * Throws 1191 if no FULLTEXT index has exactly these columns, and 1210 if the columns belong to several tables or the
 * search string depends on the row.
 */
export function bindMatch(binder: ExpressionBinder, node: ast.MatchAgainst): Expression {
  const { context } = binder;
  const columns = binder.bindAll(node.columns);
  const against = binder.forArgument(node).with({ isConstant: true }).bind(node.against);
  if (columnUids(against).size > 0) throw sqlErrors.wrongArguments('AGAINST');
  const { table, index } = findFulltextIndex(binder, node.columns);
  const type = { ...fieldTypes.longtext(), nullable: false };
  const slot = context.nextSlot();
  const plan: TextSearch = {
    kind: 'text-search',
    columns: [{ uid: context.nextUid(), type, name: 'search' }],
    table,
    index,
    against,
    mode: node.mode === 'boolean' ? 'boolean' : node.mode?.endsWith('expansion') === true ? 'expansion' : 'natural',
    number: slot,
    rows: context.environment.figures(table).rows,
  };
  context.initialSubqueries.push({ slot, mode: 'scalar', plan });
  const inOrder = index.columns.map(({ columnOffset }) => {
    const name = table.columns[columnOffset]?.name.toLowerCase();
    return columns[node.columns.findIndex((column) => baseColumnName(columnNamed(binder, column)) === name)];
  });
  const figures: Expression = { kind: 'parameter', index: slot, type, origin: 'subquery' };
  return binder.call(MATCH, [figures, ...(inOrder as Expression[])]);
}

export function columnNamed(binder: ExpressionBinder, reference: ast.ColumnReference): ScopeColumn | undefined {
  for (let block = binder.block; ; block = block.outer) {
    const found = block.scope.find(reference, binder.clause);
    if (found !== undefined || block.outer === undefined) return found;
  }
}

function baseColumnName(column: ScopeColumn | undefined): string | undefined {
  return (column?.origin?.stored ?? column?.origin)?.column.toLowerCase();
}

function findFulltextIndex(
  binder: ExpressionBinder,
  references: readonly ast.ColumnReference[],
): { readonly table: TableInfo; readonly index: IndexInfo } {
  const columns = references.map((reference) => columnNamed(binder, reference));
  if (columns.some((column) => column?.relation !== columns[0]?.relation)) throw sqlErrors.wrongArguments('MATCH');
  const origin = columns[0]?.origin?.stored ?? columns[0]?.origin;
  const table = origin && tableOfOrigin(binder.context.environment, origin);
  const names = new Set(columns.map(baseColumnName));
  const index = table?.indexes.find(
    ({ kind, state, columns: parts }) =>
      kind === 'fulltext' &&
      state === 'public' &&
      parts.length === names.size &&
      parts.every(({ columnOffset }) => names.has(table.columns[columnOffset]?.name.toLowerCase())),
  );
  if (table === undefined || index === undefined) throw sqlErrors.fulltextMatchingKeyNotFound();
  return { table, index };
}
