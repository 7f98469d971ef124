/** A bank workload with conflicting transfers through several gateways. The total balance must stay constant. */

import assert from 'node:assert/strict';
import type { Connection } from 'mysql2/promise';
import { ask, type Gateway, run } from './gateways.ts';

const ACCOUNTS = 10;
const START = 100;
/** Some accounts stay locked for long. */
const PATIENCE_SECONDS = 3;
/** Errors after which MySQL's clients try again: a lock that took too long, a deadlock. */
const RETRYABLE = new Set([1205, 1213]);

export async function openAccounts(connection: Connection): Promise<void> {
  await run(connection, 'CREATE TABLE account (id INT PRIMARY KEY, money INT NOT NULL, KEY (money))');
  const rows = Array.from({ length: ACCOUNTS }, (_, id) => `(${id}, ${START})`);
  await run(connection, `INSERT INTO account VALUES ${rows.join(', ')}`);
}

export async function checkSum(connection: Connection): Promise<void> {
  const [[sum, byKey]] = (await ask(
    connection,
    'SELECT (SELECT SUM(money) FROM account USE INDEX ()), (SELECT SUM(money) FROM account FORCE INDEX (money))',
  )) as [[string, string]];
  assert.deepEqual([sum, byKey], [String(ACCOUNTS * START), String(ACCOUNTS * START)]);
}

export interface Transfer {
  readonly from: number;
  readonly to: number;
}

export interface Errand {
  readonly gateway: Gateway;
  readonly database: string;
  readonly count: number;
  /** The account that pays first. */
  readonly first: number;
  /** The maximum number of attempts per transfer; one by default. */
  readonly tries?: number;
}

/** Every account holds what these transfers, and no others, have left there. */
export async function checkAccounts(connection: Connection, transfers: readonly Transfer[]): Promise<void> {
  const expected = Array.from({ length: ACCOUNTS }, (_, id) => {
    const gained = transfers.reduce((sum, { from, to }) => sum + Number(to === id) - Number(from === id), 0);
    return [String(START + gained)];
  });
  assert.deepEqual(await ask(connection, 'SELECT money FROM account ORDER BY id'), expected);
}

/** False where the gateway has died. */
async function rollBack(connection: Connection): Promise<boolean> {
  try {
    await run(connection, 'ROLLBACK');
    return true;
  } catch (error) {
    if (error instanceof Error && 'fatal' in error && error.fatal === true) return false;
    throw error;
  }
}

/** Returns the transfers that were committed. Stops early if the gateway dies. */
export async function transfer({ gateway, database, count, first, tries = 1 }: Errand): Promise<Transfer[]> {
  const connection = await gateway.connect(database);
  // A dead gateway closes the connection, which the next statement reports.
  connection.on('error', () => undefined);
  await run(connection, `SET innodb_lock_wait_timeout = ${PATIENCE_SECONDS}`);
  const done: Transfer[] = [];
  for (let i = 0; i < count; i++) {
    const from = (first + i * 3) % ACCOUNTS;
    const to = (from + 1 + (i % (ACCOUNTS - 1))) % ACCOUNTS;
    for (let tried = 0; tried < tries; tried++) {
      try {
        await run(connection, 'BEGIN');
        await run(connection, `UPDATE account SET money = money - 1 WHERE id = ${from}`);
        await run(connection, `UPDATE account SET money = money + 1 WHERE id = ${to}`);
        await run(connection, 'COMMIT');
        done.push({ from, to });
        break;
      } catch (error) {
        if (!(error instanceof Error && 'errno' in error && RETRYABLE.has(Number(error.errno)))) return done;
        if (!(await rollBack(connection))) return done;
      }
    }
  }
  await connection.end();
  return done;
}
