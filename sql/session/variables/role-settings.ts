/** Returns the role settings that the global variables define. */

import type { Storage } from '../../../tikv-lite/index.ts';
import type { RoleSettings } from '../../schema/privilege/roles.ts';
import { readPersisted } from './persisted-variables.ts';
import type { GlobalVariables } from './variable-store.ts';

export function roleSettings({ globals, storage }: { globals: GlobalVariables; storage: Storage }): RoleSettings {
  const mandatoryRoles = (): string => globals.text('mandatory_roles');
  return {
    mandatoryRoles,
    mandatoryRolesAt: async (ts) =>
      mandatoryRoles() === '' ? '' : String((await readPersisted(storage.snapshot(ts))).get('mandatory_roles') ?? ''),
    activatesAll: () => globals.number('activate_all_roles_on_login') === 1,
  };
}
