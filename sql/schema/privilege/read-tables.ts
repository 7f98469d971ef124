/** Finds the tables that an AST reads. MySQL checks SELECT on them before anything else. */

import {
  type BaseTable,
  isLeafKind,
  type QueryExpression,
  type TableName,
  type TableQuery,
} from '../../../parser/index.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import type { PrivilegeTargetTable, TableRequirement } from '../../statement/required-privileges.ts';

/** Names of the common table expressions in scope. They are case-sensitive, as in the planner. */
type CteScope = Pick<ReadonlySet<string>, 'has'>;

const EMPTY_CTE_SCOPE: CteScope = new Set();

function isNode(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array);
}

/** Returns the table that a name stands for. Throws 1046. */
export function qualifiedTable({ schema, name }: TableName, database: string | null): PrivilegeTargetTable {
  return { database: givenOrCurrentDatabase(schema, database), table: name.name };
}

export interface NamedTable extends PrivilegeTargetTable {
  /** The table's alias in the statement. */
  readonly alias: string | undefined;
}

export function tablesRead(node: unknown, database: string | null): readonly PrivilegeTargetTable[] {
  return tablesNamed(node, database).map(({ alias: _, ...table }) => table);
}

/** Returns the tables in the order in which MySQL checks them, with those of FROM first. */
export function tablesNamed(node: unknown, database: string | null): readonly NamedTable[] {
  const found: NamedTable[] = [];
  const add = (reference: BaseTable | TableQuery, scope: CteScope): void => {
    const { table: name } = reference;
    if (name.schema === undefined && scope.has(name.name.name)) return;
    const table = qualifiedTable(name, database);
    const alias = reference.kind === 'table' ? reference.alias?.name : undefined;
    found.push({ ...table, alias });
  };
  const visit = (value: unknown, scope: CteScope): void => {
    if (Array.isArray(value)) {
      for (const item of value) visit(item, scope);
      return;
    }
    if (!isNode(value) || isLeafKind(value['kind'])) return;
    if (value['kind'] === 'table' || value['kind'] === 'table-query') {
      add(value as unknown as BaseTable | TableQuery, scope);
      return;
    }
    const inner = 'with' in value ? visitWithClause(value as unknown as QueryExpression, scope, visit) : scope;
    if ('from' in value) visit(value['from'], inner);
    for (const name in value) if (name !== 'from' && name !== 'with') visit(value[name], inner);
  };
  visit(node, EMPTY_CTE_SCOPE);
  return found;
}

/** Visits a WITH clause. Each CTE sees the earlier ones, and itself if it is recursive. */
function visitWithClause(
  node: Pick<QueryExpression, 'with'>,
  outer: CteScope,
  visit: (value: unknown, scope: CteScope) => void,
): CteScope {
  if (node.with === undefined) return outer;
  const names = new Set<string>();
  const scope = { has: (name: string) => names.has(name) || outer.has(name) };
  for (const { name, query } of node.with.tables) {
    if (node.with.recursive) names.add(name.name);
    visit(query, scope);
    names.add(name.name);
  }
  return scope;
}

export function readPrivileges(node: unknown, database: string | null): readonly TableRequirement[] {
  return tablesRead(node, database).map((table) =>
    waivedForTemporaryTable({ kind: 'table', ...table, privileges: ['SELECT'] }),
  );
}

/** Requires all of the privileges on each named permanent table. */
export function tablePrivileges(
  tables: readonly TableName[],
  database: string | null,
  ...privileges: readonly string[]
): readonly TableRequirement[] {
  return tables.map((name) => ({ kind: 'table', ...qualifiedTable(name, database), privileges }));
}

/** Like `tablePrivileges`, for statements in which a temporary table hides the permanent table of its name. */
export function storedTablePrivileges(
  tables: readonly TableName[],
  database: string | null,
  ...privileges: readonly string[]
): readonly TableRequirement[] {
  return tablePrivileges(tables, database, ...privileges).map(waivedForTemporaryTable);
}

/** Like `tablePrivileges`, for statements for which privileges on single columns do not suffice. */
export function wholeTablePrivileges(
  tables: readonly TableName[],
  database: string | null,
  ...privileges: readonly string[]
): readonly TableRequirement[] {
  return tablePrivileges(tables, database, ...privileges).map((need) => ({ ...need, isOnWhole: true }));
}

export function waivedForTemporaryTable(need: TableRequirement): TableRequirement {
  return { ...need, waivedByTemporary: need.table };
}
