/** The privileges required by SHOW and DESCRIBE. Their results are also filtered to what the account may see. */

import type { AccountName, ShowStatement } from '../../../parser/index.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import {
  NO_REQUIREMENTS,
  type PrivilegeRequirement,
  type TableRequirement,
} from '../../statement/required-privileges.ts';
import { TABLE_PRIVILEGES } from './privilege-names.ts';
import { storedTablePrivileges, tablePrivileges, waivedForTemporaryTable } from './read-tables.ts';

/** Returns the requirement for describing a table, which is any privilege on it or its columns. */
export function describePrivilege(database: string, table: string): TableRequirement {
  return { kind: 'table', database, table, privileges: ['SELECT'], orAnythingOnTable: true, isLookedUp: true };
}

function showEventsPrivileges(database: string): readonly PrivilegeRequirement[] {
  return [{ kind: 'database', database, privileges: ['EVENT'] }];
}

/** Showing another account requires the privilege to read the system tables. */
function unlessOwnAccount(
  account: AccountName | undefined,
  otherwise: PrivilegeRequirement,
): readonly PrivilegeRequirement[] {
  if (account === undefined || account.kind === 'current-user') return NO_REQUIREMENTS;
  return [{ kind: 'self', account: `${account.user}@${account.host.toLowerCase()}`, otherwise }];
}

/** These show only the session's own state, facts about the server, or rows of information_schema that are filtered by account. */
type UnrestrictedKind =
  | 'databases'
  | 'character set'
  | 'collation'
  | 'plugins'
  | 'privileges'
  | 'engines'
  | 'variables'
  | 'status'
  | 'processlist'
  | 'config'
  | 'warnings'
  | 'errors'
  | 'warning count'
  | 'error count'
  | 'profile'
  | 'profiles'
  | 'open tables'
  | 'procedure status'
  | 'function status'
  | 'procedure code'
  | 'function code'
  | 'create procedure'
  | 'create function'
  | 'placement'
  | 'placement labels'
  | 'create placement policy'
  | 'create resource group'
  | 'analyze status'
  | 'stats_meta'
  | 'stats_healthy'
  // The rest are refused as not supported.
  | 'library status'
  | 'create library'
  | 'sequences'
  | 'create sequence'
  | 'builtins'
  | 'regions'
  | 'stats_histograms'
  | 'stats_topn'
  | 'stats_buckets'
  | 'other';

/** A kind of SHOW that has no case here and is not in the list does not compile. */
function noPrivilegesRequired(_kind: UnrestrictedKind): readonly PrivilegeRequirement[] {
  return NO_REQUIREMENTS;
}

export function showStatementPrivileges(
  { what }: Pick<ShowStatement, 'what'>,
  database: string | null,
): readonly PrivilegeRequirement[] {
  switch (what.kind) {
    case 'columns':
    case 'index':
      return tablePrivileges([what.table], database).map((place) =>
        waivedForTemporaryTable(describePrivilege(place.database, place.table)),
      );
    case 'create table':
      return storedTablePrivileges([what.table], database, ...TABLE_PRIVILEGES).map((need) => ({
        ...need,
        anyOfFor: 'SHOW',
        isOnWhole: true,
      }));
    case 'create view':
      return ['SELECT', 'SHOW VIEW'].flatMap((privilege) => tablePrivileges([what.table], database, privilege));
    case 'table regions':
    case 'table next_row_id':
      return tablePrivileges([what.table], database, 'SELECT');
    case 'placement of table':
      return tablePrivileges([what.table], database, 'SELECT').map((need) => ({ ...need, orAnythingOnTable: true }));
    case 'create database':
    case 'placement of database':
      return [{ kind: 'presence', database: what.database.name, isLookedUp: false }];
    case 'tables':
    case 'table status':
    case 'triggers':
      return [{ kind: 'presence', database: givenOrCurrentDatabase(what.database, database), isLookedUp: true }];
    case 'events':
      return showEventsPrivileges(givenOrCurrentDatabase(what.database, database));
    case 'create event':
      return showEventsPrivileges(givenOrCurrentDatabase(what.name.schema, database));
    case 'create trigger':
      // The catalog knows the trigger's table: see `catalogPrivileges`.
      return NO_REQUIREMENTS;
    case 'grants':
      return unlessOwnAccount(what.account, {
        kind: 'table',
        database: 'mysql',
        table: 'user',
        privileges: ['SELECT'],
      });
    case 'create user':
      return unlessOwnAccount(what.account, { kind: 'database', database: 'mysql', privileges: ['SELECT'] });
    case 'bindings':
      // A global binding shows the names and values of another account's statement.
      return what.scope === 'global' ? [{ kind: 'global', anyOf: ['SUPER'] }] : NO_REQUIREMENTS;
    case 'engine':
      return [{ kind: 'global', anyOf: ['PROCESS'] }];
    case 'backups':
    case 'restores':
    case 'backup logs status':
      return [{ kind: 'global', anyOf: ['SUPER', 'BACKUP_ADMIN'] }];
    case 'binary logs':
    case 'master status':
    case 'replica status':
    case 'slave status':
      return [{ kind: 'global', anyOf: ['SUPER', 'REPLICATION CLIENT'] }];
    case 'binlog events':
    case 'relaylog events':
    case 'replicas':
    case 'slave hosts':
      return [{ kind: 'global', anyOf: ['REPLICATION SLAVE'] }];
    default:
      return noPrivilegesRequired(what.kind);
  }
}
