/** Returns the role settings that the global variables define. */

import type { RoleSettings } from '../../schema/privilege/roles.ts';
import { requireVariable } from './variable-definition.ts';
import type { GlobalVariables } from './variable-store.ts';

export function roleSettings(globals: GlobalVariables): RoleSettings {
  const [mandatory, activatesAll] = ['mandatory_roles', 'activate_all_roles_on_login'].map(requireVariable);
  return {
    mandatoryRoles: () => (mandatory === undefined ? '' : String(globals.get(mandatory) ?? '')),
    activatesAll: () => activatesAll !== undefined && globals.get(activatesAll) === 1,
  };
}
