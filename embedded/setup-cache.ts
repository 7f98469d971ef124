/**
 * Shares the result of a setup function among test files, workers and later test runs. The result is stored as a
 * snapshot in node_modules/.cache, under a hash of all inputs of the setup.
 */

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DiskError, pause, realEnv, recoverWith, reportIfBug, reportIfDecoderBug, version } from '../base/index.ts';
import type { CallSite } from './call-site.ts';
import { unfakedTimers } from './environment.ts';
import { Snapshot } from './snapshot.ts';
import { expandPaths } from './watched-files.ts';

const LOCK_POLL_MS = 20;
/** The maximum number of cached snapshots. The oldest is removed when another is added. */
const MAX_CACHED_SNAPSHOTS = 50;
const EXTENSION = '.snapshot';
/**
 * Marks a cache key whose call site has created several setups. They cannot be distinguished, so they are never cached.
 */
const AMBIGUOUS_KEY_MARKER_EXTENSION = '.ambiguous';

export interface Setup {
  readonly run: () => Promise<Snapshot>;
  /** Everything that identifies the setup, apart from its callers and file contents. */
  readonly inputs: readonly unknown[];
  readonly files: readonly string[];
  /**
   * A closure's variables cannot be inspected. Unless the user has given a key, the callers that have passed them, and
   * their source files, stand in for them.
   */
  readonly callers: readonly CallSite[] | undefined;
}

/** How often `prepared` was called without a key, by identity. There is one entry for each call site. */
const callCountsByCallSite = new Map<string, number>();

/** Returns a function that loads the setup's result from the cache, or runs the setup and stores its result. */
export function cachedSetup(setup: Setup): () => Promise<Snapshot> {
  const identity = JSON.stringify([version, setup.inputs, setup.callers]);
  if (setup.callers !== undefined) callCountsByCallSite.set(identity, (callCountsByCallSite.get(identity) ?? 0) + 1);
  return () => loadOrBuildSnapshot(setup, identity);
}

async function loadOrBuildSnapshot(recipe: Setup, identity: string): Promise<Snapshot> {
  const directory = cacheDirectory();
  await mkdir(directory, { recursive: true });
  const base = join(directory, await cacheFileName(recipe, identity));
  // The marker protects later runs that reach only one of the calls, for example because of a test filter.
  if ((callCountsByCallSite.get(identity) ?? 0) > 1) await writeFile(`${base}${AMBIGUOUS_KEY_MARKER_EXTENSION}`, '');
  if (existsSync(`${base}${AMBIGUOUS_KEY_MARKER_EXTENSION}`)) return recipe.run();
  const path = `${base}${EXTENSION}`;
  for (;;) {
    const known = await load(path);
    if (known !== undefined) return known;
    const lock = await tryLock(`${path}.lock`);
    if (lock === undefined) {
      await pause(unfakedTimers, LOCK_POLL_MS);
      continue;
    }
    try {
      // Another process may have finished the setup in the meantime.
      return (await load(path)) ?? (await buildAndSaveSnapshot(recipe, path));
    } finally {
      await lock.release();
    }
  }
}

async function buildAndSaveSnapshot(recipe: Setup, path: string): Promise<Snapshot> {
  const snapshot = await recipe.run();
  await snapshot.save(path);
  await evictOldSnapshots(join(path, '..'));
  return snapshot;
}

/** Returns undefined if there is no snapshot that this version can read. */
async function load(path: string): Promise<Snapshot | undefined> {
  return existsSync(path) ? Snapshot.load(path).catch(reportIfDecoderBug) : undefined;
}

/** Returns undefined while another process is running the same setup. */
async function tryLock(path: string): Promise<{ release(): Promise<void> } | undefined> {
  try {
    return await realEnv.disk.lock(path);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ELOCKED') return undefined;
    throw error;
  }
}

function cacheDirectory(): string {
  const modules = join(process.cwd(), 'node_modules');
  return existsSync(modules)
    ? join(modules, '.cache', 'shoal')
    : join(realEnv.host.temporaryDirectory, 'shoal-prepared');
}

async function cacheFileName({ callers = [], files }: Setup, identity: string): Promise<string> {
  const hash = createHash('sha256');
  const add = (part: string | Uint8Array): void => void hash.update(`${part.length}:`).update(part);
  add(identity);
  // Code that was evaluated from a string has no file.
  for (const { path } of callers) add(await readFile(path).catch(recoverWith(() => '')));
  for (const path of expandPaths(files)) {
    add(path);
    add(await readFile(path));
  }
  return hash.digest('hex').slice(0, 32);
}

async function evictOldSnapshots(directory: string): Promise<void> {
  const names = (await readdir(directory)).filter(
    (name) => name.endsWith(EXTENSION) || name.endsWith(AMBIGUOUS_KEY_MARKER_EXTENSION),
  );
  const aged = await Promise.all(
    names.map(async (name) => ({
      name,
      usedMs: (await stat(join(directory, name)).catch(reportIfBug))?.mtimeMs ?? 0,
    })),
  );
  const old = aged.sort((a, b) => b.usedMs - a.usedMs).slice(MAX_CACHED_SNAPSHOTS);
  for (const { name } of old) await rm(join(directory, name), { force: true });
}
