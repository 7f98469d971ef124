/**
 * Records which operators have left the generated loops. When a pipeline fails, every operator that was waiting for it
 * runs on rows for the rest of the statement, so the failure is not repeated. The plans below them stay fused.
 */

import { type PhysicalPlan, physicalChildren } from '../../../planning/plan/physical-plan.ts';
import { type FusedStatementContext, fallbackReasonOf } from './attempt.ts';
import { isOutOfMemory } from './held-memory.ts';

type Execution = Pick<FusedStatementContext, 'context' | 'watch'>;

/** How an operator runs after a failure: as a partitioned aggregation in loops, or as an ordinary operator. */
export type Fallback = 'partitions' | 'rows';

const fallbacks = new WeakMap<Execution['context']['statement'], Map<PhysicalPlan, Fallback>>();
/** The operator whose own pipeline raised each error. */
const failedPlanByError = new WeakMap<object, PhysicalPlan>();

export function fallbackOf({ context }: Execution, plan: PhysicalPlan): Fallback | undefined {
  return fallbacks.get(context.statement)?.get(plan);
}

/** Called for the failed operator first, then for each one above it. Does nothing if the error ends the statement. */
export function noteFallback({ context, watch }: Execution, plan: PhysicalPlan, error: unknown): void {
  const reason = fallbackReasonOf(error);
  if (reason === undefined) return;
  const origin = failedPlanByError.get(error as object);
  if (origin === plan) return;
  failedPlanByError.set(error as object, origin ?? plan);
  const known = fallbacks.get(context.statement) ?? new Map<PhysicalPlan, Fallback>();
  const hasGroups = plan.kind === 'distinct' || (plan.kind === 'aggregate' && plan.groupBy.length > 0);
  const maySpill = origin === undefined && isOutOfMemory(error) && context.evaluation.spill !== undefined;
  const fallback = hasGroups && maySpill && !known.has(plan) ? 'partitions' : 'rows';
  fallbacks.set(context.statement, known.set(plan, fallback));
  if (fallback === 'rows' && watch !== undefined)
    Object.assign(watch.ensureStatistics(plan), { isColumnar: false, fallback: reason });
}

/** Discards what EXPLAIN ANALYZE has counted below a plan that starts again. */
export function resetOperatorStatistics(execution: Execution, plan: PhysicalPlan): void {
  const { watch, context } = execution;
  if (watch === undefined || (plan.kind === 'cte-scan' && context.spools.has(plan.definition))) return;
  for (const child of physicalChildren(plan)) {
    const statistics = watch.ensureStatistics(child);
    Object.assign(statistics, { loops: 0, rows: 0, firstMs: 0, totalMs: 0, isColumnar: false });
    delete statistics.spills;
    delete statistics.packs;
    delete statistics.interpreted;
    resetOperatorStatistics(execution, child);
  }
}
