/**
 * Shoal stores the values of virtual columns, whereas MySQL computes them for each reader. That differs if they depend
 * on the time zone, so such columns are computed again above the scan. The index of such a column has the writers'
 * values, so it can at most narrow a search (`implied-conditions.ts`).
 */

import { asColumnValue, type Expression, type TableInfo } from '../../../../engine/index.ts';
import { parseExpression } from '../../../../parser/index.ts';
import { dependsOnTimeZone } from '../../../schema/table/zone-dependence.ts';
import { columnOf, readsAnyColumn } from '../../plan/expressions.ts';
import type { DataSource, LogicalPlan } from '../../plan/logical-plan.ts';
import { project } from '../../plan/plan-builders.ts';
import type { BindContext } from '../bind-context.ts';
import { ExpressionBinder } from '../bind-expression.ts';
import { type BoundFrom, newBlock } from '../block.ts';
import { FromScope, type ScopeColumn } from '../scope.ts';
import { dependsOnZone, isDateOfTimestamp } from './agreement.ts';

export function withZonedVirtualColumns(context: BindContext, source: DataSource, scope: FromScope): BoundFrom {
  const { table } = source;
  let plan: LogicalPlan = source;
  let { columns } = scope;
  const computed = new Set<number>();
  for (const info of table.columns) {
    if (info.generated?.stored !== false) continue;
    const mayBeZoned = info.type.name === 'timestamp' || dependsOnTimeZone(table, info.generated.text);
    const stored = columns.find(({ name }) => name === info.name);
    if (stored === undefined || (!mayBeZoned && computed.size === 0)) continue;
    const value = bindDefinition(context, info.generated.text, table, columns);
    // A conversion between a TIMESTAMP and another type uses the time zone too.
    const isZoned = dependsOnZone(value) || (info.type.name === 'timestamp') !== (value.type.name === 'timestamp');
    if (!isZoned && !readsAnyColumn(value, computed)) continue;
    const { type, name } = stored;
    const uid = context.nextUid();
    plan = project(
      plan,
      [...plan.columns, { uid, type, name }],
      [...plan.columns.map(columnOf), asColumnValue(value, type)],
    );
    const isDate = type.name === 'date' && isDateOfTimestamp(value) && !readsAnyColumn(value, computed);
    const read = { ...stored, uid, storedUid: stored.uid, isDateOfTimestamp: isDate };
    columns = columns.map((column) => (column === stored ? read : column));
    computed.add(uid);
  }
  return { plan, scope: plan === source ? scope : new FromScope(columns, columns, scope.relations, scope.indexed) };
}

/** The reader needs no privileges on the columns that the definition names. */
function bindDefinition(
  context: BindContext,
  text: string,
  table: TableInfo,
  columns: readonly ScopeColumn[],
): Expression {
  const block = newBlock(undefined, undefined, FromScope.ofComputed(columns, table.name));
  const binder = new ExpressionBinder({
    context: context.forTableDefinition(),
    block,
    clause: 'field list',
    applies: [],
    literals: 'constant',
  });
  return binder.bind(parseExpression(text));
}
