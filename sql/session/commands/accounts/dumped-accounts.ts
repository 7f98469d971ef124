/** Translates the rows of MySQL's and MariaDB's grant tables, as a dump has them, into account statements. */

import { tryOr } from '../../../../base/index.ts';
import { quoteIdentifier, quoteString } from '../../../../parser/index.ts';
import { accountName } from '../../../schema/privilege/account-store.ts';
import { patternOfDatabase } from '../../../schema/privilege/granted.ts';
import { isInternalAccount } from '../../replication/selection/selection.ts';

/** The values of a row by lower-case column name. NULL is undefined. */
export type DumpedRow = ReadonlyMap<string, Buffer | undefined>;

export interface DumpedStatement {
  /** The account that the statement creates or changes, as `user@host`. */
  readonly account: string;
  /** Undefined if the row cannot be loaded. CREATE USER has the password hash, so the text must not be logged. */
  readonly sql: string | undefined;
  /** What the statement creates, and what must exist before it can run: accounts and grants of roles. */
  readonly provides?: string;
  readonly needs: readonly string[];
  /** What is lost of the row. */
  readonly loss?: string | undefined;
  /** The row shows that its server had partial_revokes on, so that its database grants were not patterns. */
  readonly provesLiteralGrants?: boolean;
  /** For a grant on a database whose name is a pattern: the grant on just that name, and what takes back `sql`. */
  readonly literal?: { readonly sql: string; readonly revocation: string };
}

/** The columns of mysql.user and mysql.db without `_priv`, in the order of the bits in MariaDB's `access` value. */
const PRIVILEGE_COLUMNS =
  `select insert update delete create drop reload shutdown process file grant references index alter show_db
  super create_tmp_table lock_tables execute repl_slave repl_client create_view show_view create_routine alter_routine create_user
  event trigger create_tablespace`.split(/\s+/);
const PRIVILEGE_NAMES: Readonly<Record<string, string>> = {
  grant: 'GRANT OPTION',
  show_db: 'SHOW DATABASES',
  create_tmp_table: 'CREATE TEMPORARY TABLES',
  repl_slave: 'REPLICATION SLAVE',
  repl_client: 'REPLICATION CLIENT',
};
const RESOURCE_LIMIT_COLUMNS = {
  MAX_QUERIES_PER_HOUR: 'max_questions',
  MAX_UPDATES_PER_HOUR: 'max_updates',
  MAX_CONNECTIONS_PER_HOUR: 'max_connections',
  MAX_USER_CONNECTIONS: 'max_user_connections',
};
const PRIVILEGE_NAME_PATTERN = /^(\w+|(create|show) view|(alter|show create) routine)$/i;
const MARIADB_SSL_TYPES = ['', 'ANY', 'X509', 'SPECIFIED'];

interface UserAttributes {
  readonly metadata?: unknown;
  readonly Restrictions?: unknown;
  readonly additional_password?: unknown;
  readonly multi_factor_authentication?: unknown;
  readonly Password_locking?: { readonly failed_login_attempts?: number; readonly password_lock_time_days?: number };
}

function text(row: DumpedRow, column: string): string {
  return row.get(column)?.toString() ?? '';
}

/** MariaDB's roles have no host. */
function accountOf(row: DumpedRow, user = 'user', host = 'host'): { key: string; sql: string } {
  const [name, place] = [text(row, user), text(row, host) || '%'];
  return { key: accountName(name, place), sql: `${quoteString(name)}@${quoteString(place)}` };
}

function privilegeName(word: string): string {
  return PRIVILEGE_NAMES[word.toLowerCase()] ?? word.toUpperCase().replaceAll('_', ' ');
}

function grant(
  row: DumpedRow,
  privileges: readonly string[],
  level: string,
  withOption = false,
): readonly DumpedStatement[] {
  if (privileges.length === 0) return [];
  const { key, sql } = accountOf(row);
  const list = privileges.filter((name) => name !== 'GRANT OPTION').join(', ') || 'USAGE';
  const option = withOption || privileges.includes('GRANT OPTION') ? ' WITH GRANT OPTION' : '';
  return [{ account: key, needs: [key], sql: `GRANT ${list} ON ${level} TO ${sql}${option}` }];
}

function privilegesFromFlagColumns(row: DumpedRow): readonly string[] {
  return [...PRIVILEGE_COLUMNS, 'create_role', 'drop_role']
    .filter((name) => text(row, `${name}_priv`) === 'Y')
    .map(privilegeName);
}

/**
 * Returns the members of a SET column. Shoal has no system-versioned tables, and so no privilege for their history. Any
 * other text becomes one word, which GRANT refuses as an unknown privilege.
 */
function listedPrivileges(row: DumpedRow, column: string): readonly string[] {
  return text(row, column)
    .split(',')
    .filter((word) => word !== '' && word !== 'Delete versioning rows')
    .map((word) => (PRIVILEGE_NAME_PATTERN.test(word) ? privilegeName(word) : word.replace(/\W/g, '_')));
}

function objectOf(row: DumpedRow, column: string): string {
  return `${quoteIdentifier(text(row, 'db'))}.${quoteIdentifier(text(row, column))}`;
}

function tlsClause(row: DumpedRow): string {
  const type = text(row, 'ssl_type');
  if (type !== 'SPECIFIED') return `REQUIRE ${type === 'ANY' ? 'SSL' : type === 'X509' ? 'X509' : 'NONE'}`;
  const parts = Object.entries({ SUBJECT: 'x509_subject', ISSUER: 'x509_issuer', CIPHER: 'ssl_cipher' });
  return `REQUIRE ${parts.flatMap(([word, column]) => (text(row, column) ? `${word} ${quoteString(text(row, column))}` : [])).join(' AND ')}`;
}

function passwordClauses(row: DumpedRow, { Password_locking: locking }: UserAttributes): readonly string[] {
  const number = (column: string): number | undefined => (row.get(column) ? Number(text(row, column)) : undefined);
  const [lifetime, history, reuse] = ['password_lifetime', 'password_reuse_history', 'password_reuse_time'].map(number);
  const current = text(row, 'password_require_current');
  const lockDays = Number(locking?.password_lock_time_days ?? 0);
  const expiry =
    lifetime === 0 ? 'NEVER' : lifetime === undefined || lifetime < 0 ? 'DEFAULT' : `INTERVAL ${lifetime} DAY`;
  return [
    `PASSWORD EXPIRE ${text(row, 'password_expired') === 'Y' ? '' : expiry}`,
    history === undefined ? '' : `PASSWORD HISTORY ${history}`,
    reuse === undefined ? '' : `PASSWORD REUSE INTERVAL ${reuse} DAY`,
    current === '' ? '' : `PASSWORD REQUIRE CURRENT ${current === 'N' ? 'OPTIONAL' : ''}`,
    locking === undefined ? '' : `FAILED_LOGIN_ATTEMPTS ${Number(locking.failed_login_attempts ?? 0)}`,
    locking === undefined ? '' : `PASSWORD_LOCK_TIME ${lockDays < 0 ? 'UNBOUNDED' : lockDays}`,
  ];
}

function parseJsonObject(json: string): object {
  return tryOr({}, () => Object(JSON.parse(json)));
}

function statementsFromUserRow(row: DumpedRow): readonly DumpedStatement[] {
  const { key, sql } = accountOf(row);
  if (isInternalAccount(key)) return [];
  const attributes: UserAttributes = parseJsonObject(text(row, 'user_attributes'));
  if (attributes.Restrictions !== undefined || attributes.multi_factor_authentication !== undefined) {
    const loss = 'it has partial revokes or several authentication factors, which Shoal could not enforce';
    return [
      { account: key, needs: [], sql: undefined, loss, provesLiteralGrants: attributes.Restrictions !== undefined },
    ];
  }
  // MySQL 5.6 and MariaDB before 10.4 have the hash in the column Password.
  const hash = row.get('authentication_string')?.toString('hex') || row.get('password')?.toString('hex');
  const clauses = [
    `CREATE USER ${sql} IDENTIFIED WITH ${quoteString(text(row, 'plugin') || 'mysql_native_password')}`,
    hash ? `AS 0x${hash}` : '',
    tlsClause(row),
    'WITH',
    ...Object.entries(RESOURCE_LIMIT_COLUMNS).map(([word, column]) => `${word} ${Number(text(row, column))}`),
    ...passwordClauses(row, attributes),
    `ACCOUNT ${text(row, 'account_locked') === 'Y' || text(row, 'is_role') === 'Y' ? 'LOCK' : 'UNLOCK'}`,
    attributes.metadata === undefined ? '' : `ATTRIBUTE ${quoteString(JSON.stringify(attributes.metadata))}`,
  ];
  const loss = attributes.additional_password === undefined ? undefined : 'its secondary password was not loaded';
  return [
    { account: key, provides: key, needs: [], sql: clauses.join(' '), loss },
    ...grant(row, privilegesFromFlagColumns(row), '*.*'),
    ...(text(row, 'default_role') === '' ? [] : defaultRole(accountOf(row), accountOf(row, 'default_role', ''))),
  ];
}

function statementsFromDatabaseRow(row: DumpedRow): readonly DumpedStatement[] {
  const [database, privileges] = [text(row, 'db'), privilegesFromFlagColumns(row)];
  const [level, escaped] = [database, patternOfDatabase(database)].map((name) => `${quoteIdentifier(name)}.*`) as [
    string,
    string,
  ];
  const statements = grant(row, privileges, level);
  const sql = grant(row, privileges, escaped)[0]?.sql;
  if (escaped === level || sql === undefined) return statements;
  const revocation = `REVOKE ${privileges.join(', ')} ON ${level} FROM ${accountOf(row).sql}`;
  return statements.map((statement) => ({ ...statement, literal: { sql, revocation } }));
}

/** Since 10.4, MariaDB stores an account as one JSON object. */
function statementsFromGlobalPrivRow(row: DumpedRow): readonly DumpedStatement[] {
  const json = text(row, 'priv');
  const values = new Map(Object.entries(parseJsonObject(json)));
  // The mask can exceed the precision of a JSON number.
  const access = BigInt(/"access"\s*:\s*(\d+)/.exec(json)?.[1] ?? 0);
  for (const [bit, name] of PRIVILEGE_COLUMNS.entries())
    values.set(`${name}_priv`, ((access >> BigInt(bit)) & 1n) === 1n);
  values.set('ssl_type', MARIADB_SSL_TYPES[Number(values.get('ssl_type') ?? 0)]);
  values.set('password_expired', values.get('password_last_changed') === 0);
  const bytesOf = (value: unknown): Buffer => Buffer.from(value === true ? 'Y' : String(value));
  return statementsFromUserRow(
    new Map([...[...values].map(([name, value]) => [name, bytesOf(value)] as const), ...row]),
  );
}

type DumpedAccountName = ReturnType<typeof accountOf>;

function grantRole(to: DumpedAccountName, role: DumpedAccountName, isAdmin: boolean): readonly DumpedStatement[] {
  const sql = `GRANT ${role.sql} TO ${to.sql}${isAdmin ? ' WITH ADMIN OPTION' : ''}`;
  return [{ account: to.key, provides: `${to.key}\0${role.key}`, needs: [to.key, role.key], sql }];
}

export const DEFAULT_ROLE = 'SET DEFAULT ROLE ';

/** The statement names one role. The caller must add the account's other default roles. */
function defaultRole(to: DumpedAccountName, role: DumpedAccountName): readonly DumpedStatement[] {
  return [{ account: to.key, needs: [`${to.key}\0${role.key}`], sql: `${DEFAULT_ROLE}${role.sql} TO ${to.sql}` }];
}

/** The statements are parsed without NO_BACKSLASH_ESCAPES. */
export const GRANT_TABLES: Readonly<Record<string, (row: DumpedRow) => readonly DumpedStatement[]>> = {
  user: statementsFromUserRow,
  global_priv: statementsFromGlobalPrivRow,
  global_grants: (row) =>
    grant(row, [text(row, 'priv').replace(/\W/g, '')], '*.*', text(row, 'with_grant_option') === 'Y'),
  db: statementsFromDatabaseRow,
  tables_priv: (row) => grant(row, listedPrivileges(row, 'table_priv'), objectOf(row, 'table_name')),
  columns_priv: (row) => {
    const privileges = listedPrivileges(row, 'column_priv').map(
      (name) => `${name} (${quoteIdentifier(text(row, 'column_name'))})`,
    );
    return grant(row, privileges, objectOf(row, 'table_name'));
  },
  procs_priv: (row) => {
    const kind = text(row, 'routine_type') === 'FUNCTION' ? 'FUNCTION' : 'PROCEDURE';
    return grant(row, listedPrivileges(row, 'proc_priv'), `${kind} ${objectOf(row, 'routine_name')}`);
  },
  role_edges: (row) =>
    grantRole(
      accountOf(row, 'to_user', 'to_host'),
      accountOf(row, 'from_user', 'from_host'),
      text(row, 'with_admin_option') === 'Y',
    ),
  roles_mapping: (row) => grantRole(accountOf(row), accountOf(row, 'role', ''), text(row, 'admin_option') === 'Y'),
  default_roles: (row) => defaultRole(accountOf(row), accountOf(row, 'default_role_user', 'default_role_host')),
};
