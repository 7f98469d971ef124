/** A table `t` of random vectors, and searches in it that are checked against exact ones. */

import assert from 'node:assert/strict';
import type { Connection } from 'mysql2/promise';
import { SeededRandom } from '../../../base/index.ts';
import { packedLiteral, topicalVectors, untilIndexed } from '../../support/vectors.ts';

export const DIMENSION = 24;
export const INDEX = 'VECTOR INDEX v ((VEC_COSINE_DISTANCE(e)))';
export const COLUMNS = `id INT PRIMARY KEY, tenant INT, meta JSON, e VECTOR(${DIMENSION})`;
const INSERT_ROWS = 1000;

export class SearchedTable {
  readonly client: Connection;
  nextVector: () => Float32Array;

  constructor(client: Connection, seed = 1) {
    this.client = client;
    this.nextVector = topicalVectors(new SeededRandom(seed), DIMENSION, 50);
  }

  async run(...statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.client.query(sql);
  }

  /** Returns the first column of a query. */
  readonly values = async (sql: string): Promise<unknown[]> => {
    const [rows] = await this.client.query({ sql, rowsAsArray: true });
    return (rows as unknown[][]).map(([first]) => first);
  };

  /** Inserts or replaces the rows with `count` ids from `first` on. Each of 200 tenants gets an equal share. */
  async write(first: number, count: number): Promise<void> {
    const rows = Array.from({ length: count }, (_, i) => first + i).map(
      (id) => `(${id}, ${id % 200}, '{"k": ${id % 7}}', ${packedLiteral(this.nextVector())})`,
    );
    while (rows.length > 0) await this.run(`REPLACE INTO t VALUES ${rows.splice(0, INSERT_ROWS).join()}`);
  }

  untilIndexed(): Promise<void> {
    return untilIndexed(this.values);
  }

  /** Returns the distance to a new query vector. */
  distance(name = 'VEC_COSINE_DISTANCE'): string {
    return `${name}(e, '[${this.nextVector().join()}]')`;
  }

  async exact(sql: string): Promise<unknown[]> {
    await this.run("SET tidb_isolation_read_engines = 'tikv'");
    const values = await this.values(sql);
    await this.run('SET tidb_isolation_read_engines = DEFAULT');
    return values;
  }

  /** Runs a query, and asserts that it reads few rows, which shows that the index has served it. */
  async indexed(sql: string, maxRows = 500): Promise<unknown[]> {
    const examined = async (): Promise<number> =>
      Number(
        await this.values(`SELECT SUM(SUM_ROWS_EXAMINED) FROM performance_schema.events_statements_summary_by_digest
        WHERE DIGEST_TEXT NOT LIKE '%performance_schema%'`),
      );
    const before = await examined();
    const values = await this.values(sql);
    const rows = (await examined()) - before;
    assert.ok(rows >= values.length && rows <= maxRows, `${rows} rows were read for ${sql}`);
    return values;
  }

  /** Asserts that the index gives the exact result, and returns that. The session's effort must be high. */
  async check(sql: string, maxRows?: number): Promise<unknown[]> {
    const values = await this.indexed(sql, maxRows);
    assert.deepEqual(values, await this.exact(sql), sql);
    return values;
  }

  /** Like `check`, for a query that the index cannot serve. */
  async assertExact(sql: string): Promise<void> {
    assert.deepEqual(await this.values(sql), await this.exact(sql), sql);
  }

  /** Returns the recall@10 of some searches, and asserts that each returns 10 rows. */
  async recall(where = '', name?: string, queries = 12): Promise<number> {
    let found = 0;
    for (let i = 0; i < queries; i++) {
      const sql = `SELECT id FROM t ${where} ORDER BY ${this.distance(name)} LIMIT 10`;
      const [ids, exact] = [await this.indexed(sql), await this.exact(sql)];
      assert.equal(ids.length, 10);
      found += ids.filter((id) => exact.includes(id)).length;
    }
    return found / (10 * queries);
  }

  async assertRecall(where?: string, name?: string, queries?: number): Promise<void> {
    const recall = await this.recall(where, name, queries);
    assert.ok(recall >= 0.95, `the recall is ${recall}`);
  }
}
