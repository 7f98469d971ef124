/** A write load with DDL and account changes, which runs on the source during a migration and on Shoal after it. */

import { setTimeout as delay } from 'node:timers/promises';
import type { Server } from '../dumps/programs.ts';

export const LARGE_ROWS = 40_000;
const ACCOUNTS = 100;
const ROUNDS_PER_DDL = 5;
const PAUSE_MS = 300;

export async function createShop({ connection }: Server, rows = LARGE_ROWS): Promise<void> {
  await connection.query(`CREATE DATABASE shop; USE shop; SET cte_max_recursion_depth = ${LARGE_ROWS};
    CREATE TABLE account (id INT PRIMARY KEY, balance INT NOT NULL);
    CREATE TABLE large (id INT PRIMARY KEY, account INT NOT NULL, code INT NOT NULL, note VARCHAR(100),
      FOREIGN KEY (account) REFERENCES account (id));
    CREATE TABLE journal (account INT, amount INT, at TIMESTAMP(6) DEFAULT CURRENT_TIMESTAMP(6));
    CREATE TABLE changing (id INT AUTO_INCREMENT PRIMARY KEY, v INT);
    INSERT INTO account WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < ${ACCOUNTS - 1}) SELECT i, 1000 FROM n;
    INSERT INTO large WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${rows})
      SELECT i, i % ${ACCOUNTS}, i, SHA2(i, 256) FROM n;
    CREATE TRIGGER logged AFTER UPDATE ON account FOR EACH ROW
      INSERT INTO journal (account, amount) VALUES (NEW.id, NEW.balance - OLD.balance)`);
}

/** The statements undo each other, so that they can repeat. Each fails on a target that has missed the one before. */
const DDL = [
  'ALTER TABLE changing ADD COLUMN extra FLOAT DEFAULT 0.1',
  'CREATE TABLE passing (id INT PRIMARY KEY)',
  "CREATE USER visitor IDENTIFIED BY 'v'",
  'ALTER TABLE changing ADD INDEX by_v (v)',
  'RENAME TABLE passing TO passed',
  'GRANT SELECT ON shop.* TO visitor',
  'CREATE VIEW rich AS SELECT id FROM account WHERE balance > 1000',
  'ALTER TABLE changing DROP COLUMN extra, DROP INDEX by_v',
  'TRUNCATE TABLE changing',
  'DROP TABLE passed',
  'DROP VIEW rich',
  'DROP USER visitor',
];

function transaction(round: number, hasSakila: boolean): string {
  const [from, to, row] = [round % ACCOUNTS, (round * 7 + 1) % ACCOUNTS, 1 + ((round * 7919) % LARGE_ROWS)];
  const sakila = `UPDATE sakila.film SET title = 'TITLE ${round}' WHERE film_id = ${1 + (round % 1000)};
    INSERT INTO sakila.payment (customer_id, staff_id, amount, payment_date) VALUES (1, 1, ${round % 100}, NOW());`;
  return `BEGIN;
    UPDATE account SET balance = balance - 3 WHERE id = ${from};
    UPDATE account SET balance = balance + 3 WHERE id = ${to};
    ${round % 3 === 0 ? `DELETE FROM large WHERE id = ${row}` : `UPDATE large SET code = -code WHERE id = ${row}`};
    INSERT INTO large VALUES (${LARGE_ROWS + round}, ${to}, 0, 'new');
    INSERT INTO changing (v) VALUES (${round});
    INSERT INTO edges.ticks (note) VALUES ('t');
    ${hasSakila ? sakila : ''}
    COMMIT`;
}

export class Workload {
  /** The number of rounds so far, on all servers. */
  rounds = 0;
  readonly #hasSakila: boolean;

  constructor(hasSakila: boolean) {
    this.#hasSakila = hasSakila;
  }

  /** Writes until `isDone` returns true. `pace` may hold the load back before each DDL statement. */
  async run({ connection }: Server, isDone: () => boolean, pace?: () => Promise<void>): Promise<void> {
    await connection.query('USE shop');
    while (!isDone()) {
      const round = ++this.rounds;
      await connection.query(transaction(round, this.#hasSakila));
      if (round % ROUNDS_PER_DDL === 0)
        await connection.query(DDL[(round / ROUNDS_PER_DDL - 1) % DDL.length] as string);
      await delay(PAUSE_MS);
      if ((round + 1) % ROUNDS_PER_DDL === 0) await pace?.();
    }
  }

  /** Writes until every kind of DDL has run once more. */
  runCycle(server: Server): Promise<void> {
    const end = this.rounds + ROUNDS_PER_DDL * DDL.length;
    return this.run(server, () => this.rounds >= end);
  }
}
