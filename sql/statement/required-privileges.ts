/**
 * The privileges that a statement requires ("needs"), each with the MySQL error for its absence. Plans carry their
 * needs, because plans are shared between accounts, and `sql/schema/privilege` checks them at each execution. The first unmet
 * need decides the error, so they are listed in the order in which MySQL checks them.
 */

/** Requires one of these privileges on *.* (error 1227). */
export interface GlobalRequirement {
  readonly kind: 'global';
  readonly anyOf: readonly string[];
  /** This privilege on the `mysql` database also suffices. */
  readonly orOnSystem?: string | undefined;
  /** All the privileges are required (error 3630). */
  readonly isAllOf?: true;
  /** The text for the privileges in the error message, if it is not a plain list. */
  readonly named?: string;
  /** Fails with the XA error 1401 instead. */
  readonly isForXa?: true;
}

/** Requires all these privileges on *.*, as for granting them (error 1045, or 1227 for dynamic privileges). */
export interface AllGlobalRequirement {
  readonly kind: 'everywhere';
  readonly privileges: readonly string[];
  /** Each privilege needs its own grant option. */
  readonly isDynamic?: true;
}

/** Requires all these privileges on the database (error 1044). */
export interface DatabaseRequirement {
  readonly kind: 'database';
  readonly database: string;
  readonly privileges: readonly string[];
  /** `database` is a pattern of GRANT, and the privileges must be held on every database that it matches. */
  readonly isPattern?: true;
  /** See `ViewRequirement`. */
  readonly isOnlyNow?: true;
  /** See `TableRequirement`. */
  readonly waivedByTemporary?: string;
}

/** Requires any privilege on the database or on an object in it, as USE does (error 1044). */
export interface AnyPrivilegeRequirement {
  readonly kind: 'presence';
  readonly database: string;
  /** The error for a missing database takes precedence over the privilege check. */
  readonly isLookedUp?: boolean | undefined;
}

/** Requires each of these privileges on the table or on one of its columns (error 1142). */
export interface TableRequirement {
  readonly kind: 'table';
  readonly database: string;
  readonly table: string;
  readonly privileges: readonly string[];
  /** Any one of the privileges suffices, and the error names this command. */
  readonly anyOfFor?: string | undefined;
  /** Any privilege granted on the table itself also suffices. */
  readonly orAnythingOnTable?: true;
  /** Column privileges do not suffice. */
  readonly isOnWhole?: true;
  /** The error for a missing table takes precedence over the privilege check. */
  readonly isLookedUp?: true;
  /** This privilege on the database also suffices. */
  readonly orInDatabase?: string | undefined;
  /** This dynamic privilege also suffices. */
  readonly orGlobally?: string;
  /** The error names the table with its database. */
  readonly isNamedInFull?: true;
  /** The error is 1227, which does not name the table. */
  readonly hidesTable?: true;
  /**
   * The need does not apply if the session has a temporary table of this name. It is set only where the statement then uses the
   * temporary table: GRANT, DROP VIEW and RENAME TABLE, for example, still mean the permanent one.
   */
  readonly waivedByTemporary?: string;
}

/** Requires the privilege on each column (error 1143). For `*`, the error is 1142 once some column has been granted. */
export interface ColumnRequirement {
  readonly kind: 'columns';
  readonly database: string;
  readonly table: string;
  readonly privilege: string;
  readonly columns: ReadonlySet<string>;
  readonly isWildcard: boolean;
}

export interface RoutineName {
  readonly type: 'procedure' | 'function';
  readonly database: string;
  readonly name: string;
}

/** Requires the privilege on a procedure or function, or on its database (error 1370). */
export interface RoutineRequirement extends RoutineName {
  readonly kind: 'routine';
  readonly privilege: string;
  /** This account (user@host) needs no grant. See `routinePrivilege`. */
  readonly exempt?: string | undefined;
}

/** Requires the user to be this account, or else to meet another need. */
export interface OwnAccountRequirement {
  readonly kind: 'self';
  /** user@host. */
  readonly account: string;
  readonly otherwise: PrivilegeRequirement;
}

/** Changing an account requires one of these privileges on *.*, and SYSTEM_USER if the account has it (error 1227). */
export interface AccountRequirement {
  readonly kind: 'account';
  /** user@host, or undefined for the user's own account. */
  readonly account: string | undefined;
  readonly anyOf: readonly string[];
  readonly orOnSystem?: string | undefined;
  /** Changing the user's own account requires nothing. */
  readonly mayBeOwn: boolean;
  /** This privilege is also required if the account is not locked, and therefore not a role. */
  readonly ifUnlocked?: string;
}

/** Requires SYSTEM_USER if the account (user@host) has it (error 1227). */
export interface SystemUserRequirement {
  readonly kind: 'system-user';
  readonly account: string;
}

/** Naming an account as a definer requires being that account or having SET_ANY_DEFINER or SET_USER_ID (error 1227). */
export interface DefinerRequirement {
  readonly kind: 'definer';
  readonly account: string;
}

/**
 * Granting and revoking roles requires ROLE_ADMIN or each role WITH ADMIN OPTION, and SYSTEM_USER if a role has it
 * (error 1227).
 */
export interface RoleAdminRequirement {
  readonly kind: 'role-admin';
  readonly roles: readonly (string | undefined)[];
}

/** The requirement for granting PROXY (error 1698). */
export interface ProxyRequirement {
  readonly kind: 'proxy';
}

/** The needs of a view's query, checked against its definer or invoker (error 1356). */
export interface ViewRequirement {
  readonly kind: 'view';
  readonly database: string;
  readonly view: string;
  /** user@host; undefined for SQL SECURITY INVOKER. */
  readonly definer: string | undefined;
  readonly needs: readonly PrivilegeRequirement[];
  /** For EXPLAIN, the invoker needs SHOW VIEW and the privileges on all underlying objects (error 1345). */
  readonly isExplained?: true;
  /** In a read of the past, the account need not have met it at that time. */
  readonly isOnlyNow?: true;
}

export type PrivilegeRequirement =
  | GlobalRequirement
  | AllGlobalRequirement
  | DatabaseRequirement
  | AnyPrivilegeRequirement
  | TableRequirement
  | ColumnRequirement
  | RoutineRequirement
  | OwnAccountRequirement
  | AccountRequirement
  | SystemUserRequirement
  | DefinerRequirement
  | RoleAdminRequirement
  | ProxyRequirement
  | ViewRequirement;

/** The needs of a statement that any account may run. */
export const NO_REQUIREMENTS: readonly PrivilegeRequirement[] = [];

/** A table or view that column privileges refer to. */
export interface PrivilegeTargetTable {
  readonly database: string;
  readonly table: string;
}

/** A statement has a need for each of its table references, which can be tens of thousands. */
const MAX_SEARCHED_NEEDS = 256;

/** Adds a column to the required privileges. The columns of one table are combined with its recent need. */
export function requireColumnPrivilege(
  needs: PrivilegeRequirement[],
  privilege: string,
  { database, table }: PrivilegeTargetTable,
  column: string,
  isWildcard = false,
): void {
  for (let at = needs.length - 1; at >= Math.max(0, needs.length - MAX_SEARCHED_NEEDS); at--) {
    const need = needs[at]!;
    if (need.kind !== 'columns' || need.table !== table || need.database !== database) continue;
    if (need.privilege !== privilege || need.isWildcard !== isWildcard) continue;
    (need.columns as Set<string>).add(column);
    return;
  }
  needs.push({ kind: 'columns', database, table, privilege, columns: new Set([column]), isWildcard });
}
