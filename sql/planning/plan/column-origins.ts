/** Traces plan columns back to the table columns that they come from, for looking up statistics. */

import { memoized } from '../../../base/index.ts';
import { childrenOf, type DataSource, type LogicalPlan, type PlanColumn } from './logical-plan.ts';
import { computedColumns } from './plan-walk.ts';
import { PlanningCache } from './planning-cache.ts';

export interface ColumnOrigin {
  readonly source: DataSource;
  readonly offset: number;
}

/** By uid. */
export type ColumnOrigins = ReadonlyMap<number, ColumnOrigin>;

const originsCache = new PlanningCache<LogicalPlan, ColumnOrigins>();

/** Returns the origins of the columns of `plan` and of its inputs. Plans are immutable, so the result is cached. */
export function columnOrigins(plan: LogicalPlan): ColumnOrigins {
  return memoized(originsCache, plan, findOrigins);
}

function findOrigins(plan: LogicalPlan): ColumnOrigins {
  if (plan.kind === 'data-source') {
    return new Map(plan.columns.map(({ uid }, i) => [uid, { source: plan, offset: plan.offsets[i] as number }]));
  }
  if (plan.kind === 'cte-reference') {
    const query = plan.definition.estimated ?? plan.definition.plan;
    return query === undefined ? new Map() : originsByPosition(plan.columns, [query]);
  }
  if (plan.kind === 'set-operation') return originsByPosition(plan.columns, plan.children);
  const [first, ...others] = childrenOf(plan).map(columnOrigins);
  const renamed = plan.kind === 'projection' || plan.kind === 'aggregation' ? computedColumns(plan) : [];
  if (first === undefined || (others.length === 0 && renamed.length === 0)) return first ?? new Map();
  const origins = new Map(first);
  for (const other of others) for (const [uid, origin] of other) origins.set(uid, origin);
  for (const [uid, expression] of renamed) {
    const origin = expression.kind === 'column' ? origins.get(expression.index) : undefined;
    if (origin !== undefined) origins.set(uid, origin);
  }
  return origins;
}

/** Gives each column the origin that it has in `inputs`. Among several tables, the largest stands for all. */
function originsByPosition(columns: readonly PlanColumn[], inputs: readonly LogicalPlan[]): ColumnOrigins {
  const origins = new Map<number, ColumnOrigin>();
  for (const input of inputs) {
    const below = columnOrigins(input);
    columns.forEach(({ uid }, i) => {
      const origin = below.get(input.columns[i]?.uid ?? -1);
      const rows = origins.get(uid)?.source.figures.rows ?? -1;
      if (origin !== undefined && origin.source.figures.rows > rows) origins.set(uid, origin);
    });
  }
  return origins;
}
