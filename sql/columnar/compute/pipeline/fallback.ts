/**
 * Records which operators have left the generated loops. When a pipeline fails, every operator that was waiting for it
 * runs on rows for the rest of the statement, so the failure is not repeated. The plans below them stay fused.
 */

import { type PhysicalPlan, physicalChildren } from '../../../plan/physical-plan.ts';
import { type FusedStatement, fallbackReasonOf } from './attempt.ts';

type Execution = Pick<FusedStatement, 'context' | 'watch'>;

const onRows = new WeakMap<Execution['context']['statement'], Set<PhysicalPlan>>();

export function isOnRows({ context }: Execution, plan: PhysicalPlan): boolean {
  return onRows.get(context.statement)?.has(plan) === true;
}

/** Does nothing if the error ends the statement. */
export function noteFallback({ context, watch }: Execution, plan: PhysicalPlan, error: unknown): void {
  const reason = fallbackReasonOf(error);
  if (reason === undefined) return;
  onRows.set(context.statement, (onRows.get(context.statement) ?? new Set<PhysicalPlan>()).add(plan));
  if (watch !== undefined) Object.assign(watch.countFor(plan), { isColumnar: false, fallback: reason });
}

/** Discards what EXPLAIN ANALYZE has counted below a plan that starts again. */
export function forgetStatistics(execution: Execution, plan: PhysicalPlan): void {
  const { watch, context } = execution;
  if (watch === undefined || (plan.kind === 'cte-scan' && context.spools.has(plan.definition))) return;
  for (const child of physicalChildren(plan)) {
    const statistics = watch.countFor(child);
    Object.assign(statistics, { loops: 0, rows: 0, firstMs: 0, totalMs: 0, isColumnar: false });
    delete statistics.spills;
    delete statistics.packs;
    forgetStatistics(execution, child);
  }
}
