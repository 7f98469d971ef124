/**
 * A chaos test client. It reconnects automatically and reports the outcome of each transaction as committed, aborted or
 * unknown.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';
import { isOnTikv } from '../../support/tikv.ts';
import { type Symptom, symptomOf, type Tolerance } from '../tolerance.ts';

/** The outcome of a transaction as its client saw it. */
export type Outcome = 'committed' | 'aborted' | 'unknown';

/** It outlasts a failover. */
const STATEMENT_LIMIT_MS = isOnTikv ? 30_000 : 10_000;
const CONNECT_LIMIT_MS = STATEMENT_LIMIT_MS;
const RECONNECT_PAUSE_MS = 100;
const CHECK_LIMIT_MS = 60_000;
const CHECK_PAUSE_MS = 200;
const MAX_SHOWN_CHARACTERS = 100;
/** Error 1180: the server itself does not know the outcome of the commit. */
const ERROR_DURING_COMMIT = 1180;

export class ChaosClient {
  readonly #url: string;
  readonly #tolerance: Tolerance;
  #connection: Connection | undefined;
  readonly errors = new Map<Symptom, number>();
  lastError: string | undefined;

  constructor(url: string, tolerance: Tolerance) {
    this.#tolerance = tolerance;
    this.#url = url;
  }

  /**
   * Runs BEGIN, `body` and COMMIT. Rejects only if `body` throws something other than a server or connection error.
   * `expected` has the errors that these statements can get without a fault.
   */
  async transaction(
    begin: string,
    body: (query: Query) => Promise<void>,
    expected: readonly Symptom[] = [],
  ): Promise<Outcome> {
    const connection = await this.#connect();
    if (connection === undefined) return 'aborted';
    let isCommitting = false;
    let statement = begin;
    try {
      const query: Query = async (sql, values = []) => {
        statement = sql;
        const [rows] = await connection.query({ sql, timeout: STATEMENT_LIMIT_MS, rowsAsArray: true }, [...values]);
        return rows as unknown[][];
      };
      await query(begin);
      await body(query);
      isCommitting = true;
      await query('COMMIT');
      return 'committed';
    } catch (error) {
      if (error instanceof NotReady) {
        this.lastError = error.message;
        await this.#afterError(connection, true);
        return 'aborted';
      }
      const symptom = this.#record(error, statement, expected);
      const isAlive = typeof symptom === 'number';
      const isKnown = isAlive && symptom !== ERROR_DURING_COMMIT;
      await this.#afterError(connection, isAlive);
      return isCommitting && !isKnown ? 'unknown' : 'aborted';
    }
  }

  /** Rethrows an error that comes from neither the server nor the connection. */
  #record(error: unknown, statement: string, expected: readonly Symptom[]): Symptom {
    const symptom = symptomOf(error);
    if (symptom === undefined) throw error;
    this.lastError = `${symptom} ${(error as Error).message}, in ${statement.slice(0, MAX_SHOWN_CHARACTERS)}`;
    this.errors.set(symptom, (this.errors.get(symptom) ?? 0) + 1);
    if (!expected.includes(symptom)) this.#tolerance.observe(this.#url, symptom, this.lastError);
    return symptom;
  }

  async #connect(): Promise<Connection | undefined> {
    if (this.#connection !== undefined) return this.#connection;
    try {
      const connection = await createConnection({ uri: this.#url, connectTimeout: CONNECT_LIMIT_MS });
      connection.on('error', () => undefined);
      this.#connection = connection;
      return connection;
    } catch (error) {
      this.#record(error, 'the login', []);
      await delay(RECONNECT_PAUSE_MS);
      return undefined;
    }
  }

  async #afterError(connection: Connection, isAlive: boolean): Promise<void> {
    try {
      if (isAlive) {
        await connection.query({ sql: 'ROLLBACK', timeout: STATEMENT_LIMIT_MS });
        return;
      }
    } catch {
      // The connection is lost as well.
    }
    this.close();
  }

  close(): void {
    this.#connection?.destroy();
    this.#connection = undefined;
  }
}

export type Query = (sql: string, values?: readonly (string | number)[]) => Promise<unknown[][]>;

/** The database returned an impossible result. */
export class WrongResult extends Error {
  override readonly name = 'WrongResult';
}

/** A check must be repeated, because background work has not finished. */
export class NotReady extends Error {
  override readonly name = 'NotReady';
}

/** Runs a check on a gateway until it gets through: right after faults single statements may still fail. */
export async function checked(
  url: string,
  tolerance: Tolerance,
  check: (query: Query) => Promise<void>,
  expected: readonly Symptom[] = [],
): Promise<void> {
  const client = new ChaosClient(url, tolerance);
  const endMs = performance.now() + CHECK_LIMIT_MS;
  try {
    while ((await client.transaction('BEGIN', check, expected)) !== 'committed') {
      tolerance.check();
      if (performance.now() > endMs) throw new WrongResult(`a check cannot be carried out: ${client.lastError}`);
      await delay(CHECK_PAUSE_MS);
    }
  } finally {
    client.close();
  }
}
