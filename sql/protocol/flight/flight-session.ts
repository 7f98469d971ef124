/** A SQL session whose results are fetched by later gRPC calls. Its statements run serially. */

import { reportIfBug, type ValueOrPromise } from '../../../base/index.ts';
import { runWithValues } from '../mysql/bound-query.ts';
import type { BoundParameter, PreparedStatementInfo, ResultWriter, SqlSession } from '../mysql/session-port.ts';
import { QueryResult } from './query-result.ts';

export class FlightSession {
  readonly #session: SqlSession;
  #lastQueuedWork: Promise<unknown> = Promise.resolve();
  /** The number of unfinished statements. */
  #runningStatementCount = 0;
  /** The results of unfinished statements. */
  readonly #results = new Set<QueryResult>();
  /** The current database. */
  database: string | undefined;
  inTransaction = false;
  /** The time of last use, on the monotonic clock. */
  usedMs: number;

  constructor(session: SqlSession, database: string | undefined, nowMs: number) {
    this.#session = session;
    this.database = database;
    this.usedMs = nowMs;
  }

  get isBusy(): boolean {
    return this.#runningStatementCount > 0;
  }

  /** True if no statement is running, or the running one is waiting for its reader. */
  get isIdle(): boolean {
    return !this.isBusy || [...this.#results].some(({ isStalled }) => isStalled);
  }

  /** Lets a query that waits for its reader run to its end, which frees its memory. */
  spillStalledResults(): void {
    for (const result of this.#results) if (result.isStalled) result.stopBackpressure();
  }

  /** Starts a query. The caller must fetch or close the result. */
  query(sql: string): QueryResult {
    const text = Buffer.from(sql, 'utf8');
    return this.run((writer) => this.#session.query(text, writer));
  }

  /** Like `query`, with a string for each placeholder. */
  queryWithParameters(sql: string, values: readonly string[]): QueryResult {
    return this.run((writer) => runWithValues(this.#session, sql, values, writer));
  }

  execute(statementId: number, rows: readonly (readonly BoundParameter[])[]): QueryResult {
    return this.run(async (writer) => {
      for (const values of rows) await this.#session.execute(statementId, values, writer);
    });
  }

  run(work: (writer: ResultWriter) => ValueOrPromise<void>): QueryResult {
    const result = new QueryResult((types) => this.#session.createRowBuffer(types));
    const settle = (error?: unknown): void => {
      this.#results.delete(result);
      result.markFinished(error);
    };
    void this.#enqueue(() => work(result)).then(() => settle(), settle);
    this.#results.add(result);
    return result;
  }

  prepare(sql: string): Promise<PreparedStatementInfo> {
    return this.#enqueue(() => this.#session.prepare(Buffer.from(sql, 'utf8')));
  }

  /** Returns the result columns of a query without running it. */
  async describe(sql: string): Promise<PreparedStatementInfo['columns']> {
    const { statementId, columns } = await this.prepare(sql);
    await this.closeStatement(statementId);
    return columns;
  }

  async closeStatement(statementId: number): Promise<void> {
    await this.#enqueue(() => this.#session.closeStatement(statementId));
  }

  /** Queues `work`. Earlier statements stop waiting for their readers and buffer their rows instead. */
  #enqueue<T>(work: () => ValueOrPromise<T>): Promise<T> {
    for (const result of this.#results) result.stopBackpressure();
    this.#runningStatementCount++;
    const done = this.#lastQueuedWork.then(async () => {
      try {
        return await work();
      } finally {
        this.#runningStatementCount--;
        for (const change of this.#session.takeStateChanges() ?? []) {
          if (change.kind === 'schema') this.database = change.name === '' ? undefined : change.name;
        }
      }
    });
    this.#lastQueuedWork = done.catch(reportIfBug);
    return done;
  }

  /** Aborts the running statement with error 1317. */
  interrupt(): void {
    this.#session.kill('query');
  }

  async close(): Promise<void> {
    this.#session.interrupt();
    for (const result of this.#results) result.stopBackpressure();
    await this.#lastQueuedWork;
    await this.#session.close();
  }
}
