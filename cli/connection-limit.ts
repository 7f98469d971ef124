/** Lowers the maximum number of client connections to their share of the process's file descriptors. */

import { descriptorBudget, type Host, type Logger } from '../base/index.ts';

/**
 * Returns the limits on the sockets of the MySQL port and of the HTTP port. The latter may open as many again, to forward
 * requests.
 */
export function socketLimits(host: Host, hasHttpPort: boolean): { readonly mysql: number; readonly http: number } {
  const { connections } = descriptorBudget(host);
  if (!hasHttpPort) return { mysql: connections, http: 0 };
  return { mysql: Math.floor(connections / 2), http: Math.floor(connections / 4) };
}

export function connectionLimit(limit: number, wanted: number, log: Logger): number {
  if (wanted <= limit) return wanted;
  log.warn(
    `max_connections is ${limit} instead of ${wanted}, because the limit on open files is too low (see ulimit -n)`,
  );
  return limit;
}
