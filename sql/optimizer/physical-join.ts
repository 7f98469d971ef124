/**
 * Chooses the join method: an index join if few rows look up keys of the other side, a hash join for other equalities,
 * and nested loops otherwise. The sides of an inner join may be swapped. The right side of a hash join is the build
 * side.
 */

import type { Join, LogicalPlan } from '../plan/logical-plan.ts';
import type { PhysicalHashJoin, PhysicalPlan } from '../plan/physical-plan.ts';
import { estimateRows } from './cardinality.ts';
import { readCost } from './cost.ts';
import { COMPARED_PAIR, HASHED_ROW } from './cost-units.ts';
import { equiKeys } from './equi-keys.ts';
import { APPLIED_ROW, buildNestedLoopJoin, mergedLookupCost } from './nested-loop-join.ts';
import { type BuildStep, buildIndexJoin, buildLockedLookup, findLookup, outputColumns } from './physical-index-join.ts';
import type { BuildContext } from './physical-inner.ts';
import { decidingRows, extremeRows } from './quantified-subquery.ts';
import { Resolver } from './resolve.ts';

interface Candidate {
  readonly cost: number;
  build(): PhysicalPlan;
}

export function buildJoin(plan: Join, context: BuildContext, build: BuildStep): PhysicalPlan {
  const locked = buildLockedLookup(plan, context, build);
  if (locked !== undefined) return locked;
  const narrowed = buildNarrowed(plan, context, build);
  if (narrowed !== undefined) return narrowed;
  const joins = [plan, ...(plan.type === 'inner' && !plan.straight ? [turned(plan)] : [])];
  const candidates = joins.map(
    (join): Candidate => ({ cost: plainCost(join), build: () => buildPlainJoin(join, context, build) }),
  );
  for (const join of joins) {
    const applied = (cost: number): Candidate => ({
      cost: readCost(join.left) + cost,
      build: () => buildNestedLoopJoin(join, build(join.left, context), context, build),
    });
    const merged = mergedLookupCost(join);
    if (merged !== undefined) candidates.push(applied(merged));
    const lookup = findLookup(join);
    if (lookup === undefined) continue;
    // Without an equality, a batched lookup would compare each left row with every row that the batch found.
    if (equiKeys(join).left.length === 0) candidates.push(applied(lookup.cost + estimateRows(join.left) * APPLIED_ROW));
    else
      candidates.push({
        cost: readCost(join.left) + lookup.cost,
        build: () => buildIndexJoin(join, lookup, context, build),
      });
  }
  return candidates.reduce((best, next) => (next.cost < best.cost ? next : best)).build();
}

/** Builds a semi or anti join that reads only the subquery rows that can decide its result. */
function buildNarrowed(plan: Join, context: BuildContext, build: BuildStep): PhysicalPlan | undefined {
  const [comparison, ...others] = plan.conditions;
  if (comparison === undefined || plan.type === 'inner' || plan.type === 'left') return undefined;
  if (plan.type !== 'null-aware-anti') {
    const right = others.length === 0 ? extremeRows(plan.left, plan.right, comparison, false) : undefined;
    return right && buildPlainJoin({ ...plan, right }, context, build);
  }
  const deciding = decidingRows(plan.left, plan.right, comparison);
  const anti = deciding && ({ ...plan, type: 'anti', conditions: [deciding, ...others] } as const);
  return anti && buildNestedLoopJoin(anti, build(plan.left, context), context, build);
}

/** The same join with its sides exchanged; the columns stay in the plan's order. */
export function turned(plan: Join): Join {
  const columns = [...plan.right.columns, ...plan.left.columns];
  return { ...plan, left: plan.right, right: plan.left, columns };
}

/** Returns the total cost with the cheapest join methods. A side that is looked up by index is not scanned. */
export function joinCost(plan: LogicalPlan): number {
  if (plan.kind === 'selection' || plan.kind === 'projection') return joinCost(plan.child);
  if (plan.kind !== 'join') return readCost(plan);
  const [left, right] = [joinCost(plan.left), joinCost(plan.right)];
  const rows = [estimateRows(plan.left), estimateRows(plan.right)] as const;
  const asked = (join: Join): number => findLookup(join)?.cost ?? Number.POSITIVE_INFINITY;
  return Math.min(
    left + right + Math.min(...rows) * HASHED_ROW + Math.max(...rows),
    left + asked(plan),
    plan.type === 'inner' ? right + asked(turned(plan)) : Number.POSITIVE_INFINITY,
  );
}

function plainCost(plan: Join): number {
  const [asking, kept] = [estimateRows(plan.left), estimateRows(plan.right)];
  const pairs = equiKeys(plan).left.length === 0 ? asking * kept : 0;
  return readCost(plan.left) + readCost(plan.right) + kept * HASHED_ROW + asking + pairs * COMPARED_PAIR;
}

function buildPlainJoin(plan: Join, context: BuildContext, build: BuildStep): PhysicalPlan {
  const left = build(plan.left, context);
  const right = build(plan.right, context);
  const keys = equiKeys(plan);
  const pairs = new Resolver([...left.columns, ...right.columns], context.outer);
  const base = {
    type: plan.type,
    columns: outputColumns(plan, left, right),
    estimatedRows: Math.round(estimateRows(plan)),
    left,
    right,
  };
  if (keys.left.length === 0) return { kind: 'loop-join', ...base, conditions: pairs.all(plan.conditions) };
  const join: PhysicalHashJoin = {
    kind: 'hash-join',
    ...base,
    leftKeys: new Resolver(left.columns, context.outer).all(keys.left),
    rightKeys: new Resolver(right.columns, context.outer).all(keys.right),
    nullSafe: keys.nullSafe,
    conditions: pairs.all(keys.others),
  };
  return join;
}
