/** The OK result of a write statement, and the errors that IGNORE turns into warnings. */

import { SqlError } from '../../../engine/index.ts';
import { RowSkipped } from '../../schema/table/table-rules.ts';
import type { OkResult } from '../../statement/result.ts';
import type { StatementOutcome } from '../../statement/statement-context.ts';

export function okOutcome(result: Partial<OkResult>): StatementOutcome {
  return { kind: 'ok', result: { affectedRows: 0, lastInsertId: 0, warnings: 0, info: '', ...result } };
}

/**
 * The errors that MySQL's IGNORE covers: duplicate keys, foreign keys, checks, NULL, multi-row subqueries, partitions
 * and views.
 */
const IGNORABLE_ERRNOS: ReadonlySet<number> = new Set([
  1022, 1048, 1062, 1216, 1217, 1242, 1369, 1451, 1452, 1526, 1586, 1591, 1748, 3819,
]);

/** Returns whether IGNORE skips the row and continues after this error. */
export function isIgnorable(error: unknown): boolean {
  return error instanceof RowSkipped || (error instanceof SqlError && IGNORABLE_ERRNOS.has(error.errno));
}
