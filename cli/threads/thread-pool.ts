/** Starts SQL threads, serves their calls on the store's thread, and replaces one that dies. */

import type { Socket } from 'node:net';
import {
  MEGABYTE,
  maxOfTs,
  pause,
  randomHex,
  recoverWith,
  reportIfBug,
  startThread,
  type Thread,
  type ThreadLink,
  withResolvers,
  withTimeout,
  YOUNG_GENERATION_BYTES,
} from '../../base/index.ts';
import { serveBinlog } from '../../binlog/index.ts';
import { ThreadDeployment } from '../../sql/index.ts';
import { LinkedPeers, newPeerCounters, ReplicaSharing, serveLogFiles } from '../../sql/threads/index.ts';
import type { StandaloneStore } from '../../tikv-lite/index.ts';
import { SharedStore, ThreadReads } from '../../tikv-lite/threads/index.ts';
import type { Assembly } from '../assembly/assembly.ts';
import { SQL_THREAD_SCRIPT } from '../helper-settings.ts';
import type { MySqlService } from '../sql-front-end.ts';
import { loadPasswordKey } from '../tls-files.ts';
import type { SqlThreadPlan } from './thread-memory.ts';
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

/** The write log holds a memtable that is being flushed, and the next one. */
const MEMTABLES_IN_WRITE_LOG = 2;
const RETRY_MS = 1000;
const STOP_TIMEOUT_MS = 10_000;

export interface RunningThread {
  readonly thread: Thread;
  readonly link: ThreadLink;
  isReady: boolean;
  sockets: number;
  figures: ThreadFigures | undefined;
}

/** What is opened for the first thread that starts. */
interface Sharing {
  readonly first: MySqlService;
  readonly store: SharedStore;
  readonly replicas: ReplicaSharing | undefined;
}

export class ThreadPool {
  readonly plan: SqlThreadPlan;
  readonly peers: LinkedPeers;
  /** The deployment of the store's own thread. */
  readonly deployment: ThreadDeployment;
  readonly reads = new ThreadReads();
  readonly running = new Set<RunningThread>();
  readonly #assembly: Assembly;
  readonly #standalone: StandaloneStore;
  #opening: Promise<Sharing | undefined> | undefined;
  #startedCount = 0;
  #isDelayed = false;
  #isStopped = false;

  constructor(assembly: Assembly, standalone: StandaloneStore, plan: SqlThreadPlan) {
    const { timers, random } = assembly.process.env;
    this.#assembly = assembly;
    this.#standalone = standalone;
    this.plan = plan;
    this.peers = new LinkedPeers(0, newPeerCounters(plan.count + 1), timers);
    this.deployment = new ThreadDeployment(this.peers, randomHex(random, 8));
  }

  /** Returns whether the added threads have become ready. Rejects if the store takes no writes. */
  async growTo(count: number, first: MySqlService, onDelay: () => void): Promise<boolean> {
    if (this.#isDelayed) onDelay();
    this.#opening ??= this.#openSharing(first, onDelay).catch((error: unknown) => {
      this.#opening = undefined;
      throw error;
    });
    const sharing = await this.#opening;
    if (sharing === undefined || this.#isStopped) return true;
    const starts: Promise<boolean>[] = [];
    while (this.#startedCount < count) starts.push(this.#startThread(sharing, ++this.#startedCount));
    this.#assembly.process.log.info({ threads: this.#startedCount }, 'starting SQL threads');
    await sharing.store.shrinkCaches(...this.plan.cacheBytesBeside(this.#startedCount)).catch(reportIfBug);
    return !(await Promise.all(starts)).includes(false);
  }

  /** Returns undefined if the server stops meanwhile. */
  async #openSharing(first: MySqlService, onDelay: () => void): Promise<Sharing | undefined> {
    const { process, description } = this.#assembly;
    const { disk, timers } = process.env;
    // Each thread would otherwise generate its own keys on first use.
    await Promise.all([first.certificate.current(), loadPasswordKey(disk, description.directories.keys)]);
    await this.deployment.admitThreads(first.sql, () => {
      this.#isDelayed = true;
      onDelay();
      return !this.#isStopped;
    });
    this.#isDelayed = false;
    if (this.#isStopped) return undefined;
    const logBytes = MEMTABLES_IN_WRITE_LOG * process.memory.plan.writeBufferMb * MEGABYTE;
    const { columnar, catalog } = first.sql;
    const replicas = columnar && new ReplicaSharing(columnar.replicas, catalog, timers);
    return { first, store: new SharedStore(this.#standalone.node, timers, logBytes), replicas };
  }

  send(to: RunningThread, socket: Socket): void {
    to.sockets++;
    to.thread.send({ socket } satisfies SocketMessage, [socket]);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    const sharing = await this.#opening?.catch(reportIfBug);
    const stop = async ({ thread, link, isReady }: RunningThread): Promise<void> => {
      const stopped = isReady ? link.remote<ThreadService>(THREAD_SERVICE).stop() : undefined;
      if (stopped !== undefined)
        await withTimeout(this.#assembly.process.env.timers, STOP_TIMEOUT_MS, stopped.catch(reportIfBug));
      thread.close();
      await thread.ending;
    };
    await Promise.all([...this.running].map(stop));
    sharing?.replicas?.close();
    sharing?.store.close();
  }

  #specOf({ first, store }: Sharing, number: number): ThreadSpec {
    const { process, description } = this.#assembly;
    const { storage } = this.#assembly.need('standaloneStore');
    return {
      number,
      gatewayId: randomHex(process.env.random, 8),
      description,
      plan: this.plan.each,
      serverPlan: process.memory.plan,
      clusterId: this.#standalone.pd.clusterId,
      featureVersion: this.#standalone.featureVersion,
      serverUuid: first.sql.context.binlog?.serverUuid,
      safePoint: maxOfTs(this.reads.safePoint, storage.safePoint),
      writeLog: store.memory,
      timestamps: this.#standalone.shareTimestamps(),
      counters: this.peers.counters,
      requestTimes: process.env.timers.scheduler.shareRequestTimes(),
    };
  }

  /** Returns whether the thread has become ready. */
  #startThread(sharing: Sharing, number: number): Promise<boolean> {
    const { env, log } = this.#assembly.process;
    const spec = this.#specOf(sharing, number);
    const thread = startThread(SQL_THREAD_SCRIPT, (env.host.heapLimitBytes - YOUNG_GENERATION_BYTES) / MEGABYTE, spec);
    const link = openLink(thread, env.timers);
    const running: RunningThread = { thread, link, isReady: false, sockets: 0, figures: undefined };
    const ready = withResolvers<boolean>();
    const endings = [...this.#serve(sharing, running, () => ready.resolve(true)), this.peers.connect(number, link)];
    this.running.add(running);
    void thread.ending.then(async ({ lastWords: reason }) => {
      this.running.delete(running);
      link.close();
      for (const ended of endings) ended?.();
      ready.resolve(false);
      if (this.#isStopped) return;
      if (running.isReady)
        log.error({ thread: number, reason }, 'a SQL thread ended, and its connections were closed; starting another');
      else log.error({ thread: number, reason }, 'a SQL thread failed to start');
      await this.#repeat(() =>
        this.deployment.evict(spec.gatewayId).then(
          () => true,
          recoverWith(() => false),
        ),
      );
      if (running.isReady) await this.#repeat(() => this.#startThread(sharing, number));
    });
    return ready.promise;
  }

  async #repeat(attempt: () => Promise<boolean>): Promise<void> {
    while (!this.#isStopped && !(await attempt())) await pause(this.#assembly.process.env.timers, RETRY_MS);
  }

  /** Returns the functions to call when the thread has ended. */
  #serve(
    { first, store, replicas }: Sharing,
    running: RunningThread,
    onReady: () => void,
  ): readonly ((() => void) | undefined)[] {
    const { link } = running;
    const { binlog, logs } = first.sql.context;
    const { cluster } = this.#assembly.need('standaloneStore');
    link.serve(PD_SERVICE, this.#standalone.pd);
    link.serve<ServerService>(SERVER_SERVICE, {
      ready: () => {
        running.isReady = true;
        onReady();
      },
      socketClosed: () => void running.sockets--,
      report: (figures) => {
        running.figures = figures;
        this.#assembly.process.memory.threadHeaps = {
          usedBytes: [...this.running].reduce((sum, one) => sum + (one.figures?.heapBytes ?? 0), 0),
          shareBytes: this.running.size * this.plan.each.parts.heap * MEGABYTE,
        };
      },
      compact: (ranges) => cluster.compact!(ranges, () => undefined),
    });
    serveLogFiles(link, logs);
    return [store.serve(link), this.reads.add(link), binlog && serveBinlog(link, binlog), replicas?.serve(link)];
  }
}
