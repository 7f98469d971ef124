/** An analytical workload. DuckDB generates its data, and Shoal gets a copy of the same rows. */

import type { DuckDb } from './duckdb.ts';

export interface Query {
  readonly name: string;
  readonly forDuckDb: string;
  readonly forShoal: string;
}

export interface Workload {
  readonly database: string;
  /** Creates and fills the tables in DuckDB. */
  generate(duckDb: DuckDb, scale: number): Promise<void>;
  /** Returns the primary key of a table in Shoal. Tables have no other index. */
  primaryKey(table: string, columns: readonly string[]): readonly string[];
  /** Returns the type of a column in Shoal, or undefined if it is the same as in DuckDB. */
  columnType(duckDbType: string): string | undefined;
  queries(duckDb: DuckDb): Promise<readonly Query[]>;
}
