/** Is preloaded into a server. SQL thread N dies of an uncaught error when the data directory gets the file `end-thread-N`. */

import { existsSync, rmSync } from 'node:fs';
import { isMainThread, workerData } from 'node:worker_threads';
import type { ThreadSpec } from '../../cli/threads/thread-protocol.ts';
import { preloadInSqlThreads } from '../support/preload-in-threads.ts';

if (isMainThread) {
  preloadInSqlThreads(import.meta.url);
} else {
  const { description, number } = workerData as ThreadSpec;
  const path = `${description.directories.data}/end-thread-${number}`;
  setInterval(() => {
    if (!existsSync(path)) return;
    rmSync(path);
    throw new Error('the test ends this thread');
  }, 100);
}
