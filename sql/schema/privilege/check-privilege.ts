/** Checks one required privilege against an account's grants, and throws MySQL's error if it is missing. */

import { SqlError, sqlErrors } from '../../../engine/index.ts';
import type {
  AccountRequirement,
  AllGlobalRequirement,
  AnyPrivilegeRequirement,
  ColumnRequirement,
  DatabaseRequirement,
  DefinerRequirement,
  GlobalRequirement,
  PrivilegeRequirement,
  RoleAdminRequirement,
  RoutineName,
  RoutineRequirement,
  TableRequirement,
  ViewRequirement,
} from '../../statement/required-privileges.ts';
import { type Account, type Accounts, accountName, splitAccountName } from './account-store.ts';
import { globalPrivileges, type Privileges } from './granted.ts';
import { routineObjectName } from './grants.ts';
import {
  DEFINER_PRIVILEGES,
  deniedCommandText,
  GRANT_OPTION,
  isDynamicPrivilege,
  MYSQL_84_PRIVILEGES,
  withGrantOption,
} from './privilege-names.ts';
import { EffectivePrivileges } from './rights.ts';
import { isSystemRole, withInherited } from './roles.ts';
import { isInformationSchema, isReadableByAll, requiresProcessPrivilege } from './system-tables.ts';

/** The identity whose privileges are checked: a session, or the definer of a view. */
export interface Principal {
  readonly rights: EffectivePrivileges;
  /** The account. */
  readonly user: string;
  readonly host: string;
  /** The client's host, which errors about tables show. */
  readonly clientHost: string;
  /** Returns the database-level privileges currently in effect. */
  databasePrivileges(database: string): Privileges;
}

type Check<Need> = (need: Need, holder: Principal, store: Accounts) => void;

const CHECKS: { readonly [Need in PrivilegeRequirement as Need['kind']]: Check<Need> } = {
  global: checkGlobal,
  everywhere: checkAllGlobalPrivileges,
  database: checkDatabase,
  presence: checkAnyDatabasePrivilege,
  table: checkTable,
  columns: checkColumns,
  routine: checkRoutine,
  view: checkView,
  self: ({ account, otherwise }, holder, store) => {
    if (account !== accountName(holder.user, holder.host)) checkPrivilege(otherwise, holder, store);
  },
  account: checkAccount,
  'system-user': ({ account }, holder, store) => checkSystemUser(account, holder, store),
  definer: checkDefiner,
  'role-admin': checkRoleAdmin,
  proxy: (_, { rights: { global }, user, host }) => {
    if (!global.has('SUPER') || !global.has(GRANT_OPTION)) throw sqlErrors.accessDeniedNoPassword(user, host);
  },
};

export function checkPrivilege(need: PrivilegeRequirement, holder: Principal, store: Accounts): void {
  (CHECKS[need.kind] as Check<PrivilegeRequirement>)(need, holder, store);
}

/* ------------------------------------------------------------------ levels */

/** Formats alternative privileges as MySQL does: with "or" for dynamic privileges, and otherwise as a list. */
function privilegeAlternativesText(names: readonly string[]): string {
  const last = names.at(-1) ?? '';
  if (names.length < 2 || !isDynamicPrivilege(last)) return names.join(', ');
  return `${names.slice(0, -1).join(', ')} or ${last}`;
}

const SYSTEM_DATABASE = 'mysql';

function checkGlobal({ anyOf, isAllOf, orOnSystem, named, isForXa }: GlobalRequirement, holder: Principal): void {
  const { global } = holder.rights;
  const holds = (name: string): boolean => global.has(name);
  if (isAllOf === true) {
    if (!anyOf.every(holds)) throw sqlErrors.severalAccessDenied(anyOf.join(' and '));
  } else if (!anyOf.some(holds)) {
    if (orOnSystem !== undefined && (holds(orOnSystem) || holder.databasePrivileges(SYSTEM_DATABASE).has(orOnSystem)))
      return;
    if (isForXa === true) throw sqlErrors.xaerRmerr();
    throw sqlErrors.specificAccessDenied(named ?? privilegeAlternativesText(anyOf));
  }
}

function checkAllGlobalPrivileges(
  { privileges, isDynamic }: AllGlobalRequirement,
  holder: Principal,
  store: Accounts,
): void {
  const { global } = holder.rights;
  if (privileges.every((name) => (isDynamic === true ? mayGrant(global, name) : global.has(name)))) return;
  throw isDynamic === true ? sqlErrors.specificAccessDenied(GRANT_OPTION) : accessDenied(holder, store);
}

function mayGrant(global: Privileges, dynamic: string): boolean {
  const holds = (name: string): boolean =>
    global.has(name) && global.has(isDynamicPrivilege(name) ? withGrantOption(name) : GRANT_OPTION);
  if (dynamic === 'SET_USER_ID' && DEFINER_PRIVILEGES.every(holds)) return true;
  return holds(dynamic) || holds(MYSQL_84_PRIVILEGES.get(dynamic) ?? dynamic);
}

/** As at login, the message says whether a password was used. */
function accessDenied({ user, host, clientHost }: Principal, store: Accounts): SqlError {
  return sqlErrors.accessDenied(user, clientHost, (store.get(user, host)?.authentication ?? '') !== '');
}

function checkDatabase({ database, privileges, isPattern }: DatabaseRequirement, holder: Principal): void {
  const inDatabase = isPattern === true ? holder.rights.onPattern(database) : holder.databasePrivileges(database);
  const holds = (name: string): boolean => inDatabase.has(name) || holder.rights.global.has(name);
  if (isInformationSchema(database) || !privileges.every(holds)) {
    throw sqlErrors.dbAccessDenied(holder.user, holder.host, database);
  }
}

function checkAnyDatabasePrivilege({ database }: AnyPrivilegeRequirement, holder: Principal): void {
  if (isInformationSchema(database) || holder.rights.holdsOnDatabases()) return;
  if (holder.rights.hasAnyInDatabase(database)) return;
  throw sqlErrors.dbAccessDenied(holder.user, holder.host, database);
}

function checkTable(need: TableRequirement, holder: Principal): void {
  const { database, table, privileges, anyOfFor } = need;
  const { rights, user, clientHost } = holder;
  const onlyReads = privileges.length === 1 && privileges[0] === 'SELECT';
  if (isInformationSchema(database)) {
    if (anyOfFor === undefined && !onlyReads) throw sqlErrors.dbAccessDenied(user, holder.host, database);
    if (onlyReads && requiresProcessPrivilege(table) && !rights.global.has('PROCESS')) {
      throw sqlErrors.specificAccessDenied('PROCESS');
    }
    return;
  }
  if (onlyReads && isReadableByAll(database, table)) return;
  const where = { database, table, inDatabase: holder.databasePrivileges(database) };
  const missing = rights.missingOnTable(privileges, where, need.isOnWhole !== true);
  if (need.orAnythingOnTable === true && rights.onTable(database, table) !== undefined) return;
  if (missing.length === 0 || (anyOfFor !== undefined && missing.length < privileges.length)) return;
  const { orInDatabase, orGlobally } = need;
  if (orGlobally !== undefined && rights.global.has(orGlobally)) return;
  if (orInDatabase !== undefined && (rights.global.has(orInDatabase) || where.inDatabase.has(orInDatabase))) return;
  if (need.hidesTable === true) throw sqlErrors.specificAccessDenied(deniedCommandText(missing));
  const shown = need.isNamedInFull === true ? `${database}.${table}` : table;
  throw sqlErrors.tableAccessDenied(anyOfFor ?? deniedCommandText(missing), user, clientHost, shown);
}

function checkColumns({ database, table, privilege, columns, isWildcard }: ColumnRequirement, holder: Principal): void {
  if (isInformationSchema(database) || (privilege === 'SELECT' && isReadableByAll(database, table))) return;
  const where = { database, table, inDatabase: holder.databasePrivileges(database) };
  if (holder.rights.missingOnTable([privilege], where, false).length === 0) return;
  const granted = holder.rights.onTable(database, table)?.columns.get(privilege);
  const names = [...columns];
  const denied = names.findIndex((column) => granted?.has(column.toLowerCase()) !== true);
  if (denied < 0) return;
  if (isWildcard && denied > 0) throw sqlErrors.tableAccessDenied(privilege, holder.user, holder.clientHost, table);
  throw sqlErrors.columnAccessDenied(privilege, holder.user, holder.clientHost, names[denied]!, table);
}

export function hasRoutinePrivilege(
  holder: Principal,
  { type, database, name }: RoutineName,
  privilege: string,
): boolean {
  if (holder.rights.global.has(privilege) || holder.databasePrivileges(database).has(privilege)) return true;
  return holder.rights.onTable(database, routineObjectName(type, name))?.privileges.has(privilege) === true;
}

function checkRoutine(need: RoutineRequirement, holder: Principal): void {
  const { database, name, privilege, exempt } = need;
  if (hasRoutinePrivilege(holder, need, privilege) || exempt === accountName(holder.user, holder.host)) return;
  const command = deniedCommandText([privilege]).toLowerCase();
  throw sqlErrors.procAccessDenied(command, holder.user, holder.host, `${database}.${name}`);
}

/* ------------------------------------------------------------------ accounts */

/** An account with SYSTEM_USER is changed only by others that have it. */
function checkSystemUser(account: string | undefined, { rights }: Principal, store: Accounts): void {
  const target = account === undefined ? undefined : store.getByName(account);
  if (target === undefined || rights.global.has('SYSTEM_USER')) return;
  if (globalPrivileges([target]).has('SYSTEM_USER')) throw sqlErrors.specificAccessDenied('SYSTEM_USER');
}

function checkAccount(
  { account, anyOf, orOnSystem, mayBeOwn, ifUnlocked }: AccountRequirement,
  holder: Principal,
  store: Accounts,
): void {
  const isOwn = account === undefined || account === accountName(holder.user, holder.host);
  if (isOwn && mayBeOwn) return;
  checkGlobal({ kind: 'global', anyOf, orOnSystem }, holder);
  if (ifUnlocked !== undefined && (account === undefined || store.getByName(account)?.locked === false)) {
    checkGlobal({ kind: 'global', anyOf: [ifUnlocked] }, holder);
  }
  if (!isOwn) checkSystemUser(account, holder, store);
}

function checkDefiner({ account }: DefinerRequirement, holder: Principal, store: Accounts): void {
  if (account === accountName(holder.user, holder.host)) return;
  checkGlobal(
    { kind: 'global', anyOf: ['SUPER', 'SET_USER_ID', 'SET_ANY_DEFINER'], named: 'SUPER or SET_USER_ID' },
    holder,
  );
  if (store.getByName(account) === undefined && !holder.rights.global.has('SET_USER_ID'))
    checkGlobal({ kind: 'global', anyOf: ['SUPER', 'ALLOW_NONEXISTENT_DEFINER'] }, holder);
  checkSystemUser(account, holder, store);
}

function checkRoleAdmin({ roles }: RoleAdminRequirement, holder: Principal, store: Accounts): void {
  const { global } = holder.rights;
  const own = store.get(holder.user, holder.host)?.roles ?? [];
  const administers = (role: string | undefined): boolean =>
    own.some((granted) => granted.role === role && granted.adminOption);
  if (!global.has('ROLE_ADMIN') && !global.has('SUPER') && !roles.every(administers)) {
    throw sqlErrors.specificAccessDenied('WITH ADMIN, ROLE_ADMIN, SUPER');
  }
  if (!global.has('SYSTEM_USER') && roles.some((role) => role !== undefined && isSystemRole(store, role))) {
    throw sqlErrors.specificAccessDenied('SYSTEM_USER');
  }
}

/* ------------------------------------------------------------------ views */

/**
 * Checks a view's query against its definer or the invoker. A failure is reported as an invalid view, so that it
 * reveals nothing about the query.
 */
function checkView(need: ViewRequirement, holder: Principal, store: Accounts): void {
  const { database, view, definer, needs } = need;
  const inner = definer === undefined ? holder : definerOf(definer, holder, store);
  try {
    for (const need of needs) checkPrivilege(need, inner, store);
  } catch (error) {
    throw error instanceof SqlError && error.errno !== NO_SUCH_DEFINER ? sqlErrors.viewInvalid(database, view) : error;
  }
  if (need.isExplained === true) checkExplainOfView(need, holder, store);
}

function checkExplainOfView({ database, view, needs }: ViewRequirement, holder: Principal, store: Accounts): void {
  try {
    checkTable({ kind: 'table', database, table: view, privileges: ['SHOW VIEW'] }, holder);
    for (const need of needs) checkPrivilege(need, holder, store);
  } catch (error) {
    throw error instanceof SqlError ? sqlErrors.viewNoExplain() : error;
  }
}

const NO_SUCH_DEFINER = 1449;

function definerOf(definer: string, invoker: Principal, store: Accounts): Principal {
  const account = store.getByName(definer);
  if (account === undefined) {
    const { global } = invoker.rights;
    if (!global.has('SUPER') && !global.has('SET_USER_ID')) {
      throw accessDenied(invoker, store);
    }
    throw sqlErrors.noSuchDefiner(...splitAccountName(definer));
  }
  return principalFor(account, store);
}

/** Returns the account's privileges with the roles that a login would activate. */
function principalFor(account: Account, store: Accounts): Principal {
  const active = account.defaultRoles.filter((name) => account.roles.some(({ role }) => role === name));
  const rights = new EffectivePrivileges({
    own: [account],
    roles: withInherited(store, active),
    isLiteral: store.hasLiteralDatabaseGrants,
  });
  const { user, host } = account;
  return { rights, user, host, clientHost: host, databasePrivileges: (database) => rights.onDatabase(database) };
}
