/**
 * The immutable schema model: the definition of a database, table, column or index at one schema version. The SQL
 * layer, the coprocessor, columnar replicas and the binlog share it. Its stored JSON form follows TiDB's meta encoding
 * (`sql/schema/catalog`).
 */

import type { ColumnId, DatabaseId, IndexId, TableId } from '../../base/index.ts';
import type { IndexMetric } from '../embedding/distance.ts';
import type { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { PartitioningInfo } from './partitioning.ts';

/**
 * The states of an online schema change, as in Google's F1. At most two adjacent states are in use in a cluster at any
 * time.
 */
export type SchemaState =
  'none' | 'delete-only' | 'write-only' | 'write-reorganization' | 'delete-reorganization' | 'public';

export interface DatabaseInfo {
  readonly id: DatabaseId;
  readonly name: string;
  readonly charset: string;
  readonly collation: string;
  /** The placement policy of new tables. */
  readonly placement?: { readonly id: number; readonly name: string } | undefined;
  /** Set by ALTER DATABASE … READ ONLY = 1. */
  readonly isReadOnly?: true | undefined;
}

export interface TableInfo {
  /** The id of the key range that holds the rows and indexes. TRUNCATE and table rebuilds assign a new one. */
  readonly id: TableId;
  /** The permanent id of the table, if it differs from `id`; see `stableTableId`. */
  readonly identity?: TableId | undefined;
  readonly databaseId: DatabaseId;
  readonly name: string;
  readonly charset: string;
  readonly collation: string;
  readonly comment: string;
  readonly columns: readonly ColumnInfo[];
  readonly indexes: readonly IndexInfo[];
  readonly foreignKeys: readonly ForeignKeyInfo[];
  readonly checks: readonly CheckInfo[];
  /** The row handle is the value of the single integer primary key column (TiDB's pk_is_handle). */
  readonly pkIsHandle: boolean;
  /** The row handle is the encoded primary key (TiDB's clustered "common handle"). */
  readonly isCommonHandle: boolean;
  /** Present for views: their SELECT text, definer and column names. */
  readonly view?: ViewInfo | undefined;
  /** Present for a partitioned table, which stores no rows under its own id. */
  readonly partitioning?: PartitioningInfo | undefined;
  /** The first AUTO_INCREMENT value, as set by CREATE TABLE or ALTER TABLE, or the AUTO_RANDOM_BASE. */
  readonly autoIncrementStart: number;
  /** The database in which the table with this id had its counters when it first moved to another one. */
  readonly counterHome?: { readonly tableId: TableId; readonly databaseId: DatabaseId } | undefined;
  /** SHARD_ROW_ID_BITS. Present only for a table without a primary key. */
  readonly shardRowIdBits?: number | undefined;
  /** PRE_SPLIT_REGIONS: the rows of a new key range are split into 2^n regions. It is at most the shard bits. */
  readonly preSplitRegions?: number | undefined;
  /** The id of the empty table that this one replaced after a bulk load through a shadow table. */
  readonly filledFrom?: TableId | undefined;
  /** The online DDL job that is running on the table. No other job may change the table meanwhile. */
  readonly job?: number | undefined;
  /** The id of the key range in which writers record the rows they change while the table is being rebuilt. */
  readonly notesId?: TableId | undefined;
  /**
   * Present until a table of an earlier release is migrated. Meanwhile it cannot be written or locked, and queries use no
   * index or partitioning that `isOutdated`. Only the reader of old definitions knows what `stored` holds.
   */
  readonly oldFormat?: { readonly migrations: readonly string[]; readonly stored: unknown } | undefined;
  /** A migration has removed the partitioning, because the rows did not fit it. */
  readonly hasLostPartitions?: true | undefined;
  readonly nextColumnId: number;
  readonly nextIndexId: number;
  /** Seconds since the epoch, for information_schema. */
  readonly createTime: number;
  readonly updateTs: string;
  readonly state: SchemaState;
  /** Table options that only matter for SHOW CREATE TABLE and information_schema (ROW_FORMAT …). */
  readonly options: Readonly<Record<string, string>>;
}

/**
 * Returns the permanent id of a table, which survives changes of its key range. Statistics and placement refer
 * to it.
 */
export function stableTableId(table: Pick<TableInfo, 'id' | 'identity'>): TableId {
  return table.identity ?? table.id;
}

/** Returns whether the column gets its values from the table's counter, by AUTO_INCREMENT or AUTO_RANDOM. */
export function generatesIds(column: ColumnInfo): boolean {
  return column.autoIncrement || column.autoRandom !== undefined;
}

export interface ViewInfo {
  readonly select: string;
  /**
   * The SELECT text without qualification by the view's own database, for SHOW CREATE VIEW. Absent in views created by
   * earlier versions.
   */
  readonly shown?: string | undefined;
  readonly columns: readonly string[];
  /** Whether the definition had a column list. Undefined in views created by earlier versions. */
  readonly hasColumnList?: boolean | undefined;
  readonly definer: string;
  readonly checkOption: 'NONE' | 'LOCAL' | 'CASCADED';
  readonly security: 'DEFINER' | 'INVOKER';
  readonly algorithm: 'UNDEFINED' | 'MERGE' | 'TEMPTABLE';
  /**
   * The settings of the session that created the view, which apply to its literals. Absent in views created by earlier
   * versions.
   */
  readonly characterSetClient?: string | undefined;
  readonly collationConnection?: string | undefined;
}

export type ColumnDefault =
  /** No DEFAULT clause: NULL if nullable, else the column must be given in strict mode. */
  | {
      readonly kind: 'none';
      /** Set by ALTER COLUMN … DROP DEFAULT. Strict mode then requires a value even for a nullable column. */
      readonly dropped?: boolean | undefined;
    }
  /** For a TIMESTAMP, `utc` is the default's instant, and `value` is its local time in the session that defined it. */
  | { readonly kind: 'value'; readonly value: Datum; readonly utc?: DateTime | undefined }
  /** An expression or CURRENT_TIMESTAMP[(n)], as SQL text. */
  | { readonly kind: 'expression'; readonly text: string };

export interface ColumnInfo {
  readonly id: ColumnId;
  readonly name: string;
  readonly offset: number;
  readonly type: FieldType;
  /** The declared name of a type that is stored as plain bytes, such as geometry, point or vector. */
  readonly declaredType?: string | undefined;
  /** Whether the definition names a collation. SHOW CREATE TABLE then prints it even if it is the table's. */
  readonly namesCollation?: boolean | undefined;
  readonly default: ColumnDefault;
  /**
   * The value for rows written before the column was added, because ADD COLUMN does not backfill. A TIMESTAMP is in
   * UTC.
   */
  readonly originDefault: Datum | undefined;
  readonly autoIncrement: boolean;
  /** AUTO_RANDOM(shardBits, rangeBits). A table with such a column has no AUTO_INCREMENT column. */
  readonly autoRandom?: { readonly shardBits: number; readonly rangeBits: number } | undefined;
  /** ON UPDATE CURRENT_TIMESTAMP. */
  readonly onUpdateNow: boolean;
  /** `revision` is that of the functions that have computed all values. See `sql/schema/table/function-revision.ts`. */
  readonly generated?: { readonly text: string; readonly stored: boolean; readonly revision?: number } | undefined;
  readonly comment: string;
  readonly invisible: boolean;
  /** Whether this is the hidden column of a functional index. It is invisible, and statements cannot name it. */
  readonly isIndexExpression?: boolean | undefined;
  /** The element type, if that expression is `CAST(… AS … ARRAY)`. The column then holds a JSON array. */
  readonly elementType?: FieldType | undefined;
  readonly state: SchemaState;
}

export interface IndexColumn {
  readonly columnOffset: number;
  /** Characters or bytes of a prefix index; -1 for the whole column. */
  readonly prefixLength: number;
  readonly descending: boolean;
}

export interface IndexInfo {
  readonly id: IndexId;
  readonly name: string;
  readonly columns: readonly IndexColumn[];
  readonly unique: boolean;
  readonly primary: boolean;
  readonly invisible: boolean;
  /** 'array' is a multi-valued index, in which one column has an `elementType`. */
  readonly kind: 'btree' | 'hash' | 'fulltext' | 'spatial' | 'array' | 'vector';
  /** The distance that a vector index serves. Such an index is part of the columnar replica, and has no entries. */
  readonly metric?: IndexMetric | undefined;
  readonly comment: string;
  readonly state: SchemaState;
  /**
   * The index spans all partitions of its table, and is stored under the table's own id. It is set only in partitioned
   * tables. A global primary key is not clustered.
   */
  readonly global?: boolean | undefined;
  /** Whether the index was created implicitly for a foreign key. It is dropped when another index can serve the key. */
  readonly implied?: boolean | undefined;
  /** The FULLTEXT index was created with innodb_ft_enable_stopword off, so it treats stopwords like other words. */
  readonly hasStopwords?: boolean | undefined;
  /** Its entries are missing or in another format, and it may have duplicates. See `TableInfo.oldFormat`. */
  readonly isOutdated?: true | undefined;
  /** The kind of key that the index was, until a migration found duplicates in it. Writers refuse further ones. */
  readonly suspended?: 'primary' | 'unique' | undefined;
  /**
   * The reading transaction sees two rows with one value of this unique index: one of its snapshot, and one that it has
   * written. The flag is never stored.
   */
  readonly hasDuplicates?: true | undefined;
  /** The parser of a FULLTEXT index. */
  readonly parser?: 'ngram' | undefined;
  /** Whether the definition says USING BTREE, which SHOW CREATE TABLE reproduces. */
  readonly namesBtree?: boolean | undefined;
  /** Unique indexes are checked for duplicates in ascending order of this number, which is 0 if it is absent. */
  readonly checkOrder?: number | undefined;
}

export interface ForeignKeyInfo {
  readonly name: string;
  readonly columns: readonly string[];
  readonly referencedDatabase: string;
  readonly referencedTable: string;
  readonly referencedColumns: readonly string[];
  readonly onDelete: ReferentialAction;
  readonly onUpdate: ReferentialAction;
  /** Writers enforce the key, but it is not shown until its DDL job has validated the existing rows. */
  readonly isPending?: boolean;
}

export function publicForeignKeys({ foreignKeys }: TableInfo): readonly ForeignKeyInfo[] {
  return foreignKeys.filter(({ isPending }) => isPending !== true);
}

export type ReferentialAction = 'NO ACTION' | 'RESTRICT' | 'CASCADE' | 'SET NULL' | 'SET DEFAULT';

export interface CheckInfo {
  readonly name: string;
  readonly text: string;
  readonly enforced: boolean;
}

/** Returns true for an index that has one entry for each row, ordered by its columns. */
export function isOrderedIndex({ kind }: IndexInfo): boolean {
  return kind === 'btree' || kind === 'hash';
}

export function isGlobalIndex(index: IndexInfo | undefined): boolean {
  return index?.global === true;
}

export function hasLeftovers({ partitioning }: TableInfo): boolean {
  return partitioning?.leftovers !== undefined;
}

export function withoutLeftovers(table: TableInfo): TableInfo {
  if (table.partitioning?.leftovers === undefined) return table;
  const { leftovers: _, ...partitioning } = table.partitioning;
  return { ...table, partitioning };
}

/** Returns true for a primary key that is the row handle, and so has no entries of its own. */
export function isClusteredKey(index: IndexInfo): boolean {
  return index.primary && !isGlobalIndex(index);
}

/** Returns true for an index that has exactly one entry for each row. */
export function hasEntryPerRow(index: IndexInfo): boolean {
  return isOrderedIndex(index) || index.kind === 'spatial';
}

export function isVectorIndex(index: IndexInfo): index is IndexInfo & { readonly metric: IndexMetric } {
  return index.kind === 'vector';
}

/** Returns whether a foreign key action changes the referencing rows. */
export function isCascading(action: ForeignKeyInfo['onDelete']): boolean {
  return action === 'CASCADE' || action === 'SET NULL';
}
