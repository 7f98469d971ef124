/**
 * The SQL workload of the operations scenario: transfers with a constant sum, inserts with AUTO_INCREMENT ids, and
 * writes to a table that is truncated occasionally.
 */

import type { Random } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import { query, refusable } from '../binlog/tables.ts';
import { check } from '../support/outcome.ts';

/** At this size, DDL runs online, concurrently with writers. */
const MANY_ROWS = 1010;
const FEW_ROWS = 12;
const INITIAL = 100;
const SCRATCH_ROWS = 30;
const TABLES = ['accounts', 'entries', 'scratch'] as const;

export class Accounts {
  readonly #count: number;
  /** The AUTO_INCREMENT id that the client received, by entry text. */
  readonly #entries = new Map<string, bigint>();
  #written = 0;

  constructor(areMany: boolean) {
    this.#count = areMany ? MANY_ROWS : FEW_ROWS;
  }

  async setUp(session: ClientSession): Promise<void> {
    await query(session, 'CREATE DATABASE IF NOT EXISTS d');
    await query(session, 'USE d');
    const accounts = 'id INT PRIMARY KEY, balance INT NOT NULL, owner VARCHAR(20) NOT NULL, KEY by_balance (balance)';
    await query(session, `CREATE TABLE IF NOT EXISTS accounts (${accounts})`);
    await query(
      session,
      'CREATE TABLE IF NOT EXISTS entries (id INT PRIMARY KEY AUTO_INCREMENT, s VARCHAR(20), KEY (s))',
    );
    await query(session, 'CREATE TABLE IF NOT EXISTS scratch (id INT PRIMARY KEY, n INT, KEY (n))');
    const rows = Array.from({ length: this.#count }, (_, id) => `(${id}, ${INITIAL}, 'owner ${id}')`);
    await query(session, `REPLACE INTO accounts (id, balance, owner) VALUES ${rows.join(', ')}`);
  }

  /** Throws what faults explain, and CheckFailed. */
  async step(session: ClientSession, random: Random): Promise<void> {
    const dice = random.below(10);
    if (dice < 5) await this.#transfer(session, random);
    else if (dice === 5) await this.look(session, random.below(3) === 0 ? 'FORCE INDEX (by_balance)' : '');
    else if (dice < 8) await this.#enter(session);
    else {
      const [id, n] = [random.below(SCRATCH_ROWS), random.below(1000)];
      await refusable(session, `REPLACE INTO scratch (id, n) VALUES (${id}, ${n}), (${id + 1}, ${n})`);
      await refusable(session, `DELETE FROM scratch WHERE n < ${random.below(400)}`);
    }
  }

  async #transfer(session: ClientSession, random: Random): Promise<void> {
    const from = random.below(this.#count);
    const to = (from + 1 + random.below(this.#count - 1)) % this.#count;
    const amount = 1 + random.below(9);
    await query(session, random.below(4) === 0 ? 'BEGIN OPTIMISTIC' : 'BEGIN');
    await query(session, `UPDATE accounts SET balance = balance - ${amount} WHERE id = ${from}`);
    await query(session, `UPDATE accounts SET balance = balance + ${amount} WHERE id = ${to}`);
    await query(session, 'COMMIT');
  }

  async #enter(session: ClientSession): Promise<void> {
    const text = `entry ${++this.#written}`;
    const { okResult } = await query(session, `INSERT INTO entries (s) VALUES ('${text}')`);
    this.#entries.set(text, BigInt(okResult?.lastInsertId ?? 0));
  }

  /** Checks that this session sees the constant sum. */
  async look(session: ClientSession, hint = ''): Promise<void> {
    const sum = `SELECT COUNT(*), CAST(SUM(balance) AS SIGNED) FROM accounts ${hint} WHERE balance > -100000`;
    const [row] = (await query(session, sum)).resultRows;
    const [count, total] = [Number(row?.[0]), Number(row?.[1])];
    check(
      count === this.#count && total === this.#count * INITIAL,
      () => `${count} accounts ${hint} sum up to ${total}, not ${this.#count} to ${this.#count * INITIAL}`,
    );
  }

  /** Checks the final state after all writes have stopped. Throws CheckFailed. */
  async verify(session: ClientSession): Promise<void> {
    await query(session, 'USE d');
    await this.look(session);
    const { resultRows } = await query(session, 'SELECT id, s FROM entries');
    const found = new Map<string, bigint[]>();
    for (const [id, s] of resultRows) found.set(String(s), [...(found.get(String(s)) ?? []), BigInt(String(id))]);
    for (const [text, ids] of found) check(ids.length === 1, () => `${text} was written once, and stands in ${ids}`);
    for (const [text, id] of this.#entries) {
      check(found.get(text)?.[0] === id, () => `${text} was written as row ${id}, and is ${found.get(text) ?? 'gone'}`);
    }
    for (const table of TABLES) {
      try {
        await query(session, `ADMIN CHECK TABLE ${table}`);
      } catch (error) {
        const isFault = error instanceof SqlError && error.errno === INCONSISTENT;
        check(!isFault, () => `${table}: ${(error as Error).message}`);
        throw error;
      }
    }
  }
}

const INCONSISTENT = 8223;
