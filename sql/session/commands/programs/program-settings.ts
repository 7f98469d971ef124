/**
 * Switches a session to the context of a stored program: the program's database, the sql_mode and character set with
 * which it was defined, and its definer's privileges unless it is SQL SECURITY INVOKER.
 */

import type { ValueOrPromise } from '../../../../base/index.ts';
import { sqlErrors } from '../../../../engine/index.ts';
import type { TableName } from '../../../../parser/index.ts';
import type { CompiledProgram } from '../../../execution/program/compiled-program.ts';
import { AccountAccess } from '../../../schema/privilege/account-access.ts';
import { splitAccountName } from '../../../schema/privilege/account-store.ts';
import { routinePrivilege } from '../../../schema/privilege/program-privileges.ts';
import type { SessionAccess } from '../../../schema/privilege/session-access.ts';
import { givenOrCurrentDatabase } from '../../../statement/default-database.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import type { Session, SessionWith } from '../../state/session.ts';
import { roleSettings } from '../../variables/role-settings.ts';

const CREATION_CONTEXT_VARIABLES = [
  ['sql_mode', 'sqlMode'],
  ['character_set_client', 'characterSetClient'],
  ['collation_connection', 'collationConnection'],
] as const;

type CreationContext = Record<(typeof CREATION_CONTEXT_VARIABLES)[number][1], string>;

/** Sets the variables, and returns their previous values. */
function switchContext({ state }: Session, context: CreationContext): CreationContext {
  const previous = { sqlMode: '', characterSetClient: '', collationConnection: '' };
  let isChanged = false;
  for (const [name, property] of CREATION_CONTEXT_VARIABLES) {
    previous[property] = state.variables.getByName(name) as string;
    if (previous[property] === context[property]) continue;
    state.variables.setByName(name, context[property]);
    isChanged = true;
  }
  if (isChanged) state.refresh();
  return previous;
}

/**
 * Returns the function that restores the session. Throws 1424, 1436, 1449, 1456, and the error for a privilege that the
 * definer lacks.
 */
export function enterProgram(
  session: SessionWith<'accounts'>,
  { info: program, definerPrivileges }: CompiledProgram,
): () => void {
  checkRecursionDepth(session, program);
  // Privileges are checked first, so that an error leaves the session unchanged.
  const inner = accessOf(session, program);
  inner.check(definerPrivileges);
  const { state, access } = session;
  const { database } = program;
  const outerContext = switchContext(session, program);
  const outer = state.database;
  if (outer !== database) state.enterDatabase(database);
  session.access = inner;
  session.programs.calls.push({ program, caller: access });
  return () => {
    session.programs.calls.pop();
    session.access = access;
    if (state.database !== outer) {
      const isThere = outer === null || session.planner.hasDatabase(outer);
      state.enterDatabase(isThere ? outer : null);
    }
    // Any change that the program made to these variables is undone too.
    switchContext(session, outerContext);
  };
}

function accessOf(session: SessionWith<'accounts'>, { kind, definer, routine }: ProgramInfo): SessionAccess {
  const { access, server } = session;
  // An event runs in an internal session and must never inherit its unlimited privileges.
  if (kind !== 'event' && (routine?.security === 'INVOKER' || definer === session.currentAccount)) return access;
  const account = server.accounts.getByName(definer);
  if (account === undefined) throw sqlErrors.noSuchDefiner(...splitAccountName(definer));
  const { generation } = server.accounts;
  const known = session.programs.definers.get(definer);
  if (known?.generation === generation) return known.access;
  const made = new AccountAccess(server.accounts, account, account.host, roleSettings(server));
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
  session: SessionWith<'accounts'>,
  program: CompiledProgram,
  body: () => ValueOrPromise<T>,
): Promise<T> {
  const leave = enterProgram(session, program);
  try {
    return await body();
  } finally {
    leave();
  }
}

function checkRecursionDepth({ programs: { calls }, state }: Session, info: ProgramInfo): void {
  if (calls.length >= MAX_CALL_DEPTH) throw sqlErrors.stackOverrunNeedMore(calls.length, MAX_CALL_DEPTH, 1);
  const depth = calls.filter(({ program }) => program.id === info.id).length;
  if (depth === 0) return;
  if (info.kind !== 'procedure') throw sqlErrors.spNoRecursion();
  const limit = state.numericVariable('max_sp_recursion_depth');
  if (depth > limit) throw sqlErrors.spRecursionLimit(limit, info.name);
}
