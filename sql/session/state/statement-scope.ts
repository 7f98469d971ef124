/** The transaction's state for one running statement: its reader, and the checkpoint to roll back to if it fails. */

import type { Ts, ValueOrPromise } from '../../../base/index.ts';
import type { Checkpoint, Reader } from '../../../tikv-lite/index.ts';

export class StatementScope {
  /** The scope of the enclosing statement. Both end together. */
  readonly outer: StatementScope | undefined;
  reader: ValueOrPromise<Reader> | undefined;
  /** The reader's timestamp, if it is a snapshot outside a transaction. */
  readTs: Ts | undefined;
  /** The reader's timestamp, if it is a new snapshot below the writes of a READ COMMITTED transaction. */
  overlaidTs: Ts | undefined;
  /** Releases the GC hold on a snapshot that only this statement reads. */
  release: (() => void) | undefined;
  /** Counts released readers, so that a reader that arrives after its release is not held. */
  readersLeft = 0;
  forUpdateTs: ValueOrPromise<Ts> | undefined;
  checkpoint: Checkpoint | undefined;
  attempt = 1;
  /** The statement waited for a metadata lock after its transaction had begun. */
  hasWaited = false;
  writesOwnOnly = false;
  /** See `ExecutablePlan`. */
  namedTables: ReadonlySet<number> | undefined;
  /** It takes shared locks on all that it reads. */
  locksReads = false;
  /** It has sent nothing to the client when it commits, so it can be retried if the commit fails. */
  canRetryCommit = false;
  /** `forUpdateTs`, once it is known. */
  lockedAt: Ts | undefined;
  /** The schema version for which the statement was planned. */
  schemaVersion = 0;
  /** The statement reads as of this timestamp. */
  ts: Ts | undefined;

  constructor(outer?: StatementScope) {
    this.outer = outer;
  }

  releaseReader(): void {
    this.readersLeft++;
    this.reader = undefined;
    this.readTs = undefined;
    this.overlaidTs = undefined;
    this.release?.();
    this.release = undefined;
  }

  /** The timestamp that the enclosing statements read, if it is not the transaction's. */
  get outerReadTs(): Ts | undefined {
    let found: Ts | undefined;
    for (let scope = this.outer; scope !== undefined; scope = scope.outer) found = scope.readTs ?? found;
    return found;
  }
}
