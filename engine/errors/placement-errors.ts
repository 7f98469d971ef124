/** TiDB's errors about placement policies. They are part of `sqlErrors`. */

import { SqlError } from './sql-error.ts';

function error(errno: number, message: string): SqlError {
  return new SqlError(errno, 'HY000', message);
}

export const placementErrors = {
  optionOnTemporaryTable: (what: string) => error(8006, `\`${what}\` is unsupported on temporary tables.`),
  placementPolicyCheck: (why: string) => error(8236, `Placement policy didn't meet the constraint, reason: ${why}`),
  placementPolicyExists: (name: string) => error(8238, `Placement policy '${name}' already exists`),
  placementPolicyNotExists: (name: string) => error(8239, `Unknown placement policy '${name}'`),
  placementPolicyInUse: (name: string) => error(8241, `Placement policy '${name}' is still in use`),
} as const;
