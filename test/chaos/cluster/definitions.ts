/**
 * Online DDL under faults: an index is created and dropped while both gateways write to its table. A gateway that wrote
 * with an outdated schema would leave the index inconsistent with the table.
 */

import type { SeededRandom } from '../../../base/index.ts';
import { ACCOUNTS, copyAccounts } from '../transfers.ts';
import type { ChaosClient, Outcome, Query } from './client.ts';

const LOCK_WAIT_SECONDS = 8;
const MAX_PARTS = 5;
const CREATE = 'CREATE INDEX by_amount ON bank.ledger (amount)';
const DROP = 'DROP INDEX by_amount ON bank.ledger';
/** A job that an earlier fault interrupted may create (1061) or drop (1091) the index first. */
const ALREADY_DONE = [1061, 1091];

async function hasIndex(query: Query): Promise<boolean> {
  const rows = await query("SHOW INDEX FROM bank.ledger WHERE Key_name = 'by_amount'");
  return rows.length > 0;
}

/** Creates the index if it is missing and drops it otherwise. The outcome may be a failure or unknown. */
export function changeIndex(client: ChaosClient, random: SeededRandom): Promise<Outcome> {
  return client.transaction(
    'BEGIN',
    async (query) => {
      await query(`SET lock_wait_timeout = ${1 + random.below(LOCK_WAIT_SECONDS)}`);
      await query((await hasIndex(query)) ? DROP : CREATE);
    },
    ALREADY_DONE,
  );
}

/** Runs a copying ALTER while transactions hold accounts FOR UPDATE. */
export function rebuildAccounts(client: ChaosClient, random: SeededRandom): Promise<Outcome> {
  return client.transaction('BEGIN', async (query) => {
    await query(`SET lock_wait_timeout = ${1 + random.below(LOCK_WAIT_SECONDS)}`);
    await query(copyAccounts(random));
  });
}

/** Lists the split points, because BETWEEN refuses a range of so few row ids. */
export function splitAccounts(parts = MAX_PARTS): string {
  const points = Array.from({ length: parts - 1 }, (_, i) => `(${Math.floor(((i + 1) * ACCOUNTS) / parts)})`);
  return `SPLIT TABLE bank.account BY ${points.join(', ')}`;
}

/** Splits one of the tables into a few regions. PD merges them again. */
export function splitTable(client: ChaosClient, random: SeededRandom): Promise<Outcome> {
  const parts = 2 + random.below(MAX_PARTS - 1);
  const statements = [
    splitAccounts(parts),
    `SPLIT TABLE bank.account INDEX by_bucket BETWEEN (0) AND (8) REGIONS ${parts}`,
    `SPLIT TABLE bank.ledger BETWEEN (0) AND (10000) REGIONS ${parts}`,
    `SPLIT TABLE bank.ledger INDEX by_payer BETWEEN (0) AND (${ACCOUNTS}) REGIONS ${parts}`,
  ];
  return client.transaction('BEGIN', async (query) => {
    await query(statements[random.below(statements.length)] ?? '');
  });
}

/**
 * Returns the inconsistencies of the index, if it exists. This needs its own transaction, because a snapshot from
 * before the index was created has none of its entries.
 */
export async function auditIndex(query: Query): Promise<string[]> {
  if (!(await hasIndex(query))) return [];
  const read = async (hint: string): Promise<string> =>
    JSON.stringify(await query(`SELECT amount, id FROM bank.ledger ${hint} ORDER BY amount, id`));
  const byIndex = await read('FORCE INDEX (by_amount)');
  const byTable = await read('IGNORE INDEX (by_amount)');
  return byIndex === byTable ? [] : ['index by_amount, made under fire, differs from its table'];
}
