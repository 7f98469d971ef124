/** sysbench's transactions, run by several concurrent clients. */

import { fieldTypes } from '../../engine/index.ts';
import type { BoundParameter } from '../../sql/protocol/mysql/session-port.ts';
import type { Client } from './client.ts';

const BIGINT = fieldTypes.bigint();
const TEXT = fieldTypes.varchar(255);
const CHARACTERS = { c: 119, pad: 59 };
const RANGE_ROWS = 100;

const QUERIES = {
  begin: 'BEGIN',
  commit: 'COMMIT',
  point: 'SELECT c FROM t WHERE id = ?',
  range: 'SELECT c FROM t WHERE id BETWEEN ? AND ?',
  sum: 'SELECT SUM(k) FROM t WHERE id BETWEEN ? AND ?',
  order: 'SELECT c FROM t WHERE id BETWEEN ? AND ? ORDER BY c',
  distinct: 'SELECT DISTINCT c FROM t WHERE id BETWEEN ? AND ? ORDER BY c',
  updateIndex: 'UPDATE t SET k = k + 1 WHERE id = ?',
  updateNonIndex: 'UPDATE t SET c = ? WHERE id = ?',
  delete: 'DELETE FROM t WHERE id = ?',
  insert: 'INSERT INTO t (id, k, c, pad) VALUES (?, ?, ?, ?)',
  ranges: `SELECT COUNT(k) FROM t WHERE ${Array(10).fill('k BETWEEN ? AND ?').join(' OR ')}`,
} as const;

type QueryName = keyof typeof QUERIES;

/** A worker's share of the rows, one in every `of`. Workers therefore meet no lock waits or duplicate keys. */
export interface Part {
  readonly number: number;
  readonly of: number;
}

/** One connection with its prepared statements. */
export class Worker {
  readonly #client: Client;
  readonly #rows: number;
  readonly #part: Part;
  readonly #statements = new Map<QueryName, number>();

  constructor(client: Client, rows: number, part: Part) {
    this.#client = client;
    this.#rows = rows;
    this.#part = part;
  }

  /** Runs in its own event-loop iteration, like a request from a socket. */
  async run(name: QueryName, ...values: readonly (number | string)[]): Promise<void> {
    const id = this.#statements.get(name) ?? (await this.#client.prepare(QUERIES[name]));
    this.#statements.set(name, id);
    const parameters = values.map(
      (value): BoundParameter => ({ value, type: typeof value === 'number' ? BIGINT : TEXT }),
    );
    await new Promise((resolve) => setImmediate(resolve));
    await this.#client.execute(id, parameters);
  }

  anyId(): number {
    return 1 + Math.floor(Math.random() * (this.#rows - RANGE_ROWS));
  }

  ownId(): number {
    const { number, of } = this.#part;
    return 1 + number + of * Math.floor(Math.random() * Math.floor((this.#rows - RANGE_ROWS) / of));
  }

  text(name: keyof typeof CHARACTERS): string {
    const group = (): string => String(Math.floor(Math.random() * 1e11)).padStart(11, '0');
    return Array.from({ length: (CHARACTERS[name] + 1) / 12 }, group).join('-');
  }

  async readRows(): Promise<void> {
    for (let i = 0; i < 10; i++) await this.run('point', this.anyId());
    for (const name of ['range', 'sum', 'order', 'distinct'] as const) {
      const first = this.anyId();
      await this.run(name, first, first + RANGE_ROWS - 1);
    }
  }

  async changeRows(): Promise<void> {
    await this.run('updateIndex', this.ownId());
    await this.run('updateNonIndex', this.text('c'), this.ownId());
    const id = this.ownId();
    await this.run('delete', id);
    await this.run('insert', id, this.anyId(), this.text('c'), this.text('pad'));
  }

  async transaction(work: () => Promise<void>): Promise<void> {
    await this.run('begin');
    await work();
    await this.run('commit');
  }

  ranges(): Promise<void> {
    const bounds = Array.from({ length: 10 }, () => this.anyId()).flatMap((first) => [first, first + 5]);
    return this.run('ranges', ...bounds);
  }
}

interface Transaction {
  /** The number of transactions per batch, across all clients. */
  readonly count: number;
  run(worker: Worker): Promise<void>;
}

/** `delete_insert` puts back what it deletes, so that there is always a row; its figure is the price of both. */
export const TRANSACTIONS: Readonly<Record<string, Transaction>> = {
  read_only: { count: 100, run: (worker) => worker.transaction(() => worker.readRows()) },
  read_write: {
    count: 100,
    run: (worker) =>
      worker.transaction(async () => {
        await worker.readRows();
        await worker.changeRows();
      }),
  },
  write_only: { count: 200, run: (worker) => worker.transaction(() => worker.changeRows()) },
  update_index: { count: 500, run: (worker) => worker.run('updateIndex', worker.ownId()) },
  update_non_index: { count: 500, run: (worker) => worker.run('updateNonIndex', worker.text('c'), worker.ownId()) },
  delete_insert: {
    count: 300,
    run: async (worker) => {
      const id = worker.ownId();
      await worker.run('delete', id);
      await worker.run('insert', id, worker.anyId(), worker.text('c'), worker.text('pad'));
    },
  },
  random_ranges: { count: 500, run: (worker) => worker.ranges() },
};
