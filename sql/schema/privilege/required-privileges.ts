/**
 * The privileges that a statement requires before it is bound. Every statement gets them from here, whether a client sent it as
 * text, prepared it, or it is part of a routine, trigger or event.
 */

import { stableTableId } from '../../../engine/index.ts';
import type { Statement, TableName } from '../../../parser/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import {
  NO_REQUIREMENTS,
  type PrivilegeRequirement,
  type TableRequirement,
} from '../../statement/required-privileges.ts';
import type { CatalogSnapshot } from '../catalog/catalog-snapshot.ts';
import { routinePrivilege } from './program-privileges.ts';
import { qualifiedTable } from './read-tables.ts';
import { statementPrivileges } from './statement-privileges.ts';

/** `catalog` includes the session's temporary tables. Throws 1046 for a name without a database. */
export function requiredPrivileges(
  statement: Statement,
  database: string | null,
  catalog: CatalogSnapshot,
): readonly PrivilegeRequirement[] {
  const needs = statementPrivileges(statement, database).filter((need) => !isWaivedForTemporaryTable(need, catalog));
  return [...needs, ...catalogPrivileges(statement, database, catalog.withoutTemporaryTables)];
}

function isWaivedForTemporaryTable(need: PrivilegeRequirement, catalog: CatalogSnapshot): boolean {
  if ((need.kind !== 'table' && need.kind !== 'database') || need.waivedByTemporary === undefined) return false;
  const table = catalog.table(need.database, need.waivedByTemporary);
  return table !== undefined && isTemporaryTable(table);
}

/** Returns the required privileges that depend on a stored object: on its definer, or on the table of a trigger. */
function catalogPrivileges(
  statement: Statement,
  database: string | null,
  catalog: CatalogSnapshot,
): readonly PrivilegeRequirement[] {
  switch (statement.kind) {
    case 'call': {
      const { database: home, table: name } = qualifiedTable(statement.procedure, database);
      const program = catalog.program('procedure', home, name);
      return [routinePrivilege({ type: 'procedure', database: home, name }, 'EXECUTE', program)];
    }
    case 'alter-program':
    case 'drop-program': {
      const { type } = statement;
      if (type === 'trigger') return triggerPrivileges(statement.name, database, catalog);
      const { database: home, table: name } = qualifiedTable(statement.name, database);
      const program = catalog.program(type, home, name);
      const owner = ownerPrivileges(program?.definer);
      if (type === 'event') return owner;
      return [routinePrivilege({ type, database: home, name }, 'ALTER ROUTINE', program), ...owner];
    }
    case 'drop-view':
      return statement.views.flatMap((name) => {
        const place = qualifiedTable(name, database);
        return ownerPrivileges(catalog.table(place.database, place.table)?.view?.definer);
      });
    case 'show':
      if (statement.what.kind !== 'create trigger') return NO_REQUIREMENTS;
      return triggerPrivileges(statement.what.name, database, catalog).map((need) => ({ ...need, hidesTable: true }));
    default:
      return NO_REQUIREMENTS;
  }
}

/** Only system users change the objects of a system user. */
function ownerPrivileges(definer: string | undefined): readonly PrivilegeRequirement[] {
  return definer === undefined ? NO_REQUIREMENTS : [{ kind: 'system-user', account: definer }];
}

/** There are none for a trigger that does not exist, which the statement reports itself. */
function triggerPrivileges(
  named: TableName,
  current: string | null,
  catalog: CatalogSnapshot,
): readonly TableRequirement[] {
  const { database, table: name } = qualifiedTable(named, current);
  const trigger = catalog.program('trigger', database, name)?.trigger;
  if (trigger === undefined) return [];
  const tables = [...(catalog.database(database)?.tables.values() ?? [])];
  // If the table is not found, the empty name matches no table grant, so the privilege is required on the database.
  const table = tables.find((each) => stableTableId(each) === trigger.table)?.name ?? '';
  return [{ kind: 'table', database, table, privileges: ['TRIGGER'] }];
}
