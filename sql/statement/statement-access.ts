/** What a running statement may do and see: the rights of its session, which `sql/privilege` knows. */

import type { Need, RoutineName } from './required-privileges.ts';

export interface StatementAccess {
  /** Throws MySQL's error for the first need that is not met. `needs` never changes, so that what passed is remembered. */
  check(needs: readonly Need[]): void;
  /** One of these on *.*. */
  holdsGlobally(...anyOf: readonly string[]): boolean;
  /** The privilege is held on the database or on *.*. */
  holdsInDatabase(database: string, privilege: string): boolean;
  /** The privilege is held on the routine, on its database or on *.*. */
  holdsOnRoutine(routine: RoutineName, privilege: string): boolean;
  /** Something is granted on the database or in it. */
  seesDatabase(database: string): boolean;
  /** Something is granted on the table, on one of its columns, or on its whole database. */
  seesTable(database: string, table: string): boolean;
  /** The privileges SELECT, INSERT, UPDATE and REFERENCES that are held on a column. */
  columnPrivileges(database: string, table: string, column: string): readonly string[];
  /** The privileges on a table itself, those on its database and on *.* included. */
  tablePrivileges(database: string, table: string): ReadonlySet<string>;
  /** user@host of the roles whose privileges count, and of those that may be activated. */
  activeRoles(): readonly string[];
  grantedRoles(): readonly string[];
  /** user@host of the account whose rights these are; undefined for the server's own sessions. */
  readonly account: string | undefined;
}
