/** TiDB's list of index columns, which also says whether an index is clustered or global. */

export const TIDB_INDEXES_TABLE = `
TIDB_INDEXES
  TABLE_SCHEMA varchar(64) COLLATE utf8mb3_bin NOT NULL
  TABLE_NAME varchar(64) COLLATE utf8mb3_bin NOT NULL
  NON_UNIQUE bigint NOT NULL
  KEY_NAME varchar(64) NOT NULL
  SEQ_IN_INDEX bigint NOT NULL
  COLUMN_NAME varchar(64)
  SUB_PART bigint
  INDEX_COMMENT varchar(2048) NOT NULL
  EXPRESSION longtext
  INDEX_ID bigint NOT NULL
  IS_VISIBLE varchar(3) NOT NULL
  CLUSTERED varchar(3) NOT NULL
  IS_GLOBAL bigint NOT NULL
`;
