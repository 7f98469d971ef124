/** The store's thread starts the SQL threads, serves their calls, gives them connections, and replaces one that dies. */

import type { Socket } from 'node:net';
import {
  type MetricValue,
  pause,
  reportIfBug,
  startThread,
  type Thread,
  type ThreadLink,
  withResolvers,
  withTimeout,
} from '../../base/index.ts';
import { serveBinlog } from '../../binlog/index.ts';
import { evictEndedGateways, LinkedPeers, ReplicaSharing, serveLogFiles } from '../../sql/threads/index.ts';
import type { StandaloneStore } from '../../tikv-lite/index.ts';
import type { SharedStore } from '../../tikv-lite/threads/index.ts';
import type { Assembly } from '../assembly/assembly.ts';
import { SQL_THREAD_SCRIPT } from '../helper-settings.ts';
import { planSqlThread } from '../memory-settings.ts';
import type { FurtherThreads, MySqlService } from '../sql-front-end.ts';
import { loadPasswordKey } from '../tls-files.ts';
import { servesOnStoreThread } from './thread-count.ts';
import {
  openLink,
  PD_SERVICE,
  SERVER_SERVICE,
  type ServerService,
  type SocketMessage,
  THREAD_SERVICE,
  type ThreadFigures,
  type ThreadService,
  type ThreadSpec,
} from './thread-protocol.ts';

/** A thread's heap may grow to this multiple of its share before the thread is ended. */
const HEAP_LIMIT_FACTOR = 2;
const RESTART_DELAY_MS = 1000;
const STOP_TIMEOUT_MS = 10_000;

interface RunningThread {
  readonly thread: Thread;
  readonly link: ThreadLink;
  /** Set once it takes connections. */
  gatewayId: string | undefined;
  sockets: number;
  figures: ThreadFigures | undefined;
}

export class SqlThreads implements FurtherThreads {
  readonly peers: LinkedPeers;
  readonly #assembly: Assembly;
  readonly #standalone: StandaloneStore;
  readonly #store: SharedStore;
  readonly #running = new Set<RunningThread>();
  #first!: MySqlService;
  #replicas: ReplicaSharing | undefined;
  #isClosed = false;

  constructor(assembly: Assembly, standalone: StandaloneStore, store: SharedStore) {
    const { sqlThreads = 0 } = assembly.description;
    const sessionCounts = new Int32Array(new SharedArrayBuffer((sqlThreads + 1) * Int32Array.BYTES_PER_ELEMENT));
    this.#assembly = assembly;
    this.#standalone = standalone;
    this.#store = store;
    this.peers = new LinkedPeers(0, sessionCounts, assembly.process.env.timers);
  }

  /** Rejects if a thread ends before it is ready. */
  async start(first: MySqlService): Promise<void> {
    const { process, description } = this.#assembly;
    const { columnar, catalog } = first.sql;
    this.#first = first;
    this.#replicas = columnar && new ReplicaSharing(columnar.replicas, catalog, process.env.timers);
    // Each thread would otherwise generate its own keys on first use.
    await first.certificate.current();
    await loadPasswordKey(process.env.disk, description.directories.keys);
    const starts = Array.from({ length: description.sqlThreads ?? 0 }, (_, at) => this.#startThread(at + 1));
    if ((await Promise.all(starts)).includes(false)) throw new Error('a SQL thread failed to start');
  }

  /** A socket cannot move once it has been read, so it goes to the thread with the fewest, whatever their load. */
  readonly handOver = (socket: Socket): boolean => {
    let best: RunningThread | undefined;
    for (const one of this.#running)
      if (one.gatewayId !== undefined && one.sockets < (best?.sockets ?? Number.POSITIVE_INFINITY)) best = one;
    const takesClients = servesOnStoreThread(this.#assembly.process.config.server.cores);
    if (best === undefined || (takesClients && this.#first.server.connectionCount <= best.sockets)) return false;
    best.sockets++;
    best.thread.send({ socket } satisfies SocketMessage, [socket]);
    return true;
  };

  readonly connectionsElsewhere = (): number => [...this.#running].reduce((sum, { sockets }) => sum + sockets, 0);

  readonly metricValues = (name: string): readonly MetricValue[] =>
    [...this.#running].flatMap(({ figures }) => figures?.metrics[name] ?? []);

  /** Returns how many requests the SQL threads have served from shared memory, and how many they have sent to the store. */
  storeRequests(): ReadonlyMap<string, number> {
    const sum = (kind: keyof ThreadFigures['storeRequests']): number =>
      [...this.#running].reduce((total, { figures }) => total + (figures?.storeRequests[kind] ?? 0), 0);
    return new Map((['local', 'remote'] as const).map((kind) => [kind, sum(kind)]));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const stop = async ({ thread, link, gatewayId }: RunningThread): Promise<void> => {
      const stopped = gatewayId === undefined ? undefined : link.remote<ThreadService>(THREAD_SERVICE).stop();
      if (stopped !== undefined)
        await withTimeout(this.#assembly.process.env.timers, STOP_TIMEOUT_MS, stopped.catch(reportIfBug));
      thread.close();
      await thread.ending;
    };
    await Promise.all([...this.#running].map(stop));
    this.#replicas?.close();
  }

  /** Returns whether the thread has become ready. */
  #startThread(number: number): Promise<boolean> {
    const { process, description } = this.#assembly;
    const plan = planSqlThread(description, process.memory);
    const spec: ThreadSpec = {
      number,
      description,
      plan,
      clusterId: this.#standalone.pd.clusterId,
      serverUuid: this.#first.sql.context.binlog?.serverUuid,
      writeLog: this.#store.memory,
      timestamps: this.#standalone.shareTimestamps(),
      sessionCounts: this.peers.sessionCounts,
    };
    const thread = startThread(SQL_THREAD_SCRIPT, HEAP_LIMIT_FACTOR * plan.parts.heap, spec);
    const link = openLink(thread, process.env.timers);
    const running: RunningThread = { thread, link, gatewayId: undefined, sockets: 0, figures: undefined };
    const ready = withResolvers<boolean>();
    const endings = this.#serve(running, () => ready.resolve(true));
    this.peers.connect(number, link);
    this.#running.add(running);
    void thread.ending.then(async ({ lastWords }) => {
      this.#running.delete(running);
      link.close();
      for (const ended of endings) ended?.();
      Atomics.store(this.peers.sessionCounts, number, 0);
      ready.resolve(false);
      if (this.#isClosed) return;
      if (running.gatewayId === undefined) process.log.error({ reason: lastWords }, 'a SQL thread failed to start');
      else await this.#replace(number, running.gatewayId, lastWords);
    });
    return ready.promise;
  }

  /** Returns the functions to call when the thread has ended. */
  #serve(running: RunningThread, onReady: () => void): readonly ((() => void) | undefined)[] {
    const { link } = running;
    const { binlog, logs } = this.#first.sql.context;
    const { cluster } = this.#assembly.need('standaloneStore');
    link.serve(PD_SERVICE, this.#standalone.pd);
    link.serve<ServerService>(SERVER_SERVICE, {
      ready: (gatewayId) => {
        running.gatewayId = gatewayId;
        onReady();
      },
      socketClosed: () => void running.sockets--,
      report: (figures) => {
        running.figures = figures;
      },
      compact: (ranges) => cluster.compact!(ranges, () => undefined),
    });
    serveLogFiles(link, logs);
    return [this.#store.serve(link), binlog && serveBinlog(link, binlog), this.#replicas?.serve(link)];
  }

  async #replace(number: number, gatewayId: string, reason: string): Promise<void> {
    const { env, log } = this.#assembly.process;
    log.error({ thread: number, reason }, 'a SQL thread ended, and its connections were closed; starting another');
    // If this fails, the others wait until its lease has expired.
    await evictEndedGateways(env, this.#assembly.need('standaloneStore').storage, gatewayId).catch(reportIfBug);
    while (!this.#isClosed && !(await this.#startThread(number))) await pause(env.timers, RESTART_DELAY_MS);
  }
}
