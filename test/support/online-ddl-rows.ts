/** Fills a table so that it is large enough for online DDL, which runs as a job with several steps. */

import { MIN_ROWS_FOR_ONLINE_DDL } from '../../sql/execution/ddl/online-index.ts';

/** Returns an INSERT that sets only the column `id`, to values from 1,000 on. */
export function insertForOnlineDdl(table: string): string {
  const rows = Array.from({ length: MIN_ROWS_FOR_ONLINE_DDL }, (_, at) => `(${1000 + at})`);
  return `INSERT INTO ${table} (id) VALUES ${rows.join()}`;
}
