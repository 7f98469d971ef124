/**
 * Join methods: an index join where few rows ask for keys of the other side, a hash join for other equalities, nested loops
 * for the rest. Inner joins may turn their sides round. The right side of a hash join is the one kept in memory.
 */

import { estimateRows } from './cardinality.ts';
import { HASHED_ROW, readCost } from './cost.ts';
import { equiKeys } from './equi-keys.ts';
import type { Join, LogicalPlan } from './logical-plan.ts';
import { buildIndexJoin, buildLockedLookup, findLookup, type KeyLookup, outputColumns } from './physical-index-join.ts';
import type { BuildContext } from './physical-inner.ts';
import type { PhysicalHashJoin, PhysicalPlan } from './physical-plan.ts';
import { Resolver } from './resolve.ts';

export type BuildStep = (plan: LogicalPlan, context: BuildContext) => PhysicalPlan;

export function buildJoin(plan: Join, context: BuildContext, build: BuildStep): PhysicalPlan {
  const locked = buildLockedLookup(plan, context, build);
  if (locked !== undefined) return locked;
  const candidates = [plan, ...(plan.type === 'inner' && !plan.straight ? [turned(plan)] : [])];
  const hashed = candidates.map((join) => ({ join, lookup: undefined, cost: hashCost(join) }));
  const indexed = candidates.flatMap((join) => {
    const lookup = findLookup(join);
    return lookup === undefined ? [] : [{ join, lookup, cost: readCost(join.left) + lookup.cost }];
  });
  const all: readonly Candidate[] = [...hashed, ...indexed];
  const { join, lookup } = all.reduce((best, next) => (next.cost < best.cost ? next : best));
  return lookup === undefined ? buildPlainJoin(join, context, build) : buildIndexJoin(join, lookup, context, build);
}

interface Candidate {
  readonly join: Join;
  readonly lookup: KeyLookup | undefined;
  readonly cost: number;
}

/** The same join with its sides exchanged; the columns stay in the plan's order. */
export function turned(plan: Join): Join {
  const columns = [...plan.right.columns, ...plan.left.columns];
  return { ...plan, left: plan.right, right: plan.left, columns };
}

/** Of all rows, by the cheapest methods: a side that is asked for keys is not read. */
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

function hashCost({ left, right }: Join): number {
  return readCost(left) + readCost(right) + estimateRows(right) * HASHED_ROW + estimateRows(left);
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
