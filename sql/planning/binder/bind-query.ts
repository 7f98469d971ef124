/**
 * Binds query expressions: WITH, set operations, VALUES, TABLE, and the ORDER BY and LIMIT of a whole query. Other
 * binder files reach `bindQuery` through the context, which avoids import cycles.
 */

import { assertNever, mapInSteps, mapSteps, runToCompletion, type Steps } from '../../../base/index.ts';
import {
  aggregateTypes,
  castToResultColumn,
  type Expression,
  type SqlError,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isSameUnion, plainSelect } from '../../../parser/index.ts';
import { freshColumns } from '../optimizer/optimizer-context.ts';
import { columnOf, isVolatile } from '../plan/expressions.ts';
import type { CteDefinition, LogicalPlan, PlanColumn, SetOperation } from '../plan/logical-plan.ts';
import { applyPending, keepColumns, oneRow, type PendingApply, project, sort } from '../plan/plan-builders.ts';
import { columnReferences, containsNode, hasAggregate } from './ast-walk.ts';
import { bindOrdinalOrSortItem } from './bind-aggregate.ts';
import type { BindContext } from './bind-context.ts';
import { ExpressionBinder } from './bind-expression.ts';
import { bindLimit } from './bind-limit.ts';
import { bindSelect, type TrailingClauses } from './bind-select.ts';
import {
  type BoundQuery,
  type CteBinding,
  type CteScope,
  type OutputColumn,
  type QueryBlock,
  siblingBlock,
} from './block.ts';
import { bindStoredQuery, isMaterializedQuery } from './materialization.ts';
import { checkRecursiveStep, countCteReferences } from './recursive-step.ts';
import { FromScope } from './scope.ts';

const NO_TRAILING_CLAUSES: TrailingClauses = { orderBy: [], limit: undefined, locking: [] };

/** Binds a query into `block`, whose `outer` and `ctes` determine what the query may reference. */
export function* bindQuery(context: BindContext, node: ast.QueryExpression, block: QueryBlock): Steps<BoundQuery> {
  const ctes = node.with === undefined ? block.ctes : yield* bindWith(context, node.with, block);
  return yield* bindBody(context, node.body, { ...block, ctes }, node);
}

function* bindBody(
  context: BindContext,
  body: ast.QueryBody,
  block: QueryBlock,
  tail: TrailingClauses,
): Steps<BoundQuery> {
  switch (body.kind) {
    case 'select':
      return yield* bindSelect(context, block, body, tail);
    case 'set-operation':
      checkGlobalOrder(tail.orderBy, sqlErrors.aggregateOrderForUnion);
      return applyTrailingClauses(context, block, yield* bindSetOperation(context, body, block), tail);
    case 'values':
      return applyTrailingClauses(context, block, yield* bindValues(context, body, block), tail);
    case 'table-query':
      return yield* bindSelect(context, block, selectAllFrom(body), tail);
    case 'query':
      checkGlobalOrder(tail.orderBy, sqlErrors.aggregateOrderNonAggQuery);
      return applyTrailingClauses(context, block, yield* context.bindQuery(body, setOperandBlock(block)), tail);
    default:
      return assertNever(body);
  }
}

/** Rewrites `TABLE t` to `SELECT * FROM t`. */
function selectAllFrom(node: ast.TableQuery): ast.Select {
  const { table, start, end } = node;
  const noClauses = { alias: undefined, partitions: [], indexHints: [], asOf: undefined, sample: undefined };
  const everything: ast.SelectWildcard = { kind: 'wildcard', schema: undefined, table: undefined, start, end };
  return plainSelect([everything], [{ kind: 'table', table, ...noClauses, start, end }], node);
}

/** Returns a block for one branch of a set operation. Its outer references are recorded on the whole operation. */
function setOperandBlock(block: QueryBlock): QueryBlock {
  return { ...siblingBlock(block, block.ctes), correlated: block.correlated, isBranch: true };
}

/**
 * Validates the ORDER BY of a whole query expression, which cannot reference the tables or aggregates of its branches.
 */
function checkGlobalOrder(orderBy: readonly ast.OrderItem[], aggregateError: (position: number) => SqlError): void {
  orderBy.forEach(({ expression }, i) => {
    const table = columnReferences(expression).find((reference) => reference.table !== undefined)?.table;
    if (table !== undefined) throw sqlErrors.tablenameNotAllowedHere(table.name, 'global ORDER clause');
    if (hasAggregate(expression)) throw aggregateError(i + 1);
    if (containsNode(expression, ({ kind }) => kind === 'match')) throw sqlErrors.tableCantHandleFulltext();
  });
}

/** Applies ORDER BY and LIMIT to a query result. Only its output columns are visible. */
function applyTrailingClauses(
  context: BindContext,
  block: QueryBlock,
  bound: BoundQuery,
  tail: TrailingClauses,
): BoundQuery {
  let plan = bound.plan;
  const applies: PendingApply[] = [];
  if (tail.orderBy.length > 0) {
    const scope = FromScope.ofComputed(bound.output.map(({ column, name }) => ({ ...column, name })));
    const scoped: QueryBlock = { ...block, scope };
    const binder = new ExpressionBinder({
      context,
      block: scoped,
      clause: 'order clause',
      applies,
      literals: 'constant',
    });
    const values = bound.output.map(({ column }) => columnOf(column));
    const order = tail.orderBy.map((item) => bindOrdinalOrSortItem(binder, values, item));
    plan = sort(applyPending(plan, applies), order);
  }
  plan = bindLimit(context, plan, tail.limit);
  return { plan: applies.length > 0 ? keepColumns(plan, bound.plan.columns) : plan, output: bound.output };
}

/* ------------------------------------------------------------------ VALUES and set operations */

function* bindValues(context: BindContext, node: ast.ValuesRows, block: QueryBlock): Steps<BoundQuery> {
  const applies: PendingApply[] = [];
  const binder = new ExpressionBinder({ context, block, clause: 'field list', applies, literals: 'constant' });
  const subqueries: PendingApply[][] = [];
  const rows = yield* mapInSteps(node.rows, (row) => {
    const values = binder.bindAll(row);
    subqueries.push(applies.splice(0));
    return values;
  });
  const width = rows[0]?.length ?? 0;
  rows.forEach((row, i) => {
    if (row.length !== width) throw sqlErrors.wrongValueCountOnRow(i + 1);
  });
  if (width === 0) throw sqlErrors.tableValueConstructorMustHaveColumns();
  const columns = commonColumns(context, rows, 'VALUES', (i) => `column_${i}`);
  const converted = yield* mapInSteps(rows, (row) => castRow(row, columns));
  const rowQuery = (row: readonly Expression[], i: number): LogicalPlan =>
    project(applyPending(oneRow, subqueries[i] ?? []), freshColumns(columns, context), row);
  const plan: LogicalPlan = subqueries.every(({ length }) => length === 0)
    ? { kind: 'values', columns, rows: converted }
    : { kind: 'set-operation', operator: 'union', all: true, children: converted.map(rowQuery), columns };
  return computedQuery(plan);
}

/** Returns columns whose types hold the values of all rows. `operation` is for error messages. */
function commonColumns(
  context: BindContext,
  rows: readonly (readonly Expression[])[],
  operation: string,
  nameAt: (position: number) => string,
): PlanColumn[] {
  return (rows[0] ?? []).map((_, i) => {
    const values = rows.map((row) => row[i] as Expression);
    const { type } = aggregateTypes(values, operation, context.resolveOptions);
    const column = { uid: context.nextUid(), type, name: nameAt(i) };
    context.strings.addSources(columnOf(column), values);
    if (type.class === 'bytes') context.strings.requireExact(columnOf(column), type.collation);
    return column;
  });
}

function castRow(row: readonly Expression[], columns: readonly PlanColumn[]): Expression[] {
  return row.map((value, i) => castToResultColumn(value, (columns[i] as PlanColumn).type));
}

/** Returns a query whose result columns come from no table. */
function computedQuery(plan: LogicalPlan): BoundQuery {
  return { plan, output: plan.columns.map((column) => ({ column, name: column.name, table: '', origin: undefined })) };
}

/** Flattens a chain of the same set operator into one operand list, so that long UNIONs stay shallow. */
function operandsOf(node: ast.SetOperation): ast.QueryBody[] {
  const operands: ast.QueryBody[] = [];
  let left: ast.QueryBody = node;
  while (
    left.kind === 'set-operation' &&
    left.operator === node.operator &&
    left.all === node.all &&
    (node.operator !== 'except' || left === node)
  ) {
    operands.push(...(isSameUnion(left.right, node) ? operandsOf(left.right).reverse() : [left.right]));
    left = left.left;
  }
  operands.push(left);
  return operands.reverse();
}

/** Drops the ORDER BY of a branch, which has no effect without LIMIT. */
function withoutRedundantOrderBy(body: ast.QueryBody): ast.QueryBody {
  return body.kind === 'query' && body.limit === undefined ? { ...body, orderBy: [] } : body;
}

function* bindSetOperation(context: BindContext, node: ast.SetOperation, block: QueryBlock): Steps<BoundQuery> {
  const branches = yield* mapSteps(operandsOf(node), (body) =>
    bindBody(context, withoutRedundantOrderBy(body), setOperandBlock(block), NO_TRAILING_CLAUSES),
  );
  return buildSetOperation(context, node.operator, node.all, branches);
}

function buildSetOperation(
  context: BindContext,
  operator: SetOperation['operator'],
  all: boolean,
  branches: readonly BoundQuery[],
): BoundQuery {
  const first = branches[0] as BoundQuery;
  const width = first.output.length;
  if (branches.some((branch) => branch.output.length !== width)) throw sqlErrors.wrongNumberOfColumnsInSelect();
  const rows = branches.map(({ output }) => output.map(({ column }) => columnOf(column)));
  const columns = commonColumns(context, rows, operator.toUpperCase(), (i) => (first.output[i] as OutputColumn).name);
  const children = branches.map((branch) => castSetOperand(context, branch, columns));
  return computedQuery({ kind: 'set-operation', operator, all, children, columns });
}

function castSetOperand(context: BindContext, branch: BoundQuery, columns: readonly PlanColumn[]): LogicalPlan {
  const row = branch.output.map(({ column }) => columnOf(column));
  return project(branch.plan, freshColumns(columns, context), castRow(row, columns));
}

/* ------------------------------------------------------------------ WITH */

export function* bindWith(context: BindContext, clause: ast.WithClause, block: QueryBlock): Steps<CteScope> {
  const level: CteScope = { parent: block.ctes, tables: new Map() };
  for (const table of clause.tables) {
    const key = table.name.name;
    if (level.tables.has(key)) throw sqlErrors.nonUniqTable(table.name.name);
    const recursive = clause.recursive && countCteReferences(table.query, key) > 0;
    const before = context.expansion.namedQueryCount;
    const bindIn = (ctes: CteScope | undefined): Steps<BoundQuery> =>
      context.expansion.definition(table, bindStoredQuery(context, table.query, cteBlock(block, ctes)));
    const bound = yield* recursive ? bindRecursiveCte(context, table, block, level) : bindIn(level);
    const binding = { ...cteBinding(table, bound), queries: 1 + context.expansion.namedQueryCount - before };
    const isCheap = !recursive && binding.definition.isKept !== true && isSingleTablePipeline(bound.plan);
    // Rebinding excludes this WITH clause from the scope, because a later CTE may have the same name as the table that
    // is read.
    const another = (): CteBinding => cteBinding(table, runToCompletion(bindIn(block.ctes)));
    level.tables.set(key, isCheap ? { ...binding, another } : binding);
  }
  return level;
}

function cteBinding(table: ast.CommonTableExpression, bound: BoundQuery): CteBinding {
  const isKept = isMaterializedQuery(table.query, bound);
  const definition: CteDefinition = { name: table.name.name, plan: bound.plan, references: 0, isKept };
  return { definition, output: withCteColumnNames(bound, table) };
}

/** Returns whether the plan is a deterministic filter or projection of a single table. */
function isSingleTablePipeline(plan: LogicalPlan): boolean {
  if (plan.kind === 'selection') return !plan.conditions.some(isVolatile) && isSingleTablePipeline(plan.child);
  if (plan.kind === 'projection') return !plan.expressions.some(isVolatile) && isSingleTablePipeline(plan.child);
  return plan.kind === 'data-source';
}

function cteBlock(block: QueryBlock, ctes: CteScope | undefined): QueryBlock {
  return { ...siblingBlock(block, ctes), correlated: block.correlated };
}

function withCteColumnNames({ output }: BoundQuery, table: ast.CommonTableExpression): readonly OutputColumn[] {
  if (table.columns.length === 0) return output;
  if (table.columns.length !== output.length) throw sqlErrors.viewWrongList();
  return output.map((item, i) => ({ ...item, name: (table.columns[i] as ast.Identifier).name }));
}

/** Binds a recursive CTE, `seed UNION [ALL] step`. The column types are those of the seed, made nullable. */
function* bindRecursiveCte(
  context: BindContext,
  table: ast.CommonTableExpression,
  block: QueryBlock,
  scope: CteScope,
): Steps<BoundQuery> {
  const name = table.name.name;
  const body = table.query.body;
  if (body.kind !== 'set-operation' || body.operator !== 'union') throw sqlErrors.cteRecursiveRequiresUnion(name);
  const operands = operandsOf(body);
  const stepAt = operands.findIndex((operand) => countCteReferences(operand, name) > 0);
  if (stepAt <= 0) throw sqlErrors.cteRecursiveRequiresNonrecursiveFirst(name);
  for (const operand of operands.slice(stepAt)) checkRecursiveStep(operand, name);
  function* bindAll(bodies: readonly ast.QueryBody[], ctes: CteScope): Steps<BoundQuery> {
    const bound = yield* mapSteps(bodies, (operand) =>
      bindBody(context, operand, cteBlock(block, ctes), NO_TRAILING_CLAUSES),
    );
    return bound.length === 1 ? (bound[0] as BoundQuery) : buildSetOperation(context, 'union', true, bound);
  }
  const seed = yield* bindAll(operands.slice(0, stepAt), scope);
  const output = withCteColumnNames(seed, table).map((item): OutputColumn => {
    const type = { ...item.column.type, nullable: true };
    return { ...item, column: { uid: context.nextUid(), type, name: item.name } };
  });
  const columns = output.map((item) => item.column);
  const working: CteDefinition = { name, plan: undefined, references: 0 };
  const inner: CteScope = { parent: scope, tables: new Map([[name, { definition: working, output }]]) };
  const step = yield* bindAll(operands.slice(stepAt), inner);
  if (step.output.length !== columns.length) throw sqlErrors.wrongNumberOfColumnsInSelect();
  const plan: LogicalPlan = {
    kind: 'recursive-cte',
    seed: castSetOperand(context, seed, columns),
    step: castSetOperand(context, step, columns),
    working,
    distinct: !body.all,
    columns,
  };
  return applyTrailingClauses(context, block, { plan, output }, table.query);
}
