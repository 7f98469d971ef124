/**
 * The pool of helpers, the child processes that run a server's expensive queries. They start on demand, are replaced
 * when they die, and stop when idle.
 */

import { type Env, PeriodicTask, type Processes, reportIfBug } from '../../base/index.ts';
import type { SqlError } from '../../engine/index.ts';
import { HelperHost } from './helper-host.ts';
import type { HostedQuery } from './hosted-query.ts';
import { IDLE_MS, MAX_FAILED_STARTS, MAX_HELPERS } from './limits.ts';
import type { ReadProxy } from './read-proxy.ts';

export interface HelperSettings {
  readonly processes: Processes;
  /** The script that a helper runs. It creates a `Helper`. */
  readonly script: string;
  readonly heapMegabytes: number;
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
  readonly #desk: ReadProxy;
  readonly #hosts = new Set<HelperHost>();
  /** Stops idle helpers. It runs only while there are helpers. */
  #idle: PeriodicTask | undefined;
  #started = 0;
  /** The number of consecutive helpers that died before loading their code. */
  #failedStarts = 0;
  /** The number of helpers that exited unexpectedly. */
  deaths = 0;

  constructor(env: Env, settings: HelperSettings, desk: ReadProxy) {
    this.#env = env;
    this.#settings = settings;
    this.#desk = desk;
  }

  /** Returns a helper for a new query. `isAlone` asks for exclusive use, because the query would block others. */
  host(isAlone: boolean): HelperHost {
    const free = [...this.#hosts].filter((host) => !host.isTaken && (!isAlone || host.load === 0));
    const known = free[0] ?? (this.#hosts.size >= MAX_HELPERS ? this.#leastLoaded() : undefined);
    const host = known ?? this.#start();
    if (isAlone) host.isTaken = true;
    return host;
  }

  /** False if processes cannot be started. All queries then run in the server. */
  get isUsable(): boolean {
    return this.#failedStarts < MAX_FAILED_STARTS;
  }

  /** Starts a helper if there is none, and returns whether one is ready. */
  warmUp(): boolean {
    if (this.#hosts.size === 0) this.#start();
    return [...this.#hosts].some(({ isReady }) => isReady);
  }

  #leastLoaded(): HelperHost | undefined {
    return [...this.#hosts].sort((a, b) => a.load - b.load)[0];
  }

  #start(): HelperHost {
    const { processes, script, heapMegabytes, temporaryDirectory } = this.#settings;
    const directory = `${temporaryDirectory}/helper-${++this.#started}`;
    const process = processes.start(script, heapMegabytes, directory);
    // A dead helper cannot remove its spill files. If this removal fails too, the server removes them at its next
    // start.
    void process.ending.then(() => this.#env.disk.remove(directory).catch(reportIfBug));
    const host = new HelperHost(this.#env, process, this.#desk, (...ending) => this.#ended(...ending));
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
    if (this.#hosts.size === 0) this.#stopLooking();
  }

  #stopLooking(): void {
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
    this.#stopLooking();
    for (const host of this.#hosts) host.kill();
    this.#hosts.clear();
  }
}
