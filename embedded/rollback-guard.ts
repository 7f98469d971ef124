/** Keeps the statements of `db.transaction()` from running after the server has rolled the transaction back. */

import type { ValueOrPromise } from '../base/index.ts';
import { SqlError as EngineError } from '../engine/index.ts';
import type { SessionStatus } from '../sql/index.ts';

/** Wraps a statement when its turn has come, and may throw instead of running it. */
export type StatementGuard = (statement: () => ValueOrPromise<void>) => ValueOrPromise<void>;

const ER_LOCK_DEADLOCK = 1213;

/** Returns a guard that repeats the error of a rollback instead of running any later statement. */
export function rollbackGuard(connection: {
  readonly status: SessionStatus;
  readonly isClosed: boolean;
}): StatementGuard {
  let cause: unknown;
  return async (statement) => {
    if (cause !== undefined) throw cause;
    const before = connection.status;
    try {
      await statement();
    } catch (error) {
      const { isDirty, commits, lastAbortCause } = connection.status;
      const hasLostWrites = before.isDirty && !isDirty && commits === before.commits;
      const isDeadlock = error instanceof EngineError && error.errno === ER_LOCK_DEADLOCK;
      if (hasLostWrites || isDeadlock || connection.isClosed || lastAbortCause !== before.lastAbortCause) cause = error;
      throw error;
    }
    // A condition handler of a stored procedure may have caught the error.
    const { lastAbortCause } = connection.status;
    if (lastAbortCause === before.lastAbortCause) return;
    cause = lastAbortCause;
    throw cause;
  };
}
