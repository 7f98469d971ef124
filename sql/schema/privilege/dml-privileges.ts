/** The privileges required by queries and DML statements. */

import type {
  BaseTable,
  Delete,
  Insert,
  LoadData,
  QueryExpression,
  TableName,
  TableReference,
  Update,
  WithClause,
} from '../../../parser/index.ts';
import type { PrivilegeRequirement, TableRequirement } from '../../statement/required-privileges.ts';
import type { PrivilegeRule } from './privilege-rules.ts';
import { readPrivileges, storedTablePrivileges } from './read-tables.ts';

const FILE_PRIVILEGE: PrivilegeRequirement = { kind: 'global', anyOf: ['FILE'] };

/** The tables that a join names itself, neither those inside of derived tables nor common table expressions. */
function joinedBaseTables(references: readonly TableReference[], ctes: WithClause | undefined): readonly BaseTable[] {
  const isCte = ({ schema, name }: TableName): boolean =>
    schema === undefined && ctes?.tables.some((cte) => cte.name.name === name.name) === true;
  return references.flatMap((reference): readonly BaseTable[] => {
    if (reference.kind === 'table') return isCte(reference.table) ? [] : [reference];
    return reference.kind === 'join' ? joinedBaseTables([reference.left, reference.right], ctes) : [];
  });
}

function namesOf(tables: readonly BaseTable[]): readonly TableName[] {
  return tables.map(({ table }) => table);
}

/** The planner adds what FOR UPDATE needs, for each table that it locks. */
export const queryPrivileges: PrivilegeRule<QueryExpression> = (query, database) => {
  const needs = readPrivileges(query, database);
  return query.into === undefined || query.into.kind === 'variables' ? needs : [FILE_PRIVILEGE, ...needs];
};

export const insertPrivileges: PrivilegeRule<Insert> = (statement, database) => {
  const privileges = ['INSERT'];
  if (statement.onDuplicateKeyUpdate.length > 0) privileges.push('UPDATE');
  if (statement.replace) privileges.push('DELETE');
  return [
    ...storedTablePrivileges([statement.table], database, ...privileges),
    ...readPrivileges([statement.source, statement.onDuplicateKeyUpdate, statement.returning], database),
  ];
};

export const loadDataPrivileges: PrivilegeRule<LoadData> = ({ table, duplicates, local, assignments }, database) => {
  const privileges = duplicates === 'replace' ? ['INSERT', 'DELETE'] : ['INSERT'];
  const needs = [...storedTablePrivileges([table], database, ...privileges), ...readPrivileges(assignments, database)];
  return local ? needs : [{ kind: 'everywhere', privileges: ['FILE'] }, ...needs];
};

/** A multi-table UPDATE requires SELECT or UPDATE on each table. The binder adds UPDATE for the assigned columns. */
export const updatePrivileges: PrivilegeRule<Update> = (
  { with: ctes, tables, where, assignments, orderBy, returning },
  database,
) => {
  const named = joinedBaseTables(tables, ctes);
  const isSingle = tables.length === 1 && tables[0]?.kind === 'table';
  const names = namesOf(named);
  const targets: readonly TableRequirement[] = isSingle
    ? storedTablePrivileges(names, database, 'UPDATE')
    : storedTablePrivileges(names, database, 'SELECT', 'UPDATE').map((need) => ({
        ...need,
        anyOfFor: 'SELECT',
      }));
  const own = new Set(named);
  const others = tables.map((reference) => withoutHandledTables(reference, own));
  return [
    ...targets,
    ...readPrivileges({ with: ctes, from: others, where, assignments, orderBy, returning }, database),
  ];
};

/** Returns a table reference without the tables that were already handled. */
function withoutHandledTables(reference: TableReference, known: ReadonlySet<BaseTable>): unknown {
  if (reference.kind === 'table') return known.has(reference) ? undefined : reference;
  if (reference.kind !== 'join') return reference;
  return [withoutHandledTables(reference.left, known), withoutHandledTables(reference.right, known), reference.on];
}

/** The planner adds DELETE on the targets of a multiple-table DELETE, which may be aliases. */
export const deletePrivileges: PrivilegeRule<Delete> = (
  { with: ctes, targets, from, where, orderBy, returning },
  database,
) => {
  if (targets !== undefined) return readPrivileges({ with: ctes, from, where }, database);
  return [
    ...storedTablePrivileges(namesOf(joinedBaseTables(from, ctes)), database, 'DELETE'),
    ...readPrivileges({ with: ctes, where, orderBy, returning }, database),
  ];
};
