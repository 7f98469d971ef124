/** Lowers the maximum number of client connections to their share of the process's file descriptors. */

import { descriptorBudget, type Host, type Logger } from '../base/index.ts';

export function connectionLimit(host: Host, wanted: number, log: Logger): number {
  const limit = descriptorBudget(host).connections;
  if (wanted <= limit) return wanted;
  log.warn(
    `max_connections is ${limit} instead of ${wanted}, because the limit on open files is too low (see ulimit -n)`,
  );
  return limit;
}
