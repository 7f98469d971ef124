/** Which aggregations ask for nothing but the number of a table's rows, which the store may know. */

import type { TableId } from '../../base/index.ts';
import type { Expression } from '../../engine/index.ts';
import type { Aggregation, DataSource } from '../plan/logical-plan.ts';

/** Who names an index wants to know what that one holds. */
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

/** A literal, or a column of the table that is declared so. */
function isNeverNull(expression: Expression, { columns }: DataSource): boolean {
  if (expression.kind === 'column') return columns.some(({ uid, type }) => uid === expression.index && !type.nullable);
  if (expression.kind === 'constant') return expression.value !== null;
  const isLiteral = expression.kind === 'parameter' && expression.origin === undefined && !expression.isPredicate;
  return isLiteral && !expression.type.nullable;
}
