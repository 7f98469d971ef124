/** Starts SQL threads, serves their calls on the store's thread, and replaces one that dies. */

import type { Socket } from 'node:net';
import {
  MEGABYTE,
  pause,
  recoverWith,
  reportIfBug,
  startThread,
  type Thread,
  type ThreadLink,
  withResolvers,
  withTimeout,
  YOUNG_GENERATION_BYTES,
} from '../../base/index.ts';
import { LinkedPeers, newPeerCounters, ReplicaSharing, serveLogFiles } from '../../sql/threads/index.ts';
import type { StoreNode } from '../../tikv-lite/index.ts';
import { shrinkCaches } from '../../tikv-lite/threads/index.ts';
import type { Assembly } from '../assembly/assembly.ts';
import { SQL_THREAD_SCRIPT } from '../helper-settings.ts';
import type { MySqlService } from '../sql-front-end.ts';
import { loadPasswordKey } from '../tls-files.ts';
import type { SqlThreadPlan } from './thread-memory.ts';
import {
  openLink,
  SERVER_SERVICE,
  type ServerService,
  type SocketMessage,
  THREAD_SERVICE,
  type ThreadFigures,
  type ThreadService,
  type ThreadSpec,
} from './thread-protocol.ts';

const RETRY_MS = 1000;
const STOP_TIMEOUT_MS = 10_000;

/** How one SQL thread reaches the storage. */
export interface ThreadAccess {
  readonly spec: ThreadSpec['storage'];
  /** Returns the functions to call when the thread has ended. */
  serve(link: ThreadLink): readonly ((() => void) | undefined)[];
  /** Removes the records of the ended thread. Rejects if the store takes no writes. */
  evict(): Promise<void>;
}

/** What differs between a single server and a node. */
export interface StorageSharing {
  readonly node: StoreNode;
  /** Resolves when threads may start, or when `keepsWaiting` returns false. Rejects if the store takes no writes. */
  untilAdmitted(first: MySqlService, keepsWaiting: () => boolean): Promise<void>;
  newAccess(first: MySqlService): ThreadAccess;
  close(): void;
}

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
  readonly replicas: ReplicaSharing | undefined;
}

export class ThreadPool<Storage extends StorageSharing = StorageSharing> {
  readonly plan: SqlThreadPlan;
  readonly peers: LinkedPeers;
  readonly storage: Storage;
  readonly running = new Set<RunningThread>();
  readonly #assembly: Assembly;
  #opening: Promise<Sharing | undefined> | undefined;
  #startedCount = 0;
  #isDelayed = false;
  #isStopped = false;

  constructor(assembly: Assembly, plan: SqlThreadPlan, shareStorage: (peers: LinkedPeers) => Storage) {
    this.#assembly = assembly;
    this.plan = plan;
    this.peers = new LinkedPeers(0, newPeerCounters(plan.count + 1), assembly.process.env.timers);
    this.storage = shareStorage(this.peers);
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
    await shrinkCaches(this.storage.node, ...this.plan.cacheBytesBeside(this.#startedCount)).catch(reportIfBug);
    return !(await Promise.all(starts)).includes(false);
  }

  /** Returns undefined if the server stops meanwhile. */
  async #openSharing(first: MySqlService, onDelay: () => void): Promise<Sharing | undefined> {
    const { process, description } = this.#assembly;
    const { disk, timers } = process.env;
    // Each thread would otherwise generate its own keys on first use.
    await Promise.all([first.certificate.current(), loadPasswordKey(disk, description.directories.data)]);
    await this.storage.untilAdmitted(first, () => {
      this.#isDelayed = true;
      onDelay();
      return !this.#isStopped;
    });
    this.#isDelayed = false;
    if (this.#isStopped) return undefined;
    const { columnar, catalog } = first.sql;
    const replicas = columnar && new ReplicaSharing(columnar.replicas, catalog, timers);
    return { first, replicas };
  }

  send(to: RunningThread, socket: Socket): void {
    to.sockets++;
    to.thread.send({ socket } satisfies SocketMessage, [socket]);
  }

  /** Returns how many requests the SQL threads have served from shared memory, and how many they have sent to the store. */
  storeRequests(): ReadonlyMap<string, number> {
    const sum = (kind: keyof NonNullable<ThreadFigures['storeRequests']>): number =>
      [...this.running].reduce((total, { figures }) => total + (figures?.storeRequests?.[kind] ?? 0), 0);
    return new Map((['local', 'remote'] as const).map((kind) => [kind, sum(kind)]));
  }

  async drain(limitMs: number): Promise<void> {
    const ready = [...this.running].filter(({ isReady }) => isReady);
    await Promise.all(
      ready.map(({ link }) => link.remote<ThreadService>(THREAD_SERVICE).drain(limitMs).catch(reportIfBug)),
    );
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
    this.storage.close();
  }

  #specOf({ first }: Sharing, number: number, { spec: storage }: ThreadAccess): ThreadSpec {
    const { process, description } = this.#assembly;
    return {
      number,
      firstThread: first.sql.catalog.leases.owner,
      storage,
      description,
      plan: this.plan.each,
      serverPlan: process.memory.plan,
      counters: this.peers.counters,
      requestTimes: process.env.timers.scheduler.shareRequestTimes(),
    };
  }

  /** Returns whether the thread has become ready. */
  #startThread(sharing: Sharing, number: number): Promise<boolean> {
    const { env, log } = this.#assembly.process;
    const access = this.storage.newAccess(sharing.first);
    const spec = this.#specOf(sharing, number, access);
    const thread = startThread(SQL_THREAD_SCRIPT, (env.host.heapLimitBytes - YOUNG_GENERATION_BYTES) / MEGABYTE, spec);
    const link = openLink(thread, env.timers);
    const running: RunningThread = { thread, link, isReady: false, sockets: 0, figures: undefined };
    const ready = withResolvers<boolean>();
    const endings = [
      ...access.serve(link),
      this.#serve(sharing, running, () => ready.resolve(true)),
      this.peers.connect(number, link),
    ];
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
        access.evict().then(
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

  /** Returns the function to call when the thread has ended. */
  #serve({ first, replicas }: Sharing, running: RunningThread, onReady: () => void): (() => void) | undefined {
    const { link } = running;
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
    });
    serveLogFiles(link, first.sql.context.logs);
    return replicas?.serve(link);
  }
}
