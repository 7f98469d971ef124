/**
 * Tests that replacing a store's data directory is crash-safe: after a crash at any point, either the old store opens,
 * or the new one, or none.
 */

import { deepEqual, equal } from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { type Disk, realEnv } from '../../../base/index.ts';
import { installReplacementStore, stageReplacementStore } from '../../../tikv-lite/server/replacement.ts';

const FILES = ['STORE', 'kv/CURRENT', 'pd/cluster', 'pd/tso', 'raft/1.log'];

async function fill(directory: string, contents: string): Promise<void> {
  for (const file of FILES) {
    await mkdir(dirname(join(directory, file)), { recursive: true });
    await writeFile(join(directory, file), contents);
  }
}

/** Returns a disk that fails all changes after the given number. */
function failingDisk(changes: number): Disk {
  let left = changes;
  const limited = <A extends unknown[], R>(action: (...args: A) => Promise<R>) => {
    return async (...args: A): Promise<R> => {
      if (left-- <= 0) throw new Error('the process has ended');
      return action(...args);
    };
  };
  const { remove, rename, makeDirectory } = realEnv.disk;
  return { ...realEnv.disk, remove: limited(remove), rename: limited(rename), makeDirectory: limited(makeDirectory) };
}

async function contentsOf(directory: string): Promise<readonly string[]> {
  return Promise.all(FILES.map((file) => readFile(join(directory, file), 'utf8').catch(() => 'none')));
}

test('a crash at any step of replacing a store directory leaves all old files or all new files', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-replacement-'));
  const pdDirectory = join(directory, 'pd');
  let isDone = false;
  for (let changes = 0; !isDone; changes++) {
    await rm(directory, { recursive: true });
    await fill(directory, 'old');
    await writeFile(join(pdDirectory, 'LOCK'), 'somebody');
    const disk = failingDisk(changes);
    try {
      await stageReplacementStore(disk, directory, (place) => fill(place, 'new'));
      await installReplacementStore(disk, directory, pdDirectory);
      isDone = true;
    } catch {
      const [identity, ...others] = await contentsOf(directory);
      if (identity !== 'none') deepEqual(new Set(others), new Set([identity]), `after ${changes} changes`);
    }
    await installReplacementStore(realEnv.disk, directory, pdDirectory);
    equal(new Set(await contentsOf(directory)).size, 1, `after ${changes} changes`);
    deepEqual(await readdir(directory), ['STORE', 'kv', 'pd', 'raft']);
    equal(await readFile(join(pdDirectory, 'LOCK'), 'utf8'), 'somebody');
  }
  deepEqual(new Set(await contentsOf(directory)), new Set(['new']));
  await rm(directory, { recursive: true });
});
