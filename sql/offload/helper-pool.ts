/** The helper processes of a server: started when they are needed, replaced when they die, ended when nobody needs them. */

import { type Env, PeriodicTask, type Processes } from '../../base/index.ts';
import type { SqlError } from '../../engine/index.ts';
import { HelperHost } from './helper-host.ts';
import type { HostedQuery } from './hosted-query.ts';
import { IDLE_MS, MAX_FAILED_STARTS, MAX_HELPERS } from './limits.ts';
import type { ReadDesk } from './read-proxy.ts';

export interface HelperSettings {
  readonly processes: Processes;
  /** What a helper runs; it makes a `Helper`. */
  readonly script: string;
  readonly heapMegabytes: number;
  /** All queries go there that can, light ones, too. */
  readonly isForced: boolean;
  /** Where helpers make directories for what does not fit into memory. */
  readonly temporaryDirectory: string;
  /** Told of helpers that ended before their time. */
  readonly onDeath?: ((reason: string) => void) | undefined;
}

export class HelperPool {
  readonly #env: Env;
  readonly #settings: HelperSettings;
  readonly #desk: ReadDesk;
  readonly #hosts = new Set<HelperHost>();
  /** Runs while there are helpers. */
  #idle: PeriodicTask | undefined;
  #started = 0;
  /** In a row: helpers that died before they had loaded their code. */
  #failedStarts = 0;
  /** Helpers that ended before they were told to. */
  deaths = 0;

  constructor(env: Env, settings: HelperSettings, desk: ReadDesk) {
    this.#env = env;
    this.#settings = settings;
    this.#desk = desk;
  }

  /** For one more query; `isAlone`: others should not wait for it. */
  host(isAlone: boolean): HelperHost {
    const free = [...this.#hosts].filter((host) => !host.isTaken && (!isAlone || host.load === 0));
    const known = free[0] ?? (this.#hosts.size >= MAX_HELPERS ? this.#leastLoaded() : undefined);
    const host = known ?? this.#start();
    if (isAlone) host.isTaken = true;
    return host;
  }

  /** False where processes cannot be started: then everything runs in the server. */
  get isUsable(): boolean {
    return this.#failedStarts < MAX_FAILED_STARTS;
  }

  /** Whether one is there that has loaded its code; otherwise it will be soon. */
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
    // Nobody is left to remove what it kept on disk. A server that cannot do it either does so at its next start.
    void process.ending.then(() => this.#env.disk.remove(directory).catch(() => undefined));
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
   * Whoever was alone in it has the error. Of several it cannot be told whose fault it was: those that have answered nothing
   * yet run again, each by itself.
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

  /** Queries under way, those that were told to stop included. */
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
