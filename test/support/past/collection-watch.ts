/** Starts servers with `fast-collection.ts`, and reads how far their garbage collection has come. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ServerTime } from './server-time.ts';

/** The safe points of garbage collection, in milliseconds. */
export interface CollectionProgress {
  readonly begunMs: number;
  readonly finishedMs: number;
}

export const NODE_ARGUMENTS = [`--import=${new URL('fast-collection.js', import.meta.url)}`];
/** The command sets this too, but a preloaded module has started the thread pool by then. */
export const THREAD_POOL = { UV_THREADPOOL_SIZE: '48' };
/** One and a half GC life times. */
export const PERIOD_MS = 15 * 60_000;
/** Garbage collection deletes a dropped table only when its safe point is some seconds past the DROP. */
export const DELETION_MARGIN_MS = 60_000;

export class CollectionWatch {
  readonly environment: Readonly<Record<string, string>>;
  readonly #path: string;

  constructor(directory: string, time: ServerTime) {
    this.#path = join(directory, 'collected');
    this.environment = { TEST_TIME_FILE: time.path, TEST_GC_FILE: this.#path };
    writeFileSync(this.#path, '0 0');
  }

  get progress(): CollectionProgress {
    const [begunMs = 0, finishedMs = 0] = readFileSync(this.#path, 'utf8').split(' ').map(Number);
    return { begunMs, finishedMs };
  }
}
