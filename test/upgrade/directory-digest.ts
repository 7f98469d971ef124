/** Shows whether a refused process has changed its data directory. */

import { createHash } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';

/** Returns the SHA-256 digest of each file by its path, without the lock files. */
export async function digestOf(directory: string): Promise<Readonly<Record<string, string>>> {
  const digests: Record<string, string> = {};
  for (const name of await readdir(directory, { recursive: true })) {
    const path = join(directory, name);
    if (basename(name) === 'LOCK' || !(await stat(path)).isFile()) continue;
    digests[name] = createHash('sha256')
      .update(await readFile(path))
      .digest('hex');
  }
  return digests;
}
