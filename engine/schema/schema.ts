/**
 * The schema model shared by the SQL layer, the coprocessor, the columnar replica and the binlog: what a table looks
 * like at one schema version. Immutable. Its JSON form in the store follows TiDB's meta encoding (`sql/catalog`).
 */

import type { ColumnId, DatabaseId, IndexId, TableId } from '../../base/index.ts';
import type { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { PartitioningInfo } from './partitioning.ts';

/** F1 states: at most two adjacent ones are alive in a cluster at any time. */
export type SchemaState =
  | 'none'
  | 'delete-only'
  | 'write-only'
  | 'write-reorganization'
  | 'delete-reorganization'
  | 'public';

export interface DatabaseInfo {
  readonly id: DatabaseId;
  readonly name: string;
  readonly charset: string;
  readonly collation: string;
  /** The placement policy of new tables. */
  readonly placement?: { readonly id: number; readonly name: string } | undefined;
}

export interface TableInfo {
  /** Names the key range that its rows and indexes are in: TRUNCATE and whatever copies the table give it another one. */
  readonly id: TableId;
  /** Names the table itself for as long as it lives, where that is not the id: see `identityOf`. */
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
  /** Present where rows lie in partitions: there are none under the table's own id then. */
  readonly partitioning?: PartitioningInfo | undefined;
  /** First AUTO_INCREMENT value asked for in CREATE or ALTER TABLE. */
  readonly autoIncrementStart: number;
  /** The empty table whose place this one took when a large file had been loaded into it. */
  readonly filledFrom?: TableId | undefined;
  /** The schema change under way beside its writers; no other one may touch the table. */
  readonly job?: number | undefined;
  /** Key range in which writers note the rows that they change, while the table is copied. */
  readonly notesId?: TableId | undefined;
  readonly nextColumnId: number;
  readonly nextIndexId: number;
  /** Seconds since the epoch, for information_schema. */
  readonly createTime: number;
  readonly updateTs: string;
  readonly state: SchemaState;
  /** Table options that only matter for SHOW CREATE TABLE and information_schema (ROW_FORMAT …). */
  readonly options: Readonly<Record<string, string>>;
}

/** What statistics, placement and copies of a table hang on: it outlives the key range that the rows are in. */
export function identityOf(table: Pick<TableInfo, 'id' | 'identity'>): TableId {
  return table.identity ?? table.id;
}

export interface ViewInfo {
  readonly select: string;
  /** The same without the view's own database, for SHOW CREATE VIEW; absent in views of earlier versions. */
  readonly shown?: string | undefined;
  readonly columns: readonly string[];
  /** Whether the names were given in a list; undefined in views of earlier versions. */
  readonly hasColumnList?: boolean | undefined;
  readonly definer: string;
  readonly checkOption: 'NONE' | 'LOCAL' | 'CASCADED';
  readonly security: 'DEFINER' | 'INVOKER';
  readonly algorithm: 'UNDEFINED' | 'MERGE' | 'TEMPTABLE';
  /** As its maker had them, which its literals keep; absent in views of earlier versions. */
  readonly characterSetClient?: string | undefined;
  readonly collationConnection?: string | undefined;
}

export type ColumnDefault =
  /** No DEFAULT clause: NULL if nullable, else the column must be given in strict mode. */
  | {
      readonly kind: 'none';
      /** ALTER COLUMN … DROP DEFAULT: must be given in strict mode, NULL allowed or not. */
      readonly dropped?: boolean | undefined;
    }
  /** `utc`: the point in time that the default of a TIMESTAMP stands for. `value` is its local time where it was defined. */
  | { readonly kind: 'value'; readonly value: Datum; readonly utc?: DateTime | undefined }
  /** An expression or CURRENT_TIMESTAMP[(n)], as SQL text. */
  | { readonly kind: 'expression'; readonly text: string };

export interface ColumnInfo {
  readonly id: ColumnId;
  readonly name: string;
  readonly offset: number;
  readonly type: FieldType;
  /** What the type is called where it is kept as bytes only: geometry, point, vector … */
  readonly declaredType?: string | undefined;
  /** Its definition names the collation: SHOW CREATE TABLE does, too, even where it is the table's. */
  readonly namesCollation?: boolean | undefined;
  readonly default: ColumnDefault;
  /** Value of rows written before the column was added (ADD COLUMN fills nothing in); a TIMESTAMP in UTC. */
  readonly originDefault: Datum | undefined;
  readonly autoIncrement: boolean;
  /** ON UPDATE CURRENT_TIMESTAMP. */
  readonly onUpdateNow: boolean;
  readonly generated?: { readonly text: string; readonly stored: boolean } | undefined;
  readonly comment: string;
  readonly invisible: boolean;
  /** Holds the values of an expression that an index is over; it has no name for statements, and is invisible, too. */
  readonly isIndexExpression?: boolean | undefined;
  /** That expression is `CAST(… AS … ARRAY)`: the column holds a JSON array of such values. */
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
  /** 'array': multi-valued, one of its columns has an `elementType`. */
  readonly kind: 'btree' | 'hash' | 'fulltext' | 'spatial' | 'array';
  readonly comment: string;
  readonly state: SchemaState;
  /** Came with a foreign key, and goes when another index can serve it. */
  readonly implied?: boolean | undefined;
  /** FULLTEXT: rows have entries in it. Absent in indexes of earlier versions, which are searched by reading the table. */
  readonly hasWords?: boolean | undefined;
  /** FULLTEXT: the parser that its definition names. */
  readonly parser?: 'ngram' | undefined;
  /** Its definition says USING BTREE: SHOW CREATE TABLE does, too. */
  readonly namesBtree?: boolean | undefined;
}

export interface ForeignKeyInfo {
  readonly name: string;
  readonly columns: readonly string[];
  readonly referencedDatabase: string;
  readonly referencedTable: string;
  readonly referencedColumns: readonly string[];
  readonly onDelete: ReferentialAction;
  readonly onUpdate: ReferentialAction;
}

export type ReferentialAction = 'NO ACTION' | 'RESTRICT' | 'CASCADE' | 'SET NULL' | 'SET DEFAULT';

export interface CheckInfo {
  readonly name: string;
  readonly text: string;
  readonly enforced: boolean;
}

/** Each row has one entry in it, in the order of its columns. */
export function isOrderedIndex({ kind }: IndexInfo): boolean {
  return kind === 'btree' || kind === 'hash';
}
