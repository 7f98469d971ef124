/**
 * The concurrent workload of the CDC tests. Several sessions change the same tables in varied transactions, some of
 * which fail or roll back. The sum of all balances is constant at every moment, also in a copy.
 */

import mysql, { type Connection } from 'mysql2/promise';
import { SeededRandom } from '../../raft/simulation/random.ts';

const ACCOUNTS = 50;
const WORDS = 60;
/** Errors that concurrency can cause: lock wait timeout, deadlock, changed table definition and duplicate key. */
const EXPECTED_ERRORS: ReadonlySet<number> = new Set([1205, 1213, 1412, 1062]);
/** Error numbers from here on are cluster errors, such as an unreachable store or an unknown commit outcome. */
const CLUSTER_ERRORS = 8000;
const CONNECT_ATTEMPTS = 60;
const RETRY_MS = 1000;

export const SUM_OF_BALANCES = String(ACCOUNTS * 1000);

export function isOfCluster(error: unknown): boolean {
  return ((error as { errno?: number }).errno ?? 0) >= CLUSTER_ERRORS;
}

class Session {
  readonly #connection: Connection;
  readonly #random: SeededRandom;
  readonly #number: number;
  #step = 0;

  constructor(connection: Connection, number: number, seed: number) {
    this.#connection = connection;
    this.#number = number;
    this.#random = new SeededRandom(seed * 1000 + number);
  }

  /** Runs one transaction. Returns false if it failed because of a conflict. */
  async work(): Promise<boolean> {
    this.#step++;
    const action = this.#random.pick(this.#actions);
    try {
      await this.#run('BEGIN');
      for (const statement of action()) await this.#run(statement);
      await this.#run('COMMIT');
      return true;
    } catch (error) {
      const { errno } = error as { errno?: number };
      if (errno === undefined || (!isOfCluster(error) && !EXPECTED_ERRORS.has(errno))) throw error;
      await this.#run('ROLLBACK');
      return false;
    }
  }

  end(): Promise<void> {
    return this.#connection.end();
  }

  async #run(statement: string): Promise<void> {
    await this.#connection.query(statement);
  }

  readonly #actions: readonly (() => readonly string[])[] = [
    () => this.#transfer(),
    () => this.#transfer(),
    () => {
      const amounts = Array.from(
        { length: 1 + this.#random.below(6) },
        () => `(@id, ${this.#random.below(9999) / 100})`,
      );
      return [
        `INSERT INTO orders (account) VALUES (${this.#account()})`,
        'SET @id = LAST_INSERT_ID()',
        `INSERT INTO order_lines (order_id, amount) VALUES ${amounts.join(', ')}`,
      ];
    },
    () => [`DELETE FROM orders WHERE account = ${this.#account()} ORDER BY id LIMIT 2`],
    () => [`UPDATE orders SET id = id + 100000 WHERE account = ${this.#account()} AND id < 100000 ORDER BY id LIMIT 1`],
    () => [
      `UPDATE orders, order_lines SET state = 'paid', amount = amount + 1 WHERE orders.id = order_id AND account = ${this.#account()}`,
    ],
    () => [`INSERT INTO words VALUES (${this.#word()}, 1, NULL) ON DUPLICATE KEY UPDATE hits = hits + 1`],
    () => [`REPLACE INTO words VALUES (${this.#word()}, 0, ${this.#random.below(20)})`],
    () => this.#oneRowOften(),
    () => [
      this.#note('kept'),
      'SAVEPOINT here',
      this.#note('taken back'),
      `UPDATE accounts SET owner = 'nobody' WHERE id = ${this.#account()}`,
      'ROLLBACK TO SAVEPOINT here',
      this.#note('kept too'),
    ],
    () => [...this.#transfer(), this.#note('given up'), 'ROLLBACK'],
    () => [
      `UPDATE journal SET note = CONCAT(note, '.') WHERE session = ${this.#number} AND step > ${this.#step - 9} AND LENGTH(note) < 90`,
    ],
    () => [`DELETE FROM journal WHERE session = ${this.#number} AND step < ${this.#step - 30}`],
    () => [`UPDATE accounts SET owner = owner WHERE id = ${this.#account()}`],
  ];

  #transfer(): readonly string[] {
    const amount = 1 + this.#random.below(100);
    const from = this.#random.below(ACCOUNTS);
    const to = (from + 1 + this.#random.below(ACCOUNTS - 1)) % ACCOUNTS;
    return [
      `UPDATE accounts SET balance = balance - ${amount} WHERE id = ${from + 1}`,
      `UPDATE accounts SET balance = balance + ${amount} WHERE id = ${to + 1}`,
    ];
  }

  /** Inserts one row, updates it, changes its key, deletes it and inserts it again. */
  #oneRowOften(): readonly string[] {
    const name = `'often ${this.#number}'`;
    return [
      `DELETE FROM words WHERE word = ${name}`,
      `INSERT INTO words VALUES (${name}, 0, NULL)`,
      `UPDATE words SET hits = ${this.#step} WHERE word = ${name}`,
      `UPDATE words SET word = CONCAT(word, '!'), hits = hits + 1 WHERE word = ${name}`,
      `DELETE FROM words WHERE word = CONCAT(${name}, '!')`,
      `INSERT INTO words VALUES (${name}, ${this.#step}, NULL)`,
    ];
  }

  #note(text: string): string {
    return `INSERT INTO journal VALUES (${this.#number}, ${this.#step}, '${text}')`;
  }

  #account(): number {
    return 1 + this.#random.below(ACCOUNTS);
  }

  #word(): string {
    return `'word ${this.#random.below(WORDS)}'`;
  }
}

/** Logins fail while the region that holds the accounts has no leader. */
async function connectSoon(url: string): Promise<Connection> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await mysql.createConnection(url);
    } catch (error) {
      if (attempt === CONNECT_ATTEMPTS) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

export interface TrafficOptions {
  /** What each session begins with. */
  readonly prologue: string;
  readonly url: string;
  readonly sessions: number;
  /** For all sessions together. */
  readonly transactions: number;
  readonly seed: number;
}

/** Runs the given number of transactions and returns how many committed. */
export async function runTraffic({ url, prologue, sessions, transactions, seed }: TrafficOptions): Promise<number> {
  let left = transactions;
  let done = 0;
  const work = async (_: unknown, number: number): Promise<void> => {
    const connection = await connectSoon(url);
    const session = new Session(connection, number, seed);
    await connection.query(prologue);
    await connection.query('USE followed');
    while (left-- > 0) {
      if (await session.work()) done++;
    }
    await session.end();
  };
  await Promise.all(Array.from({ length: sessions }, work));
  return done;
}
