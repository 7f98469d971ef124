/** The errors of a binlog node that is missing commits which other nodes may have. */

import { SqlError, sqlErrors } from '../../engine/index.ts';
import { BINLOG_UNWRITABLE } from '../../sql/index.ts';

const BEHIND = 'is behind the commits of the database';

export function stalledLogError(subject = 'the binlog'): SqlError {
  return sqlErrors.binlogLoggingImpossible(`${subject} ${BINLOG_UNWRITABLE}`);
}

export function behindLogError(): SqlError {
  return sqlErrors.binlogLoggingImpossible(`the binlog ${BEHIND}`);
}

/** The node knew at once that it cannot serve the request. */
export function isStalledLogError(error: unknown): boolean {
  return error instanceof SqlError && error.message.includes(BINLOG_UNWRITABLE);
}

/** The node has ended a dump because of its `onLag`. */
export function isBehindLogError(error: unknown): boolean {
  return error instanceof SqlError && error.message.includes(BEHIND);
}
