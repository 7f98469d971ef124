/**
 * Grants privileges automatically when a stored routine is created and revokes them when it is dropped, as with MySQL's
 * automatic_sp_privileges.
 */

import type { CreateProgram, DropProgram } from '../../../parser/index.ts';
import { type Account, accountName } from '../../schema/privilege/account-store.ts';
import { addGrant, routineObjectName } from '../../schema/privilege/grants.ts';
import { qualifiedTable } from '../../schema/privilege/read-tables.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import type { RoutineName } from '../../statement/required-privileges.ts';
import type { Session, SessionWith } from '../state/session.ts';

const CREATOR_PRIVILEGES = ['EXECUTE', 'ALTER ROUTINE'];

function routineOf({ state }: Session, { type, name }: CreateProgram | DropProgram): RoutineName | undefined {
  if (type !== 'procedure' && type !== 'function') return undefined;
  const { database, table } = qualifiedTable(name, state.database);
  return { type, database, name: table };
}

/** Runs CREATE PROCEDURE or CREATE FUNCTION with `create`, then grants the creator EXECUTE and ALTER ROUTINE on it. */
export async function withCreatorGrants(
  session: SessionWith<'accounts'>,
  statement: CreateProgram,
  create: () => unknown,
): Promise<void> {
  const { access, server } = session;
  const routine = routineOf(session, statement);
  const find = (): ProgramInfo | undefined =>
    routine && session.planner.schema().program(routine.type, routine.database, routine.name);
  const before = find();
  await create();
  // IF NOT EXISTS grants nothing on a routine that already existed, or that another account has created meanwhile.
  if (routine === undefined || before !== undefined || find()?.creator !== session.currentAccount) return;
  if (server.globals.number('automatic_sp_privileges') !== 1) return;
  if (CREATOR_PRIVILEGES.every((privilege) => access.holdsOnRoutine(routine, privilege))) return;
  const level = { schema: routine.database, object: routineObjectName(routine.type, routine.name) };
  const privileges = CREATOR_PRIVILEGES.map((name) => ({ name, columns: [] }));
  await server.accounts.change(() => {
    const account = server.accounts.getByName(session.currentAccount);
    if (account === undefined) return { changes: [] };
    const grants = addGrant(account.grants, level, privileges, false);
    return { changes: [[session.currentAccount, { ...account, grants }]] };
  });
}

/** Runs DROP with `drop`, then revokes all grants on the routine, so that a new one of the same name does not inherit them. */
export async function withRevokedGrants(
  session: SessionWith<'accounts'>,
  statement: DropProgram,
  drop: () => unknown,
): Promise<void> {
  const routine = routineOf(session, statement);
  const before = routine && session.planner.schema().program(routine.type, routine.database, routine.name);
  await drop();
  if (session.keepsRoutineGrants === true) return;
  // A dump grants privileges on a routine before it runs DROP ... IF EXISTS and CREATE for it.
  if (routine === undefined || (before === undefined && statement.ifExists)) return;
  const { accounts } = session.server;
  const object = routineObjectName(routine.type, routine.name);
  const revoke = (account: Account): readonly (readonly [string, Account])[] => {
    const grants = account.grants.filter((grant) => grant.schema !== routine.database || grant.object !== object);
    return grants.length === account.grants.length
      ? []
      : [[accountName(account.user, account.host), { ...account, grants }]];
  };
  await accounts.change(() => ({ changes: accounts.all().flatMap(revoke) }));
}
