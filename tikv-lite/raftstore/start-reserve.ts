/**
 * Room on the disk for a start: LevelDB does not open without writing a few kilobytes, and others may have taken every byte by then.
 * It is a file that means nothing, and that LevelDB passes over.
 */

import { DiskError, type Env } from '../../base/index.ts';

const NAME = 'RESERVE';
/** A start that has needed it takes back what is left, for the next one. */
const MOST_BYTES = 512 << 10;
const LEAST_BYTES = 16 << 10;

/** As much as there is room for. Its bytes are random, since some file systems compress. */
export async function keepReserve({ disk, random }: Pick<Env, 'disk' | 'random'>, directory: string): Promise<void> {
  const path = `${directory}/${NAME}`;
  const keptBytes = (await disk.readFile(path))?.length ?? 0;
  for (let bytes = MOST_BYTES; bytes > keptBytes && bytes >= LEAST_BYTES; bytes /= 2) {
    try {
      return await disk.replaceFile(path, random.bytes(bytes));
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'ENOSPC') throw error;
    }
  }
}

/** Also what an attempt without room has left of one. */
export function isReserve(name: string): boolean {
  return name.startsWith(NAME);
}
