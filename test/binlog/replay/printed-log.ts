/** Converts a whole binlog file to the SQL statements that mysqlbinlog would print. */

import { LogStatements, MAGIC } from '../../../binlog/index.ts';

export { binlogStatement } from '../../../binlog/index.ts';

export function* printLog(file: Buffer): Generator<string, void> {
  yield* new LogStatements().of(file, MAGIC.length);
  yield "SET @@SESSION.GTID_NEXT = 'AUTOMATIC'";
}
