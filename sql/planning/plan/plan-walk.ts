/** Traverses and rebuilds logical plans, and finds the outer columns that a plan references. */

import { flatMap, mapSteps, type Steps } from '../../../base/index.ts';
import { type Expression, type FieldType, isPure, type WindowDescriptor } from '../../../engine/index.ts';
import {
  callsWithSideEffects,
  type ExpressionMap,
  forEachColumn,
  isVolatile,
  mapSortItems,
  renumberColumns,
  uidsOf,
} from './expressions.ts';
import {
  type Aggregation,
  type Apply,
  type ApplyMode,
  type CteDefinition,
  childrenOf,
  type DataSource,
  type FrameBound,
  type Join,
  type LogicalPlan,
  type PlanColumn,
  type Projection,
  type SortItem,
  type WindowFrame,
  type WindowPlan,
} from './logical-plan.ts';
import { joinColumns } from './plan-builders.ts';

/**
 * Returns the node with `map` applied to each child, or the same node if no child changed. Pass-through columns are
 * recomputed.
 */
export function mapChildren(plan: LogicalPlan, map: (child: LogicalPlan) => LogicalPlan): LogicalPlan {
  switch (plan.kind) {
    case 'join': {
      const left = map(plan.left);
      const right = map(plan.right);
      return left === plan.left && right === plan.right
        ? plan
        : { ...plan, left, right, columns: joinColumns(plan.type, left, right) };
    }
    case 'apply': {
      const left = map(plan.left);
      const right = map(plan.right);
      if (left === plan.left && right === plan.right) return plan;
      return { ...plan, left, right, columns: [...left.columns, ...addedColumns(plan, plan.left)] };
    }
    case 'set-operation':
      return { ...plan, children: plan.children.map(map) };
    case 'recursive-cte':
      return { ...plan, seed: map(plan.seed), step: map(plan.step) };
    case 'projection':
    case 'aggregation': {
      const child = map(plan.child);
      return child === plan.child ? plan : { ...plan, child };
    }
    case 'expand':
    case 'window': {
      const child = map(plan.child);
      if (child === plan.child) return plan;
      return { ...plan, child, columns: [...child.columns, ...addedColumns(plan, plan.child)] };
    }
    default: {
      if (!('child' in plan)) return plan;
      const child = map(plan.child);
      return child === plan.child ? plan : { ...plan, child, columns: child.columns };
    }
  }
}

export function* mapChildrenInSteps(
  plan: LogicalPlan,
  map: (child: LogicalPlan) => Steps<LogicalPlan>,
): Steps<LogicalPlan> {
  const children = yield* mapSteps(childrenOf(plan), map);
  let at = 0;
  return mapChildren(plan, () => children[at++] as LogicalPlan);
}

export function withLeft<Plan extends Join | Apply>(plan: Plan, left: LogicalPlan): Plan {
  if (left === plan.left) return plan;
  const columns =
    plan.kind === 'join'
      ? joinColumns(plan.type, left, plan.right)
      : [...left.columns, ...addedColumns(plan, plan.left)];
  return { ...plan, left, columns };
}

/** Returns the columns that a node appends to those of its input. */
export function addedColumns(plan: LogicalPlan, input: LogicalPlan): readonly PlanColumn[] {
  return plan.columns.slice(input.columns.length);
}

/** Pairs the uid of each column of a projection, or of each group column, with the expression that computes it. */
export function computedColumns(plan: Projection | Aggregation): (readonly [number, Expression])[] {
  const expressions = plan.kind === 'projection' ? plan.expressions : plan.groupBy;
  return expressions.map((expression, i) => [plan.columns[i]?.uid ?? -1, expression]);
}

/** The expressions a node evaluates itself (not those of its children). */
export function expressionsOf(plan: LogicalPlan): readonly Expression[] {
  switch (plan.kind) {
    case 'data-source':
    case 'selection':
    case 'join':
      return plan.conditions;
    case 'values':
      return plan.rows.flat();
    case 'json-table':
      return [plan.document];
    case 'stored-call':
      return plan.args;
    case 'text-search':
      return [plan.against];
    case 'projection':
      return plan.expressions;
    case 'apply':
      return applyModeExpressions(plan.mode);
    case 'aggregation':
      return aggregationExpressions(plan);
    case 'expand':
      return plan.groups;
    case 'window':
      return [...windowExpressions(plan), ...frameExpressions(plan.frame)];
    case 'sort':
      return sortKeys(plan.items);
    case 'limit':
      return plan.offset === undefined ? [plan.count] : [plan.count, plan.offset];
    default:
      return [];
  }
}

export function aggregationExpressions(plan: Pick<Aggregation, 'groupBy' | 'aggregates'>): readonly Expression[] {
  const ofCalls = flatMap(plan.aggregates, ({ descriptor }) => [...descriptor.args, ...sortKeys(descriptor.orderBy)]);
  return [...plan.groupBy, ...ofCalls];
}

type WindowClauses = Pick<WindowPlan, 'partitionBy' | 'orderBy' | 'frame' | 'calls'>;

/** Returns the keys of a window and the arguments of its calls, without the bounds of its frame. */
export function windowExpressions({ partitionBy, orderBy, calls }: WindowClauses): readonly Expression[] {
  return [...partitionBy, ...sortKeys(orderBy), ...calls.flatMap((call) => call.descriptor.args)];
}

export function sortKeys(items: readonly SortItem[]): readonly Expression[] {
  return items.map((item) => item.expression);
}

export function applyModeExpressions(mode: ApplyMode): readonly Expression[] {
  if (mode.kind === 'in-place')
    return [...(mode.guard === undefined ? [] : [mode.guard]), ...applyModeExpressions(mode.result)];
  return mode.kind === 'quantified' ? [mode.comparison] : [];
}

function frameExpressions(frame: WindowFrame | undefined): readonly Expression[] {
  if (frame === undefined) return [];
  return [frame.start, frame.end].flatMap((bound) =>
    bound.kind === 'rows' ? [bound.count] : bound.kind === 'range' ? [bound.target] : [],
  );
}

/** Returns the first node of a plan, or of a CTE that it reads, that passes the test. Each CTE is visited once. */
function findNode(
  root: LogicalPlan,
  test: (node: LogicalPlan) => boolean,
  ctes?: Set<CteDefinition>,
): LogicalPlan | undefined {
  let seen = ctes;
  const pending = [root];
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    if (test(node)) return node;
    const children = childrenOf(node);
    for (let i = children.length - 1; i >= 0; i--) pending.push(children[i] as LogicalPlan);
    if (node.kind !== 'cte-reference' || (seen ??= new Set()).has(node.definition)) continue;
    seen.add(node.definition);
    if (node.definition.plan !== undefined) pending.push(node.definition.plan);
  }
  return undefined;
}

/** Returns the nodes of a plan and of the CTEs that it reads, each before its children. */
export function nodesOf(plan: LogicalPlan, ctes?: Set<CteDefinition>): readonly LogicalPlan[] {
  const nodes: LogicalPlan[] = [];
  const collect = (node: LogicalPlan): boolean => {
    nodes.push(node);
    return false;
  };
  findNode(plan, collect, ctes);
  return nodes;
}

export function someNode(plan: LogicalPlan, test: (node: LogicalPlan) => boolean): boolean {
  return findNode(plan, test) !== undefined;
}

/** Returns whether the plan only filters and projects one table. */
export function isPipeline(plan: LogicalPlan): boolean {
  return plan.kind === 'selection' || plan.kind === 'projection' ? isPipeline(plan.child) : plan.kind === 'data-source';
}

/** Returns whether the plan only filters, projects and joins stored tables. */
export function isSelectProjectJoin(plan: LogicalPlan): boolean {
  const { kind } = plan;
  const isKnown = kind === 'data-source' || kind === 'selection' || kind === 'projection' || kind === 'join';
  return isKnown && childrenOf(plan).every(isSelectProjectJoin);
}

/** Returns the stored tables that a plan reads, also through CTEs. */
export function sourcesOf(plan: LogicalPlan): readonly DataSource[] {
  return nodesOf(plan).filter((node) => node.kind === 'data-source');
}

/** Returns the first stored table that a plan reads. */
export function firstSource(plan: LogicalPlan): DataSource | undefined {
  return findNode(plan, (node) => node.kind === 'data-source') as DataSource | undefined;
}

/** Returns the CTEs that a plan reads, directly or indirectly. */
export function ctesOf(plan: LogicalPlan): ReadonlySet<CteDefinition> {
  const ctes = new Set<CteDefinition>();
  nodesOf(plan, ctes);
  return ctes;
}

/** Returns whether a plan calls a function that has side effects or returns a different value each time. */
export function hasSideEffects(plan: LogicalPlan): boolean {
  return someNode(plan, (node) => isNondeterministicCall(node) || expressionsOf(node).some(callsWithSideEffects));
}

/** Returns whether a plan calls a stored or volatile function, so that it matters when and how often it runs. */
export function hasVolatileCalls(plan: LogicalPlan): boolean {
  return someNode(plan, (node) => node.kind === 'stored-call' || expressionsOf(node).some(isVolatile));
}

/** Returns whether repeated runs of a plan within one statement give the same result for the same outer values. */
export function isDeterministicPlan(plan: LogicalPlan): boolean {
  return !someNode(plan, (node) => isNondeterministicCall(node) || !expressionsOf(node).every(isPure));
}

/** Returns true for LOAD_FILE() and for a stored function that is not declared DETERMINISTIC. */
function isNondeterministicCall(plan: LogicalPlan): boolean {
  if (plan.kind !== 'stored-call') return false;
  return plan.program === 'load_file' || plan.program.routine?.isDeterministic !== true;
}

/** Uids that the plan uses but does not produce: its correlation with enclosing Applies. */
export function freeColumnUids(plan: LogicalPlan): Set<number> {
  const used = new Set<number>();
  const produced = new Set<number>();
  for (const node of nodesOf(plan)) {
    for (const column of node.columns) produced.add(column.uid);
    for (const expression of expressionsOf(node)) forEachColumn(expression, (column) => used.add(column.index));
  }
  for (const uid of produced) used.delete(uid);
  return used;
}

/** The plan with `map` over each expression that its nodes evaluate, those of common table expressions included. */
export function mapExpressions(plan: LogicalPlan, map: ExpressionMap): LogicalPlan {
  const seen = new Set<CteDefinition>();
  const visit = (node: LogicalPlan): LogicalPlan => {
    if (node.kind === 'cte-reference' && !seen.has(node.definition)) {
      seen.add(node.definition);
      if (node.definition.plan !== undefined) node.definition.plan = visit(node.definition.plan);
    }
    return mapOwnExpressions(mapChildren(node, visit), map);
  };
  return visit(plan);
}

/** Returns the node with `map` applied to the expressions that it evaluates itself. */
export function mapOwnExpressions(plan: LogicalPlan, map: ExpressionMap): LogicalPlan {
  switch (plan.kind) {
    case 'data-source':
    case 'selection':
    case 'join':
      return { ...plan, conditions: plan.conditions.map(map) };
    case 'values':
      return { ...plan, rows: plan.rows.map((row) => row.map(map)) };
    case 'json-table':
      return { ...plan, document: map(plan.document) };
    case 'stored-call':
      return { ...plan, args: plan.args.map(map) };
    case 'text-search':
      return { ...plan, against: map(plan.against) };
    case 'projection':
      return { ...plan, expressions: plan.expressions.map(map) };
    case 'apply':
      return { ...plan, mode: mapApplyMode(plan.mode, map) };
    case 'aggregation':
      return mapAggregation(plan, map);
    case 'expand':
      return { ...plan, groups: plan.groups.map(map) };
    case 'window':
      return mapWindow(plan, map);
    case 'sort':
      return { ...plan, items: mapSortItems(plan.items, map) };
    default:
      return plan;
  }
}

export function mapAggregation(plan: Aggregation, map: ExpressionMap): Aggregation {
  const aggregates = plan.aggregates.map(({ uid, descriptor }) => ({
    uid,
    descriptor: { ...descriptor, args: descriptor.args.map(map), orderBy: mapSortItems(descriptor.orderBy, map) },
  }));
  return { ...plan, groupBy: plan.groupBy.map(map), aggregates };
}

export function mapApplyMode(mode: ApplyMode, map: ExpressionMap): ApplyMode {
  if (mode.kind === 'in-place')
    return { ...mode, result: mapApplyMode(mode.result, map), guard: mode.guard && map(mode.guard) };
  return mode.kind === 'quantified' ? { ...mode, comparison: map(mode.comparison) } : mode;
}

export function mapWindow<T extends WindowClauses>(window: T, map: ExpressionMap): T {
  const partitionBy = window.partitionBy.map(map);
  const orderBy = mapSortItems(window.orderBy, map);
  const frame = mapFrame(window.frame, map);
  const calls = window.calls.map(({ uid, descriptor }) => ({ uid, descriptor: mapWindowCall(descriptor, map) }));
  return { ...window, partitionBy, orderBy, frame, calls };
}

function mapWindowCall(descriptor: WindowDescriptor, map: ExpressionMap): WindowDescriptor {
  const args = descriptor.args.map(map);
  const { aggregate } = descriptor;
  return { ...descriptor, args, aggregate: aggregate === undefined ? undefined : { ...aggregate, args } };
}

function mapFrame(frame: WindowFrame | undefined, map: ExpressionMap): WindowFrame | undefined {
  if (frame === undefined) return undefined;
  const bound = (side: FrameBound): FrameBound =>
    side.kind === 'range' ? { kind: 'range', target: map(side.target) } : side;
  return { unit: frame.unit, start: bound(frame.start), end: bound(frame.end) };
}

/** Returns whether a plan reads any of the given columns of an outer query. */
export function refersTo(plan: LogicalPlan, outer: ReadonlySet<number>): boolean {
  return [...freeColumnUids(plan)].some((uid) => outer.has(uid));
}

export function isCorrelated({ left, right }: Apply): boolean {
  return refersTo(right, uidsOf(left.columns));
}

/** Copies a plan. References to outer columns, and the definitions of CTEs, stay as they are. */
export function withNewUids(plan: LogicalPlan, nextUid: () => number): LogicalPlan {
  const uids = new Map<number, number>();
  for (const { columns } of nodesOf(plan)) for (const { uid } of columns) if (!uids.has(uid)) uids.set(uid, nextUid());
  const renumbered = <T extends { readonly uid: number }>(old: T): T => ({ ...old, uid: uids.get(old.uid) ?? old.uid });
  const expression = (old: Expression): Expression => renumberColumns(old, (uid) => uids.get(uid));
  const copy = (old: LogicalPlan): LogicalPlan => {
    const node = { ...mapOwnExpressions(mapChildren(old, copy), expression), columns: old.columns.map(renumbered) };
    if (node.kind === 'aggregation') return { ...node, aggregates: node.aggregates.map(renumbered) };
    return node.kind === 'window' ? { ...node, calls: node.calls.map(renumbered) } : node;
  };
  return copy(plan);
}

export function typesOf(plan: { readonly columns: readonly { readonly type: FieldType }[] }): readonly FieldType[] {
  return plan.columns.map(({ type }) => type);
}
