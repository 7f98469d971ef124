/**
 * Checks columnar replicas under faults. Within one snapshot, a columnar query must either return the same result as
 * the row store or fail, regardless of kills, partitions, splits and DDL.
 */

import { SeededRandom } from '../../../base/index.ts';
import { type ChaosClient, type Outcome, type Query, WrongResult } from './client.ts';
import { auditVectors, changeAndSearchVectors, createVectors } from './vectors.ts';

const TABLES = ['bank.account', 'bank.ledger'];
const QUERIES = [
  'SELECT id, balance, bucket, note FROM bank.account ORDER BY id',
  'SELECT payer, COUNT(*), SUM(amount), MAX(id) FROM bank.ledger GROUP BY payer ORDER BY payer',
  `SELECT a.bucket, COUNT(*), SUM(l.amount) FROM bank.account a JOIN bank.ledger l ON l.payee = a.id
   GROUP BY a.bucket ORDER BY a.bucket`,
];
const SNAPSHOT = 'START TRANSACTION WITH CONSISTENT SNAPSHOT';
/** A replica is unavailable even without a fault, while it is rebuilt after a copying ALTER. */
export const REPLICA_UNAVAILABLE = [1815];

export class Copies {
  comparisons = 0;
  readonly #random = new SeededRandom(2);

  async create(query: Query): Promise<void> {
    for (const table of TABLES) await query(`ALTER TABLE ${table} SET TIFLASH REPLICA 1`);
    await createVectors(query);
  }

  /** If the columnar replicas are unavailable or lagging, the statement and its transaction fail. */
  step(client: ChaosClient): Promise<Outcome> {
    if (this.#random.below(2) === 0) return changeAndSearchVectors(client, this.#random);
    return client.transaction(SNAPSHOT, (query) => this.#readBoth(query), REPLICA_UNAVAILABLE);
  }

  /** Compares both engines on a healthy cluster. Rejects while the columnar replicas are unavailable. */
  async compare(query: Query): Promise<void> {
    await query(SNAPSHOT);
    await this.#readBoth(query);
    await auditVectors(query, this.#random);
  }

  async #readBoth(query: Query): Promise<void> {
    const read = async (engine: 'tikv' | 'tiflash'): Promise<string[]> => {
      await query(`SET SESSION tidb_isolation_read_engines = '${engine}'`);
      const answers: string[] = [];
      for (const sql of QUERIES) answers.push(JSON.stringify(await query(sql)));
      return answers;
    };
    try {
      const [rows, columns] = [await read('tikv'), await read('tiflash')];
      for (const [i, sql] of QUERIES.entries()) {
        if (rows[i] !== columns[i]) throw new WrongResult(`${sql}\n  rows: ${rows[i]}\n  columns: ${columns[i]}`);
      }
      this.comparisons++;
    } finally {
      // If the connection was lost, the new one has the default anyway.
      await query('SET SESSION tidb_isolation_read_engines = DEFAULT').catch(() => undefined);
    }
  }
}
