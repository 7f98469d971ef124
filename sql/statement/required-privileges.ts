/**
 * What a statement needs to be allowed to do, in MySQL's words. Plans carry their needs, since they are shared between
 * accounts; `sql/privilege` checks them at each execution. The first need that is not met decides the error, so their
 * order is the order in which MySQL looks.
 */

/** One of these on *.*: 1227. */
export interface GlobalNeed {
  readonly kind: 'global';
  readonly anyOf: readonly string[];
  /** This privilege on the database of the system tables does, too. */
  readonly orOnSystem?: string | undefined;
  /** All of them: 3630. */
  readonly isAllOf?: true;
  /** The privileges as the error names them, where that is not a list. */
  readonly named?: string;
  /** The error of XA statements: 1401. */
  readonly isForXa?: true;
}

/** All of these on *.*, to give them to others: 1045, and 1227 for dynamic privileges. */
export interface EverywhereNeed {
  readonly kind: 'everywhere';
  readonly privileges: readonly string[];
  readonly isDynamic?: true;
}

/** All of these on the database: 1044. */
export interface DatabaseNeed {
  readonly kind: 'database';
  readonly database: string;
  readonly privileges: readonly string[];
  /** `database` is a pattern of GRANT, and the privileges must be held on every database that it matches. */
  readonly isPattern?: true;
  /** See `TableNeed`. */
  readonly waivedByTemporary?: string;
}

/** Any privilege on the database or on something in it, as USE asks: 1044. */
export interface PresenceNeed {
  readonly kind: 'presence';
  readonly database: string;
  /** Asked only when the database exists: the error for one that does not comes first. */
  readonly isLookedUp?: boolean | undefined;
}

/** All of these on the table, or each of them on some column of it: 1142. */
export interface TableNeed {
  readonly kind: 'table';
  readonly database: string;
  readonly table: string;
  readonly privileges: readonly string[];
  /** One of the privileges does, and the error speaks of this command. */
  readonly anyOfFor?: string | undefined;
  /** Anything that was granted on the table itself does, too. */
  readonly orAnythingOnTable?: true;
  /** A privilege on columns does not do. */
  readonly isOnWhole?: true;
  /** Asked only when the table exists: the error for one that does not comes first. */
  readonly isLookedUp?: true;
  /** This privilege on the database does, too. */
  readonly orInDatabase?: string | undefined;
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

/** The privilege on each of the columns: 1143. Where the statement does not name them (`*`) 1142 behind the first that is granted. */
export interface ColumnNeed {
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

/** The privilege on a procedure or function, or on its database: 1370. */
export interface RoutineNeed extends RoutineName {
  readonly kind: 'routine';
  readonly privilege: string;
  /** This account (user@host) needs no grant. See `routinePrivilege`. */
  readonly exempt?: string | undefined;
}

/** To be the account, or else to meet another need. */
export interface SelfNeed {
  readonly kind: 'self';
  /** user@host. */
  readonly account: string;
  readonly otherwise: Need;
}

/** To change an account: one of these on *.*, and SYSTEM_USER where the account holds that: 1227. */
export interface AccountNeed {
  readonly kind: 'account';
  /** user@host; undefined for one's own. */
  readonly account: string | undefined;
  readonly anyOf: readonly string[];
  readonly orOnSystem?: string | undefined;
  /** One's own needs nothing. */
  readonly mayBeOwn: boolean;
  /** This privilege is needed as well if the account is not locked, and so is no role. */
  readonly ifUnlocked?: string;
}

/** SYSTEM_USER, if the account (user@host) holds it: 1227. */
export interface SystemUserNeed {
  readonly kind: 'system-user';
  readonly account: string;
}

/** To let something run with the rights of an account: to be it, or SET_USER_ID: 1227. */
export interface DefinerNeed {
  readonly kind: 'definer';
  readonly account: string;
}

/** To grant and revoke roles: each of them WITH ADMIN OPTION, or ROLE_ADMIN; and SYSTEM_USER where a role has it: 1227. */
export interface RoleAdminNeed {
  readonly kind: 'role-admin';
  readonly roles: readonly (string | undefined)[];
}

/** To let accounts act as others: 1698. */
export interface ProxyNeed {
  readonly kind: 'proxy';
}

/** What the text of a view does, with the rights of its definer, or of whoever asks: 1356. */
export interface ViewNeed {
  readonly kind: 'view';
  readonly database: string;
  readonly view: string;
  /** user@host; undefined for SQL SECURITY INVOKER. */
  readonly definer: string | undefined;
  readonly needs: readonly Need[];
  /** Its plan is shown: that needs the rights of whoever asks on everything below, and SHOW VIEW: 1345. */
  readonly isExplained?: true;
}

export type Need =
  | GlobalNeed
  | EverywhereNeed
  | DatabaseNeed
  | PresenceNeed
  | TableNeed
  | ColumnNeed
  | RoutineNeed
  | SelfNeed
  | AccountNeed
  | SystemUserNeed
  | DefinerNeed
  | RoleAdminNeed
  | ProxyNeed
  | ViewNeed;

/** A statement that anybody may run. */
export const NO_NEEDS: readonly Need[] = [];

/** A table or view whose columns privileges are about. */
export interface GuardedTable {
  readonly database: string;
  readonly table: string;
}

/** Adds a column to what is needed; the columns of one table are one need. */
export function needColumn(
  needs: Need[],
  privilege: string,
  { database, table }: GuardedTable,
  column: string,
  isWildcard = false,
): void {
  for (const need of needs) {
    if (need.kind !== 'columns' || need.table !== table || need.database !== database) continue;
    if (need.privilege !== privilege || need.isWildcard !== isWildcard) continue;
    (need.columns as Set<string>).add(column);
    return;
  }
  needs.push({ kind: 'columns', database, table, privilege, columns: new Set([column]), isWildcard });
}
