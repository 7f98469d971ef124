/** The interface through which a session checks and changes the privileges in effect. */

import type { Ts } from '../../../base/index.ts';
import type { PrivilegeTargetTable } from '../../statement/required-privileges.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';

/** What a statement reads at an earlier time, if that is not everything. */
export interface PastScope {
  /** A write reads only these tables and views of that time. */
  readonly tables?: readonly PrivilegeTargetTable[];
  /** The system tables describe the present, so they list what the account may see now. */
  readonly describesPresent?: boolean;
}

/** The privileges of a session, and the operations other than GRANT that change them. */
export interface SessionAccess extends StatementAccess {
  /** Checks that the session may USE the database. Throws 1044. */
  checkDatabase(database: string): void;
  /** Called on USE. It captures the privileges on the database, which then apply until the next USE. */
  setCurrentDatabase(database: string): void;
  /**
   * Implements SET ROLE. Roles are given as user@host, and undefined means DEFAULT. Throws 3530 for a role that is not
   * granted.
   */
  activateRoles(roles: readonly string[] | undefined): void;
  roleText(): string;
  /** Returns whether the privilege is held at any level, on any object. */
  holdsAnywhere(privilege: string): boolean;
  at(ts: Ts, scope?: PastScope): Promise<SessionAccess>;
}
