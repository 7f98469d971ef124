/** Errors about memory and resource groups. They use MySQL's numbers, or TiDB's where MySQL has none. */

import { SqlError } from './sql-error.ts';

function error(errno: number, message: string, sqlState = 'HY000'): SqlError {
  return new SqlError(errno, sqlState, message);
}

export const resourceErrors = {
  outOfMemory: (bytes: number) =>
    error(1037, `Out of memory; restart server and try again (needed ${bytes} bytes)`, 'HY001'),
  outOfResources: () =>
    error(
      1041,
      "Out of memory; check if mysqld or some other process uses all available memory; if not, you may have to use 'ulimit' to allow mysqld to use more memory or you can add more swap space",
    ),
  /** MySQL has no such limits, and would run out of memory. */
  tooMany: (what: string, limit: number) => error(1041, `Too many ${what}; the limit is ${limit}`),
  tooManyConcurrentTrxs: () => error(1637, 'Too many active concurrent transactions'),
  resourceGroupExists: (name: string) => error(3650, `Resource Group '${name}' exists`),
  resourceGroupNotExists: (name: string) => error(3651, `Resource Group '${name}' does not exist.`),
  invalidVcpuId: (id: string) => error(3652, `Invalid cpu id ${id}`),
  invalidThreadPriority: (value: number, type: string, name: string, least: number, most: number) =>
    error(
      3654,
      `Invalid thread priority value ${value} for ${type} resource group ${name}. Allowed range is [${least}, ${most}].`,
    ),
  disallowedOperation: (operation: string) =>
    error(3655, `${operation} operation  operation is disallowed on default resource groups.`),
  resourceGroupDisabled: (name: string) => error(3657, `Resource group ${name} is disabled.`),
  /** Raised for an invalid option in a statement that is otherwise well formed. */
  wrongResourceGroupOption: (option: string) => error(8247, `Invalid value of the resource group option ${option}`),
  resourceGroupThrottled: () => error(8252, 'Exceeded resource group quota limitation'),
  runawayInterrupted: () => error(8253, 'Query execution was interrupted, identified as runaway query'),
  runawayQuarantined: () => error(8254, 'Quarantined and interrupted because of being in runaway watch list'),
};
