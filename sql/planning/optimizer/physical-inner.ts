/**
 * Builds the plan of the subquery that an Apply operator runs for each outer row. The outer columns that the subquery
 * references become parameters.
 */

import type { CteDefinition, DataSource, LogicalPlan } from '../plan/logical-plan.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import { ctesOf, freeUids, hasSideEffects, isSteady } from '../plan/plan-walk.ts';
import type { AccessPath } from './access-path.ts';
import type { OptimizerContext } from './optimizer-context.ts';
import { type OuterSlots, positionsOf } from './resolve.ts';

/** State of building one statement's physical plan. */
export interface BuildContext {
  readonly optimizer: OptimizerContext;
  nextSlot(): number;
  /** Each common table expression is planned once. */
  readonly ctes: Map<CteDefinition, PhysicalPlan>;
  readonly outer: OuterSlots;
  /** The statement locks what it reads. */
  readonly locksRows?: boolean | undefined;
  /** The tables whose ranges are supplied by an index join, with their access paths. */
  readonly given?: ReadonlyMap<DataSource, GivenScan> | undefined;
}

export interface GivenScan {
  readonly number: number;
  readonly path: AccessPath;
  /** The outer slots, including the parameters of its ranges. */
  readonly outer: OuterSlots;
}

/** The inner part of a PhysicalApply. */
export interface InnerPlan {
  readonly right: PhysicalPlan;
  readonly bindings: readonly { readonly column: number; readonly slot: number }[];
  readonly correlatedCtes: readonly CteDefinition[];
  readonly isRepeated: boolean;
  readonly isSteady: boolean;
}

/** Builds the inner side with a parameter for each left column that it refers to. */
export function buildInner(
  inner: LogicalPlan,
  left: PhysicalPlan,
  context: BuildContext,
  build: (plan: LogicalPlan, context: BuildContext) => PhysicalPlan,
): InnerPlan {
  const positions = positionsOf(left.columns);
  const outer = new Map(context.outer);
  const bindings: { column: number; slot: number }[] = [];
  const bound = new Set<number>();
  for (const uid of freeUids(inner)) {
    const column = positions.get(uid);
    if (column === undefined) continue;
    const slot = context.nextSlot();
    outer.set(uid, slot);
    bindings.push({ column, slot });
    bound.add(uid);
  }
  const correlatedCtes = [...ctesOf(inner)].filter(
    ({ plan }) => plan !== undefined && [...freeUids(plan)].some((uid) => bound.has(uid)),
  );
  const isRepeated = bindings.length > 0 || hasSideEffects(inner);
  const right = build(inner, { ...context, outer });
  return { right, bindings, correlatedCtes, isRepeated, isSteady: isSteady(inner) };
}
