/** The privileges required to run, change and see an existing stored program. */

import type { ProgramInfo } from '../../statement/program-info.ts';
import type { PrivilegeRequirement, RoutineName, RoutineRequirement } from '../../statement/required-privileges.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';

/**
 * `program` is undefined if there is no such routine. Earlier versions granted nothing to the creator of a routine, and let its
 * definer run and change it without a grant. The routines that they stored have no `creator`, and keep that rule.
 */
export function routinePrivilege(
  routine: RoutineName,
  privilege: string,
  program: ProgramInfo | undefined,
): RoutineRequirement {
  const exempt = program?.creator === undefined ? program?.definer : undefined;
  return { kind: 'routine', ...routine, privilege, exempt };
}

/** Returns what the definer must hold each time the program starts. `table` is the name of a trigger's table. */
export function definerPrivileges(program: ProgramInfo, table: string | undefined): readonly PrivilegeRequirement[] {
  const { kind, database, name } = program;
  if (kind === 'event') return [{ kind: 'database', database, privileges: ['EVENT'] }];
  if (kind === 'trigger') return [{ kind: 'table', database, table: table ?? '', privileges: ['TRIGGER'] }];
  return program.routine?.security === 'INVOKER'
    ? []
    : [routinePrivilege({ type: kind, database, name }, 'EXECUTE', program)];
}

/** Whether the account may know that a routine exists. */
export function seesRoutine(access: StatementAccess, program: ProgramInfo): boolean {
  const { kind, database, name } = program;
  if (kind !== 'procedure' && kind !== 'function') return false;
  return (
    access.seesRoutineBodiesOf(program.definer) ||
    access.hasDatabasePrivilege(database, 'CREATE ROUTINE') ||
    ['EXECUTE', 'ALTER ROUTINE'].some((privilege) => access.holdsOnRoutine({ type: kind, database, name }, privilege))
  );
}
