/** Global variables that imply each other. */

import type { Datum } from '../../../engine/index.ts';
import { requireVariable } from './variable-definition.ts';
import type { GlobalVariables } from './variable-store.ts';

/** Enabling super_read_only enables read_only, and disabling read_only disables super_read_only. */
export function setLinkedGlobals(globals: GlobalVariables, name: string, value: Datum): void {
  if (name === 'super_read_only' && value === 1) globals.set(requireVariable('read_only'), 1);
  if (name === 'read_only' && value === 0) globals.set(requireVariable('super_read_only'), 0);
}
