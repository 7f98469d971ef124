/** Copies accounts and roles with their password hashes, grants and default roles. */

import { SqlError } from '../engine/index.ts';
import { quoteAccount, quoteString, unquoteName } from '../parser/index.ts';
import {
  filterStatementText,
  isInternalAccount,
  isSystemDatabase,
  parseSqlMode,
  selectsAccount,
} from '../sql/index.ts';
import type { Connection } from './connection.ts';
import { ERRNO, hasErrno, ignoreErrnos, ServerError } from './errors.ts';
import { grantedDatabase, widensGrants } from './literal-grants.ts';
import { isServiceDatabase } from './managed-services.ts';
import { type Migration, updateState } from './migration.ts';
import type { MigrationProblem } from './schema.ts';
import { effectiveSelection } from './selection.ts';
import { replaceInBytes } from './sql-text.ts';

const ACCOUNT = '`(?:[^`]|``)*`(?:@`(?:[^`]|``)*`)?';
const DEFAULT_ROLES = new RegExp(` DEFAULT ROLE (${ACCOUNT}(?:,${ACCOUNT})*)`);
/** MariaDB repeats the password and the limits in the first row of SHOW GRANTS. */
const OPTIONS_IN_GRANT = new RegExp(`( TO ${ACCOUNT}) (?:IDENTIFIED|REQUIRE|WITH) .*?( WITH GRANT OPTION.*)?$`);
const PARTIAL_REVOKE = /^REVOKE (.*?) ON (`(?:[^`]|``)*`)\.\* FROM /;
const WRITE_PRIVILEGES = ['INSERT', 'UPDATE', 'DELETE'];
const MARIADB_PASSWORD = / IDENTIFIED BY PASSWORD /;

export interface Account {
  /** USER@HOST. */
  readonly name: string;
  /** CREATE USER or CREATE ROLE. It contains the password hash, so it is never printed. */
  readonly definition: Buffer;
  /** The statements that grant privileges and roles. */
  readonly grants: readonly string[];
  readonly defaultRoles: string | undefined;
}

function sqlAccount(name: string): string {
  // MariaDB's roles have no host.
  return name.endsWith('@') ? quoteString(name.slice(0, -1)) : quoteAccount(name, quoteString);
}

export async function listAccounts(server: Connection): Promise<readonly string[]> {
  const rows = await server.rows('SELECT User, Host FROM mysql.user ORDER BY 1, 2');
  return rows.map(([user, host]) => `${user}@${host}`).filter((name) => !isInternalAccount(name));
}

/** Rewrites a row of MariaDB's SHOW GRANTS for MySQL. */
function portableGrant(text: string): string {
  const grant = text.replace(/^(GRANT [A-Z ,]*)BINLOG MONITOR/, '$1REPLICATION CLIENT');
  if (/ WITH (GRANT|ADMIN) OPTION$/.test(grant) && !/ (IDENTIFIED|REQUIRE) /.test(grant)) return grant;
  return grant
    .replace(OPTIONS_IN_GRANT, (all, to: string) => (all.includes(' GRANT OPTION') ? `${to} WITH GRANT OPTION` : to))
    .replace(/^(SET DEFAULT ROLE .*) FOR /, '$1 TO ');
}

export async function readAccount(server: Connection, name: string, { isMariaDb = false } = {}): Promise<Account> {
  const account = sqlAccount(name);
  const grants = (await server.rows(`SHOW GRANTS FOR ${account}`)).map(([grant = '']) => grant);
  if (isMariaDb && name.endsWith('@')) {
    return { name, definition: Buffer.from(`CREATE ROLE ${account}`), grants, defaultRoles: undefined };
  }
  const text = (await server.rawRows(`SHOW CREATE USER ${account}`))[0]?.[0] ?? Buffer.alloc(0);
  const withoutRoles = replaceInBytes(text, DEFAULT_ROLES, '');
  return {
    name,
    definition: replaceInBytes(withoutRoles, MARIADB_PASSWORD, ' IDENTIFIED WITH mysql_native_password AS '),
    grants: isMariaDb ? grants.map(portableGrant) : grants,
    defaultRoles: DEFAULT_ROLES.exec(text.toString())?.[1],
  };
}

/** Returns the accounts that are to be copied. */
export async function readAccounts(migration: Migration): Promise<readonly Account[]> {
  const { source, progress, state } = migration;
  if (!state.selection.hasAccounts) return [];
  const accounts: Account[] = [];
  for (const name of await listAccounts(source)) {
    if (!selectsAccount(state.selection, name)) continue;
    if (!selectsAccount(effectiveSelection(state), name)) {
      progress.warn(
        `account ${name} already exists on the target, and keeps the password and privileges that it has there`,
      );
      continue;
    }
    if (migration.isMariaDb && name === 'PUBLIC@')
      progress.warn(
        'the privileges of PUBLIC go to an ordinary role, which no account has; grant them to each account',
      );
    const account = await ignoreErrnos(readAccount(source, name, migration), ERRNO.noSuchGrant, ERRNO.accountFailed);
    if (account !== undefined) accounts.push(account);
  }
  const secondaryPasswords = "SELECT User, Host FROM mysql.user WHERE User_attributes LIKE '%additional_password%'";
  for (const row of (await ignoreErrnos(source.rows(secondaryPasswords), ERRNO.unknownColumn)) ?? []) {
    progress.warn(`account ${row.join('@')}: its secondary password is not copied, only the current one`);
  }
  return accounts;
}

export async function dropAccounts(migration: Migration): Promise<void> {
  for (const name of migration.state.accounts) await migration.target.run(`DROP USER IF EXISTS ${sqlAccount(name)}`);
  await updateState(migration, { accounts: [] });
}

/** Creates the accounts without privileges. Returns those that the target refuses. */
export async function createAccounts(
  migration: Migration,
  accounts: readonly Account[],
): Promise<readonly MigrationProblem[]> {
  const { target, progress } = migration;
  await updateState(migration, { accounts: accounts.map(({ name }) => name) });
  const problems: MigrationProblem[] = [];
  for (const { name, definition } of accounts) {
    try {
      // Replication may have created the account since an earlier copy.
      await target.run(`DROP USER IF EXISTS ${sqlAccount(name)}`);
      for (const { message } of (await target.run(definition)).warnings) progress.warn(`account ${name}: ${message}`);
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      // A syntax error quotes the statement.
      const reason = error.errno === ERRNO.syntax ? 'Shoal does not support its authentication options' : error.reason;
      problems.push({ excludable: name, text: `account ${name}: ${reason} (error ${error.errno})` });
    }
  }
  return problems;
}

/** Returns one GRANT for each privilege of a GRANT. */
function splitGrantByPrivilege(grant: string): readonly string[] {
  const [, privileges, rest] = /^GRANT ([A-Z_ ,]+?)( ON .*)$/s.exec(grant) ?? [];
  return privileges?.split(/, ?/).map((privilege) => `GRANT ${privilege}${rest}`) ?? [grant];
}

async function runAndGetError(target: Connection, statement: string): Promise<string | undefined> {
  try {
    return (await target.run(statement)).warnings.find(({ errno }) => errno === ERRNO.optionIgnored)?.message;
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    return hasErrno(error, ERRNO.syntax, ERRNO.unknownPrivilege) ? 'Shoal has no such privilege' : error.reason;
  }
}

/** Returns the part of a grant that concerns migrated objects and roles. */
function restrictGrantToSelection({ state, progress }: Migration, grant: string): string | undefined {
  if (grant.startsWith('REVOKE')) return undefined;
  const origin = { database: '', invoker: undefined, sqlMode: parseSqlMode('') };
  try {
    const selected = filterStatementText(effectiveSelection(state), Buffer.from(grant), origin)?.toString();
    if (selected !== grant)
      progress.warn(
        `${selected === undefined ? 'not' : 'only partly'} copied: ${grant}: it names something that is not migrated`,
      );
    return selected;
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    // The target refuses the statement too, and its privileges are then tried one by one.
    return grant;
  }
}

/** Parses a partial revoke in the output of SHOW GRANTS. */
export function parseRevoke(grant: string): { privileges: readonly string[]; database: string } | undefined {
  const [, privileges, database] = PARTIAL_REVOKE.exec(grant) ?? [];
  if (privileges === undefined || database === undefined) return undefined;
  return { privileges: privileges.split(/, ?/), database: unquoteName(database) };
}

export function globalPrivileges(grants: readonly string[]): readonly string[] {
  return grants.flatMap((grant) => /^GRANT (.*?) ON \*\.\* TO /.exec(grant)?.[1]?.split(/, ?/) ?? []);
}

/**
 * Managed services revoke the right to change the system databases, which are read-only in Shoal. But the right to write
 * to `mysql` also allows account statements, so an account may keep it only if it may run those anyway.
 */
function isRedundantRevoke(statement: string, grants: readonly string[]): boolean {
  const { privileges = [], database = '' } = parseRevoke(statement) ?? {};
  if (isServiceDatabase(database)) return true;
  if (!isSystemDatabase(database) || privileges.includes('SELECT')) return false;
  const allowsAccountChanges = database === 'mysql' && privileges.some((name) => WRITE_PRIVILEGES.includes(name));
  return !allowsAccountChanges || globalPrivileges(grants).includes('CREATE USER');
}

/** Returns the partial revokes without which the account would have more privileges than on the source. */
export function neededRevokes({ grants }: Account): readonly string[] {
  return grants.filter((grant) => grant.startsWith('REVOKE') && !isRedundantRevoke(grant, grants));
}

/**
 * Grants privileges and roles, after all objects and accounts exist. A privilege that cannot be granted is a warning. A
 * partial revoke that cannot be copied is a problem, because the account would have more privileges than on the source.
 */
export async function grantPrivileges(
  migration: Migration,
  accounts: readonly Account[],
): Promise<readonly MigrationProblem[]> {
  const { target, progress } = migration;
  const problems: MigrationProblem[] = [];
  // The dry run does not change the target's settings.
  const omitsPatterns = await widensGrants(migration);
  for (const account of accounts) {
    const { name, defaultRoles } = account;
    const grants = account.grants.filter((grant) => !omitsPatterns || !/[_%\\]/.test(grantedDatabase(grant)));
    for (const revoke of neededRevokes(account))
      problems.push({ excludable: name, text: `account ${name}: Shoal has no partial revokes: ${revoke}` });
    const roles = defaultRoles === undefined ? [] : [`ALTER USER ${sqlAccount(name)} DEFAULT ROLE ${defaultRoles}`];
    for (const statement of [...grants, ...roles].flatMap(
      (grant) => restrictGrantToSelection(migration, grant) ?? [],
    )) {
      if ((await runAndGetError(target, statement)) === undefined) continue;
      for (const single of splitGrantByPrivilege(statement).flatMap(
        (grant) => restrictGrantToSelection(migration, grant) ?? [],
      )) {
        const reason = await runAndGetError(target, single);
        if (reason !== undefined) progress.warn(`not copied: ${single}: ${reason}`);
      }
    }
  }
  return problems;
}
