/**
 * `db.live()`. A live query runs on its own connection while it has subscribers. It runs again after each commit that may
 * have changed its result, and delivers the result only if it differs from the last one.
 */

import { isDeepStrictEqual } from 'node:util';
import { tryOr, withResolvers } from '../base/index.ts';
import { parse } from '../parser/index.ts';
import type { LiveQuery, LiveResult } from './api.ts';
import type { Connection } from './backend.ts';
import { ArgumentError } from './errors.ts';
import { retain } from './lifetime.ts';
import type { Query } from './statements.ts';

const LOADING: LiveResult<never> = { status: 'loading', rows: [], fields: [], error: undefined };

/** Opens a connection, or resolves to undefined once the database is closed. */
type Connect = () => Promise<Connection | undefined>;

function failed(error: unknown): LiveResult<never> {
  return { ...LOADING, status: 'error', error: error as Error };
}

/** Returns a deep copy that is only good for comparing. Some test environments, such as jsdom, lack `structuredClone`. */
function comparableCopy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Date) return value.getTime();
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
  if (Array.isArray(value)) return value.map(comparableCopy);
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, comparableCopy(part)]));
}

/** A statement that does not parse gets its syntax error when it runs. */
function checkIsQuery(sql: string): void {
  const statement = tryOr(undefined, () => parse(sql, { acceptsParameters: true }));
  if (statement !== undefined && (statement.kind !== 'query' || statement.into !== undefined))
    throw new ArgumentError('a live query must be a SELECT statement without INTO');
}

/** Runs a query again and again, until it is stopped or the database is closed. */
class Execution<Row> {
  /** Undefined before the first result. */
  latest: LiveResult<Row> | undefined;
  #connection: Connection | undefined;
  /** Subscribers may modify the delivered rows, so a new result is compared with this copy. */
  #latestContents: unknown;
  #isStopped = false;

  /** It reconnects after a reset and after a change of the leading tab. It rejects if that fails. */
  async run(connect: Connect, query: Query, deliver: (result: LiveResult<Row>) => void): Promise<void> {
    while (!this.#isStopped && (this.#connection = await connect()) !== undefined) {
      const connection = this.#connection;
      while (!this.#isStopped && !connection.isClosed) {
        const result = await connection
          .runLiveQuery<Row>(query)
          .then(({ rows, fields }): LiveResult<Row> => ({ status: 'ready', rows, fields, error: undefined }), failed);
        const contents = comparableCopy([result.error?.message, result.fields, result.rows]);
        if (this.#isStopped || connection.isClosed || isDeepStrictEqual(contents, this.#latestContents)) continue;
        this.#latestContents = contents;
        this.latest = result;
        deliver(result);
      }
      await connection.close();
    }
  }

  stop(): void {
    this.#isStopped = true;
    void this.#connection?.close();
  }
}

interface Subscriber {
  /** Called when there is a new result, and when there will be none any more. */
  wake(): void;
}

export class RunningLiveQuery<Row> implements LiveQuery<Row> {
  readonly #connect: Connect;
  readonly #query: Query;
  readonly #subscribers = new Set<Subscriber>();
  #execution: Execution<Row> | undefined;
  #snapshot: LiveResult<Row> = LOADING;
  #hasEnded = false;

  /** `connect` must refer to the `Shoal` object, which stays open while there are subscribers. */
  constructor(connect: Connect, query: Query) {
    checkIsQuery(query.text);
    this.#connect = connect;
    this.#query = query;
  }

  readonly getSnapshot = (): LiveResult<Row> => this.#snapshot;

  readonly subscribe = (listener: (result: LiveResult<Row>) => unknown): (() => void) => {
    if (typeof listener !== 'function') throw new ArgumentError('subscribe takes a function');
    const stop = new AbortController();
    const deliver = async (): Promise<void> => {
      for await (const result of this.#results(stop.signal)) {
        try {
          if (!stop.signal.aborted) await listener(result);
        } catch (error) {
          // The application sees an unhandled rejection, and the subscription continues.
          void Promise.reject(error);
        }
      }
    };
    void deliver();
    return () => stop.abort();
  };

  async *[Symbol.asyncIterator](): AsyncGenerator<LiveResult<Row>> {
    for await (const result of this.#results()) {
      if (result.error !== undefined) throw result.error;
      yield result;
    }
  }

  /** Yields the newest result each time that the consumer is ready and has not seen it. */
  async *#results(stop?: AbortSignal): AsyncGenerator<LiveResult<Row>> {
    let wakeUp = withResolvers();
    const subscriber = { wake: () => wakeUp.resolve() };
    const leave = (): void => this.#removeSubscriber(subscriber);
    stop?.addEventListener('abort', leave);
    this.#subscribers.add(subscriber);
    this.#execution ??= this.#start();
    const execution = this.#execution;
    try {
      for (let seen: LiveResult<Row> | undefined; this.#subscribers.has(subscriber);) {
        if (execution.latest !== undefined && execution.latest !== seen) yield (seen = execution.latest);
        else if (this.#hasEnded) return;
        else {
          await wakeUp.promise;
          wakeUp = withResolvers();
        }
      }
    } finally {
      leave();
    }
  }

  #start(): Execution<Row> {
    const execution = new Execution<Row>();
    const release = retain(this);
    const deliver = (result: LiveResult<Row>): void => {
      this.#snapshot = result;
      for (const { wake } of this.#subscribers) wake();
    };
    this.#hasEnded = false;
    void execution
      .run(this.#connect, this.#query, deliver)
      .catch((error: unknown) => deliver((execution.latest = failed(error))))
      .finally(() => {
        release();
        if (this.#execution !== execution) return;
        this.#hasEnded = true;
        for (const { wake } of this.#subscribers) wake();
      });
    return execution;
  }

  #removeSubscriber(subscriber: Subscriber): void {
    if (!this.#subscribers.delete(subscriber)) return;
    subscriber.wake();
    if (this.#subscribers.size > 0) return;
    this.#execution?.stop();
    this.#execution = undefined;
  }
}
