/**
 * Lowers the maximum number of client connections to fit the process's limit on open files. The Raft log, the storage
 * engine and connections within the cluster also need file descriptors. If clients used them all, writes would fail as
 * they do on a full disk.
 */

import type { Host, Logger } from '../base/index.ts';

/**
 * The file descriptors reserved for everything but clients. With a very low limit, half of them are reserved instead.
 */
const RESERVED_FILE_DESCRIPTORS = 256;

export function connectionLimit(host: Host, wanted: number, log: Logger): number {
  const limit = hardConnectionLimit(host);
  if (wanted <= limit) return wanted;
  log.warn(
    `max_connections is ${limit} instead of ${wanted}, because the limit on open files is too low (see ulimit -n)`,
  );
  return limit;
}

/** Returns the hard limit on connections, which SET GLOBAL max_connections cannot raise. */
export function hardConnectionLimit(host: Host): number {
  const files = host.openFilesLimit?.() ?? Number.POSITIVE_INFINITY;
  return Math.max(files - RESERVED_FILE_DESCRIPTORS, Math.floor(files / 2));
}
