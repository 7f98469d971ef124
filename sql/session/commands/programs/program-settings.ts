/**
 * Switches a session to the context of a stored program: the program's database, the sql_mode and character set with
 * which it was defined, and its definer's privileges unless it is SQL SECURITY INVOKER.
 */

import type { ValueOrPromise } from '../../../../base/index.ts';
import { sqlErrors } from '../../../../engine/index.ts';
import type { TableName } from '../../../../parser/index.ts';
import type { CompiledProgram } from '../../../execution/program/compiled-program.ts';
import { AccountAccess, type SessionAccess } from '../../../schema/privilege/account-access.ts';
import { splitAccountName } from '../../../schema/privilege/account-store.ts';
import { routinePrivilege } from '../../../schema/privilege/program-privileges.ts';
import { givenOrCurrentDatabase } from '../../../statement/default-database.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import type { Session } from '../../state/session.ts';
import { roleSettings } from '../../variables/role-settings.ts';

const CREATION_CONTEXT_VARIABLES = [
  ['sql_mode', 'sqlMode'],
  ['character_set_client', 'characterSetClient'],
  ['collation_connection', 'collationConnection'],
] as const;

/** Returns the function that restores the session. Throws 1449, and the error for a privilege that the definer lacks. */
export function enterProgram(session: Session, { info: program, definerPrivileges }: CompiledProgram): () => void {
  // Privileges are checked first, so that an error leaves the session unchanged.
  const inner = accessOf(session, program);
  inner.check(definerPrivileges);
  const { state, access } = session;
  const { variables } = state;
  const { database } = program;
  const changed: (readonly [name: string, before: unknown])[] = [];
  for (const [name, property] of CREATION_CONTEXT_VARIABLES) {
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
      const isThere = outer === null || session.planner.hasDatabase(outer);
      state.enterDatabase(isThere ? outer : null);
    }
    // Any change that the program made to these variables is undone too.
    let isChanged = false;
    for (const [name, property] of CREATION_CONTEXT_VARIABLES) {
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
  // An event runs in an internal session and must never inherit its unlimited privileges.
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

/** The maximum nesting depth of stored programs. */
const MAX_CALL_DEPTH = 256;

/** Throws 1046, 1305 and 1370. */
export function findProcedure(
  session: Session,
  { schema, name }: TableName,
): { readonly info: ProgramInfo; readonly fullName: string } {
  const database = givenOrCurrentDatabase(schema, session.state.database);
  const info = session.planner.schema().program('procedure', database, name.name);
  session.access.check([routinePrivilege({ type: 'procedure', database, name: name.name }, 'EXECUTE', info)]);
  const fullName = `${database}.${name.name}`;
  if (info === undefined) throw sqlErrors.spDoesNotExist('PROCEDURE', fullName);
  return { info, fullName };
}

/** Runs `body` in the program's context. Throws errors 1424, 1436 and 1456. */
export async function runInProgramContext<T>(
  session: Session,
  program: CompiledProgram,
  body: () => ValueOrPromise<T>,
): Promise<T> {
  const { info } = program;
  const { running } = session.programs;
  checkRecursionDepth(session, info);
  const leave = enterProgram(session, program);
  running.push(info);
  try {
    return await body();
  } finally {
    running.pop();
    leave();
  }
}

export function checkRecursionDepth({ programs: { running }, state }: Session, info: ProgramInfo): void {
  if (running.length >= MAX_CALL_DEPTH) throw sqlErrors.stackOverrunNeedMore(running.length, MAX_CALL_DEPTH, 1);
  const depth = running.filter(({ id }) => id === info.id).length;
  if (depth === 0) return;
  if (info.kind !== 'procedure') throw sqlErrors.spNoRecursion();
  const limit = state.number('max_sp_recursion_depth');
  if (depth > limit) throw sqlErrors.spRecursionLimit(limit, info.name);
}
