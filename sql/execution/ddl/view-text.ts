/**
 * Prints a view's SELECT in MySQL's stored form, with `*` expanded and every column fully qualified. A new column or a
 * different current database then cannot change the view's meaning.
 */

import { type ColumnInfo, sqlErrors } from '../../../engine/index.ts';
import {
  type ColumnReference,
  type Expression,
  groupByText,
  isSameUnion,
  type OrderItem,
  type QueryBody,
  type QueryExpression,
  quoteIdentifier,
  type Select,
  type SelectItem,
  type TableReference,
} from '../../../parser/index.ts';
import { containsNode } from '../../planning/binder/ast-walk.ts';
import type { PlanEnvironment } from '../../planning/binder/bind-context.ts';
import { ExpressionText } from '../../planning/binder/expression-text.ts';
import { findNamed } from '../../schema/find-named.ts';
import { type FromText, type NamedColumn, type PrintedQuery, printFromClause } from './from-text.ts';

export interface ViewTables {
  readonly currentDatabase: string;
  readonly viewDatabase: string;
  /** Whether tables in the view's own database are printed unqualified. */
  readonly isShort?: boolean;
  /** Returns undefined if the table does not exist. */
  columns(database: string, table: string): readonly ColumnInfo[] | undefined;
}

interface Scope {
  readonly from: FromText | undefined;
  readonly outer: Scope | undefined;
  /** Columns of common table expressions, by lower-case name. */
  readonly ctes: ReadonlyMap<string, readonly string[]>;
  /** Select items by lower-case alias, for the clauses that may reference them. */
  readonly items: ReadonlyMap<string, string>;
}

const NO_SELECT_ITEMS: ReadonlyMap<string, string> = new Map();

export function viewText(query: QueryExpression, tables: ViewTables): string {
  return new ViewPrinter(tables).query(query, undefined, true).text;
}

export function viewTables({ catalog, currentDatabase }: PlanEnvironment, database: string): ViewTables {
  return {
    currentDatabase: currentDatabase ?? database,
    viewDatabase: database,
    columns: (schema, name) =>
      (catalog.table(schema, name) ?? catalog.virtualTable(schema, name)?.info)?.columns.filter(
        ({ state }) => state === 'public',
      ),
  };
}

/** Returns a query as EXPLAIN shows it in its note, or undefined if it has parts that no view can have. */
export function queryTextForExplain(query: QueryExpression, environment: PlanEnvironment): string | undefined {
  if (query.into !== undefined || containsNode(query, ({ kind }) => VARIABLE_NODE_KINDS.has(String(kind))))
    return undefined;
  return `/* select#1 */ ${viewText(query, viewTables(environment, environment.currentDatabase ?? ''))}`;
}

class ViewPrinter {
  readonly #tables: ViewTables;

  constructor(tables: ViewTables) {
    this.#tables = tables;
  }

  /** `named` says whether select items are printed with aliases. Subqueries in expressions have none. */
  query(query: QueryExpression, outer: Scope | undefined, named: boolean): PrintedQuery {
    const ctes = new Map(outer?.ctes ?? []);
    const scope: Scope = { from: undefined, outer, ctes, items: NO_SELECT_ITEMS };
    const tables = (query.with?.tables ?? []).map((table) => {
      const names = table.columns.map(({ name }) => name);
      const key = table.name.name.toLowerCase();
      if (query.with?.recursive === true) {
        ctes.set(key, names.length > 0 ? names : this.#recursiveCteColumnNames(table.query, scope));
      }
      const printed = this.query(table.query, scope, true);
      ctes.set(key, names.length > 0 ? names : printed.columns);
      return `${quoteIdentifier(table.name.name)}${columnList(names)} as (${printed.text})`;
    });
    const recursive = query.with?.recursive === true ? 'recursive ' : '';
    const head = tables.length === 0 ? '' : `with ${recursive}${tables.join(', ')} `;
    const body = this.#printQueryBody(query.body, scope, named, query.orderBy);
    const limit = query.limit;
    const offset = limit?.offset === undefined ? '' : `${this.#expressionPrinter(scope).print(limit.offset)},`;
    const tail = limit === undefined ? '' : ` limit ${offset}${this.#expressionPrinter(scope).print(limit.count)}`;
    return { text: `${head}${body.text}${tail}`, columns: body.columns };
  }

  /** Returns the columns of a recursive CTE that has no column list, which are those of its first branch. */
  #recursiveCteColumnNames(query: QueryExpression, scope: Scope): readonly string[] {
    let body = query.body;
    while (body.kind === 'set-operation') body = body.left;
    return this.#printQueryBody(body, scope, true, []).columns;
  }

  #printQueryBody(body: QueryBody, scope: Scope, named: boolean, orderBy: readonly OrderItem[]): PrintedQuery {
    switch (body.kind) {
      case 'select':
        return this.#printSelect(body, scope, named, orderBy);
      case 'table-query': {
        const noClauses = { alias: undefined, partitions: [], indexHints: [], asOf: undefined, sample: undefined };
        const from = this.#printFrom([{ ...body, ...noClauses, kind: 'table' }], scope);
        const star = from?.star ?? [];
        const items = star.map((column) => selectItemText(column.text, column.name, named)).join(',');
        const columns = star.map(({ name }) => name);
        return {
          text: `select ${items} from ${from?.text ?? ''}${this.#printOrderBy(orderBy, scope, columns)}`,
          columns,
        };
      }
      case 'values': {
        const expressions = this.#expressionPrinter(scope);
        const rows = body.rows.map((row) => `row(${expressions.list(row)})`).join(',');
        const columns = (body.rows[0] ?? []).map((_, i) => `column_${i}`);
        return { text: `values ${rows}${this.#printOrderBy(orderBy, scope, columns)}`, columns };
      }
      case 'query': {
        const inner = this.query(body, scope, named);
        return { text: `(${inner.text})${this.#printOrderBy(orderBy, scope, inner.columns)}`, columns: inner.columns };
      }
      case 'set-operation': {
        const { operator, left: first } = body;
        // Set operations are left-associative, except that INTERSECT binds tighter.
        const isChain = first.kind === 'set-operation' && (operator !== 'intersect' || first.operator === 'intersect');
        const operand = (side: QueryBody, isFlat: boolean): PrintedQuery => {
          const printed = this.#printQueryBody(side, scope, named, []);
          return side.kind === 'set-operation' && !isFlat ? { ...printed, text: `(${printed.text})` } : printed;
        };
        const left = operand(first, isChain);
        const right = operand(body.right, isSameUnion(body.right, body));
        const text = `${left.text} ${body.operator}${body.all ? ' all' : ''} ${right.text}`;
        return { text: `${text}${this.#printOrderBy(orderBy, scope, left.columns)}`, columns: left.columns };
      }
    }
  }

  #printSelect(select: Select, scope: Scope, named: boolean, orderBy: readonly OrderItem[]): PrintedQuery {
    const from = this.#printFrom(select.from, scope);
    const own: Scope = { ...scope, from };
    const expressions = this.#expressionPrinter(own);
    const items = select.items.flatMap((item) => this.#expandSelectItem(item, own));
    const parts = [`select ${select.distinct ? 'distinct ' : ''}${select.straightJoin ? 'straight_join ' : ''}`];
    parts.push(items.map(({ text, name }) => selectItemText(text, name, named)).join(','));
    if (from !== undefined) parts.push(` from ${from.text}`);
    if (select.where !== undefined) parts.push(` where ${expressions.condition(select.where)}`);
    const byName = new Map(
      items.map(({ name, text, isColumn }) => [name.toLowerCase(), isColumn ? text : quoteIdentifier(name)]),
    );
    const late = this.#expressionPrinter({ ...own, items: byName });
    const item = ({ expression }: OrderItem, first: 'alias' | 'column'): string => {
      const place = expression.kind === 'integer' ? items[Number(expression.value) - 1] : undefined;
      if (place !== undefined) return byName.get(place.name.toLowerCase()) ?? place.text;
      const isName = expression.kind === 'column' && expression.table === undefined;
      const alias = isName && first === 'alias' ? byName.get(expression.name.name.toLowerCase()) : undefined;
      return alias ?? late.print(expression);
    };
    if (select.groupBy !== undefined)
      parts.push(` group by ${groupByText(select.groupBy, (group) => item(group, 'column'), ',')}`);
    if (select.having !== undefined) parts.push(` having ${late.condition(select.having)}`);
    if (select.windows.length > 0) {
      const windows = select.windows.map(
        ({ name, specification }) =>
          `${quoteIdentifier(name.name)} AS ${expressions.windowSpecification(specification)} `,
      );
      parts.push(` window ${windows.join(', ')}`);
    }
    if (select.qualify !== undefined) parts.push(` qualify ${late.condition(select.qualify)}`);
    if (orderBy.length > 0) {
      const order = orderBy.map((one) => `${item(one, 'alias')}${one.descending ? ' desc' : ''}`);
      parts.push(` order by ${order.join(',')}`);
    }
    return { text: parts.join(''), columns: items.map(({ name }) => name) };
  }

  /** Prints an ORDER BY that can reference only output columns, as that of a UNION does. */
  #printOrderBy(orderBy: readonly OrderItem[], scope: Scope, columns: readonly string[]): string {
    if (orderBy.length === 0) return '';
    const items = new Map(columns.map((name) => [name.toLowerCase(), quoteIdentifier(name)]));
    const expressions = this.#expressionPrinter({ ...scope, items });
    const order = orderBy.map(
      ({ expression, descending }) => `${expressions.print(expression)}${descending ? ' desc' : ''}`,
    );
    return ` order by ${order.join(',')}`;
  }

  #expandSelectItem(item: SelectItem, scope: Scope): readonly (NamedColumn & { readonly isColumn: boolean })[] {
    if (item.kind === 'expression') {
      const text = this.#expressionPrinter(scope).print(item.expression);
      return [{ name: item.name, text, isColumn: item.expression.kind === 'column' }];
    }
    const columns = item.table === undefined ? scope.from?.star : relationOf(scope, item.table.name)?.columns;
    return (columns ?? []).map((column) => ({ ...column, isColumn: true }));
  }

  #printFrom(references: readonly TableReference[], scope: Scope): FromText | undefined {
    return printFromClause(
      {
        table: (schema, name) => {
          const cte = schema === undefined ? scope.ctes.get(name.toLowerCase()) : undefined;
          if (cte !== undefined) return { database: undefined, isShown: false, columns: cte };
          const database = schema ?? this.#tables.currentDatabase;
          const columns = this.#tables.columns(database, name) ?? [];
          const isShown = !this.#tables.isShort || database !== this.#tables.viewDatabase;
          return {
            database,
            isShown,
            columns: columns.filter(({ invisible }) => !invisible).map((column) => column.name),
          };
        },
        derived: (reference, left) => {
          const outer = reference.lateral ? { ...scope, from: left, outer: scope } : scope.outer;
          const { text, columns } = this.query(reference.query, outer && { ...outer, ctes: scope.ctes }, true);
          const names = reference.columns.map(({ name }) => name);
          const lateral = reference.lateral ? 'lateral ' : '';
          return {
            text: `${lateral}(${text}) ${quoteIdentifier(reference.alias.name)}${columnList(names)}`,
            columns: names.length > 0 ? names : columns,
          };
        },
        condition: (expression, from) => this.#expressionPrinter({ ...scope, from }).condition(expression),
      },
      references,
    );
  }

  #expressionPrinter(scope: Scope): ExpressionText {
    const { currentDatabase, viewDatabase } = this.#tables;
    return new ExpressionText({
      column: (node) => this.#printColumn(node, scope),
      query: (node) => this.query(node, scope, false).text,
      introducers: false,
      // Stored functions of the view's own database stay unqualified, because a dump may be restored into another
      // database.
      database: currentDatabase === viewDatabase ? undefined : currentDatabase,
    });
  }

  #printColumn(node: ColumnReference, scope: Scope): string {
    const name = node.name.name.toLowerCase();
    for (let level: Scope | undefined = scope; level !== undefined; level = level.outer) {
      const found =
        node.table === undefined ? unqualifiedColumnText(level, name) : qualifiedColumnText(level, node, name);
      if (found !== undefined) return found;
    }
    return [node.schema, node.table, node.name].flatMap((part) => (part ? [quoteIdentifier(part.name)] : [])).join('.');
  }
}

function unqualifiedColumnText({ from, items }: Scope, name: string): string | undefined {
  const columns = from?.relations.flatMap((relation) => relation.columns) ?? [];
  return (from?.merged.get(name) ?? findNamed(columns, name))?.text ?? items.get(name);
}

function qualifiedColumnText({ from }: Scope, node: ColumnReference, name: string): string | undefined {
  const relation = from?.relations.find(
    ({ alias, database }) =>
      alias.toLowerCase() === node.table?.name.toLowerCase() &&
      (node.schema === undefined || node.schema.name === database),
  );
  return relation?.columns.find((column) => column.name.toLowerCase() === name)?.text;
}

function relationOf(scope: Scope, alias: string): FromText['relations'][number] | undefined {
  return scope.from?.relations.find((relation) => relation.alias.toLowerCase() === alias.toLowerCase());
}

function selectItemText(text: string, name: string, named: boolean): string {
  return named ? `${text} AS ${quoteIdentifier(name)}` : text;
}

function columnList(names: readonly string[]): string {
  return names.length === 0 ? '' : ` (${names.map(quoteIdentifier).join(',')})`;
}

/** Throws 1350 or 1351 for clauses and variables that are not allowed in a view. */
export function checkViewQuery(query: QueryExpression): void {
  if (query.into !== undefined) throw sqlErrors.viewSelectClause('INTO');
  if (containsNode(query, ({ kind }) => VARIABLE_NODE_KINDS.has(String(kind)))) throw sqlErrors.viewSelectVariable();
}

const VARIABLE_NODE_KINDS: ReadonlySet<string> = new Set<Expression['kind']>([
  'user-variable',
  'system-variable',
  'variable-assignment',
  'parameter',
]);
