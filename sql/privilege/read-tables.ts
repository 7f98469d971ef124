/** The tables that a query or another piece of a syntax tree reads: MySQL asks for SELECT on them before it looks at anything else. */

import {
  type BaseTable,
  isLeafKind,
  type QueryExpression,
  type TableName,
  type TableQuery,
} from '../../parser/index.ts';
import type { GuardedTable, Need, TableNeed } from '../statement/needs.ts';

/** Names of common table expressions in sight. */
type Scope = ReadonlySet<string>;

const NOTHING: Scope = new Set();

function isNode(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array);
}

/** The table a name stands for; undefined without a database, which is an error of its own. */
export function tableAt({ schema, name }: TableName, database: string | null): GuardedTable | undefined {
  const found = schema?.name ?? database;
  return found === null ? undefined : { database: found, table: name.name };
}

export interface NamedTable extends GuardedTable {
  /** What the statement calls it. */
  readonly alias: string | undefined;
}

export function tablesRead(node: unknown, database: string | null): readonly GuardedTable[] {
  return tablesNamed(node, database).map(({ alias: _, ...table }) => table);
}

/** In the order in which MySQL looks at them: those of FROM before those of other clauses. */
export function tablesNamed(node: unknown, database: string | null): readonly NamedTable[] {
  const found: NamedTable[] = [];
  const add = (reference: BaseTable | TableQuery, scope: Scope): void => {
    const { table: name } = reference;
    if (name.schema === undefined && scope.has(name.name.name.toLowerCase())) return;
    const table = tableAt(name, database);
    const alias = reference.kind === 'table' ? reference.alias?.name : undefined;
    if (table !== undefined) found.push({ ...table, alias });
  };
  const visit = (value: unknown, scope: Scope): void => {
    if (Array.isArray(value)) {
      for (const item of value) visit(item, scope);
      return;
    }
    if (!isNode(value) || isLeafKind(value['kind'])) return;
    if (value['kind'] === 'table' || value['kind'] === 'table-query') {
      add(value as unknown as BaseTable | TableQuery, scope);
      return;
    }
    const inner = 'with' in value ? visitWith(value as unknown as QueryExpression, scope, visit) : scope;
    if ('from' in value) visit(value['from'], inner);
    for (const name in value) if (name !== 'from' && name !== 'with') visit(value[name], inner);
  };
  visit(node, NOTHING);
  return found;
}

/** Each expression sees those before it, and itself where it is recursive. */
function visitWith(
  node: Pick<QueryExpression, 'with'>,
  outer: Scope,
  visit: (value: unknown, scope: Scope) => void,
): Scope {
  if (node.with === undefined) return outer;
  const scope = new Set(outer);
  for (const { name, query } of node.with.tables) {
    const known = name.name.toLowerCase();
    if (node.with.recursive) scope.add(known);
    visit(query, new Set(scope));
    scope.add(known);
  }
  return scope;
}

export function readingNeeds(node: unknown, database: string | null): readonly Need[] {
  return tablesRead(node, database).map((table) => ({ kind: 'table', ...table, privileges: ['SELECT'] }));
}

/** All of the privileges on each of the tables. */
export function eachTable(
  tables: readonly TableName[],
  database: string | null,
  ...privileges: readonly string[]
): readonly TableNeed[] {
  const places = tables.map((name) => tableAt(name, database)).filter((place) => place !== undefined);
  return places.map((place) => ({ kind: 'table', ...place, privileges }));
}
