/**
 * Access control for one session: its account, its active roles, and the privilege checks of its statements.
 *
 * Grant changes take effect when they do in MySQL. Those for tables, columns, roles and other databases apply from the
 * next statement, those for the current database from the next USE, and static global ones from the next connection
 * or SET ROLE. Dynamic privileges apply from the next statement.
 *
 * Successful checks are cached until the grants, roles or current database change, so checking a cached plan is one
 * lookup.
 */

import type { Ts } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { PrivilegeRequirement, RoutineName } from '../../statement/required-privileges.ts';
import { type Account, type Accounts, accountName, identityOf, NO_ACCOUNTS, newAccount } from './account-store.ts';
import { checkPrivilege, hasRoutinePrivilege, type Principal } from './check-privilege.ts';
import { globalPrivileges, type Privileges } from './granted.ts';
import { PastAccess } from './past-access.ts';
import { COLUMN_PRIVILEGES, GRANT_OPTION, isStaticPrivilege } from './privilege-names.ts';
import { ALL_TABLE_PRIVILEGES, EffectivePrivileges } from './rights.ts';
import { grantedRoles, type RoleSettings, roleListText, rolesAtLogin, withInherited } from './roles.ts';
import type { PastScope, SessionAccess } from './session-access.ts';
import { isInformationSchema, isReadableByAll, isVisibleToAll } from './system-tables.ts';

interface CurrentDatabase {
  readonly name: string;
  readonly privileges: Privileges;
}

export class AccountAccess implements SessionAccess, Principal {
  readonly account: string;
  readonly user: string;
  readonly host: string;
  readonly clientHost: string;
  readonly #store: Accounts;
  readonly #identity: string;
  readonly #settings: RoleSettings;
  /** The global privileges. The static ones are as of login or the last SET ROLE. */
  #globalPrivileges: Privileges;
  /** The activated roles, as user@host. Each applies only while it is still granted. */
  #roles: readonly string[];
  #currentDatabase: CurrentDatabase | undefined;
  #rights: EffectivePrivileges | undefined;
  #accountStoreGeneration: number;
  #passedChecks = new WeakSet<readonly PrivilegeRequirement[]>();

  /** `clientHost` is the client's host as shown in error messages. */
  constructor(store: Accounts, account: Account, clientHost: string, settings: RoleSettings) {
    this.#store = store;
    this.#identity = identityOf(account);
    this.#settings = settings;
    this.#accountStoreGeneration = store.generation;
    this.#globalPrivileges = globalPrivileges([account]);
    this.#roles = rolesAtLogin(account, settings);
    this.account = accountName(account.user, account.host);
    this.user = account.user;
    this.host = account.host;
    this.clientHost = clientHost;
  }

  check(needs: readonly PrivilegeRequirement[]): void {
    if (this.#accountStoreGeneration !== this.#store.generation) this.#clearCache();
    if (this.#passedChecks.has(needs)) return;
    for (const need of needs) checkPrivilege(need, this, this.#store);
    this.#passedChecks.add(needs);
  }

  /** In the past, the account has every role that it could have activated. */
  async at(ts: Ts, scope?: PastScope): Promise<SessionAccess> {
    if (this.hasGlobalPrivilege('SELECT')) return this;
    const accounts = await this.#store.at(ts);
    const mandatory = await this.#settings.mandatoryRolesAt(ts);
    const settings = { ...this.#settings, mandatoryRoles: () => mandatory, activatesAll: () => true };
    const account = accounts.getByIdentity(this.#identity);
    const earlier =
      account === undefined
        ? new AccountAccess(NO_ACCOUNTS, newAccount(this.user, this.host), this.clientHost, settings)
        : new AccountAccess(accounts, account, this.clientHost, settings);
    return new PastAccess(this, earlier, ts, scope);
  }

  // ---- roles and databases --------------------------------------------------------------------------------------------

  activeRoles(): readonly string[] {
    if (this.#roles.length === 0) return this.#roles;
    const granted = this.grantedRoles();
    return this.#roles.filter((role) => granted.includes(role) && this.#store.getByName(role) !== undefined);
  }

  grantedRoles(): readonly string[] {
    return grantedRoles(this.#store.get(this.user, this.host), this.#settings);
  }

  /** CURRENT_ROLE(). */
  roleText(): string {
    return roleListText(this.activeRoles());
  }

  activateRoles(roles: readonly string[] | undefined): void {
    const account = this.#store.get(this.user, this.host);
    const granted = this.grantedRoles();
    const missing = roles?.find((role) => !granted.includes(role));
    if (missing !== undefined) throw sqlErrors.roleNotGranted(roleListText([missing]), roleListText([this.account]));
    this.#roles = roles ?? account?.defaultRoles.filter((role) => granted.includes(role)) ?? [];
    if (account !== undefined) this.#globalPrivileges = globalPrivileges([account]);
    this.#clearCache();
    if (this.#currentDatabase !== undefined) this.setCurrentDatabase(this.#currentDatabase.name);
  }

  checkDatabase(database: string): void {
    checkPrivilege({ kind: 'presence', database }, this, this.#store);
  }

  setCurrentDatabase(database: string): void {
    this.#clearCache();
    this.#currentDatabase = { name: database, privileges: this.rights.onDatabase(database) };
  }

  #refreshDynamicPrivileges(): void {
    const account = this.#store.get(this.user, this.host);
    if (account === undefined) return;
    const isStatic = (name: string): boolean => name === GRANT_OPTION || isStaticPrivilege(name);
    const dynamic = [...globalPrivileges([account])].filter((name) => !isStatic(name));
    this.#globalPrivileges = new Set([...[...this.#globalPrivileges].filter(isStatic), ...dynamic]);
  }

  #clearCache(): void {
    if (this.#accountStoreGeneration !== this.#store.generation) this.#refreshDynamicPrivileges();
    this.#accountStoreGeneration = this.#store.generation;
    this.#rights = undefined;
    this.#passedChecks = new WeakSet();
  }

  // ---- Holder ---------------------------------------------------------------------------------------------------------

  get rights(): EffectivePrivileges {
    if (this.#accountStoreGeneration !== this.#store.generation) this.#clearCache();
    if (this.#rights === undefined) {
      const roles = withInherited(this.#store, this.activeRoles());
      const account = this.#store.get(this.user, this.host);
      const own =
        roles.length === 0 ? this.#store.matchingAccounts(this.user, this.clientHost, account) : account && [account];
      this.#rights = new EffectivePrivileges({
        own: own ?? [],
        roles,
        isLiteral: this.#store.hasLiteralDatabaseGrants,
        global: this.#globalPrivileges,
      });
    }
    return this.#rights;
  }

  databasePrivileges(database: string): Privileges {
    return this.#currentDatabase?.name === database
      ? this.#currentDatabase.privileges
      : this.rights.onDatabase(database);
  }

  // ---- StatementAccess ------------------------------------------------------------------------------------------------

  hasGlobalPrivilege(...anyOf: readonly string[]): boolean {
    const { global } = this.rights;
    return anyOf.some((name) => global.has(name));
  }

  hasDatabasePrivilege(database: string, privilege: string): boolean {
    return this.rights.global.has(privilege) || this.databasePrivileges(database).has(privilege);
  }

  holdsAnywhere(privilege: string): boolean {
    return this.rights.holdsAnywhere(privilege);
  }

  holdsOnRoutine(routine: RoutineName, privilege: string): boolean {
    return hasRoutinePrivilege(this, routine, privilege);
  }

  seesDatabase(database: string): boolean {
    if (isVisibleToAll(database)) return true;
    const rights = this.rights;
    return (
      rights.global.has('SHOW DATABASES') ||
      rights.holdsOnDatabases() ||
      this.databasePrivileges(database).size > 0 ||
      rights.hasAnyInDatabase(database)
    );
  }

  seesTable(database: string, table: string): boolean {
    return (
      isInformationSchema(database) ||
      isReadableByAll(database, table) ||
      this.rights.hasAnyOnTable({ database, table, inDatabase: this.databasePrivileges(database) })
    );
  }

  seesRoutineBodiesOf(definer: string): boolean {
    const isOwn = definer === this.account && this.#store.getByName(definer) !== undefined;
    return isOwn || this.hasGlobalPrivilege('SELECT', 'SHOW_ROUTINE');
  }

  tablePrivileges(database: string, table: string): Privileges {
    return this.rights.onWholeTable({ database, table, inDatabase: this.databasePrivileges(database) });
  }

  columnPrivileges(database: string, table: string, column: string): readonly string[] {
    if (isInformationSchema(database) || isReadableByAll(database, table)) return ['SELECT'];
    return this.rights.columnPrivileges(column, { database, table, inDatabase: this.databasePrivileges(database) });
  }
}

/** The account name that internal sessions report. */
export const INTERNAL_ACCOUNT = 'root@localhost';

/** The access of internal sessions, which may do and see everything. */
export const fullAccess: SessionAccess = {
  account: undefined,
  checkDatabase: () => undefined,
  setCurrentDatabase: () => undefined,
  activateRoles: () => undefined,
  activeRoles: () => [],
  grantedRoles: () => [],
  roleText: () => 'NONE',
  check: () => undefined,
  at: async () => fullAccess,
  hasGlobalPrivilege: () => true,
  hasDatabasePrivilege: () => true,
  holdsAnywhere: () => true,
  holdsOnRoutine: () => true,
  seesDatabase: () => true,
  seesTable: () => true,
  seesRoutineBodiesOf: () => true,
  tablePrivileges: () => ALL_TABLE_PRIVILEGES,
  columnPrivileges: () => COLUMN_PRIVILEGES,
};
