/**
 * Binds the select list of RETURNING, which is evaluated for each row as the statement writes or deletes it. An item
 * with stored function calls or subqueries that depend on the row is a query of its own (`row-subquery.ts`).
 */

import { runToCompletion } from '../../../base/index.ts';
import { type Expression, sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type { ResultColumn } from '../../statement/result.ts';
import { columnAt, columnUids, renumberColumns, rewrite } from '../plan/expressions.ts';
import { childrenOf, type DataSource, type LogicalPlan } from '../plan/logical-plan.ts';
import type { PendingApply } from '../plan/plan-builders.ts';
import { computedColumns } from '../plan/plan-walk.ts';
import { type BindContext, privilegeTargetOf } from './bind-context.ts';
import { ExpressionBinder } from './bind-expression.ts';
import { bindSelectList } from './bind-select.ts';
import { newBlock, type QueryBlock } from './block.ts';
import { columnIdsUsedBy, splitApplies } from './block-expressions.ts';
import type { InsertTarget } from './insert-target.ts';
import { findBaseColumn, type MergedView } from './merged-view.ts';
import { originOf, resultColumns, valueType } from './result-columns.ts';
import { asRowSubquery } from './row-subquery.ts';
import { FromScope, type Relation, type ScopeColumn } from './scope.ts';

export interface BoundReturning {
  readonly columns: readonly ResultColumn[];
  /** The columns that the list reads, as expressions over the stored row. */
  readonly inputs: readonly Expression[];
  /** The position in `inputs` of each column, by uid. */
  readonly positions: ReadonlyMap<number, number>;
  /** Evaluated on the values of `inputs`, each after the subquery with the slot `subquery`, if it has one. */
  readonly items: readonly { readonly value: Expression; readonly subquery: number | undefined }[];
}

const JOIN_VIEW = 'RETURNING with a join view';

export function bindInsertReturning(
  context: BindContext,
  list: readonly ast.SelectItem[],
  { table: stored, named: { database, table }, order, isJoinView }: InsertTarget,
): BoundReturning {
  if (isJoinView === true) throw sqlErrors.notSupportedYet(JOIN_VIEW);
  const relation = { alias: table.name, database, guarded: privilegeTargetOf(database, table) };
  const inputs = new Map<number, Expression>();
  const columns = [...new Set([...order, ...table.columns.keys()])].flatMap((offset): ScopeColumn[] => {
    const info = table.columns[offset];
    if (info?.state !== 'public' || info.isIndexExpression === true) return [];
    const column = { uid: context.nextUid(), type: valueType(info.type), name: info.name };
    inputs.set(column.uid, columnAt(column, offset));
    return [{ ...column, relation, origin: originOf(database, table, info), hidden: info.invisible }];
  });
  context.growingTable = stored;
  const block = newBlock(undefined, undefined, FromScope.of(columns, relation));
  const bound = bindReturning(context, block, list, (uid) => inputs.get(uid) as Expression);
  context.growingTable = undefined;
  return bound;
}

interface ChangedRows {
  readonly context: BindContext;
  readonly block: QueryBlock;
  readonly plan: LogicalPlan;
  readonly views: ReadonlyMap<Relation, MergedView>;
}

/** Binds the list of a single-table UPDATE or DELETE. */
export function bindWriteReturning(
  { context, block: { scope, ctes }, plan, views }: ChangedRows,
  list: readonly ast.SelectItem[],
  target: DataSource,
): BoundReturning {
  if ([...views.values()].some(({ isJoin }) => isJoin)) throw sqlErrors.notSupportedYet(JOIN_VIEW);
  const columns = scope.columns.map((column): ScopeColumn => {
    const { relation, origin, name } = column;
    const view = views.get(relation);
    if (view === undefined) return column;
    const shown = origin && { ...origin, database: view.database, table: view.view.name, column: name, stored: origin };
    return { ...column, origin: shown, hidden: false };
  });
  const block = newBlock(undefined, ctes, new FromScope(columns, columns, scope.relations));
  return bindReturning(context, block, list, (uid) => storedValue(plan, target, uid));
}

/** Returns a column of the plan as an expression over the stored row. Views and virtual columns may compute it. */
function storedValue(plan: LogicalPlan, target: DataSource, uid: number): Expression {
  const [child] = childrenOf(plan);
  if (child === undefined) {
    const offset = findBaseColumn([target], uid)?.offset ?? -1;
    const column = target.columns[target.offsets.indexOf(offset)];
    if (offset >= 0 && column !== undefined) return columnAt(column, offset);
    throw sqlErrors.notSupportedYet('RETURNING of _tidb_rowid, or of a view column with a subquery or stored function');
  }
  const computed = plan.kind === 'projection' ? computedColumns(plan).find(([own]) => own === uid) : undefined;
  if (computed === undefined) return storedValue(child, target, uid);
  return rewrite(computed[1], (node) => {
    if (node.kind !== 'column') return undefined;
    const value = storedValue(child, target, node.index);
    return value.kind === 'column' ? { ...node, index: value.index } : value;
  });
}

function bindReturning(
  context: BindContext,
  block: QueryBlock,
  list: readonly ast.SelectItem[],
  inputOf: (uid: number) => Expression,
): BoundReturning {
  const applies: PendingApply[] = [];
  const binder = new ExpressionBinder({ context, block, clause: 'field list', applies, literals: 'constant' });
  const selected = runToCompletion(bindSelectList(block, list, binder));
  const positions = new Map<number, number>();
  const taken = new Set<PendingApply>();
  const items = selected.map(({ expression }) => {
    const [used] = splitApplies(applies, columnIdsUsedBy([expression], []));
    // Each item is a query of its own, so a shared call would run twice.
    if (used.some((apply) => taken.has(apply)))
      throw sqlErrors.notSupportedYet('a reference to the alias of a subquery or stored function in RETURNING');
    for (const apply of used) taken.add(apply);
    const query = used.length === 0 ? undefined : asRowSubquery(context, expression, used);
    for (const uid of query?.reads ?? columnUids(expression))
      if (!positions.has(uid)) positions.set(uid, positions.size);
    if (query?.value.kind === 'parameter') return { value: query.value, subquery: query.value.index };
    return { value: renumberColumns(expression, (uid) => positions.get(uid)), subquery: undefined };
  });
  const output = selected.map(({ expression, name, table, origin }) => ({
    column: { uid: context.nextUid(), type: expression.type, name },
    name,
    table,
    origin,
    meantAs: expression.kind === 'constant' ? expression.meantAs : undefined,
  }));
  const inputs = Array.from(positions.keys(), inputOf);
  return { columns: resultColumns(output, context.environment), inputs, positions, items };
}
