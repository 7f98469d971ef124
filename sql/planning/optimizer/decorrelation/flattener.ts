/**
 * Pulls the references to the outer row out of a subquery, operator by operator from the tables upwards. This is the
 * method of Neumann and Kemper, "Unnesting Arbitrary Queries" (2015), except that the domain is joined only when an
 * operator needs it.
 */

import { without } from '../../../../base/index.ts';
import { type Expression, fieldTypes, resolveWindowFunction } from '../../../../engine/index.ts';
import { nodeCount } from '../../plan/expansion-limit.ts';
import {
  columnOf,
  columnRenamer,
  combineConditions,
  integerConstant,
  isVolatile,
  readsAnyColumn,
  sameExpression,
  substituteColumns,
  uidsOf,
} from '../../plan/expressions.ts';
import { hasOneRowPerKey, haveSameOrdering } from '../../plan/functional-dependency.ts';
import {
  type AggregateCall,
  type Aggregation,
  type Apply,
  childrenOf,
  type GroupingSetExpand,
  type Join,
  type Limit,
  type LogicalPlan,
  type MaxOneRow,
  type PlanColumn,
  type Projection,
  type SetOperation,
  type WindowPlan,
} from '../../plan/logical-plan.ts';
import { propagatesNullFrom } from '../../plan/null-rejection.ts';
import {
  aggregation,
  join,
  keepColumns,
  pinnedSelect,
  select,
  windowOf,
  withColumns,
} from '../../plan/plan-builders.ts';
import {
  ctesOf,
  expressionsOf,
  mapApplyMode,
  mapChildren,
  mapOwnExpressions,
  refersTo,
  withLeft,
} from '../../plan/plan-walk.ts';
import { COLLECTING_AGGREGATES, isSafeOperator, isSafePlan, isSafeToSpeculate } from '../../plan/speculation.ts';
import { newColumn, type OptimizerContext } from '../optimizer-context.ts';
import type { OuterValueDomain, OuterValueScan } from './domain.ts';
import {
  aggregateCall,
  type Correlation,
  correlationOf,
  type FlatSubquery,
  flatSubquery,
  isEqualityCorrelation,
  limitConditions,
  resultColumn,
  withEmptyInputResults,
} from './flat-subquery.ts';

/** Substituting computed columns into each other can grow an expression exponentially. */
const MAX_INLINED_EXPRESSION_NODES = 1024;
const ORDER_SENSITIVE_AGGREGATES: ReadonlySet<string> = new Set([...COLLECTING_AGGREGATES, 'any_value']);

/** A subquery whose conditions read nothing of `plan` but `keys`, so that each outer row selects one partition. */
interface PartitionedSubquery extends FlatSubquery {
  readonly keys: readonly PlanColumn[];
}

/** A subquery that is joined with its domain. */
type DomainBoundSubquery = PartitionedSubquery & Pick<OuterValueScan, 'substitute'>;

/** An operator, and its input, in which it finds all that it reads. */
interface PartitionedNode<Node> {
  readonly node: Node;
  readonly input: PartitionedSubquery;
}

/** Every method returns undefined for a subquery that it cannot flatten. */
export class Flattener {
  readonly #outerColumnUids: ReadonlySet<number>;
  readonly #context: OptimizerContext;
  readonly #domain: OuterValueDomain | undefined;
  readonly #hasGuardConditions: boolean;

  /**
   * Without a `domain`, only filters, projections and joins are flattened, and their expressions may be evaluated for any
   * row, as in MySQL's semi joins. `isGuarded` means that some outer rows do not run the subquery.
   */
  constructor(outer: ReadonlySet<number>, context: OptimizerContext, domain?: OuterValueDomain, isGuarded = false) {
    this.#outerColumnUids = outer;
    this.#context = context;
    this.#domain = domain;
    this.#hasGuardConditions = isGuarded;
  }

  flatten(plan: LogicalPlan): FlatSubquery | undefined {
    if (!refersTo(plan, this.#outerColumnUids))
      return this.#hasGuardConditions && !isSafePlan(plan) ? undefined : flatSubquery(plan);
    switch (plan.kind) {
      case 'data-source': {
        const conditions = plan.conditions.filter((condition) => this.#canStayInSubquery(condition));
        const pulled = without(plan.conditions, conditions);
        return flatSubquery({ ...plan, conditions, onlyTested: undefined }, pulled);
      }
      case 'selection':
        return this.filter(this.flatten(plan.child), plan.conditions);
      case 'projection':
        return this.#flattenProjection(plan);
      case 'sort':
        return this.flatten(plan.child);
      case 'join':
        return plan.type === 'inner' ? this.#flattenInnerJoin(plan) : this.#flattenNonInnerJoin(plan);
      default:
        return this.#domain && this.#flattenByPartition(plan);
    }
  }

  #flattenByPartition(plan: LogicalPlan): FlatSubquery | undefined {
    switch (plan.kind) {
      case 'aggregation': {
        const needsOrder = plan.aggregates.some(
          ({ descriptor }) => ORDER_SENSITIVE_AGGREGATES.has(descriptor.name) && descriptor.orderBy.length === 0,
        );
        return needsOrder && isSorted(plan.child)
          ? undefined
          : this.#flattenAggregation(plan, this.flatten(plan.child));
      }
      case 'distinct':
        return this.flatten(aggregation(plan.child, plan.columns.map(columnOf), plan.columns));
      case 'window':
      case 'expand':
        return this.#flattenWindowOrExpand(plan);
      case 'limit':
        return this.#flattenLimit(plan);
      case 'max-one-row':
        return this.#flattenMaxOneRow(plan);
      case 'set-operation':
        return this.#flattenSetOperation(plan);
      case 'apply':
        return this.#flattenNestedSubquery(plan);
      default:
        return undefined;
    }
  }

  /** Returns whether the expression may be evaluated before the rows are matched with the outer rows. */
  #canStayInSubquery(expression: Expression): boolean {
    return (
      !readsAnyColumn(expression, this.#outerColumnUids) &&
      (this.#domain === undefined || isSafeToSpeculate(expression))
    );
  }

  filter(input: FlatSubquery | undefined, conditions: readonly Expression[]): FlatSubquery | undefined {
    if (input === undefined) return undefined;
    const all = conditions.map((condition) => substituteColumns(condition, input.values));
    if (input.having !== undefined) return { ...input, having: [...input.having, ...all] };
    const staying = all.filter((condition) => this.#canStayInSubquery(condition));
    const pulled = without(all, staying);
    return { ...input, plan: select(input.plan, staying), conditions: [...input.conditions, ...pulled] };
  }

  #flattenProjection({ child, columns, expressions }: Projection): FlatSubquery | undefined {
    const input = this.flatten(child);
    if (input === undefined) return undefined;
    const own = uidsOf(input.plan.columns);
    const values = new Map<number, Expression>();
    const computed = new Map<PlanColumn, Expression>();
    for (const [i, column] of columns.entries()) {
      const value = substituteColumns(expressions[i] as Expression, input.values);
      if (sameExpression(value, columnOf(column))) continue;
      const suitsMissingRow = input.having === undefined || propagatesNullFrom(value, own);
      if (suitsMissingRow && !own.has(column.uid) && this.#canStayInSubquery(value)) computed.set(column, value);
      else if (isVolatile(value) || nodeCount(value) > MAX_INLINED_EXPRESSION_NODES) return undefined;
      else values.set(column.uid, value);
    }
    return { ...input, plan: withColumns(input.plan, computed), values };
  }

  /* ---------------------------------------------------------------- the domain */

  /** Joins the subquery with its domain, which settles its pending conditions and values. */
  bind(input: FlatSubquery | undefined): DomainBoundSubquery | undefined {
    const domain = input && this.#domain?.scan();
    if (input === undefined || domain === undefined) return undefined;
    const { substitute, conditions } = domain;
    const late = input.having ?? this.fallibleFilters(input);
    const on = without(input.conditions, late);
    const joined = join(input.having === undefined ? 'inner' : 'left', domain.plan, input.plan, on.map(substitute));
    const computed = new Map<PlanColumn, Expression>();
    for (const [uid, value] of input.values) computed.set({ uid, type: value.type, name: 'value' }, substitute(value));
    const plan = withColumns(pinnedSelect(joined, late.map(substitute)), computed, true);
    return { ...flatSubquery(plan, conditions), isSingleRow: input.isSingleRow, keys: domain.plan.columns, substitute };
  }

  /** Returns the conditions that may fail, and that a join would push down to all rows of one of its sides. */
  fallibleFilters({ plan, conditions }: FlatSubquery): readonly Expression[] {
    const own = uidsOf(plan.columns);
    return conditions.filter(
      (one) => !isSafeToSpeculate(one) && !(readsAnyColumn(one, own) && readsAnyColumn(one, this.#outerColumnUids)),
    );
  }

  /** Partitions the subquery by the values that it equates with the outer row. It fails for any other correlation. */
  partitionByKeys(input: FlatSubquery): PartitionedSubquery | undefined {
    if (input.having !== undefined) return undefined;
    const own = uidsOf(input.plan.columns);
    const keys = new Map<PlanColumn, Expression>();
    const conditions: Expression[] = [];
    for (const condition of input.conditions) {
      if (this.#hasGuardConditions && !isSafeToSpeculate(condition)) return undefined;
      const correlation = correlationOf(condition, input.plan, this.#outerColumnUids);
      if (correlation !== undefined && isEqualityCorrelation(correlation)) {
        const { inner } = correlation;
        const key =
          inner.kind === 'column'
            ? { uid: inner.index, type: inner.type, name: inner.name }
            : newColumn(inner, this.#context);
        keys.set(key, inner);
        conditions.push(correlation.withInner(columnOf(key)));
      } else if (readsAnyColumn(condition, own)) return undefined;
      else conditions.push(condition);
    }
    const computed = new Map([...keys].filter(([, value]) => value.kind !== 'column'));
    return { ...input, plan: withColumns(input.plan, computed), conditions, keys: [...keys.keys()] };
  }

  /** Prepares the input of an operator that must see the rows of each outer row separately. */
  #partitionByCorrelation<Node extends LogicalPlan>(
    node: Node,
    flat: FlatSubquery | undefined,
  ): PartitionedNode<Node> | undefined {
    if (flat === undefined) return undefined;
    const pending = this.#deferredColumnUids(flat);
    const isIndependent = isSafeOperator(node) && !expressionsOf(node).some((one) => readsAnyColumn(one, pending));
    const input = isIndependent ? this.partitionByKeys(flat) : undefined;
    if (input !== undefined) return { node, input };
    const bound = this.bind(flat);
    return bound && { node: mapOwnExpressions(node, bound.substitute) as Node, input: bound };
  }

  /** Returns the columns that are known only after the join with the outer rows. */
  #deferredColumnUids({ values }: FlatSubquery): ReadonlySet<number> {
    return new Set([...this.#outerColumnUids, ...values.keys()]);
  }

  /* ---------------------------------------------------------------- operators over partitions */

  /** Computes aggregates over the rows of each outer row. */
  aggregate(input: FlatSubquery, aggregates: readonly AggregateCall[]): FlatSubquery | undefined {
    const columns = aggregates.map(resultColumn);
    return this.#flattenAggregation({ ...aggregation(input.plan, [], [], aggregates), columns }, input);
  }

  #flattenAggregation(original: Aggregation, flat: FlatSubquery | undefined): FlatSubquery | undefined {
    const { node, input } = this.#partitionByCorrelation(original, flat) ?? {};
    if (node === undefined || input === undefined) return undefined;
    const keys = input.keys.map(columnOf);
    const groups = keys.map((key) => newColumn(key, this.#context));
    const plan = {
      ...node,
      child: input.plan,
      columns: [...groups, ...node.columns],
      groupBy: [...keys, ...node.groupBy],
    };
    const grouped = flatSubquery(plan, input.conditions.map(columnRenamer(keys, groups)));
    if (node.groupBy.length > 0) return grouped;
    const values = withEmptyInputResults(node.aggregates);
    return values && { ...grouped, values, having: [], isSingleRow: true };
  }

  #flattenWindowOrExpand(plan: WindowPlan | GroupingSetExpand): FlatSubquery | undefined {
    if (plan.kind === 'window' && plan.orderBy.length === 0 && isSorted(plan.child)) return undefined;
    const { node, input } = this.#partitionByCorrelation(plan, this.flatten(plan.child)) ?? {};
    if (node === undefined || input === undefined) return undefined;
    const keys = input.keys.map(columnOf);
    const keyed = node.kind === 'window' ? { ...node, partitionBy: [...keys, ...node.partitionBy] } : node;
    return { ...input, plan: mapChildren(keyed, () => input.plan), isSingleRow: false };
  }

  /** A LIMIT becomes a top-N per key: a filter on ROW_NUMBER(). */
  #flattenLimit(plan: Limit): FlatSubquery | undefined {
    const context = this.#context;
    if (keepsFirstRow(plan) && isScalarAggregate(plan.child)) return this.flatten(plan.child);
    const [child, orderBy] = plan.child.kind === 'sort' ? [plan.child.child, plan.child.items] : [plan.child, []];
    const descriptor = resolveWindowFunction('row_number', [], {}, context.resolveOptions);
    const call = { uid: context.nextUid(), descriptor };
    const numbered = this.#flattenWindowOrExpand({ ...windowOf(child, call, resultColumn(call)), orderBy });
    const limited = this.filter(numbered, limitConditions(plan, columnOf(resultColumn(call)), context));
    return limited && { ...limited, isSingleRow: plan.count.kind === 'constant' && Number(plan.count.value) <= 1 };
  }

  /** Counts the rows of each key. Error 1242 is raised after the join, and so only for a key that an outer row has. */
  #flattenMaxOneRow({ child }: MaxOneRow): FlatSubquery | undefined {
    const context = this.#context;
    const input = this.flatten(child);
    if (input === undefined || input.isSingleRow === true || hasOneRowPerKey(input.plan, input.conditions))
      return input;
    const count = aggregateCall('count', [], context);
    const picked = new Map(
      child.columns.map((column) => [column.uid, aggregateCall('any_value', [columnOf(column)], context)]),
    );
    const grouped = this.aggregate(input, [count, ...picked.values()]);
    const rows = columnOf(resultColumn(count));
    const hasOneRow = combineConditions('or', [
      context.call('=', [rows, integerConstant(1)]),
      context.call('has one row', [rows]),
    ]);
    const values = new Map([...picked].map(([uid, call]) => [uid, columnOf(resultColumn(call))]));
    return grouped && { ...grouped, values, having: [hasOneRow] };
  }

  #flattenSetOperation(plan: SetOperation): FlatSubquery | undefined {
    const children: LogicalPlan[] = [];
    let bound: DomainBoundSubquery | undefined;
    for (const child of plan.children) {
      bound = this.bind(this.flatten(child));
      if (bound === undefined) return undefined;
      children.push(keepColumns(bound.plan, [...child.columns, ...bound.keys]));
    }
    if (bound === undefined) return undefined;
    const keys = bound.keys.map(columnOf);
    const added = keys.map((key) => newColumn(key, this.#context));
    return flatSubquery(
      { ...plan, children, columns: [...plan.columns, ...added] },
      bound.conditions.map(columnRenamer(keys, added)),
    );
  }

  /* ---------------------------------------------------------------- joins */

  /** Flattens an input of a join, which must hold the row of an empty aggregation too. */
  #flattenJoinInput(plan: LogicalPlan): FlatSubquery | undefined {
    const flat = this.flatten(plan);
    return flat?.having === undefined ? flat : this.bind(flat);
  }

  #flattenInnerJoin(plan: Join): FlatSubquery | undefined {
    const left = this.#flattenJoinInput(plan.left);
    const right = left && this.#flattenJoinInput(plan.right);
    if (left === undefined || right === undefined) return undefined;
    const values = new Map([...left.values, ...right.values]);
    const all = plan.conditions.map((condition) => substituteColumns(condition, values));
    const staying = all.filter((condition) => this.#canStayInSubquery(condition));
    return {
      plan: join('inner', left.plan, right.plan, [...staying, ...this.#sharedKeys(left, right)], plan.straight),
      conditions: [...left.conditions, ...right.conditions, ...without(all, staying)],
      values,
    };
  }

  /** Equates the values of two inputs that equal the same outer value. Their join could otherwise be a cross product. */
  #sharedKeys(left: FlatSubquery, right: FlatSubquery): readonly Expression[] {
    const keysOf = ({ plan, conditions }: FlatSubquery): readonly Correlation[] =>
      conditions
        .filter(isSafeToSpeculate)
        .flatMap((one) => correlationOf(one, plan, this.#outerColumnUids) ?? [])
        .filter(isEqualityCorrelation);
    const ofRight = keysOf(right);
    return keysOf(left).flatMap(({ inner, outer, operator }): Expression[] => {
      const other = ofRight.find((key) => sameExpression(key.outer, outer) && haveSameOrdering(key.inner, inner));
      const type = { ...fieldTypes.boolean(), nullable: true };
      return other === undefined ? [] : [{ kind: 'call', name: operator, args: [inner, other.inner], type }];
    });
  }

  /** Nothing can be pulled out of the right side of an outer, semi or anti join, so its left side gets the domain. */
  #flattenNonInnerJoin(plan: Join): FlatSubquery | undefined {
    const flat = this.#flattenJoinInput(plan.left);
    if (flat === undefined) return undefined;
    if (this.#isIndependent(plan, flat)) return { ...flat, plan: withLeft(plan, flat.plan), isSingleRow: false };
    const left = this.bind(flat);
    const other = left && this.#flattenJoinInput(plan.right);
    const right = other?.values.size === 0 ? other : this.bind(other);
    if (left === undefined || right === undefined) return undefined;
    if (plan.type === 'null-aware-anti' && right.conditions.length > 0) return undefined;
    const conditions = [...plan.conditions, ...right.conditions].map(left.substitute);
    return flatSubquery(join(plan.type, left.plan, right.plan, conditions), left.conditions);
  }

  /** The nested subquery stays an Apply, but no longer reads this outer row. It is then unnested in its turn. */
  #flattenNestedSubquery(plan: Apply): FlatSubquery | undefined {
    const flat = this.#flattenJoinInput(plan.left);
    if (flat === undefined) return undefined;
    if (this.#isIndependent(plan, flat) && isSafeOperator(plan) && isSafePlan(plan.right))
      return { ...flat, plan: withLeft(plan, flat.plan), isSingleRow: false };
    if ([...ctesOf(plan.right)].some((cte) => cte.plan !== undefined && refersTo(cte.plan, this.#outerColumnUids)))
      return undefined;
    const left = this.bind(flat);
    if (left === undefined) return undefined;
    const substitute = (node: LogicalPlan): LogicalPlan =>
      mapOwnExpressions(mapChildren(node, substitute), left.substitute);
    const nested = { ...plan, mode: mapApplyMode(plan.mode, left.substitute), right: substitute(plan.right) };
    return flatSubquery(withLeft(nested, left.plan), left.conditions);
  }

  /** Returns whether the operator and its right side can run on `left` before that is joined with the outer rows. */
  #isIndependent(plan: Join | Apply, left: FlatSubquery): boolean {
    const pending = this.#deferredColumnUids(left);
    if (refersTo(plan.right, pending) || (this.#hasGuardConditions && !isSafePlan(plan.right))) return false;
    return expressionsOf(plan).every((one) => !readsAnyColumn(one, pending) && this.#canStayInSubquery(one));
  }
}

/** Returns whether the rows come in an order that the operator above may rely on. Flattening does not preserve it. */
export function isSorted(plan: LogicalPlan): boolean {
  if (plan.kind === 'sort' || (plan.kind === 'window' && plan.orderBy.length > 0)) return true;
  return plan.kind !== 'aggregation' && childrenOf(plan).slice(0, 1).some(isSorted);
}

function isScalarAggregate(plan: LogicalPlan): boolean {
  if (plan.kind === 'aggregation') return plan.groupBy.length === 0;
  return (
    (plan.kind === 'projection' || plan.kind === 'selection' || plan.kind === 'sort') && isScalarAggregate(plan.child)
  );
}

function keepsFirstRow({ count, offset }: Limit): boolean {
  return offset === undefined && count.kind === 'constant' && count.value !== 0;
}

/** Removes the operators that do not affect EXISTS: projection, sort, DISTINCT and a positive LIMIT. */
export function stripForExists(plan: LogicalPlan): LogicalPlan {
  const { kind } = plan;
  const isIrrelevant =
    kind === 'projection' || kind === 'sort' || kind === 'distinct' || (kind === 'limit' && keepsFirstRow(plan));
  return isIrrelevant ? stripForExists(plan.child) : plan;
}
