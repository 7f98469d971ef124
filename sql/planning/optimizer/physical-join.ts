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
import { APPLY_ROW_COST, cheapest, HASH_BUILD_COST, PAIR_COMPARE_COST, SUBPLAN_START_COST } from './cost-units.ts';
import { equiKeys } from './equi-keys.ts';
import { withRangesImpliedByRight } from './implied-key-conditions.ts';
import { buildNestedLoopJoin, indexMergeLookupCost } from './nested-loop-join.ts';
import { buildIndexJoin, buildLockedLookup, findLookup, hashJoin } from './physical-index-join.ts';
import type { BuildContext } from './physical-inner.ts';
import { asAntiJoin, minMaxRows } from './quantified-subquery.ts';

/** Up to this many outer rows, a statement that locks what it reads prefers lookups to a scan of the inner table. */
const MAX_LOCKING_LOOKUPS = 1000;

interface JoinCandidate {
  readonly cost: number;
  build(): PhysicalPlan;
}

/** The cost of finding the first match of one row, with a margin for left rows that repeat a key. */
const FIRST_MATCH_COST = 4 * SUBPLAN_START_COST;

export function buildJoin(plan: Join, context: BuildContext): PhysicalPlan {
  const locked = buildLockedLookup(plan, context);
  if (locked !== undefined) return locked;
  const narrowed = buildReducedSemiJoin(plan, context);
  if (narrowed !== undefined) return narrowed;
  const joins = context.optimizer.locksRows ? bothJoinOrders(plan) : bothJoinOrders(plan).map(withRangesImpliedByRight);
  const candidates: JoinCandidate[] = joins.map((join) => ({
    cost: hashOrLoopJoinCost(join),
    build: () => buildHashOrLoopJoin(join, context),
  }));
  const scans = candidates.length;
  for (const join of joins) {
    const applied = (cost: number): JoinCandidate => ({
      cost: readCost(join.left) + cost,
      build: () => buildNestedLoopJoin(join, context.build(join.left, context), context),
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
        build: () => buildIndexJoin(join, lookup, context.build(join.left, context), context),
      });
  }
  const avoidsScan = context.optimizer.locksRows && joins.some(looksUpFewRows);
  return cheapest(candidates.slice(avoidsScan ? scans : 0))!.build();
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
function buildReducedSemiJoin(plan: Join, context: BuildContext): PhysicalPlan | undefined {
  const [comparison, ...others] = plan.conditions;
  if (comparison === undefined || plan.type === 'inner' || plan.type === 'left') return undefined;
  if (plan.type !== 'null-aware-anti') {
    const right = others.length === 0 ? minMaxRows(plan.left, plan.right, comparison, false) : undefined;
    return right && buildHashOrLoopJoin({ ...plan, right }, context);
  }
  const anti = asAntiJoin(plan, estimateRows(plan.left));
  return anti && buildNestedLoopJoin(anti.join, context.build(plan.left, context), context);
}

function hashOrLoopJoinCost(plan: Join): number {
  const [asking, kept] = [estimateRows(plan.left), estimateRows(plan.right)];
  const pairs = equiKeys(plan).left.length === 0 ? asking * kept : 0;
  return readCost(plan.left) + readCost(plan.right) + kept * HASH_BUILD_COST + asking + pairs * PAIR_COMPARE_COST;
}

function buildHashOrLoopJoin(plan: Join, context: BuildContext): PhysicalPlan {
  const left = context.build(plan.left, context);
  const right = context.build(plan.right, context);
  const hashed = hashJoin(plan, left, right, context);
  if (hashed.leftKeys.length > 0) return hashed;
  const { type, columns, estimatedRows, conditions } = hashed;
  return { kind: 'loop-join', type, columns, estimatedRows, left, right, conditions };
}
