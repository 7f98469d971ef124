/** Builds the joins that replace an Apply operator, and the expressions that compute the subquery's result from them. */

import { type Expression, fieldTypes } from '../../../../engine/index.ts';
import {
  columnOf,
  columnRenamer,
  combineConditions,
  conjuncts,
  integerConstant,
  isNotNull,
  isNull,
  nullUnless,
  uidsOf,
} from '../../plan/expressions.ts';
import { hasOneRowPerKey } from '../../plan/functional-dependency.ts';
import type { Apply, Join, JoinType, LogicalPlan } from '../../plan/logical-plan.ts';
import { join, nullableColumns, withColumns } from '../../plan/plan-builders.ts';
import { someNode, withNewUids } from '../../plan/plan-walk.ts';
import { isSafePlan, isSafeToSpeculate } from '../../plan/speculation.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { OuterValueDomain } from './domain.ts';
import {
  aggregateCall,
  correlationOf,
  type FlatSubquery,
  flatSubquery,
  isEqualityCorrelation,
  resultColumn,
} from './flat-subquery.ts';
import { Flattener, stripForExists } from './flattener.ts';

/** How the plan reads the result of EXISTS, IN or ANY. */
export type ResultUse =
  /** A filter keeps only the rows for which it is true, or only those for which it is false. */
  | 'required'
  | 'rejected'
  /** FALSE and NULL have the same effect. */
  | 'condition'
  | 'value';

export type AddedJoin = Pick<Join, 'type' | 'right' | 'conditions'>;

export interface UnnestedSubquery {
  readonly outerRows: LogicalPlan;
  readonly joins: readonly AddedJoin[];
  /** The conditions that follow the joins. */
  readonly filters: readonly Expression[];
  /** The values of the columns that the Apply appended. */
  readonly results: readonly Expression[];
}

/** For each comparison, the aggregates whose results satisfy it if any value does. */
const MIN_MAX_BY_OPERATOR: Readonly<Record<string, readonly string[]>> = {
  '<': ['min'],
  '<=': ['min'],
  '>': ['max'],
  '>=': ['max'],
  '<>': ['min', 'max'],
};

/** Two runs may break ties in different ways, and the references to a CTE are counted. */
const UNREPEATABLE_PLAN_KINDS: ReadonlySet<LogicalPlan['kind']> = new Set(['limit', 'window', 'cte-reference']);

/** Returns undefined if the subquery cannot become joins. */
export function subqueryJoins(apply: Apply, use: ResultUse, context: OptimizerContext): UnnestedSubquery | undefined {
  const { mode } = apply;
  if (mode.kind !== 'in-place') return new JoinBuilder(apply, [], context).build(use);
  const guards = mode.guard === undefined ? [] : [mode.guard];
  return new JoinBuilder({ ...apply, mode: mode.result }, guards, context).build(
    use === 'value' || use === 'rejected' ? 'value' : 'condition',
  );
}

class JoinBuilder {
  readonly #apply: Apply;
  readonly #guardConditions: readonly Expression[];
  readonly #context: OptimizerContext;
  readonly #outerColumnUids: ReadonlySet<number>;
  readonly #domain: OuterValueDomain;
  readonly #flattener: Flattener;
  readonly #joins: AddedJoin[] = [];
  #filters: readonly Expression[] = [];

  constructor(apply: Apply, guards: readonly Expression[], context: OptimizerContext) {
    this.#apply = apply;
    this.#guardConditions = guards;
    this.#context = context;
    this.#outerColumnUids = uidsOf(apply.left.columns);
    this.#domain = new OuterValueDomain(apply, guards, context);
    this.#flattener = new Flattener(this.#outerColumnUids, context, this.#domain, guards.length > 0);
  }

  build(use: ResultUse): UnnestedSubquery | undefined {
    const results = this.#resultExpressions(use)?.map((result) => nullUnless(this.#guardConditions, result));
    return results && { outerRows: this.#domain.outerRows, joins: this.#joins, filters: this.#filters, results };
  }

  #resultExpressions(use: ResultUse): readonly Expression[] | undefined {
    const { mode, right } = this.#apply;
    if (mode.kind === 'scalar')
      return this.#joinSubqueryColumns({ kind: 'max-one-row', child: right, columns: right.columns }, true);
    if (mode.kind === 'join') return this.#joinSubqueryColumns(right, mode.outer);
    const result =
      mode.kind === 'quantified'
        ? this.#unnestAny(mode.comparison, use)
        : this.#unnestExists(stripForExists(right), [], use);
    return result && [result];
  }

  /** Adds a join, and returns the conditions under which a joined row has a row of the subquery. */
  #addJoin(type: JoinType, { plan, conditions, having }: FlatSubquery): readonly Expression[] {
    if (having !== undefined || type !== 'left') {
      this.#joins.push({ type: having === undefined ? type : 'left', right: plan, conditions });
      return having ?? [];
    }
    const marker = { uid: this.#context.nextUid(), type: { ...fieldTypes.bigint(), nullable: true }, name: 'matched' };
    this.#joins.push({ type, right: withColumns(plan, new Map([[marker, integerConstant(1)]])), conditions });
    return [isNotNull(columnOf(marker))];
  }

  /** Joins the domain first if the conditions of a direct join could fail for rows that the subquery never sees. */
  #withSafeConditions(flat: FlatSubquery | undefined): FlatSubquery | undefined {
    if (flat === undefined || flat.having !== undefined || flat.conditions.every(isSafeToSpeculate)) return flat;
    return this.#guardConditions.length > 0 || this.#flattener.fallibleFilters(flat).length > 0
      ? this.#flattener.bind(flat)
      : flat;
  }

  /** Joins a scalar or lateral subquery, and returns its columns. */
  #joinSubqueryColumns(subquery: LogicalPlan, isOuter: boolean): readonly Expression[] | undefined {
    const flat = this.#withSafeConditions(this.#flattener.flatten(subquery));
    if (flat === undefined) return undefined;
    const hasRow = this.#addJoin(isOuter ? 'left' : 'inner', flat);
    if (!isOuter) this.#filters = hasRow;
    return nullableColumns(subquery.columns).map((column) => {
      const value = flat.values.get(column.uid);
      const isNullWithoutRow = value === undefined && flat.having === undefined;
      return nullUnless(isOuter && !isNullWithoutRow ? hasRow : [], value ?? columnOf(column));
    });
  }

  /** ANY is true if the comparison is true for some row. Otherwise it is NULL if the comparison is NULL for some row. */
  #unnestAny(comparison: Expression, use: ResultUse): Expression | undefined {
    const { right } = this.#apply;
    const context = this.#context;
    if (!comparison.type.nullable || use === 'required' || use === 'condition')
      return this.#unnestExists(right, conjuncts(comparison), use);
    if (use === 'rejected') return this.#unnestExists(right, [context.call('is not false', [comparison])], use);
    // The subquery runs twice, which must neither repeat warnings nor give other rows.
    if (!isSafePlan(right) || someNode(right, ({ kind }) => UNREPEATABLE_PLAN_KINDS.has(kind))) return undefined;
    const copy = withNewUids(right, () => context.nextUid());
    const sides = correlationOf(comparison, right, this.#outerColumnUids);
    // "One side is NULL" is written as an inequality, which needs no domain.
    const unknown =
      sides === undefined || sides.operator === '<=>'
        ? isNull(comparison)
        : context.call('>=', [isNull(sides.inner), isNotNull(sides.outer)]);
    const isTrue = this.#unnestExists(right, conjuncts(comparison), use);
    const isUnknown = this.#unnestExists(
      copy,
      [columnRenamer(right.columns.map(columnOf), copy.columns)(unknown)],
      use,
    );
    return (
      isTrue && isUnknown && nullUnless([combineConditions('or', [isTrue, context.call('not', [isUnknown])])], isTrue)
    );
  }

  /** Returns an expression that is 1 if the subquery has a row that satisfies the conditions, and otherwise 0. */
  #unnestExists(subquery: LogicalPlan, conditions: readonly Expression[], use: ResultUse): Expression | undefined {
    const flattener = this.#flattener;
    const flat = this.#withSafeConditions(flattener.filter(flattener.flatten(subquery), conditions));
    if (flat === undefined) return undefined;
    if (flat.having === undefined && (use === 'required' || use === 'rejected')) {
      this.#addJoin(use === 'required' ? 'semi' : 'anti', flat);
      return integerConstant(use === 'required' ? 1 : 0);
    }
    const isSingleRow = flat.isSingleRow === true || hasOneRowPerKey(flat.plan, flat.conditions);
    const single = isSingleRow ? flat : (this.#aggregateByJoinKey(flat) ?? this.#matchingOuterValues(flat));
    if (single === undefined) return undefined;
    const hasRow = this.#addJoin('left', single);
    return hasRow.length === 0 ? integerConstant(1) : this.#context.call('is true', [combineConditions('and', hasRow)]);
  }

  /** Reduces the rows of each key to their count, or to the extremes that decide the one inequality among the conditions. */
  #aggregateByJoinKey(flat: FlatSubquery): FlatSubquery | undefined {
    const context = this.#context;
    const correlations = flat.conditions.map((condition) => correlationOf(condition, flat.plan, this.#outerColumnUids));
    const at = correlations.findIndex((found) => found !== undefined && !isEqualityCorrelation(found));
    const inequality = correlations[at];
    const others = flat.conditions.filter((_, i) => i !== at);
    const keyed = this.#flattener.partitionByKeys(flatSubquery(flat.plan, others));
    if (keyed === undefined) return undefined;
    const names = inequality === undefined ? ['count'] : (MIN_MAX_BY_OPERATOR[inequality.operator] ?? []);
    const calls = names.map((name) => aggregateCall(name, inequality === undefined ? [] : [inequality.inner], context));
    const results = calls.map((call) => columnOf(resultColumn(call)));
    const tests = results.map(
      (result) => inequality?.withInner(result) ?? context.call('>', [result, integerConstant(0)]),
    );
    const grouped = this.#flattener.aggregate(keyed, calls);
    return grouped && { ...grouped, having: [combineConditions('or', tests)] };
  }

  /** Returns the rows of the domain for which the subquery has a row. */
  #matchingOuterValues({ plan, conditions }: FlatSubquery): FlatSubquery | undefined {
    const domain = this.#domain.scan();
    return (
      domain && flatSubquery(join('semi', domain.plan, plan, conditions.map(domain.substitute)), domain.conditions)
    );
  }
}
