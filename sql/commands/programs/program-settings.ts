/**
 * What a session is while it runs a stored program: in the program's database, under the sql_mode and the character set of its
 * definition, and with the rights of its definer unless it says INVOKER.
 */

import { sqlErrors } from '../../../engine/index.ts';
import { AccountAccess, type SessionAccess } from '../../privilege/account-access.ts';
import { splitAccountName } from '../../privilege/account-store.ts';
import type { CompiledProgram } from '../../program/compiled-program.ts';
import type { Session } from '../../session/session.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import { roleSettings } from '../../variables/role-settings.ts';

const SETTINGS = [
  ['sql_mode', 'sqlMode'],
  ['character_set_client', 'characterSetClient'],
  ['collation_connection', 'collationConnection'],
] as const;

/** Returns the function that restores the session. Throws 1449, and the error for a privilege that the definer lacks. */
export function enterProgram(session: Session, { info: program, definerNeeds }: CompiledProgram): () => void {
  // This comes first, so that a refusal leaves the session as it was.
  const inner = accessOf(session, program);
  inner.check(definerNeeds);
  const { state, access } = session;
  const { variables } = state;
  const { database } = program;
  const changed: (readonly [name: string, before: unknown])[] = [];
  for (const [name, property] of SETTINGS) {
    const before = variables.getByName(name);
    if (before === program[property]) continue;
    changed.push([name, before]);
    variables.setByName(name, program[property]);
  }
  if (changed.length > 0) state.refresh();
  const outer = state.database;
  if (outer !== database) state.enterDatabase(database);
  session.access = inner;
  return () => {
    session.access = access;
    if (state.database !== outer) {
      const isThere = outer === null || session.server.planner.hasDatabase(outer);
      state.enterDatabase(isThere ? outer : null);
    }
    // What the program itself has set of these ends with it, too.
    let isChanged = false;
    for (const [name, property] of SETTINGS) {
      const known = changed.find(([each]) => each === name);
      const before = known === undefined ? program[property] : known[1];
      if (variables.getByName(name) === before) continue;
      variables.setByName(name, before as string);
      isChanged = true;
    }
    if (isChanged) state.refresh();
  };
}

function accessOf(session: Session, { kind, definer, routine }: ProgramInfo): SessionAccess {
  const { access, server } = session;
  // An event runs in a session of the server's own, whose unlimited rights it never gets.
  if (kind !== 'event' && (routine?.security === 'INVOKER' || definer === session.currentAccount)) return access;
  const account = server.accounts.named(definer);
  if (account === undefined) throw sqlErrors.noSuchDefiner(...splitAccountName(definer));
  const { generation } = server.accounts;
  const known = session.programs.definers.get(definer);
  if (known?.generation === generation) return known.access;
  const made = new AccountAccess(server.accounts, account, account.host, roleSettings(server.globals));
  session.programs.definers.set(definer, { generation, access: made });
  return made;
}
