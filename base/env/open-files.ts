/** The limit on file descriptors of this process (RLIMIT_NOFILE). */

import { type Disk, DiskError } from './env.ts';

/** Returns undefined where there is no limit, or the system does not report it. */
export async function openFilesLimit(disk: Pick<Disk, 'readFile'>): Promise<number | undefined> {
  try {
    const limits = await disk.readFile('/proc/self/limits');
    const [, files] = /^Max open files +(\d+)/m.exec(Buffer.from(limits ?? []).toString('latin1')) ?? [];
    return files === undefined ? undefined : Number(files);
  } catch (error) {
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}
