/**
 * The operator that stands in for a query that runs in a child process (helper). It returns the batches that arrive
 * from that process.
 */

import { reportIfBug, type ValueOrPromise } from '../../base/index.ts';
import { type Batch, type FieldType, type Operator, sqlErrors } from '../../engine/index.ts';
import type { EncodedRows } from '../protocol/mysql/session-port.ts';
import type { RunningSession, StatementRun } from '../session/state/statement-run.ts';
import { deserializeError } from './failure.ts';
import type { QueryHost, QueryInWorker } from './helper-host.ts';
import type { Frame } from './link.ts';
import { unpack } from './packing.ts';
import type { QueryReadHandler } from './read-proxy.ts';
import { copyWarningsToSession } from './session-image.ts';
import type { ProxiedReadRequest, TaskResult } from './task.ts';

export interface OffloadedStatement {
  readonly run: StatementRun;
  readonly session: RunningSession;
  /** A deadline in monotonic milliseconds, in addition to that of `run`. */
  readonly deadlineMs: number;
}

interface ReceivedBatch {
  readonly batch: Batch;
  readonly bytes: number;
}

export class OffloadedQuery implements Operator, QueryInWorker {
  readonly output: readonly FieldType[];
  /** The packed plan and task. */
  readonly body: readonly Uint8Array[];
  /** The reads that are waiting for a response. */
  readonly openCalls = new Set<number>();
  #host: QueryHost;
  readonly #readHandler: QueryReadHandler;
  readonly #statement: OffloadedStatement;
  readonly #receivedBatches: ReceivedBatch[] = [];
  /** The size of the batch that the session is currently consuming. */
  #currentBatchBytes = 0;
  #hasReturnedRows = false;
  #hasRestarted = false;
  #completion: { readonly error: unknown } | undefined;
  #wakeConsumer: (() => void) | undefined;

  constructor(
    host: QueryHost,
    reads: QueryReadHandler,
    statement: OffloadedStatement,
    output: readonly FieldType[],
    body: readonly Uint8Array[],
  ) {
    this.#host = host;
    this.#readHandler = reads;
    this.#statement = statement;
    this.output = output;
    this.body = body;
  }

  open(): void {
    this.#host.start(this);
  }

  async next(): Promise<Batch | null> {
    if (this.#currentBatchBytes > 0) this.#host.acknowledgeBytes(this, this.#currentBatchBytes);
    this.#currentBatchBytes = 0;
    while (this.#receivedBatches.length === 0 && this.#completion === undefined) {
      await new Promise<void>((resolve) => {
        this.#wakeConsumer = resolve;
      });
    }
    const arrived = this.#receivedBatches.shift();
    if (arrived !== undefined) {
      this.#currentBatchBytes = arrived.bytes;
      return arrived.batch;
    }
    if (this.#completion?.error !== undefined) throw this.#completion.error;
    return null;
  }

  close(): ValueOrPromise<void> {
    if (this.#completion === undefined) this.#host.stop(this);
    return this.#readHandler.close();
  }

  /** Throws if the statement was killed or has timed out. */
  checkInterrupted(): void {
    const { run, session, deadlineMs } = this.#statement;
    run.checkInterrupted();
    if (session.env.clock.monotonicMs() >= deadlineMs) throw sqlErrors.queryTimeout();
  }

  // ---- from the helper ------------------------------------------------------------------------------------------------

  receive({ kind, body }: Frame): void {
    switch (kind) {
      case 'packets':
      case 'values':
        this.#hasReturnedRows = true;
        this.#receivedBatches.push({ batch: batchOf(kind, body), bytes: body.length - 4 });
        this.#wakeConsumer?.();
        return;
      case 'call': {
        const call = unpack<ProxiedReadRequest>(body.subarray(4));
        this.#host.serveRead(this, body.readUInt32LE(0), () => this.#readHandler.handleRequest(call));
        return;
      }
      case 'done':
        this.#applyResult(unpack<TaskResult>(body));
        this.end(undefined);
        return;
      default:
        this.end(deserializeError(body));
    }
  }

  /** A retry is allowed once, and only before any row has arrived. */
  get mayStartAgain(): boolean {
    return !this.#hasReturnedRows && !this.#hasRestarted;
  }

  /** Restarts the query from the beginning in another helper. */
  restart(host: QueryHost): void {
    this.#hasRestarted = true;
    // The results of these reads are no longer needed.
    this.#readHandler.close().catch(reportIfBug);
    this.openCalls.clear();
    this.#host = host;
    host.start(this);
  }

  /** Ends the query. No more frames will arrive. */
  end(error: unknown): void {
    if (this.#completion !== undefined) return;
    this.#completion = { error };
    this.#wakeConsumer?.();
  }

  get isOver(): boolean {
    return this.#completion !== undefined;
  }

  /** Applies the query's side effects to its session. */
  #applyResult(result: TaskResult): void {
    const { state, functions } = this.#statement.session;
    copyWarningsToSession(state, result);
    for (const [name, value] of result.userVariables) functions.setUserVariable(name, value);
    if (result.lastInsertId !== undefined) functions.setLastInsertId(result.lastInsertId);
    this.#statement.run.usage.addReport(result.usage);
    if (result.foundRows !== undefined) this.#statement.run.noteFoundRows(result.foundRows);
  }
}

function batchOf(kind: 'packets' | 'values', body: Buffer): Batch {
  if (kind === 'values') return unpack<Batch>(body.subarray(4));
  const rows: EncodedRows = { length: body.readUInt32LE(0), columns: [], packets: body.subarray(4) };
  return rows;
}
