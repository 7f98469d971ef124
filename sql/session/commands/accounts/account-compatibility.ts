/** Refuses the clauses of account statements that Shoal parses but would not enforce. */

import { type SqlError, sqlErrors } from '../../../../engine/index.ts';
import type { GrantPrivileges, RevokePrivileges, UserSpecification } from '../../../../parser/index.ts';
import { withOptions } from '../../../schema/privilege/account-options.ts';
import { type Account, LIMIT_NAMES } from '../../../schema/privilege/account-store.ts';
import { databasePrivileges, globalPrivileges } from '../../../schema/privilege/granted.ts';
import { allPrivilegesAt, type GrantLevel } from '../../../schema/privilege/grants.ts';
import { refuseUnlessReplayed, reportUnreplicableOnNewer } from '../../../statement/compatibility.ts';
import type { Session, SessionWith } from '../../state/session.ts';
import type { AccountStatement } from './account-names.ts';

const NO_OPTIONS = { password: [], locked: undefined, comment: undefined, attribute: undefined };

/** Returns the error with which MySQL 8.4 and 9 refuse a statement that MySQL 8.0 runs. */
function newerMysqlError(statement: AccountStatement): SqlError | undefined {
  const { kind } = statement;
  if (kind === 'grant' && statement.privileges.some(({ name }) => name === 'SET_USER_ID'))
    return sqlErrors.syntaxOfShoalOnly('SET_USER_ID');
  if (kind !== 'create-user' && kind !== 'alter-user') return undefined;
  const plugin = 'mysql_native_password';
  const isNamed = statement.users.some((user) => user.plugin?.toLowerCase() === plugin);
  return isNamed ? sqlErrors.pluginIsNotLoaded(plugin) : undefined;
}

/** Throws 1235, or in strict mode the error that would stop a replica. */
export function checkIgnoredAccountClauses({ state }: Session, statement: AccountStatement): void {
  const { kind } = statement;
  // Dumps have root's right to grant PROXY on the anonymous account, which means nothing where nobody can be a proxy.
  if (kind === 'grant-proxy' && !(statement.proxied.kind === 'account' && statement.proxied.user === ''))
    refuseUnlessReplayed(state, { what: 'GRANT PROXY', instead: 'there are no proxy users' });
  // Not even a replica may let an account in with fewer factors.
  if ((kind === 'create-user' || kind === 'alter-user') && statement.users.some((user) => user.hasMoreFactors))
    throw sqlErrors.notHonored('multifactor authentication', 'an account has exactly one authentication factor');
  reportUnreplicableOnNewer(state, () => newerMysqlError(statement));
}

/**
 * Before MySQL 8.0, GRANT could also change an account. Dumps of MariaDB repeat an account's hash and options in it, so
 * such a clause is accepted if it changes nothing. Throws 1064 otherwise.
 */
export function checkAccountClausesOfGrant(
  session: Session,
  { accountOptions }: GrantPrivileges,
  given: UserSpecification,
  account: Account,
): void {
  // An applier has run these clauses as ALTER USER.
  if (session.replicatedStep !== undefined) return;
  const changed = withOptions(account, { ...NO_OPTIONS, ...accountOptions }, 0);
  const clause = [
    !keepsCredentials(given, account) && 'IDENTIFIED',
    tlsRequirementOf(changed) !== tlsRequirementOf(account) && 'REQUIRE',
    LIMIT_NAMES.find((name) => (changed.limits?.[name] ?? 0) !== (account.limits?.[name] ?? 0))?.toUpperCase(),
  ].find((name) => typeof name === 'string');
  if (clause !== undefined) throw sqlErrors.syntaxOfShoalOnly(clause);
}

function tlsRequirementOf({ requireTls, certificate }: Account): string {
  return JSON.stringify([requireTls, certificate && Object.entries(certificate).sort()]);
}

function keepsCredentials(given: UserSpecification, account: Account): boolean {
  const { plugin = account.plugin, authenticationString: hash } = given;
  if ((given.password ?? given.replace) !== undefined) return false;
  if (given.randomPassword || given.retainCurrent || given.discardOld || given.hasMoreFactors) return false;
  if (hash === undefined) return given.plugin === undefined;
  return plugin === account.plugin && Buffer.from(hash).toString('latin1') === account.authentication;
}

/** With partial_revokes, MySQL would exempt the database from the account's global privilege. Throws 1235. */
export function refusePartialRevoke(
  { server }: SessionWith<'accounts'>,
  { privileges }: RevokePrivileges,
  level: GrantLevel,
  account: Account,
): void {
  if (!server.accounts.hasLiteralDatabaseGrants || level.schema === '*' || level.object !== '*') return;
  const names = privileges.flatMap(({ name }) => (/^ALL( PRIVILEGES)?$/.test(name) ? allPrivilegesAt(level) : name));
  const [global, own] = [globalPrivileges([account]), databasePrivileges([account], level.schema, Object.is)];
  if (names.some((name) => global.has(name) && !own.has(name)))
    throw sqlErrors.notHonored('partial revokes', 'a global privilege cannot be revoked for one database');
}
