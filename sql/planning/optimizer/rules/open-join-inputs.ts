/**
 * Makes the tables inside views, derived tables and outer joins take part in join reordering. If a group of inner, semi
 * and anti joins keeps only a part of such an input's rows, the input's projections, filters and outer joins are moved
 * above the group. For example, `(a LEFT JOIN b) JOIN c` becomes `(a JOIN c) LEFT JOIN b`, provided that `c` is not
 * joined on a column of `b`.
 */

import type { Expression } from '../../../../engine/index.ts';
import { columnOf, isVolatile, readsAnyColumn, substituteColumns, uidsOf } from '../../plan/expressions.ts';
import type { Join, LogicalPlan, Projection } from '../../plan/logical-plan.ts';
import { join, keepColumns, project, select } from '../../plan/plan-builders.ts';
import { computedColumns, expressionsOf, hasSideEffects } from '../../plan/plan-walk.ts';
import { estimateRows } from '../cardinality.ts';

/** A smaller input is cheap to read as a whole. */
const MIN_INPUT_ROWS = 100;
/** An input is opened if it has this many times the rows of the group. */
const MIN_ROW_REDUCTION_FACTOR = 2;

/** Returns whether the plan is a join whose inputs may be reordered. */
export function isReorderable(plan: LogicalPlan): plan is Join {
  return plan.kind === 'join' && plan.type !== 'left' && !(plan.type === 'inner' && plan.straight);
}

/** Returns an equivalent plan in which the group has more inputs, or undefined if there is no input to open. */
export function withFlattenedInputs(group: Join): LogicalPlan | undefined {
  const opener = new JoinFlattener(group);
  const opened = opener.flatten(group, []);
  if (opener.moved.length === 0) return undefined;
  return keepColumns(
    opener.moved.reduce((rows, add) => add(rows), opened),
    group.columns,
  );
}

function containsJoin(plan: LogicalPlan): boolean {
  if (plan.kind === 'projection' || plan.kind === 'selection') return containsJoin(plan.child);
  return plan.kind === 'join' && !plan.straight;
}

class JoinFlattener {
  /** The operators that go above the group, innermost first. */
  readonly moved: ((rows: LogicalPlan) => LogicalPlan)[] = [];
  readonly #rootJoin: Join;
  /** For each moved projection, outermost first, the input columns behind its output columns. */
  readonly #columnRenames: ReadonlyMap<number, Expression>[] = [];

  constructor(group: Join) {
    this.#rootJoin = group;
  }

  /** `above` are the conditions of the joins above `plan` that stay in the group. */
  flatten(plan: LogicalPlan, above: readonly Expression[]): LogicalPlan {
    if (isReorderable(plan)) return this.#flattenJoinSides(plan, above);
    return containsJoin(plan) && this.#isReducedByJoin(plan) && !hasSideEffects(plan)
      ? this.#flattenInput(plan, above)
      : plan;
  }

  #flattenInput(node: LogicalPlan, above: readonly Expression[]): LogicalPlan {
    if (node.kind === 'projection') return this.#flattenProjection(node, above);
    if (expressionsOf(node).some(isVolatile)) return node;
    if (node.kind === 'selection' && node.isFixed !== true) {
      const child = this.flatten(node.child, above);
      if (child === node.child) return node;
      this.moved.push((rows) => select(rows, node.conditions));
      return child;
    }
    if (node.kind !== 'join' || this.#readsAnyColumn(above, uidsOf(node.right.columns))) return node;
    const left = this.flatten(node.left, above);
    this.moved.push((rows) => join('left', rows, node.right, node.conditions));
    return left;
  }

  #isReducedByJoin(input: LogicalPlan): boolean {
    const rows = estimateRows(input);
    return rows > MIN_INPUT_ROWS && rows >= MIN_ROW_REDUCTION_FACTOR * estimateRows(this.#rootJoin);
  }

  #flattenJoinSides(plan: Join, above: readonly Expression[]): LogicalPlan {
    const conditions = [...above, ...plan.conditions];
    const left = this.flatten(plan.left, conditions);
    const right = plan.type === 'inner' ? this.flatten(plan.right, conditions) : plan.right;
    if (left === plan.left && right === plan.right) return plan;
    return join(plan.type, left, right, plan.conditions.map(this.#applyRenames));
  }

  #flattenProjection(plan: Projection, above: readonly Expression[]): LogicalPlan {
    const { columns, expressions } = plan;
    const computed = uidsOf(columns.filter((_, i) => expressions[i]?.kind !== 'column'));
    if (expressions.some(isVolatile) || this.#readsAnyColumn(above, computed)) return plan;
    this.#columnRenames.push(new Map(computedColumns(plan)));
    const child = this.flatten(plan.child, above);
    const own = uidsOf(columns);
    this.moved.push((rows) => {
      const others = rows.columns.filter(({ uid }) => !own.has(uid));
      return { ...plan, ...project(rows, [...others, ...columns], [...others.map(columnOf), ...expressions]) };
    });
    return child;
  }

  #readsAnyColumn(conditions: readonly Expression[], uids: ReadonlySet<number>): boolean {
    return conditions.some((condition) => readsAnyColumn(this.#applyRenames(condition), uids));
  }

  readonly #applyRenames = (condition: Expression): Expression =>
    this.#columnRenames.reduce((renamed, byUid) => substituteColumns(renamed, byUid), condition);
}
