/** Recognizes aggregations that need only a table's row count, which the store may know without a scan. */

import type { TableId } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import type { Aggregation, DataSource } from '../plan/logical-plan.ts';

/**
 * Returns the table to count, if any. An index hint disables this, because the user then wants to count that index's
 * entries.
 */
export function countedTable({ groupBy, aggregates }: Aggregation, source: DataSource): TableId | undefined {
  const { table, conditions, indexHints, isColumnar } = source;
  const hasHints = indexHints.use !== undefined || indexHints.force !== undefined || indexHints.ignore.length > 0;
  if (hasHints || conditions.length > 0 || table.partitioning !== undefined || isColumnar === true) return undefined;
  const countsRows = aggregates.every(
    ({ descriptor: { name, distinct, args } }) =>
      name === 'count' && !distinct && args.every((argument) => isNeverNull(argument, source)),
  );
  return groupBy.length === 0 && aggregates.length > 0 && countsRows ? table.id : undefined;
}

/** Returns whether the expression is a non-NULL literal or a NOT NULL column of the table. */
function isNeverNull(expression: Expression, { columns }: DataSource): boolean {
  if (expression.kind === 'column') return columns.some(({ uid, type }) => uid === expression.index && !type.nullable);
  if (expression.kind === 'constant') return expression.value !== null;
  const isLiteral = expression.kind === 'parameter' && expression.origin === undefined && !expression.isPredicate;
  return isLiteral && !expression.type.nullable;
}
