/**
 * Loaded into a server with `--import`, together with the shifted clock. Garbage collection then runs twice a second, and
 * a cluster waits seconds instead of minutes before it deletes. The life time stays, so only `ServerTime` makes garbage
 * old enough. The module sets the storage's own options where the bundled program opens it.
 *
 * Each round writes two safe points to the file `TEST_GC_FILE`, in milliseconds: the one below which it is about to delete
 * dropped tables, and that of the round before, which has finished.
 */

import '../shifted-clock.ts';
import { renameSync, writeFileSync } from 'node:fs';
import Module from 'node:module';
import type { Ts } from '../../../base/index.ts';
import type { ClusterStorageOptions } from '../../../tikv-lite/client/cluster-storage.ts';
import type * as TikvLite from '../../../tikv-lite/index.ts';

type StorageExports = Pick<typeof TikvLite, 'GARBAGE_COLLECTION' | 'openStorage' | 'openClusterStorage'>;

const INTERVAL_MS = 500;
/** A process's GC barrier lasts for ten intervals, which must outlast a pause of the process. */
const CLUSTER_INTERVAL_MS = 1000;
const SAFE_POINT_TIMES = { pollMs: 1000, leaseMs: 60_000, graceMs: 2000 };
/** The time from the start of a cluster's process to its first deletion, without this module. */
const FIRST_DELETION_MS = 185_000;
const LOGICAL_BITS = 18n;
const path = process.env['TEST_GC_FILE'];

/** This listener is the first, so it runs before the one that deletes dropped tables. */
function reportRounds<T extends TikvLite.Storage>(storage: T): T {
  let finishedMs = 0n;
  storage.garbage?.afterRound(async (safePoint) => {
    const safePointMs = safePoint >> LOGICAL_BITS;
    writeFileSync(`${path}.${process.pid}`, `${safePointMs} ${finishedMs}`);
    renameSync(`${path}.${process.pid}`, `${path}`);
    finishedMs = safePointMs;
  });
  return storage;
}

/**
 * Returns a function that holds back the safe point until the wall clock has moved by the usual delay. Otherwise, what
 * happens in a cluster's first minutes, such as the join of nodes, would never happen before its first round.
 */
function firstDelay(): () => Ts | undefined {
  const startMs = Date.now();
  let isOver = false;
  return () => {
    isOver ||= Math.abs(Date.now() - startMs) > FIRST_DELETION_MS;
    return isOver ? undefined : (0n as Ts);
  };
}

function hurried(original: StorageExports): StorageExports {
  const openCluster = ({ gc, ...options }: ClusterStorageOptions): ReturnType<typeof TikvLite.openClusterStorage> =>
    original.openClusterStorage({
      ...options,
      ...(gc && {
        gc: { ...gc, intervalMs: CLUSTER_INTERVAL_MS, neededAfter: firstDelay() },
      }),
      safePointTimes: SAFE_POINT_TIMES,
    });
  const overrides: StorageExports = {
    GARBAGE_COLLECTION: { ...original.GARBAGE_COLLECTION, intervalMs: INTERVAL_MS },
    openStorage: async (options) => reportRounds(await original.openStorage(options)),
    openClusterStorage: (options) => reportRounds(openCluster(options)),
  };
  return Object.defineProperties(
    {} as StorageExports,
    Object.assign(Object.getOwnPropertyDescriptors(original), Object.getOwnPropertyDescriptors(overrides)),
  );
}

if (path !== undefined) {
  const { require } = Module.prototype;
  let storageExports: StorageExports | undefined;
  Module.prototype.require = function (this: Module, id: string): unknown {
    const exports: unknown = require.call(this, id);
    if (!Object.hasOwn(Object(exports), 'GARBAGE_COLLECTION')) return exports;
    storageExports ??= hurried(exports as StorageExports);
    return storageExports;
  };
}
