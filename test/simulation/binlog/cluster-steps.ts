/** The cluster clients' steps in addition to those of `tables.ts`. They cover every commit protocol. */

import type { Random } from '../../../base/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import { makeTables, query, refusable, step, TABLES } from './tables.ts';

export const CLUSTER_TABLES = [...TABLES, 'large'] as const;

/** Coverage marks that runs should reach. */
export const STEP_MARKS = ['large transaction', 'optimistic transaction'] as const;

/** More keys than async commit takes. */
const LARGE_ROWS = 270;

export interface StepContext {
  readonly session: ClientSession;
  readonly random: Random;
  readonly done: (mark: (typeof STEP_MARKS)[number]) => void;
}

export async function makeClusterTables(session: ClientSession): Promise<void> {
  await makeTables(session);
  await query(session, 'CREATE TABLE IF NOT EXISTS large (id INT PRIMARY KEY, n INT, s VARCHAR(300))');
}

/** May throw errors caused by faults, possibly leaving a transaction open. */
export async function clusterStep(context: StepContext, number: number): Promise<void> {
  const { session, random, done } = context;
  const dice = random.below(40);
  const n = random.below(1000);
  if (dice === 0) {
    const numbers = `WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < ${LARGE_ROWS})`;
    const rows = `${numbers} SELECT i + ${n % 2} * ${LARGE_ROWS}, ${n}, REPEAT('l', ${n % 60}) FROM r`;
    await query(session, n % 3 === 0 ? 'DELETE FROM large' : `INSERT INTO large (id, n, s) ${rows}`);
    done('large transaction');
  } else if (dice < 4) {
    await query(session, 'BEGIN OPTIMISTIC');
    for (const table of TABLES) await refusable(session, `UPDATE ${table} SET n = ${n} WHERE id = ${n % 40}`);
    await query(session, 'COMMIT');
    done('optimistic transaction');
  } else await step(session, random, number);
}
