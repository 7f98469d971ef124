/**
 * Chooses the join method: an index join if few rows look up keys of the other side, a hash join for other equalities,
 * and nested loops otherwise. The sides of an inner join may be swapped. The right side of a hash join is the build
 * side.
 */

import type { Join } from '../plan/logical-plan.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import { bothJoinOrders } from '../plan/plan-builders.ts';
import { isPipeline } from '../plan/plan-walk.ts';
import { estimateRows } from './cardinality.ts';
import { probeCost, readCost } from './cost.ts';
import { APPLY_ROW_COST, HASH_BUILD_COST, PAIR_COMPARE_COST, SUBPLAN_START_COST } from './cost-units.ts';
import { equiKeys } from './equi-keys.ts';
import { withRangesImpliedByRight } from './implied-key-conditions.ts';
import { buildNestedLoopJoin, indexMergeLookupCost } from './nested-loop-join.ts';
import { type BuildStep, buildIndexJoin, buildLockedLookup, findLookup, outputColumns } from './physical-index-join.ts';
import type { BuildContext } from './physical-inner.ts';
import { asAntiJoin, minMaxRows } from './quantified-subquery.ts';
import { ColumnResolver } from './resolve.ts';

/** Up to this many outer rows, a statement that locks what it reads prefers lookups to a scan of the inner table. */
const MAX_LOCKING_LOOKUPS = 1000;

interface JoinCandidate {
  readonly cost: number;
  build(): PhysicalPlan;
}

/** The cost of finding the first match of one row, with a margin for left rows that repeat a key. */
const FIRST_MATCH_COST = 4 * SUBPLAN_START_COST;

export function buildJoin(plan: Join, context: BuildContext, build: BuildStep): PhysicalPlan {
  const locked = buildLockedLookup(plan, context, build);
  if (locked !== undefined) return locked;
  const narrowed = buildReducedSemiJoin(plan, context, build);
  if (narrowed !== undefined) return narrowed;
  const joins = context.locksRows === true ? bothJoinOrders(plan) : bothJoinOrders(plan).map(withRangesImpliedByRight);
  const candidates = joins.map(
    (join): JoinCandidate => ({
      cost: hashOrLoopJoinCost(join),
      build: () => buildHashOrLoopJoin(join, context, build),
    }),
  );
  const scans = candidates.length;
  for (const join of joins) {
    const applied = (cost: number): JoinCandidate => ({
      cost: readCost(join.left) + cost,
      build: () => buildNestedLoopJoin(join, build(join.left, context), context, build),
    });
    const merged = indexMergeLookupCost(join);
    if (merged !== undefined) candidates.push(applied(merged));
    const lookup = findLookup(join);
    const probe = lookup === undefined ? probeCost(join, estimateRows(join.left)) : undefined;
    if (probe !== undefined) candidates.push(applied(estimateRows(join.left) * probe));
    if (lookup === undefined) continue;
    // A semi or anti join needs only the first match, whereas a batched lookup reads them all.
    const needsOne = join.type !== 'inner' && join.type !== 'left' && isPipeline(join.right);
    if (needsOne && lookup.path.residual.length === 0)
      candidates.push(applied(estimateRows(join.left) * FIRST_MATCH_COST));
    // Without an equality, a batched lookup would compare each left row with every row that the batch found.
    if (equiKeys(join).left.length === 0)
      candidates.push(applied(lookup.cost + estimateRows(join.left) * APPLY_ROW_COST));
    else
      candidates.push({
        cost: readCost(join.left) + lookup.cost,
        build: () => buildIndexJoin(join, lookup, build(join.left, context), context, build),
      });
  }
  const avoidsScan = context.locksRows === true && joins.some(looksUpFewRows);
  return candidates
    .slice(avoidsScan ? scans : 0)
    .reduce((best, next) => (next.cost < best.cost ? next : best))
    .build();
}

function looksUpFewRows(join: Join): boolean {
  const rows = estimateRows(join.left);
  return (
    rows <= MAX_LOCKING_LOOKUPS &&
    (join.type !== 'inner' || rows <= estimateRows(join.right)) &&
    findLookup(join) !== undefined
  );
}

/** Builds a semi or anti join that reads only the subquery rows that can decide its result. */
function buildReducedSemiJoin(plan: Join, context: BuildContext, build: BuildStep): PhysicalPlan | undefined {
  const [comparison, ...others] = plan.conditions;
  if (comparison === undefined || plan.type === 'inner' || plan.type === 'left') return undefined;
  if (plan.type !== 'null-aware-anti') {
    const right = others.length === 0 ? minMaxRows(plan.left, plan.right, comparison, false) : undefined;
    return right && buildHashOrLoopJoin({ ...plan, right }, context, build);
  }
  const anti = asAntiJoin(plan, estimateRows(plan.left));
  return anti && buildNestedLoopJoin(anti.join, build(plan.left, context), context, build);
}

function hashOrLoopJoinCost(plan: Join): number {
  const [asking, kept] = [estimateRows(plan.left), estimateRows(plan.right)];
  const pairs = equiKeys(plan).left.length === 0 ? asking * kept : 0;
  return readCost(plan.left) + readCost(plan.right) + kept * HASH_BUILD_COST + asking + pairs * PAIR_COMPARE_COST;
}

function buildHashOrLoopJoin(plan: Join, context: BuildContext, build: BuildStep): PhysicalPlan {
  const left = build(plan.left, context);
  const right = build(plan.right, context);
  const keys = equiKeys(plan);
  const pairs = new ColumnResolver([...left.columns, ...right.columns], context.outer);
  const base = {
    type: plan.type,
    columns: outputColumns(plan, left, right),
    estimatedRows: Math.round(estimateRows(plan)),
    left,
    right,
  };
  if (keys.left.length === 0) return { kind: 'loop-join', ...base, conditions: pairs.all(plan.conditions) };
  return {
    kind: 'hash-join',
    ...base,
    leftKeys: new ColumnResolver(left.columns, context.outer).all(keys.left),
    rightKeys: new ColumnResolver(right.columns, context.outer).all(keys.right),
    nullSafe: keys.nullSafe,
    conditions: pairs.all(keys.others),
  };
}
