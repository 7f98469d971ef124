/**
 * Reserves disk space for startup. LevelDB must write a few kilobytes to open, and other programs may have filled the
 * disk by then. The reserve is a placeholder file that LevelDB ignores.
 */

import { DiskError, type Env } from '../../base/index.ts';

const RESERVE_FILE_NAME = 'RESERVE';
/** After a start has used the reserve, it reserves as much as still fits. */
const MAX_RESERVE_FILE_BYTES = 512 << 10;
const MIN_RESERVE_FILE_BYTES = 16 << 10;

/** Creates the largest reserve that fits. Its bytes are random, because some file systems compress. */
export async function keepReserve({ disk, random }: Pick<Env, 'disk' | 'random'>, directory: string): Promise<void> {
  const path = `${directory}/${RESERVE_FILE_NAME}`;
  const keptBytes = (await disk.readFile(path))?.length ?? 0;
  for (let bytes = MAX_RESERVE_FILE_BYTES; bytes > keptBytes && bytes >= MIN_RESERVE_FILE_BYTES; bytes /= 2) {
    try {
      return await disk.replaceFile(path, random.bytes(bytes));
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'ENOSPC') throw error;
    }
  }
}

/** Also matches the leftovers of a failed attempt. */
export function isReserveFile(name: string): boolean {
  return name.startsWith(RESERVE_FILE_NAME);
}
