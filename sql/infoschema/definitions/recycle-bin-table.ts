/** The definition of information_schema.RECYCLE_BIN. See `parse-tables.ts` for the format. */

export const RECYCLE_BIN_TABLE = `
RECYCLE_BIN
  TABLE_SCHEMA varchar(64) COLLATE utf8mb3_bin NOT NULL
  TABLE_NAME varchar(64) COLLATE utf8mb3_bin
  STATEMENT varchar(16) NOT NULL
  TABLE_ROWS bigint unsigned
  DROP_TIME datetime(3)
  EXPIRY_TIME datetime(3)
  SNAPSHOT_TSO varchar(20) NOT NULL
`;
