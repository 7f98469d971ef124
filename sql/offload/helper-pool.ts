/**
 * The pool of helpers, the child processes that run a server's expensive queries. They start on demand, are replaced
 * when they die, and stop when idle.
 */

import { type Env, PeriodicTask, type Processes } from '../../base/index.ts';
import type { SqlError } from '../../engine/index.ts';
import { HelperHandle, type QueryInWorker } from './helper-host.ts';
import { MAX_FAILED_WORKER_STARTS, WORKER_IDLE_CHECK_MS, WORKER_IDLE_TIMEOUT_MS } from './limits.ts';
import { ReadProxy } from './read-proxy.ts';

/** Lets one of a server's SQL threads at a time run queries in a helper with the large heap. */
export interface HelperTurns {
  /** No other thread has the turn now. */
  readonly isAvailable: boolean;
  /** Another thread has had the turn since this one. */
  readonly hasMoved: boolean;
  /** Returns whether this thread has the turn. */
  take(): boolean;
  release(): void;
}

export interface HelperSettings {
  readonly processes: Processes;
  /** The script that a helper runs. It creates a `Helper`. */
  readonly script: string;
  /** The heap limit of the helper that queries share. */
  readonly heapMegabytes: number;
  /** The further helpers, which start when a query with long uninterruptible calls needs or occupies one. */
  readonly extra: { readonly count: number; readonly heapMegabytes: number };
  /** If false, only queries that would block the server's event loop are offloaded. */
  readonly takesHeavyQueries: boolean;
  readonly turns?: HelperTurns | undefined;
  /** Offloads every eligible query, even cheap ones. */
  readonly isForced: boolean;
  /** The directory in which helpers create their spill directories. */
  readonly temporaryDirectory: string;
  /** While this returns true, idle helpers stop early to release their memory. */
  readonly isMemoryShort?: (() => boolean) | undefined;
  /** Called when a helper exits unexpectedly. */
  readonly onDeath?: ((reason: string) => void) | undefined;
}

export class HelperPool {
  readonly #env: Env;
  readonly #settings: HelperSettings;
  readonly #readProxy: ReadProxy;
  readonly #workers = new Set<HelperHandle>();
  /** The helper with the large heap. It may have exited. */
  #sharedWorker: HelperHandle | undefined;
  /** Stops idle helpers. It runs only while there are helpers. */
  #idleCheckTask: PeriodicTask | undefined;
  #startedWorkerCount = 0;
  /** The number of consecutive helpers that died before loading their code. */
  #failedStarts = 0;
  /** The number of helpers that exited unexpectedly. */
  deaths = 0;

  constructor(env: Env, settings: HelperSettings) {
    this.#env = env;
    this.#settings = settings;
    this.#readProxy = new ReadProxy(env);
  }

  /** Returns a helper for a new query. `isAlone` asks for exclusive use, because the query would block others. */
  acquireWorker(isAlone: boolean): HelperHandle {
    const host = this.#chooseWorker(isAlone);
    if (isAlone) host.isTaken = true;
    return host;
  }

  /** Prefers the shared helper, in which a query has the most memory. */
  #chooseWorker(isAlone: boolean): HelperHandle {
    const { count, heapMegabytes } = this.#settings.extra;
    const extras = [...this.#workers].filter((host) => host !== this.#sharedWorker);
    const usable = this.#settings.turns?.take() === false ? extras : [this.#ensureSharedWorker(), ...extras];
    const free = usable.find((host) => !host.isTaken && (!isAlone || host.runningQueryCount === 0));
    if (free !== undefined) return free;
    if (extras.length < count || usable.length === 0) return this.#startWorker(heapMegabytes);
    return usable.reduce((one, other) => (other.runningQueryCount < one.runningQueryCount ? other : one));
  }

  #ensureSharedWorker(): HelperHandle {
    if (this.#sharedWorker === undefined || !this.#workers.has(this.#sharedWorker)) {
      this.#sharedWorker = this.#startWorker(this.#settings.heapMegabytes);
      this.#sharedWorker.onIdle = () => this.#releaseUnusedTurn();
    }
    return this.#sharedWorker;
  }

  #releaseUnusedTurn(): void {
    if ((this.#sharedWorker?.runningQueryCount ?? 0) === 0) this.#settings.turns?.release();
  }

  /** False if the helpers are too small for a query that merely takes long, or another thread uses the large one. */
  get takesHeavyQueries(): boolean {
    return this.#settings.takesHeavyQueries && this.#settings.turns?.isAvailable !== false;
  }

  /** False if processes cannot be started. All queries then run in the server. */
  get isUsable(): boolean {
    return this.#failedStarts < MAX_FAILED_WORKER_STARTS;
  }

  /** Starts the shared helper if it is not running, and returns whether it is ready. */
  warmUp(): boolean {
    if (this.#settings.turns?.take() === false) return false;
    const { isReady } = this.#ensureSharedWorker();
    this.#releaseUnusedTurn();
    return isReady;
  }

  #startWorker(heapMegabytes: number): HelperHandle {
    const { processes, script, temporaryDirectory } = this.#settings;
    const directory = `${temporaryDirectory}/helper-${++this.#startedWorkerCount}`;
    const start = { processes, script, heapMegabytes, directory };
    const host = new HelperHandle(this.#env, start, this.#readProxy, (...ending) => this.#handleWorkerExit(...ending));
    this.#workers.add(host);
    if (this.#idleCheckTask === undefined) {
      const { timers } = this.#env;
      this.#idleCheckTask = new PeriodicTask({
        timers,
        intervalMs: WORKER_IDLE_CHECK_MS,
        round: () => this.#stopIdleWorkers(),
      });
      this.#idleCheckTask.start();
    }
    return host;
  }

  /**
   * Handles a helper's death. A query that ran alone gets the error. With several queries the cause is unknown, so each
   * one that has returned no rows is retried with exclusive use of a helper.
   */
  #handleWorkerExit(host: HelperHandle, queries: readonly QueryInWorker[], error: SqlError): void {
    if (!this.#workers.delete(host)) return;
    this.deaths++;
    this.#releaseUnusedTurn();
    this.#failedStarts = host.isReady ? 0 : this.#failedStarts + 1;
    this.#settings.onDeath?.(error.message);
    for (const query of queries) {
      if (queries.length > 1 && query.mayStartAgain && query.restart) query.restart(this.acquireWorker(true));
      else query.end(error);
    }
  }

  #stopIdleWorkers(): void {
    const nowMs = this.#env.clock.monotonicMs();
    // A query may have failed before it reached the helper.
    this.#releaseUnusedTurn();
    for (const host of this.#workers) {
      const idleMs = host.runningQueryCount > 0 ? 0 : nowMs - host.idleSinceMs;
      if (idleMs < WORKER_IDLE_CHECK_MS) continue;
      const isInTheWay = host === this.#sharedWorker && this.#settings.turns?.hasMoved === true;
      if (idleMs < WORKER_IDLE_TIMEOUT_MS && !isInTheWay && this.#settings.isMemoryShort?.() !== true) continue;
      this.#workers.delete(host);
      host.kill();
    }
    if (this.#workers.size === 0) this.#stopIdleChecks();
  }

  #stopIdleChecks(): void {
    this.#idleCheckTask?.close();
    this.#idleCheckTask = undefined;
  }

  /** The number of running queries, including cancelled ones that have not stopped yet. */
  get runningQueryCount(): number {
    return [...this.#workers].reduce((sum, host) => sum + host.runningQueryCount, 0);
  }

  get processIds(): readonly number[] {
    return [...this.#workers].flatMap(({ processId }) => processId ?? []);
  }

  close(): void {
    this.#stopIdleChecks();
    for (const host of this.#workers) host.kill();
    this.#workers.clear();
  }
}
