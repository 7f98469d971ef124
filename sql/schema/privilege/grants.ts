/** Adds and removes the grants of an account, and formats them for SHOW GRANTS. */

import { groupBy } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import {
  type Privilege,
  type PrivilegeLevel,
  quoteAccount,
  quoteIdentifier,
  quoteQualified,
} from '../../../parser/index.ts';
import type { Account, Grant } from './account-store.ts';
import {
  ALL,
  COLUMN_PRIVILEGES,
  DATABASE_PRIVILEGES,
  DEFINER_PRIVILEGES,
  DYNAMIC_PRIVILEGES,
  GLOBAL_PRIVILEGES,
  GRANT_OPTION,
  isDynamicPrivilege,
  isStaticPrivilege,
  MYSQL_84_PRIVILEGES,
  TABLE_PRIVILEGES,
} from './privilege-names.ts';

export interface GrantLevel {
  readonly schema: string;
  readonly object: string;
}

/** The level of ON …; throws 1046 where it needs a current database and there is none. */
export function levelOf(on: PrivilegeLevel, database: string | null): GrantLevel {
  const schema = on.schema ?? database;
  if (schema === null) throw sqlErrors.noDb();
  const isRoutine = on.object === 'procedure' || on.object === 'function';
  return { schema, object: isRoutine ? routineObjectName(on.object, on.name) : on.name };
}

/** Returns the object name under which a routine's grants are stored. It cannot collide with a table name. */
export function routineObjectName(type: 'procedure' | 'function', name: string): string {
  return `\0${type.toUpperCase()}\0${name.toLowerCase()}`;
}

export interface RoutineName {
  readonly type: 'PROCEDURE' | 'FUNCTION';
  readonly name: string;
}

/** Decodes a routine's object name. Returns undefined for a table. */
export function routineOf(object: string): RoutineName | undefined {
  const [empty, type, name] = object.split('\0');
  return empty === '' && name !== undefined ? { type: type as RoutineName['type'], name } : undefined;
}

const ROUTINE_PRIVILEGES: readonly string[] = ['EXECUTE', 'ALTER ROUTINE'];

function normalizePrivilegeName(name: string): string {
  const upper = name.toUpperCase();
  return upper === 'ALL' ? ALL : upper;
}

/** What ALL PRIVILEGES means at a level. For `listed`, see `listedDynamicPrivileges`. */
export function allPrivilegesAt({ schema, object }: GrantLevel, listed = DYNAMIC_PRIVILEGES): readonly string[] {
  if (schema === '*') return [...GLOBAL_PRIVILEGES, ...listed];
  if (routineOf(object) !== undefined) return ROUTINE_PRIVILEGES;
  return object === '*' ? DATABASE_PRIVILEGES : TABLE_PRIVILEGES;
}

/** Throws 1144, 1149, 1221 and 3619 for privileges that do not exist at the level. */
export function checkGrantable(level: GrantLevel, privileges: readonly Privilege[]): void {
  const isGlobal = level.schema === '*';
  for (const { name, columns } of privileges) {
    const wanted = normalizePrivilegeName(name);
    if (columns.length > 0 && (level.object === '*' || !COLUMN_PRIVILEGES.includes(wanted))) {
      throw sqlErrors.illegalGrantForTable();
    }
    if (wanted === ALL || wanted === 'USAGE' || wanted === GRANT_OPTION || wanted === 'PROXY') continue;
    if (!isStaticPrivilege(wanted)) {
      if (!isDynamicPrivilege(wanted)) throw sqlErrors.syntaxError();
      if (!isGlobal) throw sqlErrors.illegalPrivilegeLevel(wanted);
    } else if (!allPrivilegesAt(level).includes(wanted)) {
      throw level.object === '*'
        ? sqlErrors.wrongUsage('DB GRANT', 'GLOBAL PRIVILEGES')
        : sqlErrors.illegalGrantForTable();
    }
  }
}

function dynamicPrivileges({ privileges }: Pick<Grant, 'privileges'>, listed = DYNAMIC_PRIVILEGES): readonly string[] {
  if (privileges.includes(ALL)) return listed;
  return privileges.filter(isDynamicPrivilege).sort();
}

/** Returns the dynamic privileges that have the grant option. */
export function grantableDynamicPrivileges(grant: Grant): readonly string[] {
  const { grantable, grantOption, privileges } = grant;
  if (grantable === undefined) return grantOption ? dynamicPrivileges(grant) : [];
  // Earlier versions stored ALL PRIVILEGES WITH GRANT OPTION with a list that lacks the privileges of 8.4.
  const isAll =
    privileges.includes(ALL) &&
    DYNAMIC_PRIVILEGES.every((name) => grantable.includes(name) || MYSQL_84_PRIVILEGES.has(name));
  return isAll ? [...new Set([...grantable, ...DYNAMIC_PRIVILEGES])] : grantable;
}

function namesWithoutColumns(privileges: readonly Privilege[]): readonly string[] {
  return privileges.filter(({ columns }) => columns.length === 0).map(({ name }) => normalizePrivilegeName(name));
}

function sameLevel(grant: Grant, level: GrantLevel): boolean {
  return grant.schema === level.schema && grant.object === level.object;
}

export function addGrant(
  grants: readonly Grant[],
  level: GrantLevel,
  privileges: readonly Privilege[],
  grantOption: boolean,
): readonly Grant[] {
  const existing = grants.find((grant) => sameLevel(grant, level));
  const plain = namesWithoutColumns(privileges);
  const columns: Record<string, readonly string[]> = { ...existing?.columns };
  for (const { name, columns: given } of privileges) {
    if (given.length === 0) continue;
    columns[name] = [...new Set([...(columns[name] ?? []), ...given.map((column) => column.name)])];
  }
  const all = [...new Set([...(existing?.privileges ?? []), ...plain])].filter((name) => name !== 'USAGE');
  const isOnlyDynamic =
    plain.some(isDynamicPrivilege) && !plain.some((name) => name !== 'USAGE' && !isDynamicPrivilege(name));
  const known = existing === undefined ? [] : grantableDynamicPrivileges(existing);
  const added = grantOption ? dynamicPrivileges({ privileges: plain }) : [];
  const grant: Grant = {
    ...level,
    privileges: all.includes(ALL) ? [ALL] : all,
    columns,
    grantOption: (grantOption && !isOnlyDynamic) || (existing?.grantOption ?? false),
    ...(level.schema === '*' ? { grantable: [...new Set([...known, ...added])] } : {}),
  };
  return [...grants.filter((other) => !sameLevel(other, level)), grant];
}

/** Undefined when there is no such grant. */
export function removeGrant(
  grants: readonly Grant[],
  level: GrantLevel,
  privileges: readonly Privilege[],
  listed = DYNAMIC_PRIVILEGES,
): readonly Grant[] | undefined {
  const existing = grants.find((grant) => sameLevel(grant, level));
  if (existing === undefined) return level.schema === '*' ? grants : undefined;
  const names = new Set(namesWithoutColumns(privileges));
  const others = grants.filter((grant) => grant !== existing);
  if (names.has(ALL))
    return existing.grantOption ? [...others, { ...existing, privileges: [], columns: {}, grantable: [] }] : others;
  // SET_USER_ID and its two successors overlap, so revoking only one side would have no effect.
  if (names.has('SET_USER_ID')) for (const name of DEFINER_PRIVILEGES) names.add(name);
  if (DEFINER_PRIVILEGES.some((name) => names.has(name))) names.add('SET_USER_ID');
  const held = existing.privileges.includes(ALL) ? allPrivilegesAt(level, listed) : existing.privileges;
  const columns: Record<string, readonly string[]> = { ...existing.columns };
  for (const { name, columns: taken } of privileges) {
    // Revoking a privilege on the table revokes it on all columns, too. Column names are not case-sensitive.
    const isTaken = (column: string): boolean =>
      taken.length === 0 || taken.some((other) => other.name.toLowerCase() === column.toLowerCase());
    const left = (columns[name] ?? []).filter((column) => !isTaken(column));
    if (left.length > 0) columns[name] = left;
    else delete columns[name];
  }
  const rest: Grant = {
    ...existing,
    privileges: held.filter((name) => !names.has(name)),
    columns,
    grantOption: existing.grantOption && !names.has(GRANT_OPTION),
    ...(level.schema === '*'
      ? { grantable: grantableDynamicPrivileges(existing).filter((name) => held.includes(name) && !names.has(name)) }
      : {}),
  };
  const isEmpty = rest.privileges.length === 0 && Object.keys(rest.columns).length === 0 && !rest.grantOption;
  return isEmpty ? others : [...others, rest];
}

function objectText({ schema, object }: Grant): string {
  const part = (name: string): string => (name === '*' ? '*' : quoteIdentifier(name));
  const routine = routineOf(object);
  if (routine !== undefined) return `${routine.type} ${quoteQualified(schema, routine.name)}`;
  return `${part(schema)}.${part(object)}`;
}

/** In MySQL's order; a privilege on columns follows the same one on the table. */
function privilegeText(grant: Grant, known: readonly string[]): string {
  const isWhole = grant.privileges.includes(ALL);
  if (routineOf(grant.object) !== undefined) {
    return ROUTINE_PRIVILEGES.filter((name) => isWhole || grant.privileges.includes(name)).join(', ') || 'USAGE';
  }
  if (isWhole && grant.schema !== '*') return ALL;
  const parts: string[] = [];
  for (const name of known) {
    if (isWhole || grant.privileges.includes(name)) parts.push(name);
    const columns = grant.columns[name];
    if (columns !== undefined) parts.push(`${name} (${[...columns].sort().map(quoteIdentifier).join(', ')})`);
  }
  return parts.join(', ') || 'USAGE';
}

/** Sorts plain names before patterns, and then alphabetically. */
function compareByObject(left: Grant, right: Grant): number {
  const key = ({ schema, object }: Grant): string =>
    `${object === '*' && /[%_]/.test(schema) ? 1 : 0}${schema}\0${object}`;
  return key(left) < key(right) ? -1 : 1;
}

/** Merges the grants of several accounts by level. */
function mergedGrants(accounts: readonly Account[]): readonly Grant[] {
  const grants = accounts.flatMap((account) => account.grants);
  const byLevel = groupBy(grants, ({ schema, object }) => `${schema}\0${object}`);
  return [...byLevel.values()].map((sameLevelGrants) => sameLevelGrants.reduce(union));
}

function union(left: Grant, right: Grant): Grant {
  const columns: Record<string, readonly string[]> = { ...left.columns };
  for (const [name, names] of Object.entries(right.columns)) {
    columns[name] = [...new Set([...(columns[name] ?? []), ...names])];
  }
  const privileges = [...new Set([...left.privileges, ...right.privileges])];
  return {
    ...left,
    privileges: privileges.includes(ALL) ? [ALL] : privileges,
    columns,
    grantOption: left.grantOption || right.grantOption,
    ...(left.schema === '*'
      ? { grantable: [...new Set([...grantableDynamicPrivileges(left), ...grantableDynamicPrivileges(right)])] }
      : {}),
  };
}

/**
 * Returns the rows of SHOW GRANTS: *.* first, then databases, tables and roles. The grants of the roles in `using` are
 * merged in.
 */
export function showGrantsLines(
  account: Account,
  using: readonly Account[] = [],
  listed = DYNAMIC_PRIVILEGES,
): readonly string[] {
  const grants = using.length === 0 ? account.grants : mergedGrants([account, ...using]);
  const to = quoteAccount(account);
  const row = (what: string, grant: Grant): string =>
    `GRANT ${what} ON ${objectText(grant)} TO ${to}${grant.grantOption ? ' WITH GRANT OPTION' : ''}`;
  const global = grants.find(({ schema }) => schema === '*');
  const rows = [
    global === undefined ? `GRANT USAGE ON *.* TO ${to}` : row(privilegeText(global, GLOBAL_PRIVILEGES), global),
  ];
  if (global !== undefined) {
    const grantable = new Set(grantableDynamicPrivileges(global));
    for (const grantOption of [false, true]) {
      const names = dynamicPrivileges(global, listed).filter((name) => grantable.has(name) === grantOption);
      if (names.length > 0) rows.push(row(names.join(','), { ...global, grantOption }));
    }
  }
  const others = grants.filter(({ schema }) => schema !== '*').sort(compareByObject);
  for (const isOnDatabase of [true, false]) {
    for (const grant of others) {
      if ((grant.object === '*') === isOnDatabase) rows.push(row(privilegeText(grant, DATABASE_PRIVILEGES), grant));
    }
  }
  const roles = account.roles.map(({ role, adminOption }) => ({ name: quoteAccount(role), adminOption }));
  for (const withAdmin of [false, true]) {
    const names = roles.filter(({ adminOption }) => adminOption === withAdmin).map(({ name }) => name);
    if (names.length > 0) rows.push(`GRANT ${names.sort().join(',')} TO ${to}${withAdmin ? ' WITH ADMIN OPTION' : ''}`);
  }
  return rows;
}
