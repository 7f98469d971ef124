/**
 * Access control for a statement that reads an earlier time. It needs its privileges both now and at that time, so that
 * a grant does not reveal what was removed before it.
 */

import type { Ts } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import type { PrivilegeRequirement, PrivilegeTargetTable, RoutineName } from '../../statement/required-privileges.ts';
import type { PastScope, SessionAccess } from './session-access.ts';
import { isInformationSchema } from './system-tables.ts';

/** Privileges on the server itself, such as FILE and PROCESS, guard nothing that has a history. */
function guardsObject(need: PrivilegeRequirement): boolean {
  return 'database' in need && !isInformationSchema(need.database) && !('isOnlyNow' in need);
}

/** Returns the part of a write's need that is for reading one of these tables. */
function readingPart(need: PrivilegeRequirement, tables: readonly PrivilegeTargetTable[]): PrivilegeRequirement[] {
  const isListed = (database: string, name: string): boolean =>
    tables.some((each) => `${each.database}.${each.table}`.toLowerCase() === `${database}.${name}`.toLowerCase());
  if (need.kind === 'view') return isListed(need.database, need.view) ? [need] : [];
  if ((need.kind !== 'table' && need.kind !== 'columns') || !isListed(need.database, need.table)) return [];
  if (need.kind === 'columns') return need.privilege === 'SELECT' ? [need] : [];
  return need.privileges.includes('SELECT') ? [{ ...need, privileges: ['SELECT'] }] : [];
}

export class PastAccess implements SessionAccess {
  readonly #ts: Ts;
  readonly #now: SessionAccess;
  readonly #earlier: SessionAccess;
  readonly #tables: PastScope['tables'];
  /** Those that must both allow an object to be listed. */
  readonly #viewers: readonly SessionAccess[];

  constructor(now: SessionAccess, earlier: SessionAccess, ts: Ts, { tables, describesPresent }: PastScope = {}) {
    this.#ts = ts;
    this.#now = now;
    this.#earlier = earlier;
    this.#tables = tables;
    this.#viewers = tables !== undefined || describesPresent === true ? [now] : [now, earlier];
  }

  /** Returns whether everything that a statement uses is checked at this time. */
  checksAllAt(ts: Ts): boolean {
    return ts === this.#ts && this.#tables === undefined;
  }

  check(needs: readonly PrivilegeRequirement[]): void {
    this.#now.check(needs);
    const tables = this.#tables;
    try {
      this.#earlier.check(needs.filter(guardsObject).flatMap((need) => (tables ? readingPart(need, tables) : need)));
    } catch (error) {
      throw error instanceof SqlError ? sqlErrors.deniedAtThatTime(error) : error;
    }
  }

  hasDatabasePrivilege(database: string, privilege: string): boolean {
    return this.#viewers.every((each) => each.hasDatabasePrivilege(database, privilege));
  }

  holdsOnRoutine(routine: RoutineName, privilege: string): boolean {
    return this.#viewers.every((each) => each.holdsOnRoutine(routine, privilege));
  }

  seesDatabase(database: string): boolean {
    return this.#viewers.every((each) => each.seesDatabase(database));
  }

  seesTable(database: string, table: string): boolean {
    return this.#viewers.every((each) => each.seesTable(database, table));
  }

  seesRoutineBodiesOf(definer: string): boolean {
    return this.#viewers.every((each) => each.seesRoutineBodiesOf(definer));
  }

  columnPrivileges(database: string, table: string, column: string): readonly string[] {
    return common(this.#viewers.map((each) => each.columnPrivileges(database, table, column)));
  }

  tablePrivileges(database: string, table: string): ReadonlySet<string> {
    return new Set(common(this.#viewers.map((each) => [...each.tablePrivileges(database, table)])));
  }

  // ---- what concerns only the present ---------------------------------------------------------------------------------

  get account(): string | undefined {
    return this.#now.account;
  }

  at(ts: Ts, scope?: PastScope): Promise<SessionAccess> {
    return this.#now.at(ts, scope);
  }

  hasGlobalPrivilege(...anyOf: readonly string[]): boolean {
    return this.#now.hasGlobalPrivilege(...anyOf);
  }

  holdsAnywhere(privilege: string): boolean {
    return this.#now.holdsAnywhere(privilege);
  }

  checkDatabase(database: string): void {
    this.#now.checkDatabase(database);
  }

  setCurrentDatabase(database: string): void {
    this.#now.setCurrentDatabase(database);
  }

  activateRoles(roles: readonly string[] | undefined): void {
    this.#now.activateRoles(roles);
  }

  activeRoles(): readonly string[] {
    return this.#now.activeRoles();
  }

  grantedRoles(): readonly string[] {
    return this.#now.grantedRoles();
  }

  roleText(): string {
    return this.#now.roleText();
  }
}

function common(lists: readonly (readonly string[])[]): readonly string[] {
  return lists.reduce((kept, list) => kept.filter((name) => list.includes(name)));
}
