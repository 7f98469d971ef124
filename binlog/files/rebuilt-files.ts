/**
 * Replaces the files of a log by a copy of another node's. The copy is made in a directory of its own while the log runs,
 * and is complete once it has a checkpoint. The next opening of the log installs it, so a crash may happen at any time.
 */

import { dirname } from 'node:path';
import type { Disk } from '../../base/index.ts';
import { ignoreDamage } from '../format/event-reader.ts';
import { readCheckpoint } from './checkpoint.ts';
import { fileNumbers, type LogDirectory } from './listed-files.ts';

export function rebuildDirectoryOf(directory: string): string {
  return `${directory}-rebuilt`;
}

function replacedDirectoryOf(directory: string): string {
  return `${directory}-replaced`;
}

/** Moves the log's directory to where an operator can still read it. */
export async function setFilesAside({ disk, directory }: LogDirectory): Promise<void> {
  await disk.remove(replacedDirectoryOf(directory));
  await disk.rename(directory, replacedDirectoryOf(directory));
}

export async function isCopyComplete(disk: Disk, rebuildDirectory: string): Promise<boolean> {
  return (await readCheckpoint(disk, rebuildDirectory).catch(ignoreDamage)) !== undefined;
}

/** Does nothing unless a complete copy exists. The former files are kept, because they may have been the right ones. */
export async function installRebuiltFiles(log: LogDirectory): Promise<void> {
  const { disk, directory, logger } = log;
  const rebuilt = rebuildDirectoryOf(directory);
  if (!(await isCopyComplete(disk, rebuilt))) return;
  await disk.makeDirectory(directory);
  if ((await fileNumbers(log)).length > 0) await setFilesAside(log);
  else await disk.remove(directory);
  await disk.rename(rebuilt, directory);
  await disk.syncDirectory(dirname(directory));
  logger.warn(
    { directory: replacedDirectoryOf(directory) },
    'rebuilt the binlog from another node; its former files can be deleted',
  );
}
