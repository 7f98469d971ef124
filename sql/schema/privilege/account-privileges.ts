/** The privileges required by statements that manage accounts, roles and grants. */

import type {
  AccountName,
  GrantPrivileges,
  Privilege,
  PrivilegeLevel,
  RevokePrivileges,
  RoleStatement,
  Statement,
  UserSpecification,
} from '../../../parser/index.ts';
import {
  type AccountRequirement,
  NO_REQUIREMENTS,
  type PrivilegeRequirement,
  type PrivilegeTargetTable,
} from '../../statement/required-privileges.ts';
import { allPrivilegesAt, levelOf } from './grants.ts';
import { ALL, GRANT_OPTION, isDynamicPrivilege, isStaticPrivilege } from './privilege-names.ts';
import type { PrivilegeRules } from './privilege-rules.ts';

function keyOf(name: AccountName): string | undefined {
  return name.kind === 'current-user' ? undefined : `${name.user}@${name.host.toLowerCase()}`;
}

const CREATE_USER = ['CREATE USER'];

/**
 * Returns the privileges required to change these accounts. With `mayBeOwn`, changing one's own account requires none.
 */
function accountChangePrivileges(
  names: readonly AccountName[],
  orOnSystem: 'UPDATE' | 'DELETE',
  mayBeOwn = false,
): readonly AccountRequirement[] {
  return names.map((name) => ({ kind: 'account', account: keyOf(name), anyOf: CREATE_USER, orOnSystem, mayBeOwn }));
}

function dropRolePrivileges({ roles }: RoleStatement): readonly AccountRequirement[] {
  const anyOf = ['CREATE USER', 'DROP ROLE'];
  return roles.map((role) => ({
    kind: 'account',
    account: keyOf(role),
    anyOf,
    mayBeOwn: false,
    ifUnlocked: 'CREATE USER',
  }));
}

/** Only system users change the password, privileges or roles of a system user. */
function systemUserPrivileges(names: readonly AccountName[]): readonly PrivilegeRequirement[] {
  return names.flatMap((name) => keyOf(name) ?? []).map((account) => ({ kind: 'system-user', account }));
}

function roleAdminPrivilege(roles: readonly AccountName[]): PrivilegeRequirement {
  return { kind: 'role-admin', roles: roles.map(keyOf) };
}

const PROXY_PRIVILEGES: readonly PrivilegeRequirement[] = [{ kind: 'proxy' }];

/** Without a privilege, an account may change its password and its default roles. Any option is for administrators. */
function isSelfServiceAlterUser({ users, options, defaultRoles }: Extract<Statement, { kind: 'alter-user' }>): boolean {
  const isUnset = (option: unknown): boolean => option === undefined || (Array.isArray(option) && option.length === 0);
  const changesPassword = ({ plugin, password, randomPassword, discardOld }: UserSpecification): boolean =>
    plugin === undefined && (password !== undefined || randomPassword || discardOld);
  return Object.values(options).every(isUnset) && (defaultRoles !== undefined || users.every(changesPassword));
}

/** Dual passwords require a privilege even for one's own account. */
function secondPasswordPrivileges(
  users: readonly { readonly retainCurrent: boolean; readonly discardOld?: boolean }[],
): readonly PrivilegeRequirement[] {
  const hasSecond = users.some(({ retainCurrent, discardOld }) => retainCurrent || discardOld === true);
  return hasSecond
    ? [{ kind: 'global', anyOf: ['CREATE USER', 'APPLICATION_PASSWORD_ADMIN'], orOnSystem: 'UPDATE' }]
    : [];
}

function accountsOf(users: readonly UserSpecification[]): readonly AccountName[] {
  return users.map(({ account }) => account);
}

export const accountStatementPrivileges = {
  'create-user': ({ defaultRoles }) => {
    const creating: PrivilegeRequirement = { kind: 'global', anyOf: CREATE_USER, orOnSystem: 'INSERT' };
    return defaultRoles.length === 0 ? [creating] : [creating, roleAdminPrivilege(defaultRoles)];
  },
  'alter-user': (statement) => [
    ...accountChangePrivileges(accountsOf(statement.users), 'UPDATE', isSelfServiceAlterUser(statement)),
    ...secondPasswordPrivileges(statement.users),
  ],
  'drop-user': ({ accounts }) => accountChangePrivileges(accounts, 'DELETE'),
  'rename-user': ({ renames }) => renames.flatMap(({ from }) => accountChangePrivileges([from], 'UPDATE')),
  'create-role': () => [{ kind: 'global', anyOf: ['CREATE USER', 'CREATE ROLE'] }],
  'drop-role': dropRolePrivileges,
  'set-password': (statement) => {
    const key = statement.account && keyOf(statement.account);
    const second = secondPasswordPrivileges([statement]);
    if (key === undefined) return second;
    return [
      { kind: 'self', account: key, otherwise: { kind: 'database', database: 'mysql', privileges: ['UPDATE'] } },
      { kind: 'system-user', account: key },
      ...second,
    ];
  },
  'set-role': () => NO_REQUIREMENTS,
  'set-default-role': ({ accounts }) => accountChangePrivileges(accounts, 'UPDATE', true),
  grant: (statement, database) => [
    ...privilegesForGrant(statement, database),
    ...systemUserPrivileges(accountsOf(statement.to)),
  ],
  revoke: (statement, database) => {
    if (statement.on === undefined) return accountChangePrivileges(statement.from, 'UPDATE');
    return [
      ...privilegesForGrant({ ...statement, on: statement.on }, database),
      ...systemUserPrivileges(statement.from),
    ];
  },
  'grant-roles': ({ roles, to }) => [roleAdminPrivilege(roles), ...systemUserPrivileges(to)],
  'revoke-roles': ({ roles, from }) => [roleAdminPrivilege(roles), ...systemUserPrivileges(from)],
  'grant-proxy': () => PROXY_PRIVILEGES,
  'revoke-proxy': () => PROXY_PRIVILEGES,
} satisfies Partial<PrivilegeRules>;

type GrantOrRevoke = Pick<GrantPrivileges | RevokePrivileges, 'privileges'> & {
  readonly on: PrivilegeLevel;
};

/** GRANT and REVOKE require holding each privilege WITH GRANT OPTION. */
function privilegesForGrant(
  { privileges, on }: GrantOrRevoke,
  database: string | null,
): readonly PrivilegeRequirement[] {
  const level = levelOf(on, database);
  const { schema } = level;
  const names = new Set<string>([GRANT_OPTION]);
  for (const { name } of privileges) {
    if (name === ALL || name === 'ALL') for (const each of allPrivilegesAt(level)) names.add(each);
    else if (isStaticPrivilege(name) || isDynamicPrivilege(name)) names.add(name);
  }
  if (schema === '*') {
    const dynamic = [...names].filter(isDynamicPrivilege);
    const isStatic = dynamic.length === 0 || names.size > dynamic.length + 1;
    const fixed = [...names].filter((name) => !isDynamicPrivilege(name));
    const needs: PrivilegeRequirement[] = isStatic ? [{ kind: 'everywhere', privileges: fixed }] : [];
    if (dynamic.length > 0) needs.push({ kind: 'everywhere', privileges: dynamic, isDynamic: true });
    return needs;
  }
  if (on.object === 'function' || on.object === 'procedure') {
    const routine = { type: on.object, database: schema, name: on.name };
    return [...names].reverse().map((privilege) => ({ kind: 'routine', ...routine, privilege }));
  }
  if (on.name === '*') return [{ kind: 'database', database: schema, privileges: [...names], isPattern: true }];
  return privilegesForTableGrant({ database: schema, table: on.name }, [...names], privileges);
}

/** Requires each privilege on some part of the table first, and then on exactly the table or columns being granted. */
function privilegesForTableGrant(
  place: PrivilegeTargetTable,
  names: readonly string[],
  privileges: readonly Privilege[],
): readonly PrivilegeRequirement[] {
  const onColumns = privileges.filter(({ columns }) => columns.length > 0);
  const whole = names.filter((name) => !onColumns.some((privilege) => privilege.name === name));
  return [
    { kind: 'table', ...place, privileges: names },
    { kind: 'table', ...place, privileges: whole, isOnWhole: true },
    ...onColumns.map(({ name, columns }): PrivilegeRequirement => {
      const wanted = new Set(columns.map((column) => column.name));
      return { kind: 'columns', ...place, privilege: name, columns: wanted, isWildcard: false };
    }),
  ];
}
