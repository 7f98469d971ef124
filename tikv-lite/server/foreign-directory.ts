/** Detects the data directory of another database, so that a wrong path does not damage it. */

import type { Disk } from '../../base/index.ts';
import { listFileNames } from '../leveldb/recovery/stored-files.ts';
import { StoreError } from '../raftstore/store-error.ts';

/** A file that each of them has. */
const MARKER_FILES: ReadonlyMap<string, string> = new Map([
  ['ibdata1', 'MySQL'],
  ['PG_VERSION', 'PostgreSQL'],
  ['WiredTiger', 'MongoDB'],
]);

/** Rejects with StoreError 'mismatch' before anything is written there. */
export async function refuseForeignDirectory(disk: Disk, directory: string): Promise<void> {
  const names = await listFileNames(disk, directory);
  if (names.includes('STORE')) return;
  const owner = names.map((name) => MARKER_FILES.get(name)).find((name) => name !== undefined);
  if (owner === undefined) return;
  throw new StoreError('mismatch', `${directory} holds the data of ${owner}: choose a directory that is new or empty`);
}

/** The file that marks the data directory of a node of a cluster. */
export const NODE_FILE = 'NODE';

/** Rejects with StoreError 'mismatch' for the directory of a node, which would become a second cluster if it ran alone. */
export async function refuseNodeDirectory(disk: Disk, directory: string): Promise<void> {
  if ((await disk.readFile(`${directory}/${NODE_FILE}`)) === undefined) return;
  throw new StoreError(
    'mismatch',
    `${directory} belongs to a node of a cluster: run \`shoal start\` with --addr and the address in ${directory}/${NODE_FILE}`,
  );
}
