/** TiDB's errors about row expiry. They are part of `sqlErrors`. */

import { SqlError } from './sql-error.ts';

function error(errno: number, message: string): SqlError {
  return new SqlError(errno, 'HY000', message);
}

export const ttlErrors = {
  inheritedTtl: (table: string) =>
    error(
      1105,
      `Table '${table}' inherits a TTL, so its expired rows will be deleted; to keep them, use ALTER TABLE ... REMOVE TTL`,
    ),
  fractionalTtl: (interval: string) =>
    error(
      1525,
      `Incorrect TTL INTERVAL value: '${interval}'; rows expire only with a whole number, so use a smaller unit`,
    ),
  unsupportedColumnInTtl: (column: string) =>
    error(8148, `Field '${column}' is of a not supported type for TTL config, expect DATETIME, DATE or TIMESTAMP`),
  ttlColumnCannotDrop: (column: string) => error(8149, `Cannot drop column '${column}': needed in TTL config`),
  optionWithoutTtl: (option: string) => error(8150, `Cannot set ${option} on a table without TTL config`),
  ttlOnTemporaryTable: () => error(8151, 'Set TTL for temporary table is not allowed'),
  ttlOnReferencedTable: () => error(8152, 'Set TTL for a table referenced by foreign key is not allowed'),
  ttlWithFloatKey: () => error(8153, 'Unsupported clustered primary key type FLOAT/DOUBLE for TTL'),
} as const;
