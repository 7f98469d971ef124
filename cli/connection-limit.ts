/**
 * How many clients may be connected: as many as configured, unless the process may not open so many files. The log, the engine
 * and the other processes of a cluster need theirs, or writes fail as on a full disk.
 */

import { type Disk, type Logger, openFilesLimit } from '../base/index.ts';

/** Kept for everything but clients; half of all where there are very few. */
const OTHER_FILES = 256;

export async function connectionLimit(disk: Disk, wanted: number, log: Logger): Promise<number> {
  const limit = await mostConnections(disk);
  if (wanted <= limit) return wanted;
  log.warn(`max_connections is ${limit} instead of ${wanted}: the process may open no more files`);
  return limit;
}

/** Whatever SET GLOBAL max_connections says. */
export async function mostConnections(disk: Disk): Promise<number> {
  const files = (await openFilesLimit(disk)) ?? Number.POSITIVE_INFINITY;
  return Math.max(files - OTHER_FILES, Math.floor(files / 2));
}
