/** Clients that transfer money between accounts and switch to another gateway with each new connection. */

import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';

export const ACCOUNTS = 50;
const BALANCE = 100;
/** MySQL's errors that tell a client to begin again: a deadlock, a lock that took too long. */
const RETRYABLE = new Set([1205, 1213]);

interface Failure extends Error {
  readonly errno?: number;
}

export async function createAccounts(url: string): Promise<void> {
  const sql = await createConnection({ uri: url });
  await sql.query('CREATE DATABASE IF NOT EXISTS d');
  await sql.query('CREATE TABLE d.account (id INT PRIMARY KEY, balance INT, KEY (balance))');
  const rows = Array.from({ length: ACCOUNTS }, (_, i) => `(${i}, ${BALANCE})`);
  await sql.query(`INSERT INTO d.account VALUES ${rows.join(', ')}`);
  await sql.end();
}

/** Whether all the money is there, by the rows and by the index. */
export async function isBalanced(url: string): Promise<boolean> {
  const sql = await createConnection({ uri: url, rowsAsArray: true });
  const sums = ['PRIMARY', 'balance'].map((index) => `SELECT SUM(balance) FROM d.account FORCE INDEX (${index})`);
  const [rows] = await sql.query(sums.join(' UNION ALL '));
  await sql.end();
  return (rows as unknown[][]).every(([sum]) => Number(sum) === ACCOUNTS * BALANCE);
}

export interface ClientOptions {
  readonly urls: readonly string[];
  readonly clients: number;
  /** The number of transfers after which a client reconnects. By default it keeps its connection. */
  readonly perConnection?: number;
  /** The think time within each transfer, which limits the load while transactions stay open. */
  readonly thinkMs?: number;
}

export class TransferClients {
  readonly #options: ClientOptions;
  readonly #running: Promise<void>;
  #isStopped = false;
  #avoided: string | undefined;
  /** For each client, its current gateway and a promise that resolves when it leaves. */
  readonly #visits = new Map<number, { readonly url: string; readonly left: Promise<void> }>();
  transfers = 0;
  /** Unexpected errors: those inside a transaction that are not retryable. */
  readonly surprises: string[] = [];
  /** Connections that were refused, or lost between two transactions. */
  readonly lost: string[] = [];

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#running = Promise.all(Array.from({ length: options.clients }, (_, i) => this.#run(i))).then(() => undefined);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /**
   * Drains a gateway as a load balancer does: clients leave after their current transaction and stay away during
   * `work`.
   */
  async avoiding(url: string, work: () => Promise<void>): Promise<void> {
    this.#avoided = url;
    await Promise.all([...this.#visits.values()].flatMap((visit) => (visit.url === url ? [visit.left] : [])));
    await work();
    this.#avoided = undefined;
  }

  async #run(number: number): Promise<void> {
    const { urls } = this.#options;
    for (let turn = number; !this.#isStopped; turn++) {
      const url = urls[turn % urls.length] ?? '';
      if (url === this.#avoided) continue;
      const left = this.#visit(url, number);
      this.#visits.set(number, { url, left });
      await left;
    }
  }

  async #visit(url: string, number: number): Promise<void> {
    let connection: Connection;
    try {
      connection = await createConnection({ uri: url });
    } catch (error) {
      this.lost.push(`client ${number} is refused: ${(error as Failure).message}`);
      return;
    }
    connection.on('error', () => undefined);
    await this.#use(connection, url, number);
    connection.destroy();
  }

  async #use(connection: Connection, url: string, number: number): Promise<void> {
    const { perConnection = Number.POSITIVE_INFINITY, thinkMs } = this.#options;
    for (let count = 0; count < perConnection && !this.#isStopped && url !== this.#avoided; count++) {
      let isBegun = false;
      try {
        await connection.query('BEGIN');
        isBegun = true;
        const from = Math.floor(Math.random() * ACCOUNTS);
        await connection.query('UPDATE d.account SET balance = balance - 1 WHERE id = ?', [from]);
        await connection.query('UPDATE d.account SET balance = balance + 1 WHERE id = ?', [(from + 1) % ACCOUNTS]);
        if (thinkMs !== undefined) await delay(thinkMs);
        await connection.query('COMMIT');
        this.transfers++;
      } catch (error) {
        const { errno = 0, message } = error as Failure;
        if (RETRYABLE.has(errno)) {
          await connection.query('ROLLBACK');
          continue;
        }
        if (isBegun) this.surprises.push(`client ${number} within a transaction: ${errno} ${message}`);
        else this.lost.push(`client ${number} between transactions: ${errno} ${message}`);
        return;
      }
    }
  }
}
