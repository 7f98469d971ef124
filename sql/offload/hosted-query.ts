/** The interfaces through which the server connects a query to the child process (helper) that runs it. */

import type { ValueOrPromise } from '../../base/index.ts';
import type { Frame } from './link.ts';

export interface QueryInWorker {
  /** The frame that starts it, if that is not `run`. */
  readonly kind?: 'search';
  /** The packed plan and task. */
  readonly body: readonly Uint8Array[];
  /** The reads that are waiting for a response. */
  readonly openCalls: Set<number>;
  readonly isOver: boolean;
  /** Whether the query can be retried in another helper. That is allowed once, and only before any row has arrived. */
  readonly mayStartAgain: boolean;
  /** Throws if the query was killed or has timed out. */
  checkInterrupted(): void;
  receive(frame: Frame): void;
  /** Ends the query. No more frames will arrive. */
  end(error: unknown): void;
  startAgain(host: QueryHost): void;
}

/** The operations that a query needs from its helper. */
export interface QueryHost {
  /** Sends the query to the helper. */
  start(query: QueryInWorker): void;
  /** Acknowledges that this many bytes of rows were consumed (flow control). */
  passed(query: QueryInWorker, bytes: number): void;
  /** Queues a read for the helper, and sends the response. Reads start in request order. */
  read(query: QueryInWorker, call: number, work: () => ValueOrPromise<Buffer>): void;
  /** Cancels the query. */
  stop(query: QueryInWorker): void;
}
