/**
 * Implements sql_safe_updates: an UPDATE or DELETE without LIMIT must have an indexable condition. The check is whether
 * an index could be used, not whether the plan uses one, so a statement is never rejected just because its table is
 * small.
 */

import { pushAll } from '../../../base/index.ts';
import { type Expression, type IndexInfo, RowSet, sqlErrors } from '../../../engine/index.ts';
import { offsetOf } from '../optimizer/access-path.ts';
import { COMPARISON_OPERATORS, readsAnyColumn, uidsOf } from '../plan/expressions.ts';
import { childrenOf, type DataSource, type LogicalPlan } from '../plan/logical-plan.ts';
import type { BindContext } from './bind-context.ts';

/** The comparisons that can become an index range, including negated ones. */
const RANGE_OPERATORS: ReadonlySet<string> = new Set([
  ...COMPARISON_OPERATORS,
  'in',
  'between',
  'is null',
  'is not null',
]);

type IndexSet = ReadonlySet<IndexInfo>;
const NO_INDEXES: IndexSet = new Set();

/** Throws 1175. `plan` holds the conditions of the statement, `targets` the tables whose rows it changes. */
export function checkSafeUpdate(
  context: BindContext,
  plan: LogicalPlan,
  targets: readonly DataSource[],
  hasLimit: boolean,
): void {
  if (hasLimit || context.environment.variable('session', 'sql_safe_updates').value !== 1) return;
  const conditions: Expression[] = [];
  // For `IN (SELECT …)` and similar predicates, this has the comparison that computes a plan column, by uid.
  const quantified = new Map<number, Expression>();
  const visit = (node: LogicalPlan): void => {
    if (node.kind === 'selection' || node.kind === 'join') pushAll(conditions, node.conditions);
    if (node.kind === 'apply' && node.mode.kind === 'quantified') {
      const result = node.columns.at(-1);
      if (result !== undefined) quantified.set(result.uid, node.mode.comparison);
    }
    for (const child of childrenOf(node)) visit(child);
  };
  visit(plan);
  for (const target of targets) {
    const keys = usableIndexFinder(target, quantified);
    if (!conditions.some((condition) => keys(condition).size > 0)) throw sqlErrors.updateWithoutKeyInSafeMode();
  }
}

/** Finds the indexes of one table on which a condition gives a range. */
function usableIndexFinder(
  target: DataSource,
  quantified: ReadonlyMap<number, Expression>,
): (condition: Expression) => IndexSet {
  const own = uidsOf(target.columns);
  return keys;

  function keys(condition: Expression): IndexSet {
    if (condition.kind === 'column') {
      const comparison = quantified.get(condition.index);
      return comparison === undefined ? NO_INDEXES : keys(comparison);
    }
    if (condition.kind !== 'call') return NO_INDEXES;
    const { name, args } = condition;
    if (name === 'not') return args[0] === undefined ? NO_INDEXES : keys(args[0]);
    if (name === 'and') return new Set(args.flatMap((arg) => [...keys(arg)]));
    if (name === 'or') return args.map((arg) => keys(arg)).reduce(intersection);
    const set = RowSet.of(condition);
    if (set !== undefined) return keys(set.equalityWith(0));
    if (name === 'like') return indexesStartingWith(args[0]);
    return RANGE_OPERATORS.has(name) ? indexesForComparison(args) : NO_INDEXES;
  }

  /** Handles a comparison between a column and operands that do not depend on the row. */
  function indexesForComparison(args: readonly Expression[]): IndexSet {
    const [first, ...others] = args;
    if (!others.some((other) => readsAnyColumn(other, own))) return indexesStartingWith(first);
    return others.length === 1 && first !== undefined && !readsAnyColumn(first, own)
      ? indexesStartingWith(others[0])
      : NO_INDEXES;
  }

  function indexesStartingWith(column: Expression | undefined): IndexSet {
    if (column?.kind !== 'column') return NO_INDEXES;
    const offset = offsetOf(target, column.index);
    const { indexes } = target.table;
    return new Set(indexes.filter(({ state, columns }) => state === 'public' && columns[0]?.columnOffset === offset));
  }
}

function intersection(left: IndexSet, right: IndexSet): IndexSet {
  return new Set([...left].filter((key) => right.has(key)));
}
