/**
 * Runs the function of `db.transaction()`. The function gets a handle instead of the pooled connection, so that none of
 * its statements runs after the server has rolled the transaction back, or in the connection's next transaction.
 */

import type { Queryable, Result } from './api.ts';
import type { Connection } from './backend.ts';
import { type Query, Statements } from './statements.ts';

class TransactionHandle extends Statements {
  readonly #connection: () => Connection;

  constructor(connection: () => Connection) {
    super();
    this.#connection = connection;
  }

  runQuery<Row>(query: Query): Promise<Result<Row>> {
    return this.#connection().runQuery(query);
  }

  runScript(script: string | Uint8Array): Promise<void> {
    return this.#connection().runScript(script);
  }
}

/** Commits if `work` resolves. Otherwise, it closes the connection, which also stops the pending statements. */
export async function runTransaction<T>(connection: Connection, work: (session: Queryable) => Promise<T>): Promise<T> {
  const { commits } = connection.state;
  let hasEnded = false;
  const handle = new TransactionHandle(() => {
    if (hasEnded) throw new Error('the transaction has ended; await its statements before its function returns');
    return connection;
  });
  try {
    await connection.beginTransaction();
    const result = await work(handle);
    const committed = handle.query('COMMIT');
    hasEnded = true;
    await committed;
    return result;
  } catch (error) {
    if (!hasEnded && connection.state.commits !== commits) {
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
