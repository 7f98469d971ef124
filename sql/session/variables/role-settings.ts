/** Returns the role settings that the global variables define. */

import type { RoleSettings } from '../../schema/privilege/roles.ts';
import type { GlobalVariables } from './variable-store.ts';

export function roleSettings(globals: GlobalVariables): RoleSettings {
  return {
    mandatoryRoles: () => globals.text('mandatory_roles'),
    activatesAll: () => globals.number('activate_all_roles_on_login') === 1,
  };
}
