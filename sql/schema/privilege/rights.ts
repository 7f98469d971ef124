/**
 * The effective privileges of an account and its active roles, for one state of the grants. The object is immutable
 * apart from its caches, and is replaced when grants change.
 */

import { LruCache } from '../../../base/index.ts';
import type { Account } from './account-store.ts';
import {
  databaseMatches,
  databasePrivileges,
  globalPrivileges,
  hasTableGrants,
  isGrantedAnywhere,
  NO_PRIVILEGES,
  type Privileges,
  patternCovers,
  type TableGrants,
  tableGrants,
} from './granted.ts';
import { COLUMN_PRIVILEGES, DATABASE_PRIVILEGES, GRANT_OPTION, TABLE_PRIVILEGES } from './privilege-names.ts';

const ALL_TABLE_PRIVILEGE_NAMES: readonly string[] = [...TABLE_PRIVILEGES, GRANT_OPTION];
export const ALL_TABLE_PRIVILEGES: Privileges = new Set(ALL_TABLE_PRIVILEGE_NAMES);

/** The size limit of the database and table caches. Every statement reads them, so a hit does not reorder them. */
const MAX_CACHED_GRANTS = 1024;

/** A table, and the privileges held on its database. */
export interface TableWithDatabasePrivileges {
  readonly database: string;
  readonly table: string;
  readonly inDatabase: Privileges;
}

export interface PrivilegeSource {
  /**
   * The accounts that match the client, starting with the one it logged in as. For a database or table, the first
   * matching grant among them applies. With active roles, only the login account is included.
   */
  readonly own: readonly Account[];
  /** The active roles and the roles granted to them. Their grants are combined. */
  readonly roles: readonly Account[];
  /** Database grants name one database each, instead of being patterns. */
  readonly isLiteral: boolean;
  /** The global privileges as of the session's start, which override the current grants. */
  readonly global?: Privileges | undefined;
}

export class EffectivePrivileges {
  readonly global: Privileges;
  /** The global privileges cover every table, so table and column grants need not be checked. */
  readonly #isAllOnTables: boolean;
  readonly #source: PrivilegeSource;
  readonly #databases = new LruCache<string, Privileges>(MAX_CACHED_GRANTS);
  /** False stands for a table without grants. */
  readonly #tables = new LruCache<string, TableGrants | false>(MAX_CACHED_GRANTS);

  constructor(of: PrivilegeSource) {
    this.#source = of;
    const own = of.global ?? globalPrivileges(of.own.slice(0, 1));
    this.global = of.roles.length === 0 ? own : new Set([...own, ...globalPrivileges(of.roles)]);
    this.#isAllOnTables = ALL_TABLE_PRIVILEGE_NAMES.every((name) => this.global.has(name));
  }

  /** Granted on the database itself. */
  onDatabase(database: string): Privileges {
    let found = this.#databases.entries.get(database);
    if (found === undefined) {
      found = this.#grantedOnDatabase(database, databaseMatches);
      this.#databases.set(database, found);
    }
    return found;
  }

  /** Granted on every database that a pattern of GRANT matches. */
  onPattern(pattern: string): Privileges {
    return this.#grantedOnDatabase(pattern, patternCovers);
  }

  #grantedOnDatabase(name: string, matchesPattern: typeof databaseMatches): Privileges {
    const matches = this.#source.isLiteral ? Object.is : matchesPattern;
    const own = this.#source.own.map((account) => databasePrivileges([account], name, matches));
    const roles = databasePrivileges(this.#source.roles, name, matches);
    return new Set([...(own.find(({ size }) => size > 0) ?? NO_PRIVILEGES), ...roles]);
  }

  /** Granted on the table itself and on its columns. */
  onTable(database: string, table: string): TableGrants | undefined {
    const key = `${database}\0${table}`;
    let found = this.#tables.entries.get(key);
    if (found === undefined) {
      const own = this.#source.own.find((account) => tableGrants([account], database, table) !== undefined);
      const from = own === undefined ? this.#source.roles : [own, ...this.#source.roles];
      found = tableGrants(from, database, table) ?? false;
      this.#tables.set(key, found);
    }
    return found || undefined;
  }

  holdsAnywhere(privilege: string): boolean {
    const { own, roles } = this.#source;
    return this.global.has(privilege) || isGrantedAnywhere([...own.slice(0, 1), ...roles], privilege);
  }

  /** Returns whether some global privilege applies to every database. */
  holdsOnDatabases(): boolean {
    return DATABASE_PRIVILEGES.some((name) => this.global.has(name));
  }

  /** Returns whether any privilege is held on the database or on a table in it. */
  hasAnyInDatabase(database: string): boolean {
    const { own, roles } = this.#source;
    return this.onDatabase(database).size > 0 || hasTableGrants([...own, ...roles], database);
  }

  /**
   * Returns the privileges in `wanted` that are held neither on the table nor, with `onColumns`, on any of its columns.
   */
  missingOnTable(wanted: readonly string[], where: TableWithDatabasePrivileges, onColumns: boolean): readonly string[] {
    const left = wanted.filter((name) => !this.global.has(name) && !where.inDatabase.has(name));
    if (left.length === 0) return left;
    const granted = this.onTable(where.database, where.table);
    if (granted === undefined) return left;
    return left.filter((name) => !granted.privileges.has(name) && !(onColumns && granted.columns.has(name)));
  }

  /** Returns all privileges that apply to the whole table. */
  onWholeTable(where: TableWithDatabasePrivileges): Privileges {
    if (this.#isAllOnTables) return ALL_TABLE_PRIVILEGES;
    const held = TABLE_PRIVILEGES.filter((name) => this.missingOnTable([name], where, false).length === 0);
    if (this.onTable(where.database, where.table)?.privileges.has(GRANT_OPTION) === true) held.push(GRANT_OPTION);
    return new Set(held);
  }

  /** Returns whether any privilege applies to the table or to one of its columns. */
  hasAnyOnTable({ database, table, inDatabase }: TableWithDatabasePrivileges): boolean {
    const isInherited = TABLE_PRIVILEGES.some((name) => this.global.has(name) || inDatabase.has(name));
    return isInherited || this.onTable(database, table) !== undefined;
  }

  columnPrivileges(column: string, where: TableWithDatabasePrivileges): readonly string[] {
    if (this.#isAllOnTables || COLUMN_PRIVILEGES.every((name) => where.inDatabase.has(name))) return COLUMN_PRIVILEGES;
    const onColumns = this.onTable(where.database, where.table)?.columns;
    const isOnColumn = (name: string): boolean => onColumns?.get(name)?.has(column.toLowerCase()) === true;
    return COLUMN_PRIVILEGES.filter(
      (name) => isOnColumn(name) || this.missingOnTable([name], where, false).length === 0,
    );
  }
}
