/** Changes the rows and the partitions of a table with global indexes under faults. */

import type { SeededRandom } from '../../base/index.ts';
import { GlobalIndexWorkload, KEY_LAYOUTS } from '../support/global-index-workload.ts';
import type { RunSql } from '../support/past/aged-tables.ts';
import { ChaosClient, type Query, WrongResult } from './cluster/client.ts';
import type { Tolerance } from './tolerance.ts';

const ROWS = 1500;
/** The errors of a schema change that already took effect before a fault hid its outcome. */
const ALREADY_DONE = [1061, 1091, 1505, 1507, 1508, 1509, 1517];

export class GlobalIndexes {
  schemaChanges = 0;
  readonly #tolerance: Tolerance;
  readonly #workload: GlobalIndexWorkload;
  /** The rest of the current series of schema changes, which continues in the next round. */
  #pending: string[] = [];

  constructor(seed: number, tolerance: Tolerance) {
    this.#tolerance = tolerance;
    this.#workload = new GlobalIndexWorkload('members', KEY_LAYOUTS[seed % KEY_LAYOUTS.length] as string, ROWS);
  }

  async create(query: RunSql): Promise<void> {
    for (const sql of ['DROP DATABASE IF EXISTS members', 'CREATE DATABASE members', ...this.#workload.create()])
      await query(sql);
  }

  /** Runs a writer on each server, and schema changes on one of them, until `end` settles. */
  async run(urls: readonly string[], random: SeededRandom, end: Promise<unknown>): Promise<void> {
    let isOver = false;
    const repeat = async (url: string, step: (client: ChaosClient) => Promise<unknown>): Promise<void> => {
      const client = new ChaosClient(url, this.#tolerance);
      while (!isOver) await step(client);
      client.close();
    };
    const write = async (query: Query): Promise<void> => {
      for (const sql of this.#workload.rowChange(random)) await query(sql);
    };
    const clients = Promise.all([
      ...urls.map((url) => repeat(url, (client) => client.transaction('BEGIN', write))),
      repeat(urls[random.below(urls.length)] as string, (client) => this.#changeSchema(client, random)),
    ]);
    await Promise.allSettled([end]);
    isOver = true;
    await clients;
  }

  async #changeSchema(client: ChaosClient, random: SeededRandom): Promise<void> {
    if (this.#pending.length === 0) {
      const all = this.#workload.schemaChanges();
      this.#pending = [...(all[random.below(all.length)] ?? [])];
    }
    const outcome = await client.transaction(
      'SET lock_wait_timeout = 5',
      async (query) => void (await query(this.#pending[0] as string)),
      ALREADY_DONE,
    );
    if (outcome === 'committed') this.schemaChanges++;
    if (outcome === 'committed' || ALREADY_DONE.includes(Number.parseInt(client.lastError ?? '', 10)))
      this.#pending.shift();
  }

  async verify(query: Query): Promise<void> {
    // A resumed job may replace the table at any time, so each check needs a snapshot of its own.
    await query('COMMIT');
    for (const sql of this.#workload.checks()) {
      const problem = (await query(sql))[0];
      if (problem !== undefined) throw new WrongResult(String(problem));
    }
  }
}
