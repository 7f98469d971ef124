/** Builds the operator that reads a table by a chosen access path. */

import type { Expression } from '../../../engine/index.ts';
import { positionOf } from '../plan/column-positions.ts';
import { columnUidsOfAll } from '../plan/expressions.ts';
import { mapRanges } from '../plan/key-ranges.ts';
import type { DataSource, PlanColumn, SortItem } from '../plan/logical-plan.ts';
import { hasDynamicRanges, type KeyAccess, type PhysicalPlan } from '../plan/physical-plan.ts';
import { type AccessPath, ordersByUnsignedSuffix, paddedOrderOf, providesOrder, usesColumnar } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { partitionAccess, partitionOrder } from './partition-access.ts';
import { choosePath } from './path-choice.ts';
import type { BuildContext } from './physical-inner.ts';
import { ColumnResolver } from './resolve.ts';

/** What the plan above requires of a scan. */
interface ScanRequirements {
  /** An order that the path provides. */
  readonly order?: readonly SortItem[];
  readonly expectedRows?: number | undefined;
}

export function buildAccessPath(
  plan: DataSource,
  path: AccessPath,
  context: BuildContext,
  { order = [], expectedRows }: ScanRequirements = {},
): PhysicalPlan {
  const given = context.given?.get(plan);
  const { database, alias, table, lock } = plan;
  const { columns, offsets } = given === undefined ? columnsToRead(plan, path) : plan;
  const values = new ColumnResolver([], given?.outer ?? context.outer);
  const rows = new ColumnResolver(columns, context.outer);
  const estimatedRows = Math.round(path.estimatedRows);
  const passingRows = Math.min(estimatedRows, Math.round(estimateRows(plan)));
  const partitions = partitionAccess(plan, values.expression);
  const own = { columns, database, alias, table, offsets, lock, estimatedRows, passingRows };
  const access = partitions === undefined ? own : { ...own, partitions };
  if (path.isPoint && given === undefined) {
    const key = path.ranges.points.map((point) => values.expression(point.values[0] as Expression));
    const index =
      path.index ?? (table.isCommonHandle ? table.indexes.find((candidate) => candidate.primary) : undefined);
    return { kind: 'point-get', ...access, index, key, conditions: rows.all(path.residual) };
  }
  const givenBy = given?.number ?? path.search?.number;
  const { skipping } = path;
  const across = partitionOrder(plan, path, order);
  const paddedOrder = paddedOrderOf(plan, path, order);
  const scan: PhysicalPlan = {
    kind: 'scan',
    ...access,
    ...resolveKeyAccess(path, values),
    covering: path.covering,
    reverse: order.length > 0 && providesOrder(plan, path, order) === 'reverse',
    conditions: rows.all(path.residual),
    ...(order.length > 0 && { providesOrder: true }),
    ...(expectedRows === undefined ? {} : { expectedRows }),
    ...(across && { partitionOrder: across === 'sequence' ? across : rows.order(leadingColumns(order, columns)) }),
    ...(ordersByUnsignedSuffix(plan, path, order) ? { ordersUnsignedHandles: true } : {}),
    ...(paddedOrder && { paddedOrder }),
    ...(givenBy === undefined ? {} : { givenBy }),
    ...(path.search?.readsAllIf && { readsAllIf: values.expression(path.search.readsAllIf) }),
    ...(path.merged && { merged: path.merged.map((side) => resolveKeyAccess(side, values)) }),
    ...(skipping && { skipping: { ...skipping, ranges: mapRanges(skipping.ranges, values.expression) } }),
    ...(usesColumnar(plan) ? { isColumnar: true } : {}),
  };
  if (plan.candidates !== undefined && givenBy === undefined && order.length === 0) {
    const { index, number, isWithinRadius } = plan.candidates;
    const whole = { ...plan, candidates: undefined };
    const candidates = { index, exact: buildAccessPath(whole, choosePath(whole), context) };
    return { ...scan, candidates, givenBy: number, conditions: [...scan.conditions, rows.expression(isWithinRadius)] };
  }
  const { search } = path;
  if (search === undefined || lock !== undefined || given !== undefined) return scan;
  const items = [{ expression: rows.expression(search.match), descending: true }];
  return { kind: 'sort', columns, estimatedRows, child: scan, items };
}

function resolveKeyAccess({ index, ranges, array, window }: KeyAccess, values: ColumnResolver): KeyAccess {
  const access = { index, ranges: mapRanges(ranges, values.expression) };
  if (window !== undefined) {
    const readsAllIf = window.readsAllIf && values.expression(window.readsAllIf);
    return { ...access, window: { geometry: values.expression(window.geometry), readsAllIf } };
  }
  return array === undefined ? access : { ...access, array: { ...array, wanted: values.expression(array.wanted) } };
}

/** Omits the columns that are needed only by conditions that the ranges fully cover. */
function columnsToRead(plan: DataSource, path: AccessPath): Pick<DataSource, 'columns' | 'offsets'> {
  const { columns, offsets, onlyTested, lock } = plan;
  const isPlain = !path.isPoint && path.search === undefined && !hasDynamicRanges(path);
  if (onlyTested === undefined || lock !== undefined || !isPlain) return plan;
  const tested = columnUidsOfAll(path.residual);
  const isRead = columns.map(({ uid }) => !onlyTested.has(uid) || tested.has(uid));
  return { columns: columns.filter((_, i) => isRead[i]), offsets: offsets.filter((_, i) => isRead[i]) };
}

/** Returns the leading items that are columns of the table. A path provides an order only if these make it total. */
function leadingColumns(order: readonly SortItem[], columns: readonly PlanColumn[]): readonly SortItem[] {
  const end = order.findIndex(
    ({ expression }) => expression.kind !== 'column' || positionOf(columns, expression.index) < 0,
  );
  return end < 0 ? order : order.slice(0, end);
}
