/**
 * Binds JSON_TABLE: its columns, including nested ones, and its document, which may reference tables earlier in FROM.
 */

import {
  fieldTypes,
  type JsonMember,
  type JsonTablePathClause,
  type OnEmptyOrErrorAction,
  parseJsonPath,
  parseJsonText,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { columnOf } from '../plan/expressions.ts';
import type { JsonTablePlan, PlanColumn } from '../plan/logical-plan.ts';
import { applyPending, keepColumns, lateralJoin, oneRow, type PendingApply, project } from '../plan/plan-builders.ts';
import type { BindContext } from './bind-context.ts';
import { ExpressionBinder } from './bind-expression.ts';
import type { BoundFrom, QueryBlock } from './block.ts';
import { columnType } from './column-type.ts';
import { FromScope } from './scope.ts';

const MAX_NESTED_PATHS = 256;

export function bindJsonTable(
  context: BindContext,
  block: QueryBlock,
  reference: ast.JsonTable,
  left: FromScope | undefined,
): BoundFrom {
  const alias = reference.alias.name;
  const applies: PendingApply[] = [];
  const scoped = { ...block, scope: left ?? FromScope.empty };
  const binder = new ExpressionBinder({ context, block: scoped, clause: 'a table function argument', applies });
  const document = binder.bind(reference.document);
  const shape = new JsonTableColumnBinder(context, alias);
  const part = shape.part(reference.path, reference.columns);
  const table: JsonTablePlan = { kind: 'json-table', columns: shape.columns, alias, document, part };
  const scope = FromScope.ofComputed(shape.columns, alias);
  if (applies.length === 0) return { plan: table, scope };
  // A document that has subqueries or stored function calls is computed before the table reads it.
  const column: PlanColumn = { uid: context.nextUid(), type: table.document.type, name: 'document' };
  const source = project(applyPending(oneRow, applies), [column], [table.document]);
  const rows = { ...table, document: columnOf(column) };
  return { plan: keepColumns(lateralJoin(source, rows, false), table.columns), scope };
}

class JsonTableColumnBinder {
  readonly columns: PlanColumn[] = [];
  readonly #context: BindContext;
  readonly #alias: string;
  readonly #names = new Set<string>();
  #pathCount = 0;

  constructor(context: BindContext, alias: string) {
    this.#context = context;
    this.#alias = alias;
  }

  part(path: string, columns: readonly ast.JsonTableColumn[]): JsonTablePathClause {
    if (++this.#pathCount > MAX_NESTED_PATHS) throw sqlErrors.tooManyNestedPaths(MAX_NESTED_PATHS, this.#alias);
    const own: JsonTablePathClause['columns'][number][] = [];
    const nested: JsonTablePathClause[] = [];
    for (const column of columns) {
      if (column.kind === 'nested') nested.push(this.part(column.path, column.columns));
      else own.push(this.#bindColumn(column));
    }
    return { path: parseJsonPath(path), columns: own, nested };
  }

  #bindColumn(column: Exclude<ast.JsonTableColumn, { kind: 'nested' }>): JsonTablePathClause['columns'][number] {
    const { name } = column.name;
    if (this.#names.add(name.toLowerCase()).size <= this.columns.length) throw sqlErrors.dupFieldName(name);
    const at = this.columns.length;
    const type =
      column.kind === 'ordinality'
        ? fieldTypes.bigint()
        : columnType(name, column.type, { collation: this.#context.environment.collationConnection });
    const nullable = { ...type, nullable: true };
    this.columns.push({ uid: this.#context.nextUid(), type: nullable, name });
    if (column.kind === 'ordinality') return { kind: 'ordinality', at };
    const member: JsonMember = {
      name,
      type: nullable,
      onEmpty: bindOnEmptyOrError(column.onEmpty),
      onError: bindOnEmptyOrError(column.onError),
    };
    return { kind: column.kind, at, path: parseJsonPath(column.path), member };
  }
}

/** A DEFAULT value is parsed as JSON. */
function bindOnEmptyOrError(response: ast.JsonOnEmptyOrError = { kind: 'null' }): OnEmptyOrErrorAction {
  if (response.kind !== 'default') return response;
  const { value } = response;
  if (value.kind !== 'string') throw sqlErrors.notSupportedYet('a JSON_TABLE default that is not a string');
  return { kind: 'default', value: parseJsonText(value.value, 1, 'JSON_TABLE') };
}
