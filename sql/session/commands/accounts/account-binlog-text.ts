/**
 * Builds the binlog text of account statements. As in MySQL, passwords are replaced by their hashes, and names that
 * depend on the session are resolved. Other statements are logged as they were sent.
 */

import { appendTo } from '../../../../base/index.ts';
import {
  type AccountName,
  type AlterUser,
  type CreateUser,
  DdlTextEditor,
  type GrantPrivileges,
  type ProxyGrantStatement,
  quoteAccount,
  quoteIdentifier,
  quoteLoggedString,
  statementSource,
  type UserOptions,
  type UserSpecification,
  withoutVersionedComments,
} from '../../../../parser/index.ts';
import { type GrantLevel, levelOf, routineOf } from '../../../schema/privilege/grants.ts';
import {
  ALL,
  DEFINER_PRIVILEGES,
  GLOBAL_PRIVILEGES,
  isCompatibilityOnlyPrivilege,
  isDynamicPrivilege,
  MYSQL_84_PRIVILEGES,
} from '../../../schema/privilege/privilege-names.ts';
import type { Session, SessionWith } from '../../state/session.ts';
import { type AccountStatement, keyOfAccount, resolveAccount, specificationOf } from './account-names.ts';

type PasswordHashLookup = (given: UserSpecification) => string;

export function accountText(
  session: SessionWith<'accounts'>,
  statement: AccountStatement,
  source: Buffer,
  hashOf: PasswordHashLookup,
): string {
  switch (statement.kind) {
    case 'create-user':
      return createUserSql(session, statement, hashOf);
    case 'alter-user':
      // MySQL has no syntax for both default roles and a password. A cleartext password must never be logged, so it
      // forces the rewrite.
      if (statement.defaultRoles === undefined || statement.users.some(hasCleartextPassword))
        return alterUserSql(session, statement, hashOf);
      break;
    case 'set-password':
      return `ALTER USER ${userText(session, specificationOf(statement), hashOf, false)}`;
    case 'grant':
      return grantText(session, statement);
    case 'grant-proxy':
      return proxyText(session, statement);
    default:
  }
  const { sqlMode } = session.state;
  const text = statementSource(source, statement, sqlMode);
  // A privilege that gets comments may already be in one, and comments do not nest.
  const getsComments =
    statement.kind === 'revoke' &&
    statement.privileges.some(({ name }) => revokedPrivilege(name.toUpperCase()).includes('/*'));
  return rewriteForReplica(session, getsComments ? withoutVersionedComments(text, sqlMode) : text);
}

/**
 * Replaces CURRENT_USER and non-MySQL privileges, because a replica has no current user and rejects unknown privileges.
 */
function rewriteForReplica(session: Session, text: string): string {
  const editor = new DdlTextEditor(text, session.state.sqlMode);
  editor.replace('current-user', nameText(session, { kind: 'current-user' }));
  const { statement } = editor;
  for (const privilege of statement.kind === 'revoke' ? statement.privileges : []) {
    const name = privilege.name.toUpperCase();
    if (revokedPrivilege(name) !== name) editor.replace(privilege, revokedPrivilege(name));
  }
  return editor.isEdited ? editor.toString() : text;
}

/** A replica refuses privileges that it does not know. One of 8.4 is logged in comments, for MySQL 8.4 and for Shoal whatever it announces. */
function loggedPrivilege(name: string): string {
  if (MYSQL_84_PRIVILEGES.has(name)) return `USAGE /*!80400 , ${name} */ /*T! , ${name} */`;
  return isCompatibilityOnlyPrivilege(name) ? 'USAGE' : name;
}

/** Revoking SET_USER_ID revokes its successors too. MySQL 8.4 has only those, and ignores the old name in REVOKE. */
function revokedPrivilege(name: string): string {
  return name === 'SET_USER_ID' ? `${name} /*!80400 , ${DEFINER_PRIVILEGES.join(', ')} */` : loggedPrivilege(name);
}

/** On a replica that sees only USAGE, the clause would give the account the grant option for its static privileges. */
function grantOptionText({ privileges, grantOption }: GrantPrivileges): string {
  if (!grantOption) return '';
  const names = privileges.map(({ name }) => name.toUpperCase());
  if (!names.some(isDynamicPrivilege) || !names.every((name) => loggedPrivilege(name).startsWith('USAGE')))
    return ' WITH GRANT OPTION';
  return names.some((name) => MYSQL_84_PRIVILEGES.has(name)) ? ' /*T! WITH GRANT OPTION */' : '';
}

function hasCleartextPassword({ password, replace }: UserSpecification): boolean {
  return password !== undefined || replace !== undefined;
}

function nameText(session: Session, name: AccountName): string {
  return quoteAccount(resolveAccount(session, name), quoteLoggedString);
}

function createUserSql(session: SessionWith<'accounts'>, statement: CreateUser, hashOf: PasswordHashLookup): string {
  const { users, ifNotExists, defaultRoles, options } = statement;
  const specified = users.map((user) => userText(session, user, hashOf, true));
  const roles = defaultRoles.map((role) => quoteAccount(resolveAccount(session, role)));
  return [
    `CREATE USER ${ifNotExists ? 'IF NOT EXISTS ' : ''}${specified.join(',')}`,
    ...(roles.length === 0 ? [] : [`DEFAULT ROLE ${roles.join(',')}`]),
    ...optionTexts(options),
  ].join(' ');
}

function alterUserSql(
  session: SessionWith<'accounts'>,
  { users, ifExists, options }: AlterUser,
  hashOf: PasswordHashLookup,
): string {
  const specified = users.map((user) => userText(session, user, hashOf, false));
  return [`ALTER USER ${ifExists ? 'IF EXISTS ' : ''}${specified.join(',')}`, ...optionTexts(options)].join(' ');
}

/** Returns the account's name with its credentials. */
function userText(
  session: SessionWith<'accounts'>,
  given: UserSpecification,
  hashOf: PasswordHashLookup,
  isNew: boolean,
): string {
  const { plugin, password, authenticationString, randomPassword, retainCurrent, discardOld } = given;
  const hasSecret = password !== undefined || authenticationString !== undefined || randomPassword;
  const known = session.server.accounts.getByName(keyOfAccount(session, given.account))?.plugin;
  const name = plugin ?? (isNew ? undefined : known) ?? 'caching_sha2_password';
  return [
    nameText(session, given.account),
    isNew || hasSecret || plugin !== undefined ? ` IDENTIFIED WITH '${name}'` : '',
    hasSecret ? ` AS ${quoteLoggedString(hashOf(given))}` : '',
    retainCurrent ? ' RETAIN CURRENT PASSWORD' : '',
    discardOld ? ' DISCARD OLD PASSWORD' : '',
  ].join('');
}

/** The order in which MySQL writes the password options after ACCOUNT LOCK. */
const PASSWORD_OPTIONS = ['PASSWORD HISTORY', 'PASSWORD REUSE', 'PASSWORD REQUIRE', 'FAILED_LOGIN', 'PASSWORD_LOCK'];

export function optionTexts({
  require,
  resources = [],
  password = [],
  locked,
  comment,
  attribute,
}: Partial<UserOptions>): readonly string[] {
  const texts = password.map((option) => option.toUpperCase());
  return [
    ...(require === undefined ? [] : [`REQUIRE ${requireClauseSql(require)}`]),
    ...(resources.length === 0
      ? []
      : ['WITH', ...resources.map(({ name, value }) => `${name.toUpperCase()} ${value}`)]),
    ...texts.filter((text) => text.startsWith('PASSWORD EXPIRE')),
    ...(locked === undefined ? [] : [`ACCOUNT ${locked ? 'LOCK' : 'UNLOCK'}`]),
    ...PASSWORD_OPTIONS.flatMap((start) => texts.filter((text) => text.startsWith(start))),
    ...(comment === undefined ? [] : [`COMMENT ${quoteLoggedString(comment)}`]),
    ...(attribute === undefined ? [] : [`ATTRIBUTE ${quoteLoggedString(attribute)}`]),
  ];
}

function requireClauseSql(require: NonNullable<UserOptions['require']>): string {
  if (typeof require === 'string') return require.toUpperCase();
  const items = ['subject', 'issuer', 'cipher'].flatMap((wanted) => require.filter(({ name }) => name === wanted));
  return items.map(({ name, value }) => `${name.toUpperCase()} ${quoteLoggedString(value)}`).join(' ');
}

function grantText(session: Session, statement: GrantPrivileges): string {
  const { privileges, on, to } = statement;
  const level = levelOf(on, session.state.database);
  const texts = new Map<string, string[]>();
  for (const { name, columns } of privileges) {
    const given = name.toUpperCase();
    const upper = given === 'ALL' ? ALL : loggedPrivilege(given);
    const ofColumns = columns.map((column) => quoteIdentifier(column.name)).join(', ');
    appendTo(texts, upper, columns.length === 0 ? upper : `${upper} (${ofColumns})`);
  }
  const names = new Set([...GLOBAL_PRIVILEGES.filter((name) => texts.has(name)), ...texts.keys()]);
  const accounts = to.map(({ account }) => nameText(session, account)).join(',');
  return [
    `GRANT ${[...names].flatMap((name) => [...new Set(texts.get(name))]).join(', ')}`,
    `ON ${on.object === undefined || on.object === 'table' ? '' : `${on.object.toUpperCase()} `}${levelText(level)}`,
    `TO ${accounts}${grantOptionText(statement)}`,
  ].join(' ');
}

function levelText({ schema, object }: GrantLevel): string {
  const part = (name: string): string => (name === '*' ? name : quoteIdentifier(name));
  return `${part(schema)}.${part(routineOf(object)?.name ?? object)}`;
}

function proxyText(session: Session, { proxied, accounts, grantOption }: ProxyGrantStatement): string {
  const names = accounts.map((account) => nameText(session, account)).join(',');
  return `GRANT PROXY ON ${nameText(session, proxied)} TO ${names}${grantOption ? ' WITH GRANT OPTION' : ''}`;
}
