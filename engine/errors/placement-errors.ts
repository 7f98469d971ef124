/** TiDB's errors about placement policies. They are part of `sqlErrors`. */

import { generalError } from './sql-error.ts';

export const placementErrors = {
  optionOnTemporaryTable: (what: string) => generalError(8006, `\`${what}\` is unsupported on temporary tables.`),
  placementPolicyCheck: (why: string) =>
    generalError(8236, `Placement policy didn't meet the constraint, reason: ${why}`),
  placementPolicyExists: (name: string) => generalError(8238, `Placement policy '${name}' already exists`),
  placementPolicyNotExists: (name: string) => generalError(8239, `Unknown placement policy '${name}'`),
  placementPolicyInUse: (name: string) => generalError(8241, `Placement policy '${name}' is still in use`),
} as const;
