/** What follows from the assignment of a global variable. */

import type { Datum } from '../../../engine/index.ts';
import { predecessorsOf } from './deprecated-variables.ts';
import { honoredPart } from './ignored-variables.ts';
import { requireVariable, type VariableDefinition } from './variable-definition.ts';
import type { GlobalVariables } from './variable-store.ts';

type NamedValue = readonly [name: string, value: Datum];

/** File paths are local to each server. All other global variables apply to every gateway. */
export function isLocalVariable(name: string): boolean {
  return name.endsWith('_file');
}

/** Setting max_join_size also sets sql_big_selects, so that the limit applies unless it is the default. */
export function bigSelectsFor(maxJoinSize: Datum): number {
  return Number(maxJoinSize === requireVariable('max_join_size').default);
}

/** Adds the assignments that follow from these. For example, enabling super_read_only enables read_only. */
export function withLinkedGlobals(values: Iterable<NamedValue>): readonly NamedValue[] {
  return [...values].flatMap((assigned): NamedValue[] => {
    const [name, value] = assigned;
    if (name === 'super_read_only' && value === 1) return [assigned, ['read_only', 1]];
    if (name === 'max_join_size') return [assigned, ['sql_big_selects', bigSelectsFor(value)]];
    return name === 'read_only' && value === 0
      ? [assigned, ['super_read_only', 0]]
      : [assigned, ...predecessorsOf(name, value)];
  });
}

/** The parts of a server that depend on global variables. */
interface GlobalsHost {
  readonly globals: GlobalVariables;
  readonly resources: { setConcurrencyLimit(limit: number): void };
  readonly accounts: { invalidatePrivileges(): void; hasLiteralDatabaseGrants: boolean };
  readonly processes: { all(): readonly { readonly isConnectionAdmin: boolean; kill(target: 'connection'): void }[] };
}

/** Changes this server's copy of a variable. The caller notifies the logs. */
export function applyGlobal(
  { globals, resources, accounts, processes }: GlobalsHost,
  definition: VariableDefinition,
  assigned: Datum,
): void {
  // A gateway of an earlier version may have accepted any value.
  const value = honoredPart(definition, assigned);
  if (value === undefined) return;
  globals.set(definition, value);
  if (definition.name === 'innodb_thread_concurrency') resources.setConcurrencyLimit(Number(value));
  if (definition.name === 'partial_revokes') accounts.hasLiteralDatabaseGrants = value === 1;
  if (definition.name === 'mandatory_roles' || definition.name === 'partial_revokes') accounts.invalidatePrivileges();
  if (definition.name === 'offline_mode' && value === 1)
    for (const process of processes.all()) if (!process.isConnectionAdmin) process.kill('connection');
}
