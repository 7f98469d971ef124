/**
 * The server's handle for one helper, a child process that runs expensive queries. It tracks the queries that run
 * there, cancels them, and detects when the process hangs or exits.
 */

import {
  type ChildProcess,
  type Env,
  isPromise,
  type ProcessExit,
  type Processes,
  reportIfBug,
  type TimerHandle,
  type ValueOrPromise,
} from '../../base/index.ts';
import { type SqlError, sqlErrors } from '../../engine/index.ts';
import { serializeError } from './failure.ts';
import { CANCEL_TIMEOUT_MS, MAX_UNANSWERED_PROBES, POLL_MS, PROBE_MS } from './limits.ts';
import { encodeUint32, type Frame, IpcChannel } from './link.ts';
import type { ReadProxy } from './read-proxy.ts';

const MAX_QUERY_ID = 2 ** 32 - 1;

export interface QueryInWorker {
  /** The frame that starts it, if that is not `run`. */
  readonly kind?: 'search';
  /** The packed plan and task. */
  readonly body: readonly Uint8Array[];
  /** The reads that are waiting for a response. */
  readonly openCalls: Set<number>;
  readonly isOver: boolean;
  /** Whether the query can be retried in another helper. That is allowed once, and only before any row has arrived. */
  readonly mayStartAgain?: boolean;
  /** Throws if the query was killed or has timed out. */
  checkInterrupted(): void;
  receive(frame: Frame): void;
  /** Ends the query. No more frames will arrive. */
  end(error: unknown): void;
  restart?(host: HelperHandle): void;
}

/** What a query needs of the process in which it runs. */
export type QueryHost = Pick<HelperHandle, 'start' | 'acknowledgeBytes' | 'serveRead' | 'stop'>;

/** Called when the process has exited, with the queries that were running in it and the error for them. */
export type WorkerExitHandler = (host: HelperHandle, queries: readonly QueryInWorker[], error: SqlError) => void;

export interface WorkerSpawnOptions {
  readonly processes: Processes;
  readonly script: string;
  readonly heapMegabytes: number;
  /** The helper's own directory for spill files. It is the script's first argument. */
  readonly directory: string;
  readonly moreArguments?: readonly string[];
}

export class HelperHandle {
  readonly #env: Env;
  readonly #process: ChildProcess;
  readonly #readProxy: ReadProxy;
  readonly #ipcChannel: IpcChannel;
  readonly #queries = new Map<number, QueryInWorker>();
  readonly #queryIds = new Map<QueryInWorker, number>();
  /** The queries that were cancelled but have not stopped yet, with the time of cancellation. */
  readonly #cancelTimesByQuery = new Map<number, number>();
  readonly #onExit: WorkerExitHandler;
  #lastQueryId = 0;
  #pollTimer: TimerHandle | undefined;
  /** The process has loaded its code. Before that, it can neither cancel a query nor respond to a liveness probe. */
  isReady = false;
  #lastProbeMs = 0;
  /** The reason why the server killed the process. */
  #killReason: string | undefined;
  isGone = false;
  /** One query has exclusive use of the process. */
  isTaken = false;
  /** The monotonic time at which the process became idle. */
  idleSinceMs: number;
  /**
   * How long a cancelled query may keep running before the process is killed. It is raised for a process that holds
   * replicas.
   */
  stoppingMs = CANCEL_TIMEOUT_MS;
  /** Is called when its last query has ended. */
  onIdle: (() => void) | undefined;
  /** Receives the responses to `copy` frames. */
  onReplicaAck: ((copy: number, body: Buffer) => void) | undefined;

  /** Starts the helper. */
  constructor(env: Env, start: WorkerSpawnOptions, readProxy: ReadProxy, onEnd: WorkerExitHandler) {
    const { processes, script, heapMegabytes, directory, moreArguments = [] } = start;
    const process = processes.start(script, heapMegabytes, directory, ...moreArguments);
    // A dead helper cannot remove its spill files. If this removal fails too, the server removes them at its next start.
    void process.ending.then(() => env.disk.remove(directory).catch(reportIfBug));
    this.#env = env;
    this.#process = process;
    this.#readProxy = readProxy;
    this.#onExit = onEnd;
    this.idleSinceMs = env.clock.monotonicMs();
    this.#ipcChannel = new IpcChannel(process.connection, env.timers, (frame) => this.#receive(frame));
    void process.ending.then((ending) => this.#handleProcessExit(ending));
  }

  get processId(): number | undefined {
    return this.#process.processId;
  }

  /** The number of running queries, including cancelled ones that have not stopped yet. */
  get runningQueryCount(): number {
    return this.#queries.size + this.#cancelTimesByQuery.size;
  }

  /** Kills the process. `reason` appears in the error for the queries that were running in it. */
  kill(reason?: string): void {
    this.#killReason ??= reason;
    this.#process.kill();
  }

  /** Sends a command to the columnar replica with this number. */
  sendToReplica(copy: number, ...parts: readonly Uint8Array[]): void {
    if (!this.isGone) this.#ipcChannel.send('copy', copy, ...parts);
  }

  // ---- queries --------------------------------------------------------------------------------------------------------

  /** Sends the query to the helper. */
  start(query: QueryInWorker): void {
    if (this.isGone) {
      query.end(sqlErrors.helperEnded('could not be reached'));
      return;
    }
    this.#lastQueryId = this.#lastQueryId === MAX_QUERY_ID ? 1 : this.#lastQueryId + 1;
    const number = this.#lastQueryId;
    this.#queries.set(number, query);
    this.#queryIds.set(query, number);
    this.#ipcChannel.send(query.kind ?? 'run', number, ...query.body);
    this.#pollTimer ??= this.#env.timers.after(POLL_MS, () => this.#pollQueries());
  }

  /** Acknowledges that this many bytes of rows were consumed (flow control). */
  acknowledgeBytes(query: QueryInWorker, bytes: number): void {
    const number = this.#queryIds.get(query);
    if (number !== undefined) this.#ipcChannel.send('more', number, encodeUint32(bytes));
  }

  /** Queues a read for the helper, and sends the response. Reads start in request order. */
  serveRead(query: QueryInWorker, call: number, work: () => ValueOrPromise<Buffer>): void {
    query.openCalls.add(call);
    const send = (kind: 'answer' | 'refusal', bytes: Buffer): void => {
      const number = this.#queryIds.get(query);
      if (number === undefined || this.isGone) return;
      query.openCalls.delete(call);
      this.#ipcChannel.send(kind, number, encodeUint32(call), bytes);
    };
    const refuse = (error: unknown): void => send('refusal', serializeError(error));
    this.#readProxy.take(() => {
      if (query.isOver) return;
      try {
        const bytes = work();
        if (isPromise(bytes)) bytes.then((late) => send('answer', late), refuse);
        else send('answer', bytes);
      } catch (error) {
        refuse(error);
      }
    });
  }

  /** Cancels the query. */
  stop(query: QueryInWorker): void {
    const number = this.#queryIds.get(query);
    if (number === undefined) return;
    this.#unregisterQuery(number, query);
    if (this.isGone) return;
    this.#cancelTimesByQuery.set(number, this.#env.clock.monotonicMs());
    this.#process.interrupt(number);
    // Unblock the query, which may be waiting for flow control or for a read that will get no response.
    this.#ipcChannel.send('more', number, encodeUint32(MAX_QUERY_ID));
    for (const call of query.openCalls) this.#rejectCallAsInterrupted(number, call);
  }

  #rejectCallAsInterrupted(number: number, call: number): void {
    this.#ipcChannel.send('refusal', number, encodeUint32(call), serializeError(sqlErrors.queryInterrupted()));
  }

  #unregisterQuery(number: number, query: QueryInWorker): void {
    this.#queries.delete(number);
    this.#queryIds.delete(query);
  }

  // ---- from the helper ------------------------------------------------------------------------------------------------

  #receive(frame: Frame): void {
    const { kind, statement: number } = frame;
    if (kind === 'ready') {
      this.isReady = true;
      const nowMs = this.#env.clock.monotonicMs();
      for (const stopped of this.#cancelTimesByQuery.keys()) this.#cancelTimesByQuery.set(stopped, nowMs);
      return;
    }
    if (kind === 'copied') {
      this.onReplicaAck?.(number, frame.body);
      return;
    }
    const isEnd = kind === 'done' || kind === 'failed';
    const query = this.#queries.get(number);
    if (isEnd) this.#cancelTimesByQuery.delete(number);
    if (query === undefined) {
      if (kind === 'call') this.#rejectCallAsInterrupted(number, frame.body.readUInt32LE(0));
      return;
    }
    if (isEnd) this.#unregisterQuery(number, query);
    if (this.runningQueryCount === 0) this.#markIdle(this.#env.clock.monotonicMs());
    query.receive(frame);
  }

  /** Cancels queries that were killed or timed out, and kills the helper if one does not stop. */
  #pollQueries(): void {
    this.#pollTimer = undefined;
    if (this.isGone) return;
    const nowMs = this.#env.clock.monotonicMs();
    for (const query of [...this.#queries.values()]) {
      try {
        query.checkInterrupted();
      } catch (error) {
        this.stop(query);
        query.end(error);
      }
    }
    if (this.isReady) this.#checkProcess(nowMs);
    if (this.runningQueryCount > 0) this.#pollTimer = this.#env.timers.after(POLL_MS, () => this.#pollQueries());
    else this.#markIdle(nowMs);
  }

  /** Kills the process if it does not stop a cancelled query or does not respond to probes. */
  #checkProcess(nowMs: number): void {
    for (const sinceMs of this.#cancelTimesByQuery.values())
      if (nowMs - sinceMs > this.stoppingMs) this.kill('did not stop another query');
    if (nowMs - this.#lastProbeMs <= PROBE_MS) return;
    this.#lastProbeMs = nowMs;
    if (this.#process.unansweredProbes > MAX_UNANSWERED_PROBES) this.kill('stopped responding');
    this.#process.probe();
  }

  #markIdle(nowMs: number): void {
    this.isTaken = false;
    this.idleSinceMs = nowMs;
    this.onIdle?.();
  }

  #handleProcessExit(ending: ProcessExit): void {
    this.isGone = true;
    this.#pollTimer?.cancel();
    const queries = [...this.#queries.values()];
    this.#queries.clear();
    this.#queryIds.clear();
    this.#cancelTimesByQuery.clear();
    this.#onExit(
      this,
      queries,
      this.#killReason === undefined ? exitError(ending) : sqlErrors.helperEnded(this.#killReason),
    );
  }
}

function exitError({ code, signal, lastWords }: ProcessExit): SqlError {
  if (/heap out of memory|Array buffer allocation failed/i.test(lastWords)) return sqlErrors.outOfResources();
  return sqlErrors.helperEnded(signal === undefined ? `ended with code ${code ?? 'none'}` : `was ended by ${signal}`);
}
