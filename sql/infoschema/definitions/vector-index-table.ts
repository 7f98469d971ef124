/** The progress of vector indexes. It has TiDB's name and counts, and PROGRESS in addition. */

export const VECTOR_INDEX_TABLE = `
TIFLASH_INDEXES
  TIDB_DATABASE varchar(64) COLLATE utf8mb3_bin
  TIDB_TABLE varchar(64) COLLATE utf8mb3_bin
  TABLE_ID bigint
  COLUMN_NAME varchar(64)
  INDEX_NAME varchar(64)
  COLUMN_ID bigint
  INDEX_ID bigint
  INDEX_KIND varchar(64)
  ROWS_STABLE_INDEXED bigint
  ROWS_STABLE_NOT_INDEXED bigint
  ROWS_DELTA_INDEXED bigint
  ROWS_DELTA_NOT_INDEXED bigint
  PROGRESS double
`;
