/**
 * Runs the function of `db.transaction()`. The function gets a handle instead of the pooled connection, so that none of
 * its statements runs after the server has rolled the transaction back, or in the connection's next transaction.
 */

import { SqlError as EngineError } from '../engine/index.ts';
import type { Queryable, Result } from './api.ts';
import type { Connection, StatementGuard } from './connection.ts';
import { type Query, Statements } from './statements.ts';

const ER_LOCK_DEADLOCK = 1213;

/** Returns a guard that repeats the error of a rollback instead of running any later statement. */
function rollbackGuard(connection: Connection): StatementGuard {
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

class TransactionHandle extends Statements {
  readonly #connection: () => Connection;
  readonly #guard: StatementGuard;

  constructor(connection: () => Connection, guard: StatementGuard) {
    super();
    this.#connection = connection;
    this.#guard = guard;
  }

  runQuery<Row>(query: Query): Promise<Result<Row>> {
    return this.#connection().runQuery(query, this.#guard);
  }

  runScript(script: string | Uint8Array): Promise<void> {
    return this.#connection().runScript(script, this.#guard);
  }
}

/** Commits if `work` resolves. Otherwise, it closes the connection, which also stops the pending statements. */
export async function runTransaction<T>(connection: Connection, work: (session: Queryable) => Promise<T>): Promise<T> {
  const guard = rollbackGuard(connection);
  const { commits } = connection.status;
  let hasEnded = false;
  const handle = new TransactionHandle(() => {
    if (hasEnded) throw new Error('the transaction has ended; await its statements before its function returns');
    return connection;
  }, guard);
  try {
    // Without autocommit, the statements after an implicit commit form a new transaction.
    connection.disableAutocommit();
    await handle.query('START TRANSACTION');
    const result = await work(handle);
    const committed = handle.query('COMMIT');
    hasEnded = true;
    await committed;
    return result;
  } catch (error) {
    if (!hasEnded && connection.status.commits !== commits) {
      process.emitWarning(
        'db.transaction() was only partly rolled back, because DDL or COMMIT had committed earlier statements',
        { code: 'SHOAL_PARTIAL_ROLLBACK' },
      );
    }
    hasEnded = true;
    await connection.close();
    throw error;
  }
}
