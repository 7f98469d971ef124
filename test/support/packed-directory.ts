/** Data directories of earlier versions, kept as one .gz for each file. */

import { mkdir, mkdtemp, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

/** Private keys, lock files, LevelDB's text logs and reserved disk space are not data. */
const LEFT_OUT = /\.pem$|^LOCK|^LOG(\.old)?$|reserve/i;

export async function packDirectory(directory: string, packed: string): Promise<void> {
  for (const entry of await readdir(directory, { recursive: true })) {
    if (!(await stat(join(directory, entry))).isFile() || LEFT_OUT.test(basename(entry))) continue;
    const path = join(packed, `${entry}.gz`);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, gzipSync(await readFile(join(directory, entry)), { level: 9 }));
  }
}

/** Unpacks into a new directory, which is the caller's to remove. */
export async function unpackDirectory(packed: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-upgrade-'));
  for (const entry of await readdir(packed, { recursive: true })) {
    if (!entry.endsWith('.gz')) continue;
    const path = join(directory, entry.slice(0, -'.gz'.length));
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, gunzipSync(await readFile(join(packed, entry))));
  }
  return directory;
}
