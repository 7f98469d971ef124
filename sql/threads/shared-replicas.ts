/**
 * The columnar replicas of a server with several threads. The first thread manages them and owns their process. It sends the
 * others their status, and relays the frames of their queries.
 */

import {
  type Notified,
  type PackedError,
  PeriodicTask,
  type Remote,
  reportIfBug,
  ThreadEndedError,
  type ThreadLink,
  type Timers,
  type Ts,
  type ValueOrPromise,
  withTimeout,
} from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import type { CatchUpWaitLimit, ColumnarReplicas } from '../columnar/columnar-replicas.ts';
import type { OwnReplicas } from '../columnar/columnar-router.ts';
import { KILL_CHECK_INTERVAL_MS } from '../columnar/limits.ts';
import type { HelperHandle, QueryHost, QueryInWorker } from '../offload/helper-host.ts';
import type { Frame } from '../offload/link.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import { type ColumnarReplicaStatus, NO_REPLICA } from '../session/state/columnar-status.ts';

const [OWNER_SERVICE, USER_SERVICE] = ['replica owner', 'replica user'];
/** How often the sizes and the progress of replicas are sent. A change of availability is sent at once. */
const STATUS_INTERVAL_MS = 500;

interface ReplicaReport {
  readonly epoch: number;
  readonly tracksReads: boolean;
  readonly statuses: ReadonlyMap<number, ColumnarReplicaStatus>;
}

/** The thread that asks numbers its queries. One that has reached the replicas is either started or stopped. */
interface OwnerService {
  note(tables: readonly number[], rows: number): void;
  reach(query: number, tables: readonly number[], ts: Ts, limitMs: number): Promise<void>;
  start(query: number, kind: QueryInWorker['kind'], body: readonly Uint8Array[]): void;
  acknowledge(query: number, bytes: number): void;
  answer(query: number, call: number, reply: Buffer | PackedError): void;
  stop(query: number): void;
}

interface UserService {
  report(report: ReplicaReport): void;
  receive(query: number, frame: Frame): void;
  end(query: number, error: PackedError): void;
}

/** The first thread's side. */
export class ReplicaSharing {
  readonly #replicas: ColumnarReplicas;
  readonly #catalog: Catalog;
  readonly #users = new Set<Notified<UserService>>();
  readonly #reports: PeriodicTask;
  #hasReported = false;

  constructor(replicas: ColumnarReplicas, catalog: Catalog, timers: Timers) {
    this.#replicas = replicas;
    this.#catalog = catalog;
    const round = (): void => {
      if (this.#hasReported || replicas.knownTableIds().length > 0) this.#report();
    };
    this.#reports = new PeriodicTask({ timers, intervalMs: STATUS_INTERVAL_MS, round });
    this.#reports.start();
    replicas.onChange = () => this.#report();
  }

  /** Returns the function to call when the thread has ended. */
  serve(link: ThreadLink): () => void {
    const user = link.notified<UserService>(USER_SERVICE);
    const queries = new Map<number, { host?: HelperHandle; running?: QueryInWorker }>();
    const stop = (number: number): void => {
      const { host, running } = queries.get(number) ?? {};
      queries.delete(number);
      if (running !== undefined) host?.stop(running);
    };
    link.serve<OwnerService>(OWNER_SERVICE, {
      note: (tables, rows) => this.#replicas.note(tables, rows),
      reach: async (number, tables, ts, limitMs) => {
        const query: { host?: HelperHandle } = {};
        const checkInterrupted = (): void => {
          if (!queries.has(number)) throw new ThreadEndedError('the query was stopped');
        };
        queries.set(number, query);
        query.host = await this.#replicas.untilCaughtUp(tables, ts, { limitMs, checkInterrupted });
      },
      start: (number, kind, body) => {
        const query = queries.get(number)!;
        query.running = {
          ...(kind && { kind }),
          body,
          openCalls: new Set(),
          get isOver() {
            return !queries.has(number);
          },
          checkInterrupted: () => undefined,
          receive: (frame) => {
            if (frame.kind === 'call') query.running!.openCalls.add(frame.body.readUInt32LE(0));
            if (isLast(frame)) queries.delete(number);
            user.receive(number, frame);
          },
          end: (error) => {
            queries.delete(number);
            user.end(number, link.packError(error));
          },
        };
        query.host!.start(query.running);
      },
      acknowledge: (number, bytes) => {
        const { host, running } = queries.get(number) ?? {};
        if (running !== undefined) host?.acknowledgeBytes(running, bytes);
      },
      answer: (number, call, reply) => {
        const { host, running } = queries.get(number) ?? {};
        const work = (): ValueOrPromise<Buffer> =>
          reply instanceof Uint8Array ? reply : Promise.reject(link.unpackError(reply));
        if (running !== undefined) host?.serveRead(running, call, work);
      },
      stop,
    });
    this.#users.add(user);
    this.#report();
    return () => {
      this.#users.delete(user);
      for (const number of [...queries.keys()]) stop(number);
    };
  }

  close(): void {
    this.#reports.close();
    this.#replicas.onChange = undefined;
  }

  #report(): void {
    const replicas = this.#replicas;
    const schema = this.#catalog.snapshot();
    const tables = replicas.knownTableIds().flatMap((id) => schema.tableById(id) ?? []);
    const statuses = new Map(tables.map((table) => [table.id, replicas.statusOf(table)]));
    this.#hasReported = statuses.size > 0;
    for (const user of this.#users) user.report({ epoch: replicas.epoch, tracksReads: replicas.tracksReads, statuses });
  }
}

function isLast({ kind }: Frame): boolean {
  return kind === 'done' || kind === 'failed';
}

/** Another thread's side. */
export class SharedReplicas implements OwnReplicas {
  readonly #link: ThreadLink;
  readonly #timers: Timers;
  readonly #owner: Notified<OwnerService>;
  readonly #reach: Remote<OwnerService>['reach'];
  readonly #running = new Map<number, QueryInWorker>();
  readonly #killChecks: PeriodicTask;
  #report: ReplicaReport = { epoch: 0, tracksReads: false, statuses: new Map() };
  #lastQuery = 0;

  constructor(link: ThreadLink, timers: Timers) {
    this.#link = link;
    this.#timers = timers;
    this.#owner = link.notified<OwnerService>(OWNER_SERVICE);
    this.#reach = link.remote<OwnerService>(OWNER_SERVICE).reach;
    this.#killChecks = new PeriodicTask({
      timers,
      intervalMs: () => (this.#running.size > 0 ? KILL_CHECK_INTERVAL_MS : Number.POSITIVE_INFINITY),
      round: () => this.#stopInterruptedQueries(),
    });
    this.#killChecks.start();
    link.serve<UserService>(USER_SERVICE, {
      report: (report) => {
        this.#report = report;
      },
      receive: (number, frame) => {
        const query = this.#running.get(number);
        if (isLast(frame)) this.#running.delete(number);
        query?.receive(frame);
      },
      end: (number, error) => {
        const query = this.#running.get(number);
        this.#running.delete(number);
        query?.end(link.unpackError(error));
      },
    });
  }

  get epoch(): number {
    return this.#report.epoch;
  }

  get tracksReads(): boolean {
    return this.#report.tracksReads;
  }

  note(tables: readonly number[], rows: number): void {
    this.#owner.note(tables, rows);
  }

  isReady(tableId: number): boolean {
    return this.#report.statuses.get(tableId)?.isAvailable === true;
  }

  statusOf({ id }: TableInfo): ColumnarReplicaStatus {
    return this.#report.statuses.get(id) ?? NO_REPLICA;
  }

  async untilCaughtUp(tables: readonly number[], ts: Ts, waitLimit: CatchUpWaitLimit): Promise<QueryHost> {
    const number = ++this.#lastQuery;
    const reached = this.#reach(number, tables, ts, waitLimit.limitMs).then(() => true);
    try {
      while ((await withTimeout(this.#timers, KILL_CHECK_INTERVAL_MS, reached)) !== true) waitLimit.checkInterrupted();
    } catch (error) {
      reached.catch(reportIfBug);
      this.#stop(number);
      throw error;
    }
    return this.#hostOf(number);
  }

  close(): void {
    this.#killChecks.close();
  }

  #hostOf(number: number): QueryHost {
    const owner = this.#owner;
    const answer = async (call: number, work: () => ValueOrPromise<Buffer>): Promise<void> => {
      try {
        owner.answer(number, call, await work());
      } catch (error) {
        owner.answer(number, call, this.#link.packError(error));
      }
    };
    return {
      start: (query) => {
        this.#running.set(number, query);
        this.#killChecks.wake(KILL_CHECK_INTERVAL_MS);
        owner.start(number, query.kind, query.body);
      },
      acknowledgeBytes: (_, bytes) => owner.acknowledge(number, bytes),
      serveRead: (_, call, work) => void answer(call, work),
      stop: () => this.#stop(number),
    };
  }

  #stop(number: number): void {
    this.#running.delete(number);
    this.#owner.stop(number);
  }

  #stopInterruptedQueries(): void {
    for (const [number, query] of [...this.#running]) {
      try {
        query.checkInterrupted();
      } catch (error) {
        this.#stop(number);
        query.end(error);
      }
    }
  }
}
