/** A server's threads do not inherit `--import`, so a preloaded module passes itself on. */

import threads from 'node:worker_threads';

export function preloadInSqlThreads(moduleUrl: string): void {
  threads.Worker = class extends threads.Worker {
    constructor(script: string | URL, options?: threads.WorkerOptions) {
      const execArgv = [...(options?.execArgv ?? []), '--import', moduleUrl];
      super(script, String(script).endsWith('sql-thread.js') ? { ...options, execArgv } : options);
    }
  };
}
