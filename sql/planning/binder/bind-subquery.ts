/**
 * Binds subqueries in expressions. An uncorrelated subquery becomes an "initial subquery": it runs once before the main
 * plan, which reads its result as a parameter. A correlated one becomes an Apply operator, which runs it for each outer
 * row. The expression then reads that operator's output column.
 */

import { runToCompletion, type Steps } from '../../../base/index.ts';
import {
  asNullable,
  booleanType,
  type Expression,
  type FieldType,
  type ParameterExpression,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { plainSelectItem } from '../../../parser/index.ts';
import { freshColumns } from '../optimizer/optimizer-context.ts';
import { checkSubqueryCount } from '../plan/expansion-limit.ts';
import { columnOf, NEGATED_OPERATORS } from '../plan/expressions.ts';
import type { LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import { nullableColumns, project } from '../plan/plan-builders.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { type BoundQuery, newBlock, type QueryBlock } from './block.ts';
import { compareItems } from './compare-rows.ts';
import { callsStoredFunction, mayFail, readsTable, usesAssignedVariable } from './subquery-effects.ts';
import { withNumericJoinKey } from './where-conditions.ts';

interface Subquery extends BoundQuery {
  /** True if it references the outer row, or if running it once in advance could be observed. */
  readonly isCorrelated: boolean;
}

export type SubqueryNode = Extract<ast.Expression, { readonly query: ast.QueryExpression }>;

export function* bindSubquery(binder: ExpressionBinder, node: SubqueryNode): Steps<Expression> {
  switch (node.kind) {
    case 'quantified':
      return yield* bindQuantified(binder, node.left, node.query, node.operator, node.quantifier);
    case 'in-subquery':
      return binder.negate(yield* bindQuantified(binder, node.operand, node.query, '=', 'any'), node.negated);
    case 'exists':
      return yield* bindExists(binder, node.query);
    case 'subquery':
      return yield* bindScalarSubquery(binder, node.query);
  }
}

/** Binds a subquery nested in the binder's block, and determines whether it is correlated. */
function* bindNestedQuery(binder: ExpressionBinder, query: ast.QueryExpression): Steps<Subquery> {
  const { context, block } = binder;
  checkSubqueryCount(binder.options.applies.length);
  const inner: QueryBlock = { ...newBlock(block, block.ctes), enclosing: binder };
  const bound = yield* context.bindQuery(query, inner);
  const { plan } = bound;
  const isCorrelated =
    inner.correlated.size > 0 ||
    hasSideEffects(plan) ||
    (context.growingTable !== undefined && readsTable(plan, context.growingTable.id)) ||
    usesAssignedVariable(context, plan) ||
    (binder.mayBeSkipped && callsStoredFunction(plan));
  return { ...bound, isCorrelated };
}

/** Plans a subquery that runs once before the main plan, and returns the parameter for its result. */
function planUncorrelatedSubquery(
  binder: ExpressionBinder,
  mode: 'scalar' | 'exists',
  plan: LogicalPlan,
  type: FieldType,
): ParameterExpression {
  const slot = binder.context.nextSlot();
  const defersErrors = binder.mayBeSkipped && mayFail(plan, mode);
  binder.context.initialSubqueries.push({ slot, mode, plan, defersErrors });
  return { kind: 'parameter', index: slot, type, mayFail: defersErrors };
}

function valueColumn(column: PlanColumn): Expression {
  return { ...columnOf(column), coercibility: column.coercibility };
}

function* bindScalarSubquery(binder: ExpressionBinder, node: ast.QueryExpression): Steps<Expression> {
  const query = yield* bindNestedQuery(binder, node);
  if (query.output.length !== 1) throw sqlErrors.operandColumns(1);
  const value = scalarColumns(binder, query)[0] as Expression;
  if (value.kind === 'parameter' && alwaysReturnsRow(node) && query.plan.kind === 'projection')
    binder.context.reducedSubqueries.set(value.index, query.plan.expressions[0] as Expression);
  const isNullable = !alwaysReturnsRow(node) || query.output[0]?.column.type.nullable !== false;
  return isNullable ? value : { ...value, type: { ...value.type, nullable: false } };
}

/** Returns whether the query always returns one row, because it has no tables or conditions. */
function alwaysReturnsRow({ body, limit }: ast.QueryExpression): boolean {
  if (body.kind !== 'select' || limit !== undefined) return false;
  const { from, where, having, groupBy, qualify } = body;
  return from.length === 0 && [where, having, groupBy, qualify].every((clause) => clause === undefined);
}

function scalarColumns(binder: ExpressionBinder, query: Subquery): Expression[] {
  const values = scalarValues(binder, query);
  for (const [i, { column }] of query.output.entries())
    binder.context.strings.addSources(values[i] as Expression, [columnOf(column)]);
  return values;
}

function scalarValues(binder: ExpressionBinder, query: Subquery): Expression[] {
  const { context } = binder;
  const only = query.output[0]?.column;
  if (!query.isCorrelated && query.output.length === 1 && only !== undefined) {
    const value = planUncorrelatedSubquery(binder, 'scalar', query.plan, { ...only.type, nullable: true });
    return [{ ...value, origin: 'subquery', coercibility: only.coercibility }];
  }
  const columns = query.output.map(({ column }) => column);
  const output = freshColumns(nullableColumns(columns), context);
  if (output.length === 1) {
    binder.options.applies.push({ mode: { kind: 'scalar' }, plan: query.plan, output });
    return output.map(valueColumn);
  }
  const row = project(query.plan, output, columns.map(columnOf));
  const plan: LogicalPlan = { kind: 'max-one-row', child: row, columns: row.columns };
  binder.options.applies.push({ mode: { kind: 'join', outer: true }, plan, output });
  return output.map(valueColumn);
}

function predicateColumnOf(column: PlanColumn): Expression {
  return { ...columnOf(column), isPredicate: true };
}

function* bindExists(binder: ExpressionBinder, node: ast.QueryExpression): Steps<Expression> {
  const { context } = binder;
  const query = yield* bindNestedQuery(binder, withoutOrder(replaceTablelessWildcard(node)));
  const type = booleanType();
  if (!query.isCorrelated)
    return { ...planUncorrelatedSubquery(binder, 'exists', query.plan, type), isPredicate: true };
  const output: PlanColumn = { uid: context.nextUid(), type, name: 'exists' };
  binder.options.applies.push({ mode: { kind: 'exists' }, plan: query.plan, output: [output] });
  return predicateColumnOf(output);
}

/**
 * Drops ORDER BY from a DISTINCT subquery whose order is irrelevant, so that ordering by an unselected column is not an
 * error.
 */
function withoutOrder(node: ast.QueryExpression): ast.QueryExpression {
  const { body, limit } = node;
  return body.kind === 'select' && body.distinct && limit === undefined ? { ...node, orderBy: [] } : node;
}

/** Allows EXISTS (SELECT *) without tables, because EXISTS ignores the select list. */
function replaceTablelessWildcard(node: ast.QueryExpression): ast.QueryExpression {
  const { body } = node;
  if (body.kind !== 'select' || body.from.length > 0) return node;
  const { start, end } = body;
  const anything = plainSelectItem({ kind: 'null', slot: -1, start, end }, '');
  const items = body.items.map((item) => (item.kind === 'wildcard' && item.table === undefined ? anything : item));
  return { ...node, body: { ...body, items } };
}

/** Recognizes `SELECT NULL FROM DUAL WHERE FALSE`, which stands for an empty list of values. */
function isEmptyList({ body, orderBy }: ast.QueryExpression): boolean {
  if (body.kind !== 'select' || body.where?.kind !== 'boolean' || body.where.value) return false;
  const hasClauses =
    body.from.length + orderBy.length > 0 || (body.having ?? body.groupBy ?? body.qualify) !== undefined;
  return !hasClauses && body.items.every((item) => item.kind !== 'wildcard' && item.expression.kind === 'null');
}

function* bindQuantified(
  binder: ExpressionBinder,
  operand: ast.Expression,
  queryNode: ast.QueryExpression,
  operator: ast.ComparisonOperator,
  quantifier: 'any' | 'all',
): Steps<Expression> {
  const left = bindOperand(binder, operand);
  const comparesRows = operator === (quantifier === 'any' ? '=' : '<>');
  if (left.length > 1 && !comparesRows) throw sqlErrors.operandColumns(1);
  const query = yield* bindNestedQuery(binder, withoutOrder(queryNode));
  if (query.output.length !== left.length) throw sqlErrors.operandColumns(left.length);
  const right = query.output.map(({ column }) => valueColumn(column));
  // x < ALL (q) is NOT (x >= ANY (q)).
  const isAll = quantifier === 'all';
  const plain = compareItems(binder, isAll ? (NEGATED_OPERATORS[operator] ?? '<>') : operator, left, right);
  const comparison = binder.isCondition ? withNumericJoinKey(plain, binder.block.scope, true) : plain;
  // A constant lets the planner skip the table, which a locking statement would otherwise read and lock.
  if (isEmptyList(queryNode)) return { kind: 'constant', value: Number(isAll), type: asNullable(booleanType()) };
  const output: PlanColumn = { uid: binder.context.nextUid(), type: asNullable(booleanType()), name: quantifier };
  binder.options.applies.push({ mode: { kind: 'quantified', comparison }, plan: query.plan, output: [output] });
  return isAll ? binder.call('not', [columnOf(output)]) : predicateColumnOf(output);
}

/** Binds an operand to a list of items. It may be a (nested) row constructor, a row subquery or a single value. */
export function bindOperand(binder: ExpressionBinder, node: ast.Expression): Expression[] {
  if (node.kind === 'row') {
    return node.items.flatMap((item) => (item.kind === 'row' ? bindOperand(binder, item) : [binder.bind(item)]));
  }
  if (node.kind === 'subquery') return scalarColumns(binder, runToCompletion(bindNestedQuery(binder, node.query)));
  return [binder.bind(node)];
}
