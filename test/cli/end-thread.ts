/** Is preloaded into a server. SQL thread N dies of an uncaught error when the data directory gets the file `end-thread-N`. */

import { existsSync, rmSync } from 'node:fs';
import threads from 'node:worker_threads';
import type { ThreadSpec } from '../../cli/threads/thread-protocol.ts';

if (threads.isMainThread) {
  threads.Worker = class extends threads.Worker {
    constructor(script: string | URL, options?: threads.WorkerOptions) {
      super(script, { ...options, execArgv: ['--import', import.meta.url] });
    }
  };
} else {
  const { description, number } = threads.workerData as ThreadSpec;
  const path = `${description.directories.data}/end-thread-${number}`;
  setInterval(() => {
    if (!existsSync(path)) return;
    rmSync(path);
    throw new Error('the test ends this thread');
  }, 100);
}
