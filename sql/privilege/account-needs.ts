/** Statements about accounts, roles and privileges. */

import type {
  AccountName,
  GrantPrivileges,
  Privilege,
  PrivilegeLevel,
  RevokePrivileges,
  RoleStatement,
  Statement,
  UserSpecification,
} from '../../parser/index.ts';
import { type AccountNeed, type GuardedTable, type Need, NO_NEEDS } from '../statement/needs.ts';
import { allPrivilegesAt } from './grants.ts';
import { ALL, GRANT_OPTION, isDynamicPrivilege, isStaticPrivilege, withGrantOption } from './privilege-names.ts';

type AccountKind =
  | 'alter-user'
  | 'create-role'
  | 'create-user'
  | 'drop-role'
  | 'drop-user'
  | 'grant'
  | 'grant-proxy'
  | 'grant-roles'
  | 'rename-user'
  | 'revoke'
  | 'revoke-proxy'
  | 'revoke-roles'
  | 'set-default-role'
  | 'set-password'
  | 'set-role';

type NeedsOf<K extends AccountKind> = (
  statement: Extract<Statement, { readonly kind: K }>,
  database: string | null,
) => readonly Need[];

function keyOf(name: AccountName): string | undefined {
  return name.kind === 'current-user' ? undefined : `${name.user}@${name.host.toLowerCase()}`;
}

const CREATE_USER = ['CREATE USER'];

/** To change these accounts, or their rows; one's own may need nothing. */
function changing(
  names: readonly AccountName[],
  orOnSystem: 'UPDATE' | 'DELETE',
  mayBeOwn = false,
): readonly AccountNeed[] {
  return names.map((name) => ({ kind: 'account', account: keyOf(name), anyOf: CREATE_USER, orOnSystem, mayBeOwn }));
}

function dropRoleNeeds({ roles }: RoleStatement): readonly AccountNeed[] {
  const anyOf = ['CREATE USER', 'DROP ROLE'];
  return roles.map((role) => ({ kind: 'account', account: keyOf(role), anyOf, mayBeOwn: false }));
}

const PROXY: readonly Need[] = [{ kind: 'proxy' }];

/** New credentials are all that an account may give itself. */
function changesOnlyCredentials({ options, defaultRoles }: Extract<Statement, { kind: 'alter-user' }>): boolean {
  const { require, resources, password, locked, comment, attribute } = options;
  const settings = [require, locked, comment, attribute, defaultRoles];
  return resources.length === 0 && password.length === 0 && settings.every((setting) => setting === undefined);
}

/** Two passwords at a time are not for everybody, not even their own. */
function secondPasswordNeeds(
  users: readonly { readonly retainCurrent: boolean; readonly discardOld?: boolean }[],
): readonly Need[] {
  const hasSecond = users.some(({ retainCurrent, discardOld }) => retainCurrent || discardOld === true);
  return hasSecond
    ? [{ kind: 'global', anyOf: ['CREATE USER', 'APPLICATION_PASSWORD_ADMIN'], orOnSystem: 'UPDATE' }]
    : [];
}

function accountsOf(users: readonly UserSpecification[]): readonly AccountName[] {
  return users.map(({ account }) => account);
}

export const accountNeeds: { readonly [K in AccountKind]: NeedsOf<K> } = {
  'create-user': ({ defaultRoles }) => {
    const creating: Need = { kind: 'global', anyOf: CREATE_USER, orOnSystem: 'INSERT' };
    return defaultRoles.length === 0 ? [creating] : [creating, { kind: 'role-admin', roles: defaultRoles.map(keyOf) }];
  },
  'alter-user': (statement) => [
    ...changing(accountsOf(statement.users), 'UPDATE', changesOnlyCredentials(statement)),
    ...secondPasswordNeeds(statement.users),
  ],
  'drop-user': ({ accounts }) => changing(accounts, 'DELETE'),
  'rename-user': ({ renames }) =>
    changing(
      renames.map(({ from }) => from),
      'UPDATE',
    ),
  'create-role': () => [{ kind: 'global', anyOf: ['CREATE USER', 'CREATE ROLE'] }],
  'drop-role': dropRoleNeeds,
  'set-password': (statement) => {
    const key = statement.account && keyOf(statement.account);
    const second = secondPasswordNeeds([statement]);
    if (key === undefined) return second;
    return [
      { kind: 'self', account: key, otherwise: { kind: 'database', database: 'mysql', privileges: ['UPDATE'] } },
      ...second,
    ];
  },
  'set-role': () => NO_NEEDS,
  'set-default-role': ({ accounts }) => changing(accounts, 'UPDATE', true),
  grant: grantNeeds,
  revoke: (statement, database) => {
    if (statement.on === undefined) return changing(statement.from, 'UPDATE');
    return grantNeeds({ ...statement, on: statement.on, grantOption: false }, database);
  },
  'grant-roles': ({ roles }) => [{ kind: 'role-admin', roles: roles.map(keyOf) }],
  'revoke-roles': ({ roles }) => [{ kind: 'role-admin', roles: roles.map(keyOf) }],
  'grant-proxy': () => PROXY,
  'revoke-proxy': () => PROXY,
};

type Granting = Pick<GrantPrivileges | RevokePrivileges, 'privileges'> & {
  readonly on: PrivilegeLevel;
  readonly grantOption: boolean;
};

/** Nobody gives away what he does not hold himself WITH GRANT OPTION. */
function grantNeeds({ privileges, on }: Granting, database: string | null): readonly Need[] {
  const schema = on.schema ?? database;
  if (schema === null) return NO_NEEDS;
  const level = { schema, object: on.name };
  const names = new Set<string>([GRANT_OPTION]);
  for (const { name } of privileges) {
    if (name === ALL || name === 'ALL') for (const each of allPrivilegesAt(level)) names.add(each);
    else if (isStaticPrivilege(name) || isDynamicPrivilege(name)) names.add(name);
  }
  if (schema === '*') {
    const dynamic = [...names].filter(isDynamicPrivilege);
    const isStatic = dynamic.length === 0 || names.size > dynamic.length + 1;
    const fixed = [...names].filter((name) => !isDynamicPrivilege(name));
    return [
      ...(isStatic ? [{ kind: 'everywhere', privileges: fixed } as const] : []),
      ...(dynamic.length > 0
        ? [
            {
              kind: 'everywhere',
              privileges: dynamic.flatMap((name) => [name, withGrantOption(name)]),
              isDynamic: true,
            } as const,
          ]
        : []),
    ];
  }
  if (on.name === '*') return [{ kind: 'database', database: schema, privileges: [...names] }];
  if (on.object === 'function' || on.object === 'procedure') {
    return [{ kind: 'database', database: schema, privileges: [...names] }];
  }
  return tableGrantNeeds({ database: schema, table: on.name }, [...names], privileges);
}

/** First each privilege on something of the table, then on all that is given away. */
function tableGrantNeeds(
  place: GuardedTable,
  names: readonly string[],
  privileges: readonly Privilege[],
): readonly Need[] {
  const onColumns = privileges.filter(({ columns }) => columns.length > 0);
  const whole = names.filter((name) => !onColumns.some((privilege) => privilege.name === name));
  return [
    { kind: 'table', ...place, privileges: names },
    { kind: 'table', ...place, privileges: whole, isOnWhole: true },
    ...onColumns.map(({ name, columns }): Need => {
      const wanted = new Set(columns.map((column) => column.name));
      return { kind: 'columns', ...place, privilege: name, columns: wanted, isWildcard: false };
    }),
  ];
}
