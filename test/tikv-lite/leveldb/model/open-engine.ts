/** Opens an engine with random settings, which are so small that it flushes, evicts and compacts all the time. */

import { type Key, type Random, realEnv, type Timers } from '../../../../base/index.ts';
import { CachedEngine } from '../../../../tikv-lite/cache/cached-engine.ts';
import type { KvEngine } from '../../../../tikv-lite/kv/kv-engine.ts';
import { openLevelEngine } from '../../../../tikv-lite/leveldb/level-engine.ts';
import { DATA_FAMILY, LOCK_FAMILY } from '../../../../tikv-lite/mvcc/keys.ts';
import type { FaultyIo } from './faulty-io.ts';
import { pick } from './workload.ts';

/** The engine's background work waits for seconds, which would be longer than a life. */
const SPEED_UP = 25;

const FAST_TIMERS: Timers = {
  after: (delayMs, callback) => realEnv.timers.after(delayMs / SPEED_UP, callback),
  nextTurn: (callback) => realEnv.timers.nextTurn(callback),
  scheduler: realEnv.timers.scheduler,
};

export interface EngineSettings {
  /** With the shortcuts, there are a range cache and a transient memtable, as in a store. */
  readonly hasShortcuts: boolean;
  readonly writeBufferBytes: number;
  readonly blockCacheBytes: number;
  readonly rangeCacheBytes: number;
  /** With the lowest, most tables are held by hard links. */
  readonly openFiles: number;
  readonly ioThreads: number;
  /** How long each synchronous read seems to take. Slow ones make the engine read in threads. */
  readonly readMs: number;
}

export function randomSettings(random: Random): EngineSettings {
  return {
    hasShortcuts: random.below(3) > 0,
    writeBufferBytes: pick(random, [16 << 10, 128 << 10, 1 << 20]),
    blockCacheBytes: pick(random, [64 << 10, 1 << 20, 16 << 20]),
    rangeCacheBytes: pick(random, [256 << 10, 8 << 20]),
    openFiles: pick(random, [16, 1024]),
    ioThreads: pick(random, [4, 48]),
    readMs: pick(random, [0, 0, 1]),
  };
}

export function transientPrefixOf({ hasShortcuts }: EngineSettings): string | undefined {
  return hasShortcuts ? LOCK_FAMILY : undefined;
}

export async function openEngine(directory: string, io: FaultyIo, settings: EngineSettings): Promise<KvEngine> {
  const { writeBufferBytes, blockCacheBytes, openFiles, ioThreads, readMs } = settings;
  let nowMs = 0;
  const engine = await openLevelEngine({
    directory,
    disk: io.disk,
    openDatabase: io.openDatabase,
    timers: FAST_TIMERS,
    clock: { monotonicMs: () => (nowMs += readMs) },
    host: { openFilesLimit: () => openFiles, ioThreads },
    writeBufferBytes,
    blockCacheBytes,
    transientPrefix: transientPrefixOf(settings),
  });
  if (!settings.hasShortcuts) return engine;
  const cachedRange = { start: DATA_FAMILY as Key, end: 'e' as Key };
  return new CachedEngine(engine, { cachedRange, quotaBytes: settings.rangeCacheBytes });
}
