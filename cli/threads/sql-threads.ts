/** The store's thread decides when SQL threads start, and which of them gets a new connection. */

import type { Socket } from 'node:net';
import { type MetricValue, reportIfBug, type TimerHandle, withResolvers } from '../../base/index.ts';
import type { Assembly } from '../assembly/assembly.ts';
import type { FurtherThreads, MySqlService } from '../sql-front-end.ts';
import { CONNECTIONS_PER_THREAD, threadsForConnections } from './thread-count.ts';
import type { RunningThread, ThreadPool } from './thread-pool.ts';

/** The longest that a new connection waits for threads to start. */
const MAX_CONNECTION_WAIT_MS = 3000;
const RETRY_MS = 60_000;

export class SqlThreads implements FurtherThreads {
  readonly pool: ThreadPool;
  readonly #assembly: Assembly;
  #first!: MySqlService;
  /** The number of threads that run or are about to. */
  #wanted = 0;
  #retryAtMs = 0;
  #lastGrowth: Promise<unknown> = Promise.resolve();
  /** While threads start, the sockets that wait for them. A socket cannot move once it has been read. */
  #waiting: { readonly sockets: Socket[]; readonly timer: TimerHandle } | undefined;

  constructor(assembly: Assembly, pool: ThreadPool) {
    this.#assembly = assembly;
    this.pool = pool;
  }

  /** With `--cores`, it waits for the threads, unless resumed DDL or an upgrade delays them. Rejects if one fails to start. */
  async start(first: MySqlService): Promise<void> {
    this.#first = first;
    if (this.#assembly.description.sqlThreads?.isAutomatic === true) return;
    const delayed = withResolvers<boolean>();
    const grown = this.#growTo(this.pool.plan.count, () => delayed.resolve(true));
    if (!(await Promise.race([grown, delayed.promise]))) throw new Error('a SQL thread failed to start');
  }

  readonly handOver = (socket: Socket): boolean => {
    const { description, process } = this.#assembly;
    const connections = this.#first.server.connectionCount + this.connectionsElsewhere() + 1;
    if (description.sqlThreads?.isAutomatic === true && connections <= CONNECTIONS_PER_THREAD) return false;
    const wanted = Math.min(this.pool.plan.count, threadsForConnections(connections));
    if (wanted > this.#wanted && process.env.clock.monotonicMs() >= this.#retryAtMs) {
      const timer = process.env.timers.after(MAX_CONNECTION_WAIT_MS, this.#stopWaiting);
      this.#waiting?.timer.cancel();
      this.#waiting = { sockets: this.#waiting?.sockets ?? [], timer };
      void this.#growTo(wanted, this.#stopWaiting).then(() => this.#wanted > wanted || this.#stopWaiting());
    }
    return this.#waiting?.sockets.push(socket) !== undefined || this.#sendToThread(socket);
  };

  /** Chooses the thread with the fewest sockets, whatever their load. Returns false if that is this one. */
  #sendToThread(socket: Socket): boolean {
    let best: RunningThread | undefined;
    for (const one of this.pool.running)
      if (one.isReady && one.sockets < (best?.sockets ?? Number.POSITIVE_INFINITY)) best = one;
    const takesClients = this.#assembly.description.sqlThreads?.hasDedicatedStore === false;
    if (best === undefined || (takesClients && this.#first.server.connectionCount <= best.sockets)) return false;
    this.pool.send(best, socket);
    return true;
  }

  readonly #stopWaiting = (): void => {
    const { sockets = [], timer } = this.#waiting ?? {};
    this.#waiting = undefined;
    timer?.cancel();
    for (const socket of sockets) if (!this.#sendToThread(socket)) this.#first.server.acceptPaused(socket);
  };

  /** Returns whether the threads are ready. `onDelay` is called if they have to wait for DDL or locks. */
  #growTo(count: number, onDelay: () => void): Promise<boolean> {
    const { env, log } = this.#assembly.process;
    this.#wanted = count;
    const grown = this.pool.growTo(count, this.#first, onDelay).catch((error: unknown) => {
      reportIfBug(error);
      log.warn({ err: error }, 'failed to start SQL threads; will retry');
      this.#wanted = 0;
      this.#retryAtMs = env.clock.monotonicMs() + RETRY_MS;
      return true;
    });
    this.#lastGrowth = Promise.all([this.#lastGrowth, grown]);
    return grown;
  }

  readonly connectionsElsewhere = (): number =>
    this.connectionCounts().reduce((sum, count) => sum + count, this.#waiting?.sockets.length ?? 0);

  connectionCounts(): readonly number[] {
    return [...this.pool.running].filter(({ isReady }) => isReady).map(({ sockets }) => sockets);
  }

  readonly metricValues = (name: string): readonly MetricValue[] =>
    [...this.pool.running].flatMap(({ figures }) => figures?.metrics[name] ?? []);

  drain(limitMs: number): Promise<void> {
    return this.pool.drain(limitMs);
  }

  async close(): Promise<void> {
    for (const socket of this.#waiting?.sockets.splice(0) ?? []) socket.destroy();
    this.#stopWaiting();
    await this.pool.stop();
    await this.#lastGrowth;
  }
}
