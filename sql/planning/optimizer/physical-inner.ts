/**
 * Builds the plan of the subquery that an Apply operator runs for each outer row. The outer columns that the subquery
 * references become parameters.
 */

import { positionsOf } from '../plan/column-positions.ts';
import type { CteDefinition, DataSource, LogicalPlan } from '../plan/logical-plan.ts';
import type { PhysicalApply, PhysicalPlan } from '../plan/physical-plan.ts';
import { ctesOf, freeColumnUids, hasSideEffects, isDeterministicPlan, refersTo } from '../plan/plan-walk.ts';
import type { AccessPath } from './access-path.ts';
import type { OptimizerContext } from './optimizer-context.ts';
import type { OuterColumnSlots } from './resolve.ts';

/** State of building one statement's physical plan. */
export interface BuildContext {
  readonly optimizer: OptimizerContext;
  /** Each common table expression is planned once. */
  readonly ctes: Map<CteDefinition, PhysicalPlan>;
  readonly optimizedCtes: Map<CteDefinition, LogicalPlan>;
  readonly outer: OuterColumnSlots;
  /** Builds an input. It is passed in, so that the files of the builder form no import cycle. */
  build(plan: LogicalPlan, context: BuildContext): PhysicalPlan;
  /** The tables whose ranges are supplied by an index join, with their access paths. */
  readonly given?: ReadonlyMap<DataSource, ParameterizedScan> | undefined;
}

export interface ParameterizedScan {
  readonly number: number;
  readonly path: AccessPath;
  /** The outer slots, including the parameters of its ranges. */
  readonly outer: OuterColumnSlots;
}

/** The inner part of a PhysicalApply. */
type InnerPlan = Pick<PhysicalApply, 'right' | 'bindings' | 'correlatedCtes' | 'isRepeated' | 'isSteady'>;

/** Builds the inner side with a parameter for each left column that it refers to. */
export function buildInnerPlan(inner: LogicalPlan, left: PhysicalPlan, context: BuildContext): InnerPlan {
  const { outer, bindings } = bindOuterColumns(freeColumnUids(inner), left, context);
  const bound = new Set(bindings.map(({ column }) => left.columns[column]!.uid));
  const correlatedCtes = [...ctesOf(inner)].filter(({ plan }) => plan !== undefined && refersTo(plan, bound));
  const isRepeated = bindings.length > 0 || hasSideEffects(inner);
  const right = context.build(inner, { ...context, outer });
  return { right, bindings, correlatedCtes, isRepeated, isSteady: isDeterministicPlan(inner) };
}

/** Gives a parameter slot to each of `uids` that is a column of `left`. */
export function bindOuterColumns(
  uids: ReadonlySet<number>,
  left: PhysicalPlan,
  context: BuildContext,
): Pick<BuildContext, 'outer'> & Pick<PhysicalApply, 'bindings'> {
  const positions = positionsOf(left.columns);
  const outer = new Map(context.outer);
  const bindings: { column: number; slot: number }[] = [];
  for (const uid of uids) {
    const column = positions.get(uid);
    if (column === undefined) continue;
    const slot = context.optimizer.nextSlot();
    outer.set(uid, slot);
    bindings.push({ column, slot });
  }
  return { outer, bindings };
}
