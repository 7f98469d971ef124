/**
 * Applies ORDER BY, LIMIT and OFFSET before the joins and row lookups that cannot change them. All of this concerns
 * joins by a unique key, which return each left row at most once and in order:
 *
 * - If the order depends only on the left rows, they are sorted first, and joined until the limit is reached.
 * - A left join returns each left row exactly once, so the limit moves below it.
 * - An inner join may drop rows, even with a foreign key, whose checks can be turned off. It must therefore see the rows
 *   that the OFFSET discards, but their scan reads only the columns that the join needs.
 */

import type { Expression } from '../../../engine/index.ts';
import { columnUidsOfAll, isVolatile, readsOnlyColumns, uidsOf } from '../plan/expressions.ts';
import type { LogicalPlan, SortItem } from '../plan/logical-plan.ts';
import { hasDynamicRanges, type PhysicalLimit, type PhysicalPlan, type PhysicalScan } from '../plan/physical-plan.ts';
import { bothJoinOrders } from '../plan/plan-builders.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import { usesAnyColumnar } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { readCost } from './cost.ts';
import { cheapest, JOIN_OUTPUT_COST, sortCost } from './cost-units.ts';
import { orderBelowProjection, uniqueLookup } from './ordered-plan.ts';
import { buildIndexJoin } from './physical-index-join.ts';
import type { BuildContext } from './physical-inner.ts';
import { buildProjection } from './physical-nodes.ts';
import { ColumnResolver } from './resolve.ts';

/** A sort before an inner join keeps all its rows, where a top-N would keep few. */
const MAX_FULLY_SORTED_ROWS = 50_000;

interface SortedPlan {
  readonly cost: number;
  build(context: BuildContext): PhysicalPlan;
}

interface SortRequest {
  readonly order: readonly SortItem[];
  /** The rows that the limit consumes, and their share of all rows. */
  readonly wanted: number;
  readonly share: number;
  /** All joins above are left joins, so the sort becomes a top-N. */
  readonly isLimited: boolean;
}

function isEnabled({ optimizer }: BuildContext): boolean {
  return !optimizer.locksRows && !optimizer.ruleSettings.disabled.includes('late_joins');
}

/** Returns a plan in `order` that sorts before it joins, or undefined if there is none or a top-N of all rows is cheaper. */
export function sortBeforeJoins(
  plan: LogicalPlan,
  order: readonly SortItem[],
  wanted: number | undefined,
  context: BuildContext,
): PhysicalPlan | undefined {
  const join = plan.kind === 'projection' ? plan.child : plan;
  if (join.kind !== 'join' || wanted === undefined || !isEnabled(context)) return undefined;
  const rows = estimateRows(plan);
  if (2 * wanted > rows || hasSideEffects(plan) || usesAnyColumnar(plan)) return undefined;
  const sorted = joinedAfterSort(plan, { order, wanted, share: wanted / rows, isLimited: true });
  return sorted !== undefined && sorted.cost < readCost(plan) + sortCost(rows, wanted)
    ? sorted.build(context)
    : undefined;
}

function joinedAfterSort(plan: LogicalPlan, request: SortRequest): SortedPlan | undefined {
  if (plan.kind === 'projection') {
    const order = plan.expressions.some(isVolatile) ? undefined : orderBelowProjection(plan, request.order);
    const child = order && joinedAfterSort(plan.child, { ...request, order });
    return child && { cost: child.cost, build: (context) => buildProjection(plan, child.build(context), context) };
  }
  if (plan.kind !== 'join' || plan.conditions.some(isVolatile)) return undefined;
  const choices = bothJoinOrders(plan).flatMap((join): SortedPlan[] => {
    const left = uidsOf(join.left.columns);
    const lookup = request.order.every(({ expression }) => readsOnlyColumns(expression, left)) && uniqueLookup(join);
    if (!lookup) return [];
    const below = { ...request, isLimited: request.isLimited && join.type === 'left' };
    const input = joinedAfterSort(join.left, below) ?? sortedRows(join.left, below);
    if (input === undefined) return [];
    const cost = input.cost + request.share * (lookup.cost + estimateRows(join) * JOIN_OUTPUT_COST);
    return [
      {
        cost,
        build: (context) => ({ ...buildIndexJoin(join, lookup, input.build(context), context), keepsOrder: true }),
      },
    ];
  });
  return cheapest(choices);
}

function sortedRows(plan: LogicalPlan, { order, wanted, isLimited }: SortRequest): SortedPlan | undefined {
  const rows = estimateRows(plan);
  if (!isLimited && rows > MAX_FULLY_SORTED_ROWS) return undefined;
  return {
    cost: readCost(plan) + sortCost(rows, isLimited ? wanted : undefined),
    build: (context) => {
      const child = context.build(plan, context);
      const items = new ColumnResolver(child.columns, context.outer).order(order);
      return { kind: 'sort', columns: child.columns, estimatedRows: child.estimatedRows, child, items };
    },
  };
}

/** Moves a limit below the left joins of its input, and tells the scan at the bottom which rows its OFFSET discards. */
export function limitBeforeJoins(limit: PhysicalLimit, context: BuildContext): PhysicalPlan {
  if (limit.found === 'all' || (limit.offset === undefined && !isLeftLookup(limit.child)) || !isEnabled(context))
    return limit;
  return lowerLimit(limit);
}

function isLeftLookup(plan: PhysicalPlan): boolean {
  if (plan.kind === 'project') return isLeftLookup(plan.child) && !plan.expressions.some(isVolatile);
  return plan.kind === 'index-join' && plan.keepsOrder === true && plan.type === 'left';
}

function lowerLimit(limit: PhysicalLimit): PhysicalPlan {
  const { child, offset, estimatedRows } = limit;
  const over = (input: PhysicalPlan): PhysicalPlan => lowerLimit({ ...limit, child: input, columns: input.columns });
  if (child.kind === 'project' && isLeftLookup(child)) return { ...child, estimatedRows, child: over(child.child) };
  if (child.kind === 'index-join' && isLeftLookup(child)) return { ...child, estimatedRows, left: over(child.left) };
  if (child.kind === 'sort') return { ...limit, kind: 'top-n', child: child.child, items: child.items };
  return offset === undefined ? limit : { ...limit, child: withDiscardedRows(child, offset, new Set()) };
}

/** `needed` are the positions of the plan's output columns that are read even for discarded rows. */
function withDiscardedRows(plan: PhysicalPlan, rows: Expression, needed: ReadonlySet<number>): PhysicalPlan {
  switch (plan.kind) {
    case 'scan':
      if (plan.lock !== undefined || plan.isColumnar === true || isMerged(plan)) return plan;
      return { ...plan, discarded: { rows, neededColumns: [...needed] } };
    case 'project': {
      const evaluated = plan.expressions.filter(({ kind }, i) => kind !== 'column' || needed.has(i));
      return { ...plan, child: withDiscardedRows(plan.child, rows, columnUidsOfAll(evaluated)) };
    }
    case 'index-join': {
      if (plan.keepsOrder !== true) return plan;
      const read = columnUidsOfAll([...plan.leftKeys, ...plan.conditions], new Set(needed));
      for (const { column } of plan.bindings) read.add(column);
      const left = new Set([...read].filter((column) => column < plan.left.columns.length));
      return { ...plan, left: withDiscardedRows(plan.left, rows, left) };
    }
    default:
      return plan;
  }
}

/** Returns whether the scan is run as several scans, none of which knows the positions of its rows. */
function isMerged(scan: PhysicalScan): boolean {
  return hasDynamicRanges(scan) || typeof scan.partitionOrder === 'object';
}
