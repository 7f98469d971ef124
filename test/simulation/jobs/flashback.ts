/**
 * FLASHBACK: a table that is dropped and recovered keeps every acknowledged row, and a table that is set back to an earlier
 * time shows a state that it once had.
 */

import type { Ts } from '../../../base/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import type { ClientContext } from '../binlog/gateway-clients.ts';
import { query } from '../binlog/tables.ts';
import { check } from '../support/outcome.ts';
import type { Trace } from '../support/trace.ts';
import { type JobWorkload, numbersOf } from './workload.ts';

export const FLASHBACK_MARKS = ['a dropped table was recovered', 'a table was set back in time'] as const;

const ACCOUNTS = 6;

export class FlashbackWorkload implements JobWorkload {
  readonly #trace: Trace;
  #lastId = 0;
  readonly #inserted: number[] = [];
  #earlierTs: Ts | undefined;

  constructor(trace: Trace) {
    this.#trace = trace;
  }

  async setUp(session: ClientSession): Promise<void> {
    await query(session, 'CREATE TABLE item (id INT PRIMARY KEY)');
    await query(session, 'CREATE TABLE account (id INT PRIMARY KEY, balance INT, KEY by_balance (balance))');
    await query(
      session,
      `INSERT INTO account VALUES ${Array.from({ length: ACCOUNTS }, (_, id) => `(${id}, 0)`).join()}`,
    );
  }

  async step({ session, random, storage }: ClientContext): Promise<void> {
    const choice = random.below(8);
    if (choice === 0) {
      await query(session, 'DROP TABLE IF EXISTS item');
      await query(session, 'FLASHBACK TABLE item');
      this.#trace.mark('a dropped table was recovered');
    } else if (choice === 1 && this.#earlierTs !== undefined) {
      await query(session, `FLASHBACK TABLE account TO TSO ${this.#earlierTs}`);
      this.#trace.mark('a table was set back in time');
    } else if (choice < 5) {
      this.#earlierTs = await storage.currentTs();
      const [from, amount] = [random.below(ACCOUNTS - 1), 1 + random.below(100)];
      const change = `balance = balance + IF(id = ${from}, -${amount}, ${amount})`;
      await query(session, `UPDATE account SET ${change} WHERE id IN (${from}, ${from + 1})`);
    } else {
      const id = ++this.#lastId;
      await query(session, `INSERT INTO item VALUES (${id})`);
      this.#inserted.push(id);
    }
  }

  async verify(session: ClientSession): Promise<undefined> {
    if ((await query(session, "SHOW TABLES LIKE 'item'")).resultRows.length === 0)
      await query(session, 'FLASHBACK TABLE item');
    const items = await numbersOf(session, 'SELECT id FROM item');
    for (const id of this.#inserted) check(items.includes(id), () => `the recovered table lacks row ${id}`);
    for (const index of ['PRIMARY', 'by_balance']) {
      const balances = await numbersOf(
        session,
        `SELECT balance FROM account FORCE INDEX (${index}) WHERE balance < 1e9`,
      );
      const sum = balances.reduce((total, balance) => total + balance, 0);
      check(balances.length === ACCOUNTS && sum === 0, () => `the balances in ${index} are ${balances.join()}`);
    }
    return undefined;
  }
}
