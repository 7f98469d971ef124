/**
 * Scans binlog files for corruption. A reader would detect it too, but possibly weeks later, when garbage collection
 * has removed the MVCC versions from which the file could be regenerated.
 */

import { DamagedLog } from '../format/event-reader.ts';
import { MAGIC } from '../format/event-types.ts';
import type { ListedFile, LogDirectory } from './listed-files.ts';
import { LogReader } from './log-reader.ts';

/**
 * Returns the first corruption in a file, as an error with the file name and position. `pause` is called between chunks
 * to yield, and stops the scan by returning false.
 */
export async function findCorruption(
  { disk, directory }: LogDirectory,
  { number, end }: ListedFile,
  pause: () => Promise<boolean> = () => Promise.resolve(true),
): Promise<DamagedLog | undefined> {
  const reader = new LogReader({ disk, directory, endOf: () => end }, number, MAGIC.length);
  try {
    while ((await reader.next()) !== undefined && (await pause()));
  } catch (error) {
    if (error instanceof DamagedLog) return error;
    throw error;
  } finally {
    await reader.close();
  }
  return undefined;
}
