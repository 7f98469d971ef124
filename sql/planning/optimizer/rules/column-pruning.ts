/** Column pruning: removes the columns that no operator above needs, down to the table scans. */

import type { Expression } from '../../../../engine/index.ts';
import { columnUids, uidsOf } from '../../plan/expressions.ts';
import type { DataSource, LogicalPlan, PlanColumn, VirtualSource } from '../../plan/logical-plan.ts';
import { joinColumns } from '../../plan/plan-builders.ts';
import { expressionsOf, freeColumnUids, mapChildren } from '../../plan/plan-walk.ts';

export function pruneColumns(plan: LogicalPlan): LogicalPlan {
  return prune(plan, uidsOf(plan.columns));
}

function withReferencedColumns(needed: ReadonlySet<number>, expressions: readonly Expression[]): Set<number> {
  const all = new Set(needed);
  for (const expression of expressions) columnUids(expression, all);
  return all;
}

function neededColumns(columns: readonly PlanColumn[], needed: ReadonlySet<number>): PlanColumn[] {
  return columns.filter((column) => needed.has(column.uid));
}

function prune(plan: LogicalPlan, needed: ReadonlySet<number>): LogicalPlan {
  switch (plan.kind) {
    case 'data-source': {
      const source = pruneSource(plan, withReferencedColumns(needed, expressionsOf(plan)));
      return { ...source, onlyTested: uidsOf(source.columns.filter(({ uid }) => !needed.has(uid))) };
    }
    case 'virtual-source':
      return pruneSource(plan, withReferencedColumns(needed, expressionsOf(plan)));
    case 'values':
    case 'json-table':
    case 'stored-call':
    case 'text-search':
    case 'cte-reference':
      return plan;
    case 'selection':
    case 'sort':
    case 'limit': {
      const child = prune(plan.child, withReferencedColumns(needed, expressionsOf(plan)));
      return { ...plan, child, columns: child.columns };
    }
    case 'projection': {
      const indexes = plan.columns.map((_, i) => i).filter((i) => needed.has(plan.columns[i]?.uid ?? -1));
      const expressions = indexes.map((i) => plan.expressions[i] as Expression);
      const columns = indexes.map((i) => plan.columns[i] as PlanColumn);
      return { ...plan, columns, expressions, child: prune(plan.child, withReferencedColumns(new Set(), expressions)) };
    }
    case 'join': {
      const below = withReferencedColumns(needed, plan.conditions);
      const left = prune(plan.left, below);
      const right = prune(plan.right, below);
      return { ...plan, left, right, columns: joinColumns(plan.type, left, right) };
    }
    case 'apply': {
      const own = plan.columns.slice(plan.left.columns.length);
      if (plan.mode.kind !== 'join' && neededColumns(own, needed).length === 0) return prune(plan.left, needed);
      const right = prune(plan.right, uidsOf(plan.right.columns));
      const below = withReferencedColumns(needed, expressionsOf(plan));
      for (const uid of freeColumnUids(right)) below.add(uid);
      const left = prune(plan.left, below);
      return { ...plan, left, right, columns: [...left.columns, ...own] };
    }
    case 'aggregation': {
      const groups = plan.columns.slice(0, plan.groupBy.length);
      const aggregates = plan.aggregates.filter((call) => needed.has(call.uid));
      const uids = new Set(aggregates.map((call) => call.uid));
      const columns = [...groups, ...plan.columns.slice(plan.groupBy.length).filter((column) => uids.has(column.uid))];
      const next = { ...plan, aggregates, columns };
      return { ...next, child: prune(plan.child, withReferencedColumns(new Set(), expressionsOf(next))) };
    }
    case 'expand':
    case 'window': {
      const own = plan.columns.slice(plan.child.columns.length);
      const child = prune(plan.child, withReferencedColumns(needed, expressionsOf(plan)));
      return { ...plan, child, columns: [...child.columns, ...own] };
    }
    case 'distinct':
    case 'max-one-row': {
      const child = prune(plan.child, uidsOf(plan.child.columns));
      return { ...plan, child, columns: child.columns };
    }
    case 'set-operation':
    case 'recursive-cte':
      return mapChildren(plan, pruneColumns);
  }
}

function pruneSource<T extends DataSource | VirtualSource>(source: T, needed: ReadonlySet<number>): T {
  const columns = neededColumns(source.columns, needed);
  const offsets = source.offsets.filter((_, i) => needed.has(source.columns[i]?.uid ?? -1));
  return { ...source, columns, offsets };
}
