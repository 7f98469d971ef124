/** Compares the migrated accounts: their passwords, options, privileges and roles. No message shows a password hash. */

import { quoteIdentifier, unquoteName } from '../parser/index.ts';
import { selectsAccount, selectsPrivileges } from '../sql/index.ts';
import { type Account, listAccounts, neededRevokes, readAccount } from './accounts.ts';
import type { Connection } from './connection.ts';
import { widensGrants } from './literal-grants.ts';
import type { Migration } from './migration.ts';
import type { Schema } from './schema.ts';
import { effectiveSelection } from './selection.ts';
import { plainName } from './sql-text.ts';

const NAME = '`(?:[^`]|``)*`';
const PRIVILEGE_GRANT = new RegExp(`^GRANT ((?:[^\`]|${NAME})+?) ON ((?:\\w+ )?(\\*|${NAME})\\.(\\*|${NAME})) TO `);
const PRIVILEGE = new RegExp(`(\\w+(?: \\w+)*)(?: \\(((?:${NAME}|, )+)\\))?`, 'g');
const ROLE_GRANT = new RegExp(`^GRANT ((?:${NAME}|[@,])+) TO `);
const ROLE = new RegExp(`(${NAME})(?:@(${NAME}))?`, 'g');
/** The clauses of SHOW CREATE USER that MariaDB and Shoal print alike. */
const PORTABLE_CLAUSES = /\*[0-9A-F]{40}|ACCOUNT LOCK|REQUIRE (?:SSL|X509)|MAX_(?:\w+_HOUR|USER_CONNECTIONS) [1-9]\d*/g;

/** What can be granted on both servers. The copy has warned about everything else. */
interface GrantableOnBothServers {
  readonly privileges: ReadonlySet<string>;
  hasLevel(database: string, name: string): boolean;
  hasRole(name: string): boolean;
}

function rolesIn(list: string | undefined, { hasRole }: GrantableOnBothServers): readonly string[] {
  return [...(list ?? '').matchAll(ROLE)]
    .map(([, user = '', host = '%']) => `${unquoteName(user)}@${unquoteName(host)}`)
    .filter(hasRole);
}

/** Splits a row of SHOW GRANTS into single privileges and roles. */
function privilegesAndRolesIn(grant: string, grantable: GrantableOnBothServers): readonly string[] {
  const admin = grant.endsWith(' WITH ADMIN OPTION') ? ' WITH ADMIN OPTION' : '';
  const [, list, level, database = '', name = ''] = PRIVILEGE_GRANT.exec(grant) ?? [];
  if (list === undefined)
    return rolesIn(ROLE_GRANT.exec(grant)?.[1], grantable).map((role) => `the role ${role}${admin}`);
  if (!grantable.hasLevel(unquoteName(database), unquoteName(name))) return [];
  const rights = [...list.matchAll(PRIVILEGE)].flatMap(([, privilege = '', columns]) => {
    // MariaDB abbreviates global privileges too.
    if (privilege === 'ALL PRIVILEGES') return database === '*' ? [...grantable.privileges] : privilege;
    if (!grantable.privileges.has(privilege)) return [];
    return columns?.split(', ').map((column) => `${privilege} (${column.toLowerCase()})`) ?? privilege;
  });
  if (grant.endsWith(' WITH GRANT OPTION') && (rights.length > 0 || list === 'USAGE')) rights.push('GRANT OPTION');
  return rights.map((right) => `${right} ON ${level?.startsWith('`') ? level : level?.toLowerCase()}`);
}

async function knownPrivileges(server: Connection): Promise<readonly string[]> {
  const names = (await server.rows('SHOW PRIVILEGES')).map(([name = '']) => name.toUpperCase());
  return names.filter((name) => !['USAGE', 'PROXY', 'GRANT OPTION'].includes(name));
}

async function readGrantable({ source, target, state }: Migration, schema: Schema): Promise<GrantableOnBothServers> {
  const selection = effectiveSelection(state);
  const [theirs, ours] = [await knownPrivileges(source), await knownPrivileges(target)];
  // Privileges outlive their object, but cannot be granted without it.
  const objects = new Set([...schema.tables, ...schema.programs].map((object) => plainName(object).toLowerCase()));
  return {
    privileges: new Set(theirs.filter((name) => ours.includes(name))),
    hasLevel: (database, name) =>
      name === '*'
        ? selectsPrivileges(selection, database, name)
        : objects.has(plainName({ database, name }).toLowerCase()),
    hasRole: (name) => selectsAccount(selection, name),
  };
}

function accountDifferences(
  { isMariaDb }: Migration,
  theirs: Account,
  ours: Account,
  grantable: GrantableOnBothServers,
): readonly string[] {
  const optionsOf = ({ definition }: Account): string | undefined => {
    const text = definition.toString('latin1');
    return isMariaDb ? text.match(PORTABLE_CLAUSES)?.sort().join() : text;
  };
  const grantee = ` TO ${quoteIdentifier(theirs.name.slice(0, theirs.name.lastIndexOf('@')))}`;
  const rightsOf = ({ grants, defaultRoles }: Account): ReadonlySet<string> =>
    new Set([
      // MariaDB also lists the grants of the roles that a role has.
      ...grants.filter((grant) => grant.includes(grantee)).flatMap((grant) => privilegesAndRolesIn(grant, grantable)),
      ...(isMariaDb ? [] : rolesIn(defaultRoles, grantable).map((role) => `the default role ${role}`)),
    ]);
  const [expected, found] = [rightsOf(theirs), rightsOf(ours)];
  const isMariaDbRole = isMariaDb && theirs.name.endsWith('@');
  return [
    ...(isMariaDbRole || optionsOf(theirs) === optionsOf(ours)
      ? []
      : ['has another password or other options on the target']),
    ...[...expected].filter((right) => !found.has(right)).map((right) => `lacks ${right} on the target`),
    ...[...found].filter((right) => !expected.has(right)).map((right) => `has ${right} only on the target`),
    ...neededRevokes(theirs).map((revoke) => `has a partial revoke, which Shoal cannot enforce: ${revoke}`),
  ].map((text) => `account ${theirs.name} ${text}`);
}

/** Returns the differences between the source's accounts and the target, which must not be applying changes. */
export async function compareAccounts(
  migration: Migration,
  accounts: readonly Account[],
  schema: Schema,
): Promise<readonly string[]> {
  const { target, state, progress } = migration;
  const grantable = await readGrantable(migration, schema);
  const unmatched = new Set((await listAccounts(target)).filter(grantable.hasRole));
  const differences: string[] = [];
  if (await widensGrants(migration))
    differences.push('database grants are patterns only on the target; run SET PERSIST partial_revokes = ON there');
  for (const theirs of accounts) {
    const name = theirs.name.replace(/@$/, '@%');
    if (unmatched.delete(name))
      differences.push(...accountDifferences(migration, theirs, await readAccount(target, name), grantable));
    else differences.push(`account ${name} is missing on the target`);
  }
  for (const name of unmatched) {
    // An account that the migration has not copied may be the user's own.
    if (state.accounts.includes(name)) differences.push(`account ${name} exists only on the target`);
    else progress.warn(`only the target has the account ${name}; drop it if the source has dropped it`);
  }
  return differences;
}
