/**
 * The pool of helpers, the child processes that run a server's expensive queries. They start on demand, are replaced
 * when they die, and stop when idle.
 */

import { type Env, PeriodicTask, type Processes } from '../../base/index.ts';
import type { SqlError } from '../../engine/index.ts';
import { HelperHost } from './helper-host.ts';
import type { HostedQuery } from './hosted-query.ts';
import { IDLE_MS, MAX_FAILED_STARTS } from './limits.ts';
import type { ReadProxy } from './read-proxy.ts';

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
  /** Offloads every eligible query, even cheap ones. */
  readonly isForced: boolean;
  /** The directory in which helpers create their spill directories. */
  readonly temporaryDirectory: string;
  /** Called when a helper exits unexpectedly. */
  readonly onDeath?: ((reason: string) => void) | undefined;
}

export class HelperPool {
  readonly #env: Env;
  readonly #settings: HelperSettings;
  readonly #readProxy: ReadProxy;
  readonly #hosts = new Set<HelperHost>();
  /** The helper with the large heap. It may have exited. */
  #shared: HelperHost | undefined;
  /** Stops idle helpers. It runs only while there are helpers. */
  #idle: PeriodicTask | undefined;
  #started = 0;
  /** The number of consecutive helpers that died before loading their code. */
  #failedStarts = 0;
  /** The number of helpers that exited unexpectedly. */
  deaths = 0;

  constructor(env: Env, settings: HelperSettings, readProxy: ReadProxy) {
    this.#env = env;
    this.#settings = settings;
    this.#readProxy = readProxy;
  }

  /** Returns a helper for a new query. `isAlone` asks for exclusive use, because the query would block others. */
  host(isAlone: boolean): HelperHost {
    const host = this.#choose(isAlone);
    if (isAlone) host.isTaken = true;
    return host;
  }

  /** Prefers the shared helper, in which a query has the most memory. */
  #choose(isAlone: boolean): HelperHost {
    const { count, heapMegabytes } = this.#settings.extra;
    const free = [this.#sharedHost(), ...this.#hosts].find((host) => !host.isTaken && (!isAlone || host.load === 0));
    if (free !== undefined) return free;
    if (this.#hosts.size <= count) return this.#start(heapMegabytes);
    return [...this.#hosts].reduce((one, other) => (other.load < one.load ? other : one));
  }

  #sharedHost(): HelperHost {
    if (this.#shared === undefined || !this.#hosts.has(this.#shared))
      this.#shared = this.#start(this.#settings.heapMegabytes);
    return this.#shared;
  }

  /** False if processes cannot be started. All queries then run in the server. */
  get isUsable(): boolean {
    return this.#failedStarts < MAX_FAILED_STARTS;
  }

  /** Starts the shared helper if it is not running, and returns whether it is ready. */
  warmUp(): boolean {
    return this.#sharedHost().isReady;
  }

  #start(heapMegabytes: number): HelperHost {
    const { processes, script, temporaryDirectory } = this.#settings;
    const directory = `${temporaryDirectory}/helper-${++this.#started}`;
    const start = { processes, script, heapMegabytes, directory };
    const host = new HelperHost(this.#env, start, this.#readProxy, (...ending) => this.#ended(...ending));
    this.#hosts.add(host);
    if (this.#idle === undefined) {
      const { timers } = this.#env;
      this.#idle = new PeriodicTask({ timers, intervalMs: IDLE_MS / 5, round: () => this.#endIdle() });
      this.#idle.start();
    }
    return host;
  }

  /**
   * Handles a helper's death. A query that ran alone gets the error. With several queries the cause is unknown, so each
   * one that has returned no rows is retried with exclusive use of a helper.
   */
  #ended(host: HelperHost, queries: readonly HostedQuery[], error: SqlError): void {
    if (!this.#hosts.delete(host)) return;
    this.deaths++;
    this.#failedStarts = host.isReady ? 0 : this.#failedStarts + 1;
    this.#settings.onDeath?.(error.message);
    for (const query of queries) {
      if (queries.length > 1 && query.mayStartAgain) query.startAgain(this.host(true));
      else query.end(error);
    }
  }

  #endIdle(): void {
    const nowMs = this.#env.clock.monotonicMs();
    for (const host of this.#hosts) {
      if (host.load > 0 || nowMs - host.idleSinceMs < IDLE_MS) continue;
      this.#hosts.delete(host);
      host.kill();
    }
    if (this.#hosts.size === 0) this.#stopIdleChecks();
  }

  #stopIdleChecks(): void {
    this.#idle?.close();
    this.#idle = undefined;
  }

  /** The number of running queries, including cancelled ones that have not stopped yet. */
  get load(): number {
    return [...this.#hosts].reduce((sum, host) => sum + host.load, 0);
  }

  get processIds(): readonly number[] {
    return [...this.#hosts].flatMap(({ processId }) => processId ?? []);
  }

  close(): void {
    this.#stopIdleChecks();
    for (const host of this.#hosts) host.kill();
    this.#hosts.clear();
  }
}
