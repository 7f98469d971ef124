/**
 * The bank workload of the crash test: transfers between accounts on several connections, with a record of acknowledged
 * commits.
 */

import { type Connection, createConnection } from 'mysql2/promise';
import type { SeededRandom } from '../../base/index.ts';
import { symptomOf } from './tolerance.ts';

export const ACCOUNTS = 64;
export const OPENING_BALANCE = 1000;
const BUCKETS = 8;

export async function createSchema(url: string): Promise<void> {
  const connection = await createConnection({ uri: url });
  await connection.query('CREATE DATABASE IF NOT EXISTS bank');
  await connection.query(`CREATE TABLE bank.account (
    id INT PRIMARY KEY, balance INT NOT NULL, bucket INT NOT NULL, note VARCHAR(40) NOT NULL, KEY by_bucket (bucket, balance))`);
  await connection.query(`CREATE TABLE bank.ledger (
    id BIGINT PRIMARY KEY, payer INT NOT NULL, payee INT NOT NULL, amount INT NOT NULL, KEY by_payer (payer), UNIQUE KEY by_pair (payee, id))`);
  const rows = Array.from({ length: ACCOUNTS }, (_, i) => `(${i}, ${OPENING_BALANCE}, ${i % BUCKETS}, 'opened')`);
  await connection.query(`INSERT INTO bank.account VALUES ${rows.join(', ')}`);
  await connection.end();
}

export function lockBalance(account: number): string {
  return `SELECT balance FROM bank.account WHERE id = ${account} FOR UPDATE`;
}

/** Gives every row of the accounts another key. */
export function copyAccounts(random: SeededRandom): string {
  return `ALTER TABLE bank.account MODIFY note VARCHAR(${40 + random.below(40)}) NOT NULL, ALGORITHM = COPY`;
}

interface Transfer {
  readonly id: number;
  readonly payer: number;
  readonly payee: number;
  readonly amount: number;
}

async function transfer(connection: Connection, { id, payer, payee, amount }: Transfer): Promise<void> {
  await connection.query('BEGIN');
  // Every other transfer computes the balance itself, so only the row lock protects it from other writers.
  let balance = 'balance';
  if (id % 2 === 0) {
    const [rows] = await connection.query({ sql: lockBalance(payer), rowsAsArray: true });
    balance = String((rows as unknown as number[][])[0]?.[0]);
  }
  await connection.query('INSERT INTO bank.ledger VALUES (?, ?, ?, ?)', [id, payer, payee, amount]);
  await connection.query(
    `UPDATE bank.account SET balance = ${balance} - ?, bucket = (bucket + 1) % ?, note = ? WHERE id = ?`,
    [amount, BUCKETS, `paid ${id}`, payer],
  );
  await connection.query('UPDATE bank.account SET balance = balance + ?, note = ? WHERE id = ?', [
    amount,
    `got ${id}`,
    payee,
  ]);
  await connection.query('COMMIT');
}

/** Errors after which the transaction is known to be undone and the connection goes on. */
const UNDONE = new Set([1205, 1213]);

export interface Progress {
  /** Ids whose COMMIT was acknowledged. */
  readonly acknowledged: Set<number>;
  nextId: number;
  deadlocks: number;
  onAcknowledged?: () => void;
}

/** One client: transfers until the server dies under it. Rejects on any error that a crash does not explain. */
export function runClient(url: string, random: SeededRandom, progress: Progress): Promise<void> {
  return untilCrash(url, (connection) => transferForever(connection, random, progress));
}

/** One client that rebuilds the accounts again and again, and ends in the same way. */
export function runAlters(url: string, random: SeededRandom): Promise<void> {
  return untilCrash(url, async (connection) => {
    for (;;) {
      await connection.query(`DO SLEEP(${random.below(100) / 1000})`);
      await connection.query(copyAccounts(random));
    }
  });
}

export async function untilCrash(url: string, work: (connection: Connection) => Promise<never>): Promise<void> {
  let connection: Connection | undefined;
  try {
    connection = await createConnection({ uri: url });
    connection.on('error', () => undefined);
    await work(connection);
  } catch (error) {
    const symptom = symptomOf(error);
    if (symptom !== 'lost connection') throw new Error(`a client failed before the crash: ${symptom} ${String(error)}`);
  } finally {
    connection?.destroy();
  }
}

async function transferForever(connection: Connection, random: SeededRandom, progress: Progress): Promise<never> {
  for (;;) {
    const payer = random.below(ACCOUNTS);
    const payee = (payer + 1 + random.below(ACCOUNTS - 1)) % ACCOUNTS;
    const id = progress.nextId++;
    try {
      await transfer(connection, { id, payer, payee, amount: 1 + random.below(20) });
      progress.acknowledged.add(id);
      progress.onAcknowledged?.();
    } catch (error) {
      const { errno } = error as { errno?: number };
      if (errno === undefined || !UNDONE.has(errno)) throw error;
      progress.deadlocks++;
      await connection.query('ROLLBACK');
    }
  }
}
