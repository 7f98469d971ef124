/** An analytical workload. DuckDB generates its data, and Shoal gets a copy of the same rows. */

import type { DuckDb } from './duckdb.ts';

export interface Query {
  readonly name: string;
  readonly forDuckDb: string;
  readonly forShoal: string;
}

export interface Workload {
  readonly database: string;
  /** Assignments of system variables for the sessions that load and query the data. */
  readonly sessionSettings?: string;
  /** Lets Shoal choose between the row store and the replicas. Otherwise it must read the replicas. */
  readonly choosesEngine?: boolean;
  /** The columns of each table that have a secondary index in Shoal. */
  readonly indexes?: Readonly<Record<string, readonly string[]>>;
  /** Creates and fills the tables in DuckDB. */
  generate(duckDb: DuckDb, scale: number): Promise<void>;
  /** Returns the primary key of a table in Shoal. */
  primaryKey(table: string, columns: readonly string[]): readonly string[];
  /** Returns the type of a column in Shoal, or undefined if it is the same as in DuckDB. */
  columnType(duckDbType: string, column: string): string | undefined;
  queries(duckDb: DuckDb): Promise<readonly Query[]>;
}
