/** The last part of MariaDB's grammar: whole statements, and accounts. */

import { sqlErrors } from '../../engine/index.ts';
import type { TableName } from '../ast.ts';
import type { AccountName, RenameTable } from '../ast-ddl.ts';
import type { Privilege, SetDefaultRole, UserSpecification } from '../ast-utility.ts';
import { quoteAccount, quoteIdentifier, quoteQualified } from '../quoting.ts';
import { sourceOf } from '../source.ts';
import type { Statement } from '../statement.ts';
import type { Mutable } from '../token-reader.ts';
import { TOKEN } from '../tokens.ts';
import { MariaDbTableParser } from './table-parser.ts';

const NATIVE_PASSWORD = 'mysql_native_password';
const NATIVE_HASH = /^(\*[0-9A-F]{40})?$/i;

/** MariaDB's privileges of several words. Those without a replacement are left out, which grants less. */
const OWN_PRIVILEGES: ReadonlyMap<string, string | undefined> = new Map([
  ['BINLOG MONITOR', 'REPLICATION CLIENT'],
  ['REPLICATION REPLICA', 'REPLICATION SLAVE'],
  ...`BINLOG ADMIN,BINLOG REPLAY,CONNECTION ADMIN,DELETE HISTORY,FEDERATED ADMIN,READ_ONLY ADMIN,READ ONLY ADMIN,
    REPLICA MONITOR,SLAVE MONITOR,REPLICATION MASTER ADMIN,REPLICATION SLAVE ADMIN,REPLICATION REPLICA ADMIN,SET USER,
    SHOW CREATE ROUTINE`
    .split(/,\s*/)
    .map((name) => [name, undefined] as const),
]);

function tableText({ schema, name }: TableName): string {
  return quoteQualified(schema?.name, name.name);
}

function accountText(account: AccountName): string {
  return account.kind === 'account' ? quoteAccount(account) : 'CURRENT_USER';
}

/** Returns the DROP that makes a CREATE replace its object. */
function dropOf(statement: Statement): string | undefined {
  switch (statement.kind) {
    case 'create-table':
    case 'create-table-like':
      return `DROP ${statement.temporary ? 'TEMPORARY ' : ''}TABLE IF EXISTS ${tableText(statement.table)}`;
    case 'create-database':
      return `DROP DATABASE IF EXISTS ${quoteIdentifier(statement.name.name)}`;
    case 'create-index':
      return `DROP INDEX IF EXISTS ${quoteIdentifier(statement.name.name)} ON ${tableText(statement.table)}`;
    case 'create-program':
      return `DROP ${statement.type.toUpperCase()} IF EXISTS ${tableText(statement.name)}`;
    case 'create-user':
      return `DROP USER IF EXISTS ${statement.users.map(({ account }) => accountText(account)).join(', ')}`;
    case 'create-role':
      return `DROP ROLE IF EXISTS ${statement.roles.map(accountText).join(', ')}`;
    default:
      return undefined;
  }
}

export class MariaDbParser extends MariaDbTableParser {
  /** The statements to run first, as binary strings. Each may run again after a crash. */
  readonly preparations: string[] = [];
  /** The statement changes nothing that Shoal has. */
  isVoid = false;
  /** The number of statements that are being parsed, which is more than 1 in the body of a program. */
  #depth = 0;
  /** Whether WAIT or NOWAIT may follow the name of a table. */
  #acceptsWait = false;

  protected override anyStatement(): Statement {
    const first = this.index;
    if (this.isWords('SET', 'STATEMENT')) this.#skipStatementSettings();
    this.alteredTable = undefined;
    this.#acceptsWait = this.isAny('CREATE', 'ALTER', 'DROP', 'TRUNCATE', 'RENAME', 'OPTIMIZE');
    const replaces = this.isWords('CREATE', 'OR', 'REPLACE') && !this.#isView();
    if (replaces) this.dropModifier(2);
    while (this.isWords('ALTER', 'ONLINE') || this.isWords('ALTER', 'IGNORE')) this.dropModifier(1);
    this.#depth++;
    const statement = this.#ownStatement() ?? super.anyStatement();
    this.#depth--;
    const drop = replaces ? dropOf(statement) : undefined;
    if (drop !== undefined) this.#runFirst(sourceOf(drop), first);
    return statement;
  }

  #runFirst(text: string, statementStart: number): void {
    if (this.#depth === 0) this.preparations.push(text);
    else this.replaceTokens(statementStart, `BEGIN ${text}; ${this.rewrittenText(statementStart)}; END`);
  }

  /** The binlog has the settings that matter to a statement among its status variables. A program would lose them. */
  #skipStatementSettings(): void {
    if (this.#depth > 0) this.refuseWords('SET STATEMENT');
    const from = this.index;
    while (!this.accept('FOR')) {
      if (this.atEnd) throw this.unexpected();
      this.index++;
    }
    this.replaceTokens(from, '');
  }

  #isView(): boolean {
    const from = this.index++;
    this.parseCreateModifiers();
    const isView = this.is('VIEW');
    this.index = from;
    return isView;
  }

  #ownStatement(): Statement | undefined {
    const { start, index: from } = this;
    if (this.isWords('SET', 'PASSWORD', 'FOR') && this.#depth === 1) return this.#setPasswordHash();
    // MariaDB logs a FLUSH of its own caches and statistics too.
    if (!this.is('FLUSH') || this.#depth > 1 || /^(PRIVILEGES|TABLES?)$/.test(this.upperCaseWord(from + 1)))
      return undefined;
    this.skipToEnd();
    this.isVoid = true;
    return { kind: 'comment', start, end: this.end };
  }

  /* ------------------------------------------------------------------ tables */

  protected override tableName(): TableName {
    const name = super.tableName();
    const from = this.index;
    if (!this.#acceptsWait) return name;
    if (this.isWords('WAIT') && this.peekType(1) === TOKEN.integer) this.index += 2;
    else if (!this.accept('NOWAIT')) return name;
    this.replaceTokens(from, '');
    return name;
  }

  protected override createView(...[start, mode, prefix]: Parameters<MariaDbTableParser['createView']>) {
    this.#acceptsWait = false;
    return super.createView(start, mode, prefix);
  }

  #exists({ schema, name }: TableName): boolean {
    return this.#depth > 1 || this.context.table(schema?.name, name.name) !== undefined;
  }

  protected override alterTable(start: number) {
    const isOptional = this.#depth === 1 && this.replaceWords('IF EXISTS');
    const from = this.index;
    this.alteredTable = this.tableName();
    [this.listStart, this.index] = [this.index, from];
    this.isVoid ||= isOptional && !this.#exists(this.alteredTable);
    return super.alterTable(start);
  }

  protected override renameTable(start: number): RenameTable {
    if (this.#depth > 1 || !this.peekIs(1, 'IF')) return super.renameTable(start);
    const from = this.index + 1;
    this.index += 3;
    const created = new Set<string>();
    const renames = this.commaList(() => this.parseRenamePair(() => this.tableName())).filter((pair) => {
      const exists = created.has(tableText(pair.from)) || this.#exists(pair.from);
      if (exists) created.add(tableText(pair.to));
      return exists;
    });
    const pairs = renames.map((pair) => `${tableText(pair.from)} TO ${tableText(pair.to)}`);
    this.replaceTokens(from, sourceOf(pairs.join(', ')));
    this.isVoid = renames.length === 0;
    return { kind: 'rename-table', renames, start, end: this.end };
  }

  protected override analyze(start: number) {
    const statement = super.analyze(start);
    const from = this.index;
    if (!this.isWords('PERSISTENT', 'FOR')) return statement;
    this.skipToEnd();
    this.replaceTokens(from, '');
    return statement;
  }

  /* ------------------------------------------------------------------ accounts */

  /** MariaDB logs SET PASSWORD with the hash, which MySQL would take for the password. */
  #setPasswordHash(): Statement {
    const { start, index: from } = this;
    this.index += 2;
    const statement = this.setPassword(start);
    const { account = { kind: 'current-user' }, password: hash = '' } = statement;
    if (!NATIVE_HASH.test(hash)) throw sqlErrors.notSupportedYet(`a password of MariaDB without ${NATIVE_PASSWORD}`);
    this.replaceTokens(
      from,
      sourceOf(`ALTER USER ${accountText(account)} IDENTIFIED WITH ${NATIVE_PASSWORD} AS '${hash}'`),
    );
    return statement;
  }

  protected override identifiedClause(user: Mutable<UserSpecification>): void {
    const from = this.index;
    if (this.replaceWords('BY PASSWORD', `WITH ${NATIVE_PASSWORD} AS`)) user.authenticationString = this.literalBytes();
    else if (this.replaceWords('BY', `WITH ${NATIVE_PASSWORD} BY`)) user.password = this.stringText();
    else if (this.replaceWords('VIA', 'WITH') || this.accept('WITH')) this.#pluginClause(user);
    if (this.index === from) throw this.unexpected();
  }

  #pluginClause(user: Mutable<UserSpecification>): void {
    user.plugin = this.identifierOrText();
    const from = this.index;
    if (this.acceptOneOf('USING', 'AS') === undefined) user.password = undefined;
    else if (this.acceptAll('PASSWORD', '(')) {
      this.replaceTokens(from, 'BY ');
      user.password = this.stringText();
      this.expect(')');
      this.replaceTokens(this.index - 1, '');
    } else {
      this.replaceTokens(from, 'AS');
      user.authenticationString = this.literalBytes();
    }
    this.refuseWords('OR', 'alternative authentication methods');
  }

  /** A GRANT with IDENTIFIED creates the account. */
  protected override userSpecifications(): UserSpecification[] {
    const [from, isGrant] = [this.index, this.peekIs(-1, 'TO')];
    const users = super.userSpecifications();
    if (isGrant && this.#depth === 1 && this.tokens.symbols.slice(from, this.index).includes('IDENTIFIED'))
      this.preparations.push(`CREATE USER IF NOT EXISTS ${this.rewrittenText(from)}`);
    return users;
  }

  protected override privileges(): Privilege[] {
    const from = this.index;
    const privileges = super.privileges();
    if (privileges.every(({ name }) => !OWN_PRIVILEGES.has(name))) return privileges;
    const kept = privileges.flatMap(({ name, columns }) => {
      const replacement = OWN_PRIVILEGES.has(name) ? OWN_PRIVILEGES.get(name) : name;
      if (replacement === undefined)
        this.notes.add(`the privilege ${name} is left out, because Shoal does not have it`);
      const list = columns.length === 0 ? '' : ` (${columns.map((column) => quoteIdentifier(column.name)).join(', ')})`;
      return replacement === undefined ? [] : replacement + list;
    });
    this.replaceTokens(from, sourceOf(kept.join(', ') || 'USAGE'));
    return privileges;
  }

  protected override privilegeName(): string {
    const name = [...OWN_PRIVILEGES.keys()].findLast((each) => this.isWords(...each.split(' ')));
    if (name === undefined) return super.privilegeName();
    this.index += name.split(' ').length;
    return name;
  }

  protected override role(...[start, kind]: Parameters<MariaDbTableParser['role']>) {
    const statement = super.role(start, kind);
    const from = this.index;
    if (!this.acceptAll('WITH', 'ADMIN')) return statement;
    this.accountName();
    this.replaceTokens(from, '');
    return statement;
  }

  protected override setDefaultRole(start: number): SetDefaultRole {
    const from = this.index;
    const role = this.identifierOrText();
    const isNone = role.toUpperCase() === 'NONE';
    if (isNone) this.replaceTokens(from, 'NONE');
    if (!this.replaceWords('FOR', 'TO')) throw this.unexpected();
    const roles = isNone ? { kind: 'none' as const } : { kind: 'roles' as const, roles: [] };
    return { kind: 'set-default-role', roles, accounts: this.accountNames(), start, end: this.end };
  }
}
