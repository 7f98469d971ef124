/**
 * Functional dependency analysis. It finds the columns that have one value per group, as the closure of the grouping
 * columns under unique keys and the equalities that every row satisfies.
 */

import { pushAll, without } from '../../../base/index.ts';
import type { Expression, IndexInfo, TableInfo } from '../../../engine/index.ts';
import {
  argumentsOf,
  bareColumnUids,
  columnUids,
  isExecutionConstant,
  isVolatile,
  readsAnyColumn,
  readsOnlyColumns,
  substituteColumns,
  uidsOf,
} from './expressions.ts';
import { type CteReference, childrenOf, type DataSource, type Join, type LogicalPlan } from './logical-plan.ts';
import { rejectsNull } from './null-rejection.ts';
import { computedColumns } from './plan-walk.ts';

/** An upper bound on the number of uids in a statement. */
const COLUMN_ID_LIMIT = 2 ** 24;

interface Dependency {
  readonly determinants: readonly number[];
  readonly determined: readonly number[];
}

/** `outer` holds the columns of enclosing queries, which have one value in all rows. */
export function determinedColumns(
  plan: LogicalPlan,
  groupBy: readonly Expression[],
  outer: ReadonlySet<number> = new Set(),
): Set<number> {
  const dependencies: Dependency[] = [{ determinants: [], determined: [...outer, ...equalToOuterValues(plan, outer)] }];
  collectDependencies(plan, dependencies);
  return closure(dependencies, groupBy);
}

function equalToOuterValues(plan: LogicalPlan, outer: ReadonlySet<number>): readonly number[] {
  if (plan.kind !== 'selection' || outer.size === 0) return [];
  const isFixed = (side: Expression): boolean => readsOnlyColumns(side, outer) && !isVolatile(side);
  const equalities = plan.conditions.map((condition) => argumentsOf(condition, '='));
  return equalities.flatMap((sides) => (sides.some(isFixed) ? [...bareColumnUids(sides)] : []));
}

/** Each key is compared with all others, so a longer list is kept as it is. */
const MAX_COMPARED_KEYS = 512;

/** Returns the positions of the group expressions that are functionally dependent on the others. */
export function determinedKeys(plan: LogicalPlan, groupBy: readonly Expression[]): readonly number[] {
  if (groupBy.length > MAX_COMPARED_KEYS) return [];
  const determinedBy = dependentColumns(plan);
  const determined = new Set<number>();
  // Strings cost more to compare than numbers, so they are eliminated first.
  const order = groupBy.map((_, i) => i).sort((a, b) => groupKeyWeight(groupBy[b]!) - groupKeyWeight(groupBy[a]!));
  for (const at of order) {
    const expression = groupBy[at]!;
    const others = groupBy.filter((_, i) => i !== at && !determined.has(i));
    if (expression.kind === 'column' && determinedBy(others).has(expression.index)) determined.add(at);
  }
  return [...determined].sort((a, b) => a - b);
}

/** Returns a function that finds the columns with one value among rows that agree on the given expressions. */
export function dependentColumns(plan: LogicalPlan): (expressions: readonly Expression[]) => ReadonlySet<number> {
  const dependencies: Dependency[] = [];
  collectKeys(plan, dependencies);
  return (expressions) => closure(dependencies, expressions);
}

function groupKeyWeight({ type }: Expression): number {
  return type.class === 'string' ? type.length : 0;
}

/** Collects only the dependencies that also hold for the NULL-extended rows of outer joins. */
function collectKeys(plan: LogicalPlan, into: Dependency[]): void {
  if (plan.kind === 'data-source') pushAll(into, keyDependencies(plan, provenKeys(plan.table)));
  if (plan.kind === 'join' && (plan.type === 'inner' || plan.type === 'left')) {
    const found = plan.type === 'inner' ? plan.conditions.flatMap(equalityDependencies) : uniqueMatchDependencies(plan);
    // A column that equals a constant may also be NULL above an outer join.
    pushAll(
      into,
      found.filter(({ determinants }) => determinants.length > 0),
    );
  }
  if (plan.kind === 'projection') {
    for (const [uid, value] of computedColumns(plan))
      if (value.kind === 'column') pushAll(into, equivalence(value.index, uid));
  }
  if (plan.kind === 'set-operation' || plan.kind === 'cte-reference' || plan.kind === 'recursive-cte') return;
  for (const child of childrenOf(plan)) collectKeys(child, into);
}

/** If an outer join finds at most one row by equalities of columns, those columns determine the row or its absence. */
function uniqueMatchDependencies({ right, conditions }: Join): readonly Dependency[] {
  const isPlain = (condition: Expression): boolean =>
    condition.kind === 'call' && condition.name === '=' && condition.args.every(({ kind }) => kind === 'column');
  if (!conditions.every(isPlain) || !hasOneRowPerKey(right, conditions)) return [];
  const determined = right.columns.map(({ uid }) => uid);
  const used = conditions.flatMap((condition) => [...columnUids(condition)]);
  return [{ determinants: without(used, determined), determined }];
}

function closure(dependencies: readonly Dependency[], groupBy: readonly Expression[]): Set<number> {
  const known = bareColumnUids(groupBy);
  for (let before = -1; before < known.size;) {
    before = known.size;
    for (const { determinants, determined } of dependencies)
      if (determinants.every((uid) => known.has(uid))) for (const uid of determined) known.add(uid);
  }
  return known;
}

/** `filters` are the conditions above `plan` that its rows must satisfy to reach the result. */
function collectDependencies(plan: LogicalPlan, into: Dependency[], filters: readonly Expression[] = []): void {
  for (const dependency of ownDependencies(plan, filters)) into.push(dependency);
  for (const child of childrenOf(plan)) collectDependencies(child, into, filtersOn(child, plan, filters));
}

/** Returns the dependencies that a node adds to those of its inputs. */
function ownDependencies(plan: LogicalPlan, filters: readonly Expression[]): readonly Dependency[] {
  const uids = plan.columns.map(({ uid }) => uid);
  switch (plan.kind) {
    case 'data-source':
      return keyDependencies(plan, plan.table.indexes, filters);
    case 'selection':
    case 'join':
      return plan.conditions.flatMap(equalityDependencies);
    case 'projection':
      return computedColumns(plan).flatMap(([uid, value]) => {
        if (value.kind === 'column') return equivalence(value.index, uid);
        return { determinants: [...columnUids(value)], determined: [uid] };
      });
    case 'aggregation':
      return [{ determinants: uids.slice(0, plan.groupBy.length), determined: uids }];
    case 'cte-reference':
      return dependenciesOf(plan);
    case 'apply':
      return plan.mode.kind === 'join' ? [] : [{ determinants: [...uidsOf(plan.left.columns)], determined: uids }];
    default:
      return [];
  }
}

function filtersOn(child: LogicalPlan, parent: LogicalPlan, above: readonly Expression[]): readonly Expression[] {
  switch (parent.kind) {
    case 'selection':
      return [...above, ...parent.conditions];
    case 'join':
      return parent.type === 'inner' || child === parent.right ? [...above, ...parent.conditions] : above;
    case 'projection': {
      const renamed = new Map(computedColumns(parent).filter(([, value]) => value.kind === 'column'));
      return above.map((condition) => substituteColumns(condition, renamed));
    }
    default:
      return above;
  }
}

/** Returns the dependencies of a CTE, renamed to the columns of this reference. */
function dependenciesOf({ definition, columns }: CteReference): Dependency[] {
  if (definition.plan === undefined) return [];
  const inner: Dependency[] = [];
  collectDependencies(definition.plan, inner);
  const names = new Map(definition.plan.columns.map(({ uid }, i) => [uid, columns[i]?.uid ?? -1]));
  const first = columns[0]?.uid ?? 0;
  // Internal columns get negative uids, which no plan uses. The first column's uid makes them unique per reference.
  const own = (uid: number): number => names.get(uid) ?? -(first * COLUMN_ID_LIMIT + uid) - 2;
  return inner.map(({ determinants, determined }) => ({
    determinants: determinants.map(own),
    determined: determined.map(own),
  }));
}

function keyDependencies(
  source: DataSource,
  indexes: readonly IndexInfo[],
  filters: readonly Expression[] = [],
): Dependency[] {
  const byOffset = new Map(source.offsets.map((offset, i) => [offset, source.columns[i]?.uid as number]));
  const all = source.columns.map((column) => column.uid);
  const isNullRejected = (offset: number): boolean =>
    filters.some((condition) => rejectsNull(condition, new Set([byOffset.get(offset) ?? -1])));
  return uniqueKeys(source.table, indexes, isNullRejected).map((offsets) => ({
    determinants: offsets.map((offset) => byOffset.get(offset) ?? -1),
    determined: all,
  }));
}

/** Returns the indexes that the optimizer may rely on. An outdated one may have duplicates. */
function provenKeys({ indexes }: TableInfo): readonly IndexInfo[] {
  return indexes.filter(({ isOutdated, hasDuplicates }) => isOutdated !== true && hasDuplicates !== true);
}

/** Returns the column offsets of the unique keys whose columns are NOT NULL or have their NULLs filtered out. */
function uniqueKeys(
  table: TableInfo,
  indexes: readonly IndexInfo[],
  isNullRejected?: (offset: number) => boolean,
): number[][] {
  return indexes
    .filter((index) => index.unique && index.state === 'public')
    .filter((index) => index.columns.every((part) => part.prefixLength < 0))
    .map((index) => index.columns.map((part) => part.columnOffset))
    .filter((offsets) =>
      offsets.every((offset) => table.columns[offset]?.type.nullable === false || isNullRejected?.(offset) === true),
    );
}

function equivalence(one: number, other: number): Dependency[] {
  return [one, other].map((uid) => ({ determinants: [uid], determined: [one, other] }));
}

function equalityDependencies(condition: Expression): Dependency[] {
  const sides = argumentsOf(condition, '=');
  const [one, other] = bareColumnUids(sides);
  if (one === undefined) return [];
  if (other !== undefined) return equivalence(one, other);
  return sides.some(isExecutionConstant) ? [{ determinants: [], determined: [one] }] : [];
}

/* ------------------------------------------------------------------ unique rows */

/** Returns whether each row of the other side matches at most one row of `plan` under these join conditions. */
export function hasOneRowPerKey(plan: LogicalPlan, conditions: readonly Expression[]): boolean {
  const own = uidsOf(plan.columns);
  const fixed = new Set<number>();
  for (const condition of conditions) {
    const [left, right] = argumentsOf(condition, '=');
    if (left === undefined || right === undefined || !haveSameOrdering(left, right)) continue;
    if (left.kind === 'column' && own.has(left.index) && !readsAnyColumn(right, own)) fixed.add(left.index);
    if (right.kind === 'column' && own.has(right.index) && !readsAnyColumn(left, own)) fixed.add(right.index);
  }
  return isUnique(plan, fixed);
}

/** Returns whether the comparison uses the same notion of equality as keys and grouping do. */
export function haveSameOrdering({ type: left }: Expression, { type: right }: Expression): boolean {
  return left.class === right.class && left.collation === right.collation;
}

/** Returns whether no two rows of the plan are equal in all of the columns `fixed`. */
export function isUnique(plan: LogicalPlan, fixed: ReadonlySet<number>): boolean {
  const isFixedAt = (_: unknown, position: number): boolean => fixed.has(plan.columns[position]?.uid ?? -1);
  switch (plan.kind) {
    case 'data-source':
      return coversUniqueKey(plan.table, plan.offsets.filter(isFixedAt));
    case 'selection':
    case 'sort':
    case 'limit':
      return isUnique(plan.child, fixed);
    case 'distinct':
      return plan.columns.every(({ uid }) => fixed.has(uid)) || isUnique(plan.child, fixed);
    case 'projection':
      return isUnique(plan.child, bareColumnUids(plan.expressions.filter(isFixedAt)));
    case 'aggregation':
      return plan.groupBy.every(isFixedAt);
    case 'cte-reference': {
      const inner = plan.definition.plan;
      return inner !== undefined && isUnique(inner, uidsOf(inner.columns.filter(isFixedAt)));
    }
    case 'max-one-row':
      return true;
    default:
      return false;
  }
}

export function coversUniqueKey(table: TableInfo, offsets: readonly number[]): boolean {
  return uniqueKeys(table, provenKeys(table)).some((key) => key.every((offset) => offsets.includes(offset)));
}

export function hasAtMostOneRow(plan: LogicalPlan): boolean {
  switch (plan.kind) {
    case 'data-source':
      return hasOneRowPerKey(plan, plan.conditions);
    case 'cte-reference':
      return plan.definition.plan !== undefined && hasAtMostOneRow(plan.definition.plan);
    case 'values':
      return plan.rows.length <= 1;
    case 'aggregation':
      return plan.groupBy.length === 0;
    case 'limit':
      return (plan.count.kind === 'constant' && Number(plan.count.value) <= 1) || hasAtMostOneRow(plan.child);
    case 'selection':
      return hasAtMostOneRow(plan.child) || hasOneRowPerKey(plan.child, plan.conditions);
    case 'apply':
      return plan.mode.kind !== 'join' && hasAtMostOneRow(plan.left);
    case 'projection':
    case 'sort':
    case 'distinct':
    case 'max-one-row':
      return hasAtMostOneRow(plan.child);
    default:
      return false;
  }
}
