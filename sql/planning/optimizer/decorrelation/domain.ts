/**
 * The domain of a correlated subquery: the distinct values of the outer columns that it reads. Joined with its domain,
 * a subquery finds those columns in its own rows, and computes nothing that no outer row asks for.
 */

import { type Expression, type FieldType, fieldTypes, resolveCast } from '../../../../engine/index.ts';
import {
  bareColumnUids,
  columnOf,
  columnRenamer,
  columnUidsOfAll,
  type ExpressionMap,
  readsOnlyColumns,
  sameExpression,
  uidsOf,
} from '../../plan/expressions.ts';
import { isUnique } from '../../plan/functional-dependency.ts';
import type { Apply, CteDefinition, LogicalPlan, PlanColumn } from '../../plan/logical-plan.ts';
import { aggregation, cteReference, keepColumns, nullableColumns, project, select } from '../../plan/plan-builders.ts';
import {
  applyModeExpressions,
  ctesOf,
  expressionsOf,
  freeColumnUids,
  hasVolatileCalls,
  isSelectProjectJoin,
  nodesOf,
  sourcesOf,
  withNewUids,
} from '../../plan/plan-walk.ts';
import { isSafePlan } from '../../plan/speculation.ts';
import { freshColumns, newColumn, type OptimizerContext } from '../optimizer-context.ts';
import { keepsWholeGroups } from '../rules/whole-groups.ts';

/** An outer query with more tables is computed once and buffered, instead of being computed again for the domain. */
const MAX_COPIED_TABLES = 3;
/** Each buffer has two readers, so a walk over the physical plan doubles with each level of them. */
const MAX_NESTED_BUFFER_CTES = 4;

/** The target of `CAST(… AS BINARY)`, which has no length to pad to. */
const BINARY_TYPE: FieldType = { ...fieldTypes.longblob(), length: -1 };

export interface OuterValueScan {
  readonly plan: LogicalPlan;
  /** Each outer row matches one row of `plan` under these conditions. */
  readonly conditions: readonly Expression[];
  /** Replaces the outer columns in an expression by the columns of `plan`. */
  readonly substitute: ExpressionMap;
}

export class OuterValueDomain {
  /** The outer rows. After `scan`, they may be read from a buffer that they share with the domain. */
  outerRows: LogicalPlan;
  readonly #applyNode: Apply;
  readonly #guardConditions: readonly Expression[];
  readonly #context: OptimizerContext;
  #bufferCte: CteDefinition | undefined;
  /** Each branch of a UNION scans the domain, and finding its keys reads all branches. Empty if there is no domain. */
  #keys: readonly Expression[] | undefined;

  /** Only the outer rows that pass the `guards` run the subquery. */
  constructor(apply: Apply, guards: readonly Expression[], context: OptimizerContext) {
    this.outerRows = apply.left;
    this.#applyNode = apply;
    this.#guardConditions = guards;
    this.#context = context;
  }

  /** Returns the domain with new uids, or undefined if it cannot be computed. */
  scan(): OuterValueScan | undefined {
    const context = this.#context;
    const keys = (this.#keys ??= this.#domainKeys());
    if (keys.length === 0 || context.locksRows) return undefined;
    const source = smallestSource(this.#applyNode.left, [...keys, ...this.#guardConditions]);
    const [original, copy] = isCheapToRepeat(source)
      ? [source, withNewUids(source, () => context.nextUid())]
      : [this.#applyNode.left, this.#readBuffer()];
    if (copy === undefined) return undefined;
    const inCopy = columnRenamer(original.columns.map(columnOf), copy.columns);
    const columns = keys.map((key) => newColumn(key, context));
    const child = select(copy, this.#guardConditions.map(inCopy));
    const groupBy = keys.map(inCopy);
    const isDistinct = isUnique(child, bareColumnUids(groupBy));
    return {
      plan: isDistinct ? project(child, columns, groupBy) : aggregation(child, groupBy, columns),
      conditions: columns.map((column, i) => context.call('<=>', [columnOf(column), keys[i] as Expression])),
      substitute: columnRenamer(keys, columns),
    };
  }

  /** Returns the outer columns, and further keys that separate the equal values which the subquery can tell apart. */
  #domainKeys(): readonly Expression[] {
    const { left, right, mode } = this.#applyNode;
    const expressions = [...applyModeExpressions(mode), ...[...nodesOf(right)].flatMap(expressionsOf)];
    const read = columnUidsOfAll(expressions);
    const keys: Expression[] = [];
    for (const column of nullableColumns(left.columns)) {
      if (!read.has(column.uid)) continue;
      const key = columnOf(column);
      const typeClass = key.type.class;
      if (typeClass === 'json') return [];
      keys.push(key);
      // Two members can have the same text, by which they are compared.
      if (typeClass === 'enum' || typeClass === 'set') keys.push(resolveCast(key, fieldTypes.bigint()));
      if (expressions.every(keepsWholeGroups([key], uidsOf([column])))) continue;
      keys.push(resolveCast(key, BINARY_TYPE));
    }
    return keys;
  }

  #readBuffer(): LogicalPlan | undefined {
    const { left } = this.#applyNode;
    if (this.#bufferCte === undefined) {
      if (!canBeBuffered(left)) return undefined;
      const plan = withNewUids(keepColumns(left, left.columns), () => this.#context.nextUid());
      this.#bufferCte = { name: 'outer_rows', plan, estimated: plan, references: 1, isKept: true };
      this.outerRows = cteReference(this.#bufferCte, left.columns);
    }
    this.#bufferCte.references++;
    return cteReference(this.#bufferCte, freshColumns(left.columns, this.#context));
  }
}

/** Skips the operators that only add columns which `expressions` do not read, such as earlier subqueries. */
function smallestSource(plan: LogicalPlan, expressions: readonly Expression[]): LogicalPlan {
  const hasAll = (columns: readonly PlanColumn[]): boolean =>
    expressions.every((expression) => readsOnlyColumns(expression, uidsOf(columns)));
  if (plan.kind === 'projection') {
    const passed = plan.columns.filter((column, i) =>
      sameExpression(columnOf(column), plan.expressions[i] as Expression),
    );
    return hasAll(passed) ? smallestSource(plan.child, expressions) : plan;
  }
  const keepsLeftRows =
    (plan.kind === 'join' && plan.type === 'left') || (plan.kind === 'apply' && plan.mode.kind !== 'join');
  return keepsLeftRows && hasAll(plan.left.columns) ? smallestSource(plan.left, expressions) : plan;
}

function isCheapToRepeat(plan: LogicalPlan): boolean {
  return isSelectProjectJoin(plan) && isSafePlan(plan) && sourcesOf(plan).length <= MAX_COPIED_TABLES;
}

/** A buffer is filled once, so its rows must depend neither on an outer query nor on the iteration of a recursive CTE. */
function canBeBuffered(plan: LogicalPlan): boolean {
  const ctes = [...ctesOf(plan)];
  if (ctes.filter(({ isKept }) => isKept).length >= MAX_NESTED_BUFFER_CTES || hasVolatileCalls(plan)) return false;
  const iterated = new Set([...nodesOf(plan)].flatMap((node) => (node.kind === 'recursive-cte' ? [node.working] : [])));
  const isFixed = (cte: CteDefinition): boolean =>
    cte.plan === undefined ? iterated.has(cte) : freeColumnUids(cte.plan).size === 0;
  return freeColumnUids(plan).size === 0 && ctes.every(isFixed);
}
