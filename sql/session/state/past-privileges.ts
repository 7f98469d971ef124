/**
 * Chooses the privileges with which a statement reads an earlier time. The caller of a stored routine can choose that
 * time, for example with `tidb_snapshot`, so the privileges of the routine's definer are not enough.
 */

import type { Ts } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { PastAccess } from '../../schema/privilege/past-access.ts';
import { routinePrivilege } from '../../schema/privilege/program-privileges.ts';
import type { SessionAccess } from '../../schema/privilege/session-access.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import type { ProgramCall } from './runners.ts';
import type { Session } from './session.ts';
import type { HistoricalRead } from './transaction-mode.ts';

/** Returns a read at a time that the running statement has chosen. */
export function readChosenHere({ programs }: Session, origin: HistoricalRead['origin'], ts: Ts): HistoricalRead {
  return { origin, ts, chosenIn: programs.calls.at(-1) };
}

/**
 * `schema` is that of the time that is read. Throws 1370 unless the callers that chose the time could have called the
 * same routines then.
 */
export async function accessForPast(
  session: Session,
  past: HistoricalRead,
  schema: CatalogSnapshot,
): Promise<SessionAccess> {
  const { calls } = session.programs;
  const since = calls.slice(calls.indexOf(past.chosenIn as ProgramCall) + 1);
  for (const [at, { program, caller }] of since.entries()) {
    const callee = since[at + 1]?.caller ?? session.access;
    if (callee.account === caller.account) continue;
    const access = await caller.at(past.ts);
    if (!(access instanceof PastAccess)) continue;
    // The plan of a stale read has been checked with its functions, against a view's definer where that applies.
    const isChecked = program.kind === 'function' && caller instanceof PastAccess && caller.checksAllAt(past.ts);
    if (!isChecked) checkExecute(program, access, schema);
    for (const inner of since.slice(at)) checkUnchanged(inner.program, [schema, session.planner.catalog.snapshot()]);
  }
  return session.access.at(past.ts, { describesPresent: past.origin === 'tidb_read_staleness' });
}

function checkExecute({ kind, database, name }: ProgramInfo, access: SessionAccess, schema: CatalogSnapshot): void {
  if (kind !== 'procedure' && kind !== 'function') throw sqlErrors.routineChangedSince(`${database}.${name}`);
  access.check([routinePrivilege({ type: kind, database, name }, 'EXECUTE', schema.program(kind, database, name))]);
}

/** A grant on one definition of a routine says nothing about what another definition shows. */
function checkUnchanged(program: ProgramInfo, schemas: readonly CatalogSnapshot[]): void {
  const { kind, database, name } = program;
  const definitionOf = (each: ProgramInfo | undefined): string =>
    JSON.stringify([each?.definer, each?.body, each?.routine?.parameters, each?.routine?.security]);
  if (schemas.some((schema) => definitionOf(schema.program(kind, database, name)) !== definitionOf(program)))
    throw sqlErrors.routineChangedSince(`${database}.${name}`);
}
