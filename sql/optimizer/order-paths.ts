/** Decides whether to get an order or a grouping from an index instead of a scan followed by a sort or hash. */

import { type Expression, fieldTypes } from '../../engine/index.ts';
import { columnOf } from '../plan/expressions.ts';
import type { Aggregation, DataSource, LogicalPlan, SortItem } from '../plan/logical-plan.ts';
import { findsRecords } from '../plan/physical-plan.ts';
import { type AccessPath, keyParts, readsColumns } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { readCost } from './cost.ts';
import { HASHED_ROW, sortCost } from './cost-units.ts';
import { chooseOrderedPath, choosePath, isNarrowed, preferredPaths } from './path-choice.ts';

/** Returns the table below a chain of filters and projections. */
function sourceBelow(plan: LogicalPlan): DataSource | undefined {
  if (plan.kind === 'data-source') return plan;
  return plan.kind === 'selection' || plan.kind === 'projection' ? sourceBelow(plan.child) : undefined;
}

/** A full scan in order finds its first rows late if the matching rows are clustered, whereas a range has a known size. */
const FULL_SCAN_RISK = 4;

/** `wanted` is the number of rows that are consumed, or undefined for all. */
export function isOrderWorth(plan: LogicalPlan, order: readonly SortItem[], wanted: number | undefined): boolean {
  const source = sourceBelow(plan);
  const path = source && chooseOrderedPath(source, order, wanted !== undefined);
  if (source === undefined || path === undefined) return true;
  const unordered = choosePath(source);
  // A sort reads and locks every row that matches, which leaves none for the other sessions of a queue.
  if (wanted !== undefined && source.lock?.wait === 'skip-locked') return true;
  if (!isNarrowed(unordered) && (source.lock !== undefined || (wanted !== undefined && isNarrowed(path)))) return true;
  const rows = estimateRows(plan);
  const risk = isNarrowed(unordered) && !isNarrowed(path) ? FULL_SCAN_RISK : 1;
  const share = wanted === undefined ? 1 : Math.min(1, (risk * wanted) / Math.max(1, rows));
  return path.cost * share <= unordered.cost + sortCost(rows, wanted);
}

/** Returns a path that delivers rows group by group, if that is cheaper than hash aggregation. */
export function groupedPath(source: DataSource, groupBy: readonly Expression[]): AccessPath | undefined {
  const offsets = groupBy.map((expression) => {
    const at = expression.kind === 'column' ? source.columns.findIndex(({ uid }) => uid === expression.index) : -1;
    return source.offsets[at];
  });
  if (groupBy.length === 0 || offsets.includes(undefined)) return undefined;
  const paths = preferredPaths(source).filter((path) => comesInGroups(source, path, new Set(offsets as number[])));
  if (paths.length === 0) return undefined;
  const best = paths.reduce((one, other) => (other.cost < one.cost ? other : one));
  return best.cost <= readCost(source) + estimateRows(source) * HASHED_ROW ? best : undefined;
}

function comesInGroups(source: DataSource, path: AccessPath, groups: Set<number>): boolean {
  const { index, ranges, isPoint } = path;
  if (isPoint || findsRecords(path) || readsColumns(source) || source.table.partitioning !== undefined) return false;
  const parts = keyParts(source.table, index);
  const fixed = new Set(ranges.points.flatMap(({ values }, i) => (values.length === 1 ? [parts[i]?.offset] : [])));
  for (const offset of fixed) if (offset !== undefined) groups.delete(offset);
  for (const { offset, prefix } of parts) {
    if (groups.size === 0) return true;
    if (fixed.has(offset)) continue;
    if (prefix || !groups.delete(offset)) return false;
  }
  return groups.size === 0;
}

/**
 * Optimizes ungrouped MIN and MAX of plain columns to read only the first index entry for each. Returns undefined if no
 * index allows that.
 */
export function firstRowsOf({ child, groupBy, aggregates }: Aggregation): LogicalPlan | undefined {
  if (groupBy.length > 0 || child.kind !== 'data-source' || child.lock !== undefined) return undefined;
  const children: LogicalPlan[] = [];
  for (const { descriptor } of aggregates) {
    const first = firstRowOf(child, descriptor.name, descriptor.args[0]);
    if (first === undefined) return undefined;
    children.push(first);
  }
  if (children.length <= 1) return children[0];
  return { kind: 'set-operation', operator: 'union', all: true, children, columns: child.columns };
}

function firstRowOf(child: DataSource, name: string, column: Expression | undefined): LogicalPlan | undefined {
  if ((name !== 'min' && name !== 'max') || column?.kind !== 'column') return undefined;
  const own = child.columns.find(({ uid }) => uid === column.index);
  // MIN and MAX compare ENUM and SET values as strings, not in index order.
  if (own === undefined || own.type.class === 'enum' || own.type.class === 'set') return undefined;
  const type = fieldTypes.boolean();
  const isNull: Expression = { kind: 'call', name: 'is null', args: [columnOf(own)], type };
  const notNull: Expression = { kind: 'call', name: 'not', args: [isNull], type };
  const conditions = own.type.nullable ? [...child.conditions, notNull] : child.conditions;
  const source: DataSource = { ...child, conditions };
  const items = [{ expression: columnOf(own), descending: name === 'max' }];
  const path = chooseOrderedPath(source, items, true);
  if (path === undefined || path.residual.length > 0 || path.isPoint) return undefined;
  const { columns } = child;
  const sorted: LogicalPlan = { kind: 'sort', child: source, columns, items };
  const one: Expression = { kind: 'constant', value: 1, type };
  return { kind: 'limit', child: sorted, columns, offset: undefined, count: one };
}
