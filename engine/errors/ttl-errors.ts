/** TiDB's errors about row expiry. They are part of `sqlErrors`. */

import { generalError } from './sql-error.ts';

export const ttlErrors = {
  inheritedTtl: (table: string) =>
    generalError(
      1105,
      `Table '${table}' inherits a TTL that is switched off; to delete its expired rows, use ALTER TABLE ... TTL_ENABLE = 'ON'`,
    ),
  fractionalTtl: (interval: string) =>
    generalError(
      1525,
      `Incorrect TTL INTERVAL value: '${interval}'; rows expire only with a whole number, so use a smaller unit`,
    ),
  unsupportedColumnInTtl: (column: string) =>
    generalError(
      8148,
      `Field '${column}' is of a not supported type for TTL config, expect DATETIME, DATE or TIMESTAMP`,
    ),
  ttlColumnCannotDrop: (column: string) => generalError(8149, `Cannot drop column '${column}': needed in TTL config`),
  optionWithoutTtl: (option: string) => generalError(8150, `Cannot set ${option} on a table without TTL config`),
  ttlOnTemporaryTable: () => generalError(8151, 'Set TTL for temporary table is not allowed'),
  ttlOnReferencedTable: () => generalError(8152, 'Set TTL for a table referenced by foreign key is not allowed'),
  ttlWithFloatKey: () => generalError(8153, 'Unsupported clustered primary key type FLOAT/DOUBLE for TTL'),
} as const;
