/**
 * Is preloaded into a server. SQL thread N dies of an uncaught error when the data directory gets the file `end-thread-N`,
 * and is busy for a while when it gets `block-thread-N`.
 */

import { existsSync, rmSync } from 'node:fs';
import { isMainThread, workerData } from 'node:worker_threads';
import type { ThreadSpec } from '../../cli/threads/thread-protocol.ts';
import { preloadInSqlThreads } from '../support/preload-in-threads.ts';

/** Threads wait three seconds for each other's reports. */
const BLOCK_MS = 4000;

if (isMainThread) {
  preloadInSqlThreads(import.meta.url);
} else {
  const { description, number } = workerData as ThreadSpec;
  const isAskedTo = (verb: string): boolean => {
    const path = `${description.directories.data}/${verb}-thread-${number}`;
    return existsSync(path) && rmSync(path) === undefined;
  };
  setInterval(() => {
    if (isAskedTo('end')) throw new Error('the test ends this thread');
    if (isAskedTo('block')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
  }, 100);
}
