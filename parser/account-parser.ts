/** Parses account management statements: users, roles and privileges. */

import { bytesOfBinaryString } from '../engine/index.ts';
import type { AccountName } from './ast-ddl.ts';
import type {
  AlterUser,
  CreateUser,
  GrantPrivileges,
  Privilege,
  PrivilegeLevel,
  RevokePrivileges,
  RevokeRoles,
  RoleSelection,
  RoleStatement,
  SetDefaultRole,
  SetPassword,
  UserOptions,
  UserSpecification,
  UtilityStatement,
} from './ast-utility.ts';
import { DdlParser } from './ddl-parser.ts';
import type { Keyword } from './keywords.ts';
import type { Mutable } from './token-reader.ts';
import { TOKEN } from './tokens.ts';

const RESOURCE_LIMIT_OPTIONS = [
  'MAX_QUERIES_PER_HOUR',
  'MAX_UPDATES_PER_HOUR',
  'MAX_CONNECTIONS_PER_HOUR',
  'MAX_USER_CONNECTIONS',
] as const;

/** The privileges that are keywords, longer ones first. Any other name is a dynamic privilege. */
const STATIC_PRIVILEGES: readonly (readonly Keyword[])[] = [
  ['CREATE', 'TEMPORARY', 'TABLES'],
  ['CREATE', 'TABLESPACE'],
  ['CREATE', 'ROUTINE'],
  ['CREATE', 'VIEW'],
  ['CREATE', 'USER'],
  ['CREATE', 'ROLE'],
  ['CREATE'],
  ['ALTER', 'ROUTINE'],
  ['ALTER'],
  ['DROP', 'ROLE'],
  ['DROP'],
  ['GRANT', 'OPTION'],
  ['LOCK', 'TABLES'],
  ['REPLICATION', 'SLAVE'],
  ['REPLICATION', 'CLIENT'],
  ['SHOW', 'DATABASES'],
  ['SHOW', 'VIEW'],
  ['SELECT'],
  ['INSERT'],
  ['UPDATE'],
  ['DELETE'],
  ['REFERENCES'],
  ['INDEX'],
  ['TRIGGER'],
  ['USAGE'],
];

export abstract class AccountParser extends DdlParser {
  /* ------------------------------------------------------------------ names */

  /** Parses an account name: 'user'@'host', user@host, user or CURRENT_USER. */
  protected accountName(): AccountName {
    const from = this.index;
    if (this.accept('CURRENT_USER')) {
      if (this.accept('(')) this.expect(')');
      this.recordClause(from, 'current-user');
      return { kind: 'current-user' };
    }
    const user = this.identifierOrText();
    const host = this.type === TOKEN.userVariable ? this.userVariable().name.toLowerCase() : '%';
    return { kind: 'account', user, host };
  }

  protected accountNames(): AccountName[] {
    return this.commaList(() => this.accountName());
  }

  /* ------------------------------------------------------------------ users */

  /** Parses the rest of CREATE USER. */
  protected createUser(start: number): CreateUser {
    const ifNotExists = this.ifNotExists();
    const users = this.userSpecifications();
    const defaultRoles = this.acceptAll('DEFAULT', 'ROLE') ? this.accountNames() : [];
    const options = this.#userOptions();
    return { kind: 'create-user', ifNotExists, users, defaultRoles, options, start, end: this.end };
  }

  /** Parses the rest of ALTER USER. */
  protected alterUser(start: number): AlterUser {
    const ifExists = this.ifExists();
    let users: UserSpecification[];
    if (this.is('USER') && this.peekIs(1, '(')) {
      this.index += 2;
      this.expect(')');
      users = [this.#parseAuthentication({ kind: 'current-user' })];
    } else users = this.userSpecifications();
    const defaultRoles = this.acceptAll('DEFAULT', 'ROLE') ? this.roleSelection() : undefined;
    return { kind: 'alter-user', ifExists, users, defaultRoles, options: this.#userOptions(), start, end: this.end };
  }

  protected userSpecifications(): UserSpecification[] {
    return this.commaList(() => this.#parseAuthentication(this.accountName()));
  }

  /** Parses the IDENTIFIED, REPLACE, RETAIN and DISCARD clauses after an account name. */
  #parseAuthentication(account: AccountName): UserSpecification {
    const user: Mutable<UserSpecification> = {
      account,
      plugin: undefined,
      password: undefined,
      randomPassword: false,
      authenticationString: undefined,
      replace: undefined,
      retainCurrent: false,
      discardOld: false,
      hasMoreFactors: false,
    };
    for (;;) {
      // The credentials of an additional factor must not overwrite those of the first.
      if (this.accept('IDENTIFIED')) this.identifiedClause(user.hasMoreFactors ? { ...user } : user);
      else if (this.accept('REPLACE')) user.replace = this.stringText();
      else if (this.acceptAll('RETAIN', 'CURRENT', 'PASSWORD')) user.retainCurrent = true;
      else if (this.acceptAll('DISCARD', 'OLD', 'PASSWORD')) user.discardOld = true;
      else if (this.#acceptAuthFactor()) user.hasMoreFactors = true;
      else return user;
    }
  }

  protected identifiedClause(user: Mutable<UserSpecification>): void {
    if (this.accept('WITH')) {
      user.plugin = this.identifierOrText();
      if (this.accept('AS')) {
        user.authenticationString = this.literalBytes();
        return;
      }
    }
    if (!this.accept('BY')) return;
    if (this.acceptAll('RANDOM', 'PASSWORD')) user.randomPassword = true;
    else if (this.accept('PASSWORD')) user.authenticationString = bytesOfBinaryString(this.stringText());
    else user.password = this.stringText();
  }

  /** Parses a string, hexadecimal or bit literal, and returns its bytes. */
  protected literalBytes(): Uint8Array {
    const literal = this.literal();
    if (literal?.kind === 'string') return literal.bytes ?? Buffer.from(literal.value, 'utf8');
    if (literal?.kind === 'bytes') return literal.bytes;
    throw this.unexpected();
  }

  /**
   * Skips the keywords of a second or third factor (AND IDENTIFIED …, ADD 2 FACTOR …), which is not kept in the AST.
   */
  #acceptAuthFactor(): boolean {
    if (this.peekIs(1, 'IDENTIFIED') && this.accept('AND')) return true;
    if (!this.isAny('ADD', 'MODIFY', 'DROP') || !this.peekIs(2, 'FACTOR')) return false;
    this.index += 3;
    return true;
  }

  #userOptions(): UserOptions {
    const password: string[] = [];
    const options: Mutable<UserOptions> = {
      require: undefined,
      resources: [],
      password,
      locked: undefined,
      comment: undefined,
      attribute: undefined,
    };
    for (;;) {
      if (this.accept('REQUIRE')) options.require = this.#parseRequireClause();
      else if (this.accept('WITH')) options.resources = this.#parseResourceLimits();
      else if (this.isAny('PASSWORD', 'FAILED_LOGIN_ATTEMPTS', 'PASSWORD_LOCK_TIME'))
        password.push(this.#parsePasswordOption());
      else if (this.accept('ACCOUNT')) options.locked = this.expectOneOf('LOCK', 'UNLOCK') === 'LOCK';
      else if (this.accept('COMMENT')) options.comment = this.stringText();
      else if (this.acceptAll('RESOURCE', 'GROUP')) options.resourceGroup = this.#parseResourceGroupName();
      else if (this.accept('ATTRIBUTE')) options.attribute = this.stringText();
      else return options;
    }
  }

  #parseResourceGroupName(): string {
    return this.accept('DEFAULT') ? 'default' : this.identifierOrText();
  }

  #parseRequireClause(): UserOptions['require'] {
    const word = this.acceptKeyword('NONE', 'SSL', 'X509');
    if (word !== undefined) return word;
    const items: { readonly name: string; readonly value: string }[] = [];
    do {
      const name = this.expectKeyword('CIPHER', 'ISSUER', 'SUBJECT');
      items.push({ name, value: this.stringText() });
      this.accept('AND');
    } while (this.isAny('CIPHER', 'ISSUER', 'SUBJECT'));
    return items;
  }

  #parseResourceLimits(): UserOptions['resources'] {
    return this.zeroOrMore(() => {
      const name = this.acceptKeyword(...RESOURCE_LIMIT_OPTIONS);
      return name && { name, value: this.integer() };
    });
  }

  #parsePasswordOption(): string {
    const first = this.index;
    if (this.accept('PASSWORD')) this.#parsePasswordRule();
    else if (this.accept('FAILED_LOGIN_ATTEMPTS')) this.integer();
    else {
      this.expect('PASSWORD_LOCK_TIME');
      if (!this.accept('UNBOUNDED')) this.integer();
    }
    return this.lowerCaseTextFrom(first);
  }

  #parsePasswordRule(): void {
    const word = this.expectOneOf('EXPIRE', 'HISTORY', 'REUSE', 'REQUIRE');
    if (word === 'REUSE') this.expect('INTERVAL');
    else if (word === 'REQUIRE') this.expect('CURRENT');
    if (this.accept('DEFAULT')) return;
    if (word === 'HISTORY') this.integer();
    else if (word === 'REQUIRE') this.accept('OPTIONAL');
    else if (word === 'REUSE' || this.accept('INTERVAL')) {
      this.integer();
      this.expect('DAY');
    } else this.accept('NEVER');
  }

  /** Parses the rest of RENAME USER. */
  protected renameUser(start: number): UtilityStatement {
    const renames = this.commaList(() => this.parseRenamePair(() => this.accountName()));
    return { kind: 'rename-user', renames, start, end: this.end };
  }

  /** Parses the rest of CREATE ROLE or DROP ROLE. */
  protected role(start: number, kind: RoleStatement['kind']): RoleStatement {
    const conditional = kind === 'create-role' ? this.ifNotExists() : this.ifExists();
    return { kind, conditional, roles: this.accountNames(), start, end: this.end };
  }

  /* ------------------------------------------------------------------ SET PASSWORD and roles */

  /** Parses the rest of SET PASSWORD. */
  protected setPassword(start: number): SetPassword {
    const account = this.accept('FOR') ? this.accountName() : undefined;
    let password: string | undefined;
    if (this.accept('TO')) this.expect('RANDOM');
    else {
      this.expect('=');
      password = this.accept('PASSWORD') ? this.inParentheses(() => this.stringText()) : this.stringText();
    }
    const replace = this.accept('REPLACE') ? this.stringText() : undefined;
    const retainCurrent = this.acceptAll('RETAIN', 'CURRENT', 'PASSWORD');
    return { kind: 'set-password', account, password, replace, retainCurrent, start, end: this.end };
  }

  /** Parses the rest of SET DEFAULT ROLE. */
  protected setDefaultRole(start: number): SetDefaultRole {
    const roles = this.roleSelection();
    this.expect('TO');
    return { kind: 'set-default-role', roles, accounts: this.accountNames(), start, end: this.end };
  }

  protected roleSelection(): RoleSelection {
    if (this.accept('NONE')) return { kind: 'none' };
    if (this.accept('DEFAULT')) return { kind: 'default' };
    if (this.accept('ALL')) return { kind: 'all', except: this.accept('EXCEPT') ? this.accountNames() : [] };
    return { kind: 'roles', roles: this.accountNames() };
  }

  /* ------------------------------------------------------------------ GRANT and REVOKE */

  protected grant(start: number): UtilityStatement {
    if (this.accept('PROXY')) return this.#parseProxyGrant(start, 'grant-proxy');
    if (!this.#hasOnClause()) return this.#parseGrantRoles(start);
    const privileges = this.privileges();
    this.expect('ON');
    const on = this.#parsePrivilegeLevel();
    this.expect('TO');
    const to = this.userSpecifications();
    return { kind: 'grant', privileges, on, to, ...this.#parseGrantOptions(), start, end: this.end };
  }

  /** Returns whether the statement has an ON clause, which distinguishes privileges from roles. */
  #hasOnClause(): boolean {
    return this.tokens.symbols.includes('ON', this.index);
  }

  #parseGrantOptions(): Pick<GrantPrivileges, 'grantOption' | 'accountOptions'> {
    let grantOption = false;
    const require = this.accept('REQUIRE') ? this.#parseRequireClause() : undefined;
    const resources: UserOptions['resources'][number][] = [];
    while (this.accept('WITH')) {
      grantOption = this.acceptAll('GRANT', 'OPTION') || grantOption;
      resources.push(...this.#parseResourceLimits());
      grantOption = this.acceptAll('GRANT', 'OPTION') || grantOption;
    }
    if (this.accept('AS')) {
      this.accountName();
      if (this.acceptAll('WITH', 'ROLE')) this.roleSelection();
    }
    return { grantOption, accountOptions: { require, resources } };
  }

  #parseGrantRoles(start: number): UtilityStatement {
    const roles = this.accountNames();
    this.expect('TO');
    const to = this.accountNames();
    const adminOption = this.acceptAll('WITH', 'ADMIN', 'OPTION');
    return { kind: 'grant-roles', roles, to, adminOption, start, end: this.end };
  }

  #parseProxyGrant(start: number, kind: 'grant-proxy' | 'revoke-proxy'): UtilityStatement {
    this.expect('ON');
    const proxied = this.accountName();
    this.expect(kind === 'grant-proxy' ? 'TO' : 'FROM');
    const accounts = this.accountNames();
    const grantOption = this.acceptAll('WITH', 'GRANT', 'OPTION');
    return { kind, proxied, accounts, grantOption, start, end: this.end };
  }

  protected revoke(start: number): UtilityStatement {
    const ifExists = this.ifExists();
    if (this.accept('PROXY')) return this.#parseProxyGrant(start, 'revoke-proxy');
    const revoked = this.#parseRevokedItems();
    this.expect('FROM');
    const from = this.accountNames();
    const ignoreUnknownUser = this.acceptAll('IGNORE', 'UNKNOWN', 'USER');
    return { ...revoked, ifExists, from, ignoreUnknownUser, start, end: this.end };
  }

  #parseRevokedItems(): Pick<RevokePrivileges, 'kind' | 'privileges' | 'on'> | Pick<RevokeRoles, 'kind' | 'roles'> {
    if (this.#hasOnClause()) {
      const privileges = this.privileges();
      this.expect('ON');
      return { kind: 'revoke', privileges, on: this.#parsePrivilegeLevel() };
    }
    if (!this.accept('ALL')) return { kind: 'revoke-roles', roles: this.accountNames() };
    this.accept('PRIVILEGES');
    this.expect(',', 'GRANT', 'OPTION');
    return { kind: 'revoke', privileges: [], on: undefined };
  }

  protected privileges(): Privilege[] {
    if (this.accept('ALL')) return [{ name: this.accept('PRIVILEGES') ? 'ALL PRIVILEGES' : 'ALL', columns: [] }];
    return this.commaList(() =>
      this.recordClause(this.index, {
        name: this.privilegeName(),
        columns: this.optionalIdentifiersInParentheses(),
      }),
    );
  }

  protected privilegeName(): string {
    for (const words of STATIC_PRIVILEGES) if (this.acceptAll(...words)) return words.join(' ');
    return this.identifierOrText().toUpperCase();
  }

  #parsePrivilegeLevel(): PrivilegeLevel {
    const isName = this.peekIs(1, '.') || this.peekIs(1, 'TO') || this.peekIs(1, 'FROM');
    const object = isName ? undefined : this.acceptKeyword('TABLE', 'FUNCTION', 'PROCEDURE', 'LIBRARY');
    const from = this.index;
    const first = this.#parseNameOrStar();
    const level = this.accept('.')
      ? { object, schema: first, name: this.#parseNameOrStar() }
      : { object, schema: undefined, name: first };
    this.recordClause(from, 'granted-object');
    return level;
  }

  #parseNameOrStar(): string {
    return this.accept('*') ? '*' : this.identifier().name;
  }
}
