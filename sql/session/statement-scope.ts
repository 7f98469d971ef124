/** What the transaction knows of one running statement: what it reads from, and where to go back to when it fails. */

import type { Ts, ValueOrPromise } from '../../base/index.ts';
import type { Checkpoint, Reader } from '../../tikv-lite/index.ts';

export class StatementScope {
  /** That of the statement inside which this one runs: they end together. */
  readonly outer: StatementScope | undefined;
  reader: ValueOrPromise<Reader> | undefined;
  /** The time that `reader` shows, where it is a snapshot without a transaction. */
  readTs: Ts | undefined;
  /** Ends the hold on a snapshot that only this statement reads. */
  release: (() => void) | undefined;
  /** Counts the readers that were let go: one that comes after that is not held. */
  readersLeft = 0;
  forUpdateTs: ValueOrPromise<Ts> | undefined;
  checkpoint: Checkpoint | undefined;
  attempt = 1;
  /** For a metadata lock, after its transaction had begun. */
  hasWaited = false;
  writesOwnOnly = false;
  /** Of the schema that it was planned for. */
  schemaVersion = 0;
  /** The statement reads as of this timestamp. */
  ts: Ts | undefined;

  constructor(outer?: StatementScope) {
    this.outer = outer;
  }

  leaveReader(): void {
    this.readersLeft++;
    this.reader = undefined;
    this.readTs = undefined;
    this.release?.();
    this.release = undefined;
  }

  /** The time that the statements around this one read, where that is not the transaction's. */
  get outerReadTs(): Ts | undefined {
    let found: Ts | undefined;
    for (let scope = this.outer; scope !== undefined; scope = scope.outer) found = scope.readTs ?? found;
    return found;
  }
}
