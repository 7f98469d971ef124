/** What follows from the assignment of a global variable. */

import type { Datum } from '../../../engine/index.ts';
import type { VariableDefinition } from './variable-definition.ts';
import type { GlobalVariables } from './variable-store.ts';

type NamedValue = readonly [name: string, value: Datum];

/** File paths are local to each server. All other global variables apply to every gateway. */
export function isLocalVariable(name: string): boolean {
  return name.endsWith('_file');
}

/** Enabling super_read_only enables read_only, and disabling read_only disables super_read_only. */
export function withLinkedGlobals(values: Iterable<NamedValue>): readonly NamedValue[] {
  return [...values].flatMap((assigned): NamedValue[] => {
    const [name, value] = assigned;
    if (name === 'super_read_only' && value === 1) return [assigned, ['read_only', 1]];
    return name === 'read_only' && value === 0 ? [assigned, ['super_read_only', 0]] : [assigned];
  });
}

/** The parts of a server that depend on global variables. */
interface GlobalsHost {
  readonly globals: GlobalVariables;
  readonly resources: { setConcurrencyLimit(limit: number): void };
  readonly accounts: { invalidatePrivileges(): void };
  readonly processes: { all(): readonly { readonly isConnectionAdmin: boolean; kill(target: 'connection'): void }[] };
}

/** Changes this server's copy of a variable. The caller notifies the logs. */
export function applyGlobal(
  { globals, resources, accounts, processes }: GlobalsHost,
  definition: VariableDefinition,
  value: Datum,
): void {
  globals.set(definition, value);
  if (definition.name === 'innodb_thread_concurrency') resources.setConcurrencyLimit(Number(value));
  if (definition.name === 'mandatory_roles') accounts.invalidatePrivileges();
  if (definition.name === 'offline_mode' && value === 1)
    for (const process of processes.all()) if (!process.isConnectionAdmin) process.kill('connection');
}
