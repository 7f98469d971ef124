/**
 * Loads the `mysql` database of a dump made with `--all-databases`. Shoal's own `mysql` tables are read-only views of
 * its accounts, so the dump's tables are not created. The rows of the grant tables become account statements, which run
 * with the session's privileges. Accounts that exist already are left as they are.
 *
 * A dump is recognized by its session: the current database is `mysql`, and foreign key and unique checks are off.
 */

import { appendTo } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import {
  type Expression,
  type GrantPrivileges,
  type Insert,
  parse,
  type Statement,
  type TableName,
} from '../../../parser/index.ts';
import { addGrant, levelOf } from '../../schema/privilege/grants.ts';
import { DEFAULT_ROLE, type DumpedStatement, GRANT_TABLES } from '../commands/accounts/dumped-accounts.ts';
import { addWarning } from '../commands/rows.ts';
import { CapturingWriter } from '../state/capture.ts';
import type { FullSession, Session } from '../state/session.ts';
import { runCommand } from './command-handlers.ts';

/** Tables whose rows describe the old server itself, and that Shoal has its own contents for. */
const SERVER_TABLES =
  /^(help_\w+|time_zone\w*|innodb_\w+_stats|(column|index|table)_stats|(engine|server)_cost|gtid_\w+|slave_\w+|replication_\w+|(general|slow)_log|ndb_binlog_index|transaction_registry|shoal_account_dump)$/;
/** Tables whose rows a user may miss, with what to do about them. */
const SKIPPED_TABLE_ADVICE: Readonly<Record<string, string>> = {
  func: 'Shoal has no loadable functions',
  plugin: 'Shoal has no plugins',
  component: 'Shoal has no components',
  servers: 'Shoal has no foreign servers',
  proxies_priv: 'Shoal has no proxy users',
  password_history: 'the password history starts empty',
  proc: 'stored routines load only from a dump made with --routines',
  event: 'events load only from a dump made with --events',
};
const MARIADB_ROUTINES = ['AddGeometryColumn', 'DropGeometryColumn'];
const ARIA_OPTIONS = /^(CREATE TABLE .*\n\) ENGINE=Aria [^'\n]*?) PAGE_CHECKSUM=\d TRANSACTIONAL=\d/s;
/** A table, column or routine does not exist. */
const MISSING_OBJECT_ERRNOS = [1054, 1146, 1305];
const SYNTAX_ERROR = 1064;
/** Errors that concern one row: an unknown privilege or authentication plugin, or a hash in an unknown format. */
const UNSUPPORTED_ERRNOS = [SYNTAX_ERROR, 1144, 1149, 1221, 1235, 1470, 1524, 1827];
const MAX_BUFFERED_GRANT_ENTRIES = 1_000_000;

/** What a session has read of a dump so far. The grant tables come in alphabetical order, so most precede their accounts. */
class SystemTableDumpLoader {
  columns: { readonly table: string; readonly names: readonly string[] } | undefined;
  readonly #session: FullSession;
  readonly #satisfiedDependencies = new Set<string>();
  /** Statements by the first thing that they lack. */
  readonly #statementsByMissingDependency = new Map<string, DumpedStatement[]>();
  readonly #defaultRoles = new Map<string, string>();
  /** The grants that were loaded as patterns. Only a later row may show that they were not. */
  readonly #patternGrants: DumpedStatement[] = [];
  #escapesPatterns = false;
  #retainedEntryCount = 0;

  constructor(session: FullSession) {
    this.#session = session;
  }

  /** The mysql client shows warnings only on request, so they are logged too. */
  warn(what: string, reason: string): void {
    addWarning(this.#session, sqlErrors.notLoadedFromDump(what, reason));
    this.#session.server.logger?.warn({ what, reason }, 'a part of a dump was not loaded; the rest continues');
  }

  /** Runs the statement, and those that were waiting for it, as soon as everything that it needs exists. */
  async add(first: DumpedStatement): Promise<void> {
    if (++this.#retainedEntryCount > MAX_BUFFERED_GRANT_ENTRIES)
      throw sqlErrors.notSupportedYet('a dump with more than a million grants');
    if (first.provesLiteralGrants === true) await this.#escapePatterns();
    const ready = [first];
    for (const statement of ready) {
      const lacking = statement.needs.find((need) => !this.#satisfiedDependencies.has(need));
      if (lacking !== undefined) {
        appendTo(this.#statementsByMissingDependency, lacking, statement);
      } else if ((await this.#apply(statement)) && statement.provides !== undefined) {
        this.#satisfiedDependencies.add(statement.provides);
        for (const waiting of this.#statementsByMissingDependency.get(statement.provides) ?? []) ready.push(waiting);
        this.#statementsByMissingDependency.delete(statement.provides);
      }
    }
  }

  /** Makes the dump's database grants, both earlier and later ones, match only the database that they name. */
  async #escapePatterns(): Promise<void> {
    if (this.#session.server.accounts.hasLiteralDatabaseGrants) return;
    this.#escapesPatterns = true;
    const loaded = this.#patternGrants.splice(0);
    // The escaped name of one grant may be the name of another, so all are revoked first.
    for (const { account, literal } of loaded) if (literal !== undefined) await this.#run(account, literal.revocation);
    for (const statement of loaded) await this.#apply(statement);
  }

  async #apply(statement: DumpedStatement): Promise<boolean> {
    const { account, provides, loss, literal } = statement;
    const sql = this.#escapesPatterns ? (literal?.sql ?? statement.sql) : statement.sql;
    const isCreation = provides === account;
    if (isCreation && this.#session.server.accounts.getByName(account) !== undefined) {
      this.warn(`The account ${account}`, 'it exists already, and keeps its password and privileges');
      return false;
    }
    if (loss !== undefined) this.warn(`${sql === undefined ? 'The' : 'A part of the'} account ${account}`, loss);
    if (sql === undefined) return false;
    try {
      await this.#run(account, this.#withEarlierDefaultRoles(account, sql));
      if (literal !== undefined && !this.#escapesPatterns) this.#patternGrants.push(statement);
      return true;
    } catch (error) {
      if (!(error instanceof SqlError) || !UNSUPPORTED_ERRNOS.includes(error.errno)) throw error;
      // A syntax error would quote the password hash.
      const reason = error.errno === SYNTAX_ERROR ? 'Shoal does not support it' : error.message;
      this.warn(isCreation ? `The account ${account}` : sql, `${reason}; replace it with CREATE USER or GRANT`);
      return false;
    }
  }

  #withEarlierDefaultRoles(account: string, sql: string): string {
    if (!sql.startsWith(DEFAULT_ROLE)) return sql;
    const earlier = this.#defaultRoles.get(account);
    const all =
      earlier === undefined ? sql : `${sql.slice(0, sql.lastIndexOf(" TO '"))}, ${earlier.slice(DEFAULT_ROLE.length)}`;
    this.#defaultRoles.set(account, all);
    return all;
  }

  async #run(account: string, sql: string): Promise<void> {
    const session = this.#session;
    const source = Buffer.from(sql);
    const statement = parse(source);
    session.statements.authorize(statement);
    try {
      await runCommand(session, statement, source, { writer: new CapturingWriter(), more: false });
    } catch (error) {
      if (statement.kind !== 'grant' || !(error instanceof SqlError) || !MISSING_OBJECT_ERRNOS.includes(error.errno))
        throw error;
      await this.#grantBeforeObjectExists(account, statement);
    }
  }

  /** Stores a grant on an object that comes later in the dump. It is not logged, because a replica would refuse it. */
  async #grantBeforeObjectExists(name: string, { on, privileges, grantOption }: GrantPrivileges): Promise<void> {
    const { accounts } = this.#session.server;
    await accounts.change(() => {
      const account = accounts.getByName(name);
      if (account === undefined) throw sqlErrors.cantCreateUserWithGrant();
      const grants = addGrant(account.grants, levelOf(on, null), privileges, grantOption);
      return { changes: [[name, { ...account, grants }]] };
    });
  }
}

const dumps = new WeakMap<Session, SystemTableDumpLoader>();

function hasDumpSettings({ state }: Session): boolean {
  return state.variables.getByName('foreign_key_checks') === 0 && state.variables.getByName('unique_checks') === 0;
}

export function isInSystemDump(session: Session): boolean {
  return session.state.database === 'mysql' && hasDumpSettings(session);
}

/** Removes the options of MariaDB's system tables that the parser does not know. */
export function withoutAriaOptions(text: Buffer): Buffer {
  return Buffer.from(text.toString('latin1').replace(ARIA_OPTIONS, '$1'), 'latin1');
}

function isSystemTable({ schema, name: { name } }: TableName): boolean {
  const isKnown =
    Object.hasOwn(GRANT_TABLES, name) || Object.hasOwn(SKIPPED_TABLE_ADVICE, name) || SERVER_TABLES.test(name);
  return schema === undefined && isKnown;
}

/** Returns whether the statement is one with which a dump recreates the `mysql` database. */
export function loadsSystemTable(session: Session, statement: Statement): boolean {
  if (statement.kind === 'create-database') {
    return statement.ifNotExists && statement.name.name === 'mysql' && hasDumpSettings(session);
  }
  if (!isInSystemDump(session)) return false;
  switch (statement.kind) {
    case 'drop-table':
      return statement.ifExists && statement.tables.every(isSystemTable);
    case 'drop-view':
      return statement.ifExists && statement.views.every(isSystemTable);
    case 'lock-tables':
      return statement.tables.every(({ table }) => isSystemTable(table));
    case 'create-view':
      return isSystemTable(statement.view);
    case 'create-program':
      return statement.name.schema === undefined && MARIADB_ROUTINES.includes(statement.name.name.name);
    case 'create-table':
    case 'alter-table':
      return isSystemTable(statement.table);
    case 'insert':
      return isSystemTable(statement.table) && statement.source.kind === 'rows' && statement.returning === undefined;
    default:
      return false;
  }
}

function bytesOf(value: Expression | undefined): Buffer | undefined {
  if (value?.kind === 'string') return Buffer.from(value.bytes ?? value.value);
  if (value?.kind === 'bytes') return Buffer.from(value.bytes);
  if (value?.kind === 'integer') return Buffer.from(value.text);
  if (value?.kind === 'unary' && value.operator === '-') return Buffer.from(`-${bytesOf(value.operand)}`);
  if (value?.kind === 'null') return undefined;
  throw sqlErrors.notSupportedYet('expressions in the rows of a grant table');
}

async function loadRows(
  session: FullSession,
  dump: SystemTableDumpLoader,
  { table, start, end }: Insert,
  text: Buffer,
): Promise<void> {
  const { name } = table.name;
  const [translate, reason] = [GRANT_TABLES[name], SKIPPED_TABLE_ADVICE[name]];
  if (reason !== undefined) dump.warn(`The table mysql.${name}`, reason);
  if (translate === undefined) return;
  // The statement is parsed again, because the first parse leaves long lists of rows unread.
  const { columns, source } = parse(text.subarray(start, end), {
    sqlMode: session.plans.parseOptions.sqlMode,
  }) as Insert;
  const names =
    columns?.map((column) => column.name.name) ?? (dump.columns?.table === name ? dump.columns.names : undefined);
  if (names === undefined)
    throw sqlErrors.notSupportedYet(`rows of mysql.${name} without its CREATE TABLE; use --complete-insert`);
  await session.server.accounts.refresh();
  for (const values of source.kind === 'rows' ? source.rows : []) {
    const row = new Map(names.map((column, i) => [column.toLowerCase(), bytesOf(values[i])]));
    for (const statement of translate(row)) await dump.add(statement);
  }
}

/** Runs a statement for which `loadsSystemTable` is true. */
export async function loadSystemTable(session: FullSession, statement: Statement, source: Buffer): Promise<void> {
  session.access.check([{ kind: 'table', database: 'mysql', table: 'user', privileges: ['INSERT'] }]);
  const dump = dumps.get(session) ?? new SystemTableDumpLoader(session);
  dumps.set(session, dump);
  if (statement.kind === 'create-table') {
    dump.columns = { table: statement.table.name.name, names: statement.columns.map(({ name }) => name.name) };
  }
  if (statement.kind === 'insert') {
    // Account statements commit implicitly, and mariadb-dump turns autocommit off.
    await session.transaction.commit();
    await loadRows(session, dump, statement, source);
  }
}
