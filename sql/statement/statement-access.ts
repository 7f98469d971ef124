/** The interface through which a running statement checks its session's privileges. `sql/schema/privilege` implements it. */

import type { Ts } from '../../base/index.ts';
import type { PrivilegeRequirement, RoutineName } from './required-privileges.ts';

export interface StatementAccess {
  /** Throws MySQL's error for the first unmet need. `needs` must not change, because successful checks are cached. */
  check(needs: readonly PrivilegeRequirement[]): void;
  /**
   * Returns the access for reading the data of an earlier time: what the account may do both now and then. SELECT on *.*
   * covers all times. Throws TransactionError 'snapshot-too-old'.
   */
  at(ts: Ts): Promise<StatementAccess>;
  /** Returns whether one of these privileges is held on *.*. */
  hasGlobalPrivilege(...anyOf: readonly string[]): boolean;
  /** The privilege is held on the database or on *.*. */
  hasDatabasePrivilege(database: string, privilege: string): boolean;
  /** The privilege is held on the routine, on its database or on *.*. */
  holdsOnRoutine(routine: RoutineName, privilege: string): boolean;
  /** Returns whether any privilege is held on the database or on an object in it. */
  seesDatabase(database: string): boolean;
  /** Returns whether any privilege is held on the table, one of its columns, or its database. */
  seesTable(database: string, table: string): boolean;
  /** Returns whether the account may read the bodies of the routines that have this definer (user@host). */
  seesRoutineBodiesOf(definer: string): boolean;
  /** The privileges SELECT, INSERT, UPDATE and REFERENCES that are held on a column. */
  columnPrivileges(database: string, table: string, column: string): readonly string[];
  /** The privileges on a table itself, those on its database and on *.* included. */
  tablePrivileges(database: string, table: string): ReadonlySet<string>;
  /** Returns user@host of the active roles. `grantedRoles` returns those that can be activated. */
  activeRoles(): readonly string[];
  grantedRoles(): readonly string[];
  /** user@host of the account that has these privileges, or undefined for internal sessions. */
  readonly account: string | undefined;
}
