/** Binds expressions over one table row: defaults, generated columns and checks. They reference columns by offset. */

import type { ColumnInfo, Expression, TableInfo } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { parseStoredExpression } from '../../../parser/index.ts';
import type { RowBinder } from '../../schema/table/table-rules.ts';
import type { PlanCheck, StatementContext } from '../../statement/statement-context.ts';
import type { PlanEnvironment } from './bind-context.ts';
import { ExpressionBinder } from './bind-expression.ts';
import { newBlock } from './block.ts';
import { newBindContext } from './prepare-query.ts';
import { type ClauseName, FromScope } from './scope.ts';

const MIN_COLUMNS_TO_SHARE = 128;
/** A wide table's expressions are bound one after another, and share a scope. */
const rowScopes = new WeakMap<readonly ColumnInfo[], FromScope>();

function rowScope(tableName: string, columns: readonly ColumnInfo[]): FromScope {
  const known = rowScopes.get(columns);
  if (known?.columns.length === columns.length && known.relations[0]?.alias === tableName) return known;
  const scope = FromScope.ofComputed(
    columns.map(({ offset, type, name }) => ({ uid: offset, type, name })),
    tableName,
  );
  if (columns.length >= MIN_COLUMNS_TO_SHARE) rowScopes.set(columns, scope);
  return scope;
}

/** Throws 1054 for an unknown column. */
export function bindRowExpression(
  node: ast.Expression,
  tableName: string,
  columns: readonly ColumnInfo[],
  environment: PlanEnvironment,
  clause: ClauseName = 'field list',
): Expression {
  const block = newBlock(undefined, undefined, rowScope(tableName, columns));
  const context = newBindContext({ ...environment, parameterTypes: [], isForAllSessions: true });
  context.isOfTable = true;
  return new ExpressionBinder({ context, block, clause, applies: [], literals: 'constant' }).bind(node);
}

/** Like `bindRowExpression`, but from the SQL text stored in the schema. */
export function bindRowExpressionSql(
  text: string,
  tableName: string,
  columns: readonly ColumnInfo[],
  environment: PlanEnvironment,
): Expression {
  return bindRowExpression(parseStoredExpression(text), tableName, columns, environment);
}

/** Runs the checks that an expression would get in a statement, before it becomes part of the table. */
export function checkNewRowExpression(
  text: string,
  table: TableInfo,
  environment: PlanEnvironment,
  statement: StatementContext,
): void {
  const checks = new Map<string, PlanCheck>();
  bindRowExpressionSql(text, table.name, table.columns, { ...environment, checks, isNewDefinition: true });
  for (const check of checks.values()) check(statement);
}

/** Returns the binder that the table layer uses for defaults, generated columns and checks. */
export function rowBinder(environment: PlanEnvironment): RowBinder {
  return (table, text) => bindRowExpressionSql(text, table.name, table.columns, environment);
}
