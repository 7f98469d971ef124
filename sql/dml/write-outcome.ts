/** What becomes of writes: their OK results, and the errors that IGNORE makes warnings of. */

import { SqlError } from '../../engine/index.ts';
import type { OkResult } from '../statement/result.ts';
import type { StatementOutcome } from '../statement/statement-context.ts';
import { RowSkipped } from '../table/table-rules.ts';

export function okOutcome(result: Partial<OkResult>): StatementOutcome {
  return { kind: 'ok', result: { affectedRows: 0, lastInsertId: 0, warnings: 0, info: '', ...result } };
}

/** MySQL's list: keys, foreign keys, checks, NULL, subqueries with several rows, partitions, views. */
const IGNORABLE: ReadonlySet<number> = new Set([
  1022, 1048, 1062, 1216, 1217, 1242, 1369, 1451, 1452, 1526, 1586, 1591, 1748, 3819,
]);

/** Under IGNORE the statement goes on without the row. */
export function isIgnorable(error: unknown): boolean {
  return error instanceof RowSkipped || (error instanceof SqlError && IGNORABLE.has(error.errno));
}
