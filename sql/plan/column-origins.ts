/** Traces plan columns back to the table columns that they come from, for looking up statistics. */

import type { Expression } from '../../engine/index.ts';
import { childrenOf, type DataSource, type LogicalPlan } from './logical-plan.ts';

export interface ColumnOrigin {
  readonly source: DataSource;
  readonly offset: number;
}

/** By uid. */
export type ColumnOrigins = ReadonlyMap<number, ColumnOrigin>;

const known = new WeakMap<LogicalPlan, ColumnOrigins>();

/** Returns the origins of all columns in `plan` and its descendants. Plans are immutable, so the result is cached. */
export function columnOrigins(plan: LogicalPlan): ColumnOrigins {
  let origins = known.get(plan);
  if (origins === undefined) {
    origins = findOrigins(plan);
    known.set(plan, origins);
  }
  return origins;
}

function findOrigins(plan: LogicalPlan): ColumnOrigins {
  if (plan.kind === 'data-source') {
    return new Map(
      plan.columns.map(({ uid }, i) => [uid, { source: plan, offset: plan.offsets[i] as number }] as const),
    );
  }
  const [first, ...others] = childrenOf(plan).map(columnOrigins);
  const renamed = plan.kind === 'projection' || plan.kind === 'aggregation' ? renamedColumns(plan) : [];
  if (first === undefined || (others.length === 0 && renamed.length === 0)) return first ?? new Map();
  const origins = new Map(first);
  for (const other of others) for (const [uid, origin] of other) origins.set(uid, origin);
  for (const [uid, expression] of renamed) {
    const origin = expression.kind === 'column' ? origins.get(expression.index) : undefined;
    if (origin !== undefined) origins.set(uid, origin);
  }
  return origins;
}

function renamedColumns(
  plan: Extract<LogicalPlan, { kind: 'projection' | 'aggregation' }>,
): readonly (readonly [number, Expression])[] {
  const expressions = plan.kind === 'projection' ? plan.expressions : plan.groupBy;
  return expressions.map((expression, i) => [plan.columns[i]?.uid ?? -1, expression] as const);
}
