/** The server's side of one helper process: the queries in it, their ends, and its own. */

import {
  type ChildProcess,
  type Env,
  isPromise,
  type ProcessEnding,
  type TimerHandle,
  type ValueOrPromise,
} from '../../base/index.ts';
import { type SqlError, sqlErrors } from '../../engine/index.ts';
import { packFailure } from './failure.ts';
import type { HostedQuery, QueryHost } from './hosted-query.ts';
import { LOOK_MS, MAX_UNANSWERED_PROBES, PROBE_MS, STOPPING_MS } from './limits.ts';
import { type Frame, Link } from './link.ts';
import type { ReadDesk } from './read-proxy.ts';

const MAX_NUMBER = 2 ** 32 - 1;

/** Called when the process is gone, with the queries that ran in it and what became of them. */
export type HostEnding = (host: HelperHost, queries: readonly HostedQuery[], error: SqlError) => void;

export class HelperHost implements QueryHost {
  readonly #env: Env;
  readonly #process: ChildProcess;
  readonly #desk: ReadDesk;
  readonly #link: Link;
  readonly #queries = new Map<number, HostedQuery>();
  readonly #numbers = new Map<HostedQuery, number>();
  /** Told to stop, and since when. */
  readonly #stopping = new Map<number, number>();
  readonly #onEnd: HostEnding;
  #last = 0;
  #look: TimerHandle | undefined;
  /** It has loaded its code: before that it can neither stop a query nor give a sign of life. */
  isReady = false;
  #probedMs = 0;
  /** Why the server ended it. */
  #givenUp: string | undefined;
  isGone = false;
  /** A query has it to itself. */
  isTaken = false;
  /** Monotonic milliseconds since when it has nothing to do. */
  idleSinceMs: number;
  /** A query that was told to stop may go on for so long; where more than queries would be lost with the process, for longer. */
  stoppingMs = STOPPING_MS;
  /** Told what became of `copy` frames. */
  onCopied: ((copy: number, body: Buffer) => void) | undefined;

  constructor(env: Env, process: ChildProcess, desk: ReadDesk, onEnd: HostEnding) {
    this.#env = env;
    this.#process = process;
    this.#desk = desk;
    this.#onEnd = onEnd;
    this.idleSinceMs = env.clock.monotonicMs();
    this.#link = new Link(process.connection, (frame) => this.#receive(frame));
    void process.ending.then((ending) => this.#ended(ending));
  }

  get processId(): number | undefined {
    return this.#process.processId;
  }

  /** Queries that run in it or have been told to stop. */
  get load(): number {
    return this.#queries.size + this.#stopping.size;
  }

  /** `reason`: what it did, for those whose queries ran in it. */
  kill(reason?: string): void {
    this.#givenUp ??= reason;
    this.#process.kill();
  }

  /** To the columnar copy of this number. */
  tellCopy(copy: number, ...parts: readonly Uint8Array[]): void {
    if (!this.isGone) this.#link.send('copy', copy, ...parts);
  }

  // ---- QueryHost ------------------------------------------------------------------------------------------------------

  start(query: HostedQuery): void {
    if (this.isGone) {
      query.end(sqlErrors.helperEnded('could not be reached'));
      return;
    }
    this.#last = this.#last === MAX_NUMBER ? 1 : this.#last + 1;
    const number = this.#last;
    this.#queries.set(number, query);
    this.#numbers.set(query, number);
    this.#link.send('run', number, ...query.body);
    this.#look ??= this.#env.timers.after(LOOK_MS, () => this.#lookAround());
  }

  passed(query: HostedQuery, bytes: number): void {
    const number = this.#numbers.get(query);
    if (number !== undefined) this.#link.send('more', number, u32(bytes));
  }

  read(query: HostedQuery, call: number, work: () => ValueOrPromise<Buffer>): void {
    query.openCalls.add(call);
    const send = (kind: 'answer' | 'refusal', bytes: Buffer): void => {
      const number = this.#numbers.get(query);
      if (number === undefined || this.isGone) return;
      query.openCalls.delete(call);
      this.#link.send(kind, number, u32(call), bytes);
    };
    const refuse = (error: unknown): void => send('refusal', packFailure(error));
    this.#desk.take(() => {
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

  stop(query: HostedQuery): void {
    const number = this.#numbers.get(query);
    if (number === undefined) return;
    this.#forget(number, query);
    if (this.isGone) return;
    this.#stopping.set(number, this.#env.clock.monotonicMs());
    this.#process.interrupt(number);
    // It may wait for room for its rows, or for a read that nobody answers any more.
    this.#link.send('more', number, u32(MAX_NUMBER));
    for (const call of query.openCalls) this.#refuse(number, call);
  }

  #refuse(number: number, call: number): void {
    this.#link.send('refusal', number, u32(call), packFailure(sqlErrors.queryInterrupted()));
  }

  #forget(number: number, query: HostedQuery): void {
    this.#queries.delete(number);
    this.#numbers.delete(query);
  }

  // ---- from the helper ------------------------------------------------------------------------------------------------

  #receive(frame: Frame): void {
    const { kind, statement: number } = frame;
    if (kind === 'ready') {
      this.isReady = true;
      const nowMs = this.#env.clock.monotonicMs();
      for (const stopped of this.#stopping.keys()) this.#stopping.set(stopped, nowMs);
      return;
    }
    if (kind === 'copied') {
      this.onCopied?.(number, frame.body);
      return;
    }
    const isEnd = kind === 'done' || kind === 'failed';
    const query = this.#queries.get(number);
    if (isEnd) this.#stopping.delete(number);
    if (query === undefined) {
      if (kind === 'call') this.#refuse(number, frame.body.readUInt32LE(0));
      return;
    }
    if (isEnd) this.#forget(number, query);
    if (this.load === 0) this.isTaken = false;
    query.receive(frame);
  }

  /** Ends queries that were killed or are out of time, and the helper where one does not stop. */
  #lookAround(): void {
    this.#look = undefined;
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
    if (this.isReady) this.#lookAfterProcess(nowMs);
    if (this.load > 0) this.#look = this.#env.timers.after(LOOK_MS, () => this.#lookAround());
    else this.#rest(nowMs);
  }

  /** Ends it where it does not stop a query, or shows no sign of life. */
  #lookAfterProcess(nowMs: number): void {
    for (const sinceMs of this.#stopping.values())
      if (nowMs - sinceMs > this.stoppingMs) this.kill('did not stop another');
    if (nowMs - this.#probedMs <= PROBE_MS) return;
    this.#probedMs = nowMs;
    if (this.#process.unansweredProbes > MAX_UNANSWERED_PROBES) this.kill('did not answer any more');
    this.#process.probe();
  }

  #rest(nowMs: number): void {
    this.isTaken = false;
    this.idleSinceMs = nowMs;
  }

  #ended(ending: ProcessEnding): void {
    this.isGone = true;
    this.#look?.cancel();
    const queries = [...this.#queries.values()];
    this.#queries.clear();
    this.#numbers.clear();
    this.#stopping.clear();
    this.#onEnd(this, queries, this.#givenUp === undefined ? explain(ending) : sqlErrors.helperEnded(this.#givenUp));
  }
}

function explain({ code, signal, lastWords }: ProcessEnding): SqlError {
  if (/heap out of memory|Array buffer allocation failed/i.test(lastWords)) return sqlErrors.outOfResources();
  return sqlErrors.helperEnded(signal === undefined ? `ended with code ${code ?? 'none'}` : `was ended by ${signal}`);
}

function u32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32LE(value);
  return bytes;
}
