/** What the workloads of background jobs have in common. */

import type { ClientSession } from '../../../sql/index.ts';
import type { ClientContext } from '../binlog/gateway-clients.ts';
import { query } from '../binlog/tables.ts';

export interface JobWorkload {
  /** Runs before the faults begin. The session is in the database `d`. */
  setUp(session: ClientSession): Promise<void>;
  /** Throws the errors that faults cause. */
  step(context: ClientContext): Promise<void>;
  /**
   * Returns what the background jobs have yet to do, or undefined if they are done. Throws CheckFailed for a result that
   * waiting cannot correct.
   */
  verify(session: ClientSession): Promise<string | undefined>;
}

/** Returns the first column of a query's result. */
export async function numbersOf(session: ClientSession, sql: string): Promise<readonly number[]> {
  return (await query(session, sql)).resultRows.map((row) => Number(row[0]));
}
