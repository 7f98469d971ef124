/**
 * The query threads of the process that holds the replicas. They start when a query could first use them, and stop when
 * they have been idle for a while. A query takes those that are idle, and never waits for one.
 */

import { join } from 'node:path';
import { assert, type Env, ExpectedError, type TableId, type Thread, type TimerHandle } from '../../../base/index.ts';
import { deserializeError } from '../../offload/failure.ts';
import { ItemsSentToThread, type ReadColumns, toCrossThreadView } from '../storage/portable-view.ts';
import { type CacheBudget, releaseCache } from '../storage/segments/part-cache.ts';
import type { ReplicaView } from '../storage/table-view.ts';
import type { ExecutionBatchSizes } from '../worker/plan-compiler.ts';
import type { ThreadTaskResult } from './fragment-run.ts';
import type { ThreadMessage, ThreadSettings, ThreadTaskRequest } from './query-thread.ts';

/** The threads stop after this time without a query, which frees their heaps and caches. */
const IDLE_TIMEOUT_MS = 300_000;
/** After a thread has died, its successor starts no sooner than this. */
const RESTART_DELAY_MS = 10_000;
const MAX_DEFAULT_THREADS = 8;

/** The default leaves half of the cores to transactions. */
export function defaultThreads(processors: number): number {
  return Math.max(1, Math.min(MAX_DEFAULT_THREADS, Math.floor(processors / 2)));
}

/** A query thread has died, for example because its heap was full. */
export class ThreadEnded extends ExpectedError {
  override readonly name = 'ThreadEnded';
}

export interface ThreadPoolOptions {
  readonly env: Pick<Env, 'clock' | 'timers'>;
  startThread(settings: ThreadSettings): Thread;
  /** The number of threads that may run queries, including the one that holds the replicas. */
  readonly limit: number;
  readonly budget: CacheBudget;
  readonly sizes: ExecutionBatchSizes;
  readonly temporaryDirectory: string;
  damaged(replica: number, reason: string): void;
}

/** The columns that a fragment reads from one physical table. */
export interface TableRead {
  readonly view: ReplicaView;
  readonly columns: ReadColumns;
}

export class QueryThread {
  readonly #thread: Thread;
  readonly #itemsSentToThread = new ItemsSentToThread();
  #pendingRequest: { resolve(result: ThreadTaskResult): void; reject(error: Error): void } | undefined;
  /** Resolves when the thread has loaded its code, or has ended. */
  readonly started: Promise<void>;
  readonly ended: Promise<void>;
  isIdle = false;

  constructor(number: number, { startThread, budget, sizes, temporaryDirectory, damaged }: ThreadPoolOptions) {
    const directory = join(temporaryDirectory, `thread-${number}`);
    this.#thread = startThread({ number, budget, sizes, temporaryDirectory: directory });
    this.ended = this.#thread.ending.then(({ lastWords }) => {
      releaseCache(budget, number);
      this.#takePendingRequest()?.reject(new ThreadEnded(`a query thread has ended: ${lastWords || 'it was stopped'}`));
      this.isIdle = false;
    });
    const ready = new Promise<void>((resolve) => {
      this.#thread.onMessage((received) => {
        const message = received as ThreadMessage;
        if (message.kind === 'damaged') return damaged(message.replica, message.reason);
        const pending = this.#takePendingRequest();
        if (message.kind === 'ready') resolve();
        else if (message.kind === 'done') pending?.resolve(message.result);
        else pending?.reject(deserializeError(message.failure));
      });
    });
    this.started = Promise.race([ready, this.ended]);
  }

  #takePendingRequest(): { resolve(result: ThreadTaskResult): void; reject(error: Error): void } | undefined {
    const pending = this.#pendingRequest;
    this.#pendingRequest = undefined;
    this.isIdle = true;
    return pending;
  }

  /** Runs a share of a fragment. The thread must be idle. */
  run(request: Omit<ThreadTaskRequest, 'views'>, tables: ReadonlyMap<TableId, TableRead>): Promise<ThreadTaskResult> {
    assert(this.#pendingRequest === undefined, 'a thread runs one share at a time');
    this.isIdle = false;
    return new Promise((resolve, reject) => {
      this.#pendingRequest = { resolve, reject };
      try {
        const views = [...tables].map(
          ([id, { view, columns }]) => [id, toCrossThreadView(view, columns, this.#itemsSentToThread)] as const,
        );
        this.#thread.send({ ...request, views: new Map(views) } satisfies ThreadTaskRequest);
      } catch (error) {
        // The record of what the thread has received is no longer right.
        this.stop();
        reject(error);
      }
    });
  }

  stop(): void {
    this.isIdle = false;
    this.#thread.close();
  }
}

export class ThreadPool {
  readonly #options: ThreadPoolOptions;
  /** By their numbers. A thread keeps its number until it has ended. */
  readonly #threads = new Map<number, QueryThread>();
  #idleTimer: TimerHandle | undefined;
  #earliestRestartMs = Number.NEGATIVE_INFINITY;

  constructor(options: ThreadPoolOptions) {
    this.#options = options;
  }

  get limit(): number {
    return this.#options.limit;
  }

  /**
   * Starts threads until a query can use `count` of them, including its own. Resolves when they are ready, which a
   * query need not wait for.
   */
  async start(count: number): Promise<void> {
    const { clock, timers } = this.#options.env;
    this.#idleTimer?.cancel();
    this.#idleTimer = timers.after(IDLE_TIMEOUT_MS, () => this.#stopIdle());
    for (let number = 1; number < count && clock.monotonicMs() >= this.#earliestRestartMs; number++) {
      if (this.#threads.has(number)) continue;
      const thread = new QueryThread(number, this.#options);
      this.#threads.set(number, thread);
      void thread.ended.then(() => {
        this.#threads.delete(number);
        this.#earliestRestartMs = clock.monotonicMs() + RESTART_DELAY_MS;
      });
    }
    await Promise.all([...this.#threads.values()].map(({ started }) => started));
  }

  /** Returns at most `count` idle threads, always in the same order, so that each reads the blocks that it has cached. */
  idleThreads(count: number): readonly QueryThread[] {
    const byNumber = [...this.#threads].sort(([one], [other]) => one - other).map(([, thread]) => thread);
    return byNumber.filter(({ isIdle }) => isIdle).slice(0, count);
  }

  #stopIdle(): void {
    const threads = [...this.#threads.values()];
    if (threads.every(({ isIdle }) => isIdle)) for (const thread of threads) thread.stop();
    else this.#idleTimer = this.#options.env.timers.after(IDLE_TIMEOUT_MS, () => this.#stopIdle());
  }
}
