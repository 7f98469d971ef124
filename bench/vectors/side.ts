/** What the vector benchmark needs from each database. */

import type { DataSet, Query } from './data.ts';

export interface Side {
  readonly processId: number | undefined;
  /** The variable that trades time for recall. */
  readonly settingName: string;
  /** Returns the first column of the result. */
  run(sql: string): Promise<readonly unknown[]>;
  /** Creates and fills the table `item`. */
  load(data: DataSet): Promise<void>;
  buildIndex(): Promise<void>;
  searchText(query: Query): string;
  stop(): Promise<void>;
}
