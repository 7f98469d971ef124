/** The abstract syntax tree (AST) of DDL statements. The invariants in `ast.ts` apply. */

import type { DataType, Expression, Identifier, OrderItem, QueryExpression, SourceSpan, TableName } from './ast.ts';
import type { EventDefinition, ProgramDefinition, RoutineCharacteristics } from './ast-program.ts';

/* ------------------------------------------------------------------ databases */

export interface DatabaseOptions {
  readonly charset: string | undefined;
  readonly collation: string | undefined;
  readonly encryption: boolean | undefined;
  /** READ ONLY = 0 | 1 | DEFAULT (ALTER DATABASE). */
  readonly readOnly: boolean | undefined;
  readonly placementPolicy: PlacementPolicyReference | undefined;
}

export interface CreateDatabase extends SourceSpan {
  readonly kind: 'create-database';
  readonly ifNotExists: boolean;
  readonly name: Identifier;
  readonly options: DatabaseOptions;
}

export interface AlterDatabase extends SourceSpan {
  readonly kind: 'alter-database';
  /** Undefined means the current database. */
  readonly name: Identifier | undefined;
  readonly options: DatabaseOptions;
  /** The count of SET TIFLASH REPLICA, which excludes all options. */
  readonly tiflashReplicas?: number;
}

export interface DropDatabase extends SourceSpan {
  readonly kind: 'drop-database';
  readonly ifExists: boolean;
  readonly name: Identifier;
}

/* ------------------------------------------------------------------ columns */

export interface ColumnDefinition {
  readonly name: Identifier;
  readonly type: DataType;
  /** The options in source order. If a kind occurs more than once, the last one wins. */
  readonly options: readonly ColumnOption[];
}

export type ColumnOption =
  | { readonly kind: 'null' }
  | { readonly kind: 'not-null' }
  /** A literal, NOW(n), or an expression that was in parentheses. */
  | { readonly kind: 'default'; readonly value: Expression; readonly parenthesised: boolean }
  /** ON UPDATE CURRENT_TIMESTAMP(n). */
  | { readonly kind: 'on-update-now'; readonly fractionDigits: number }
  | { readonly kind: 'auto-increment' }
  /** SERIAL DEFAULT VALUE, which implies AUTO_INCREMENT and NOT NULL. */
  | { readonly kind: 'serial-default' }
  | { readonly kind: 'primary-key'; readonly clustered: boolean | undefined; readonly global?: boolean }
  | { readonly kind: 'unique'; readonly global?: boolean }
  | { readonly kind: 'key' }
  | { readonly kind: 'comment'; readonly text: string }
  | { readonly kind: 'collate'; readonly collation: string }
  | { readonly kind: 'column-format'; readonly format: 'fixed' | 'dynamic' | 'default' }
  | { readonly kind: 'storage'; readonly storage: 'disk' | 'memory' | 'default' }
  | { readonly kind: 'engine-attribute'; readonly text: string; readonly secondary: boolean }
  | { readonly kind: 'generated'; readonly expression: Expression; readonly stored: boolean }
  | { readonly kind: 'references'; readonly references: ForeignKeyReference }
  | CheckConstraint
  | { readonly kind: 'visible' }
  | { readonly kind: 'invisible' }
  | { readonly kind: 'vector-format'; readonly format: 'text' | 'binary' }
  | { readonly kind: 'srid'; readonly srid: number }
  | {
      readonly kind: 'auto-random';
      readonly shardBits: number | undefined;
      readonly rangeBits: number | undefined;
      /** True inside a comment that MySQL skips. */
      readonly isInComment: boolean;
    };

/* ------------------------------------------------------------------ keys and constraints */

export type ReferenceAction = 'restrict' | 'cascade' | 'set null' | 'no action' | 'set default';

export interface ForeignKeyReference {
  readonly table: TableName;
  readonly columns: readonly Identifier[];
  readonly match: 'full' | 'partial' | 'simple' | undefined;
  readonly onDelete: ReferenceAction | undefined;
  readonly onUpdate: ReferenceAction | undefined;
}

export type KeyPart =
  | {
      readonly kind: 'column';
      readonly name: Identifier;
      /** Prefix length. */
      readonly length: number | undefined;
      readonly descending: boolean;
    }
  | { readonly kind: 'expression'; readonly expression: Expression; readonly descending: boolean };

export interface IndexOptions {
  readonly using: 'btree' | 'hash' | 'rtree' | 'hnsw' | undefined;
  /** MariaDB's DISTANCE, in lower case. It makes an ordinary index a vector index, which is how the binlog writes one. */
  readonly distance?: string;
  /** MariaDB's M, the number of neighbors in a graph. */
  readonly neighbors?: number;
  readonly comment: string | undefined;
  readonly parser: string | undefined;
  readonly visible: boolean | undefined;
  readonly clustered: boolean | undefined;
  readonly global: boolean | undefined;
}

export interface CheckConstraint {
  readonly kind: 'check';
  readonly name: Identifier | undefined;
  readonly expression: Expression;
  readonly enforced: boolean;
}

export type IndexType = 'unique' | 'index' | 'fulltext' | 'spatial' | 'vector';

export type TableConstraint =
  | {
      readonly kind: 'index';
      readonly type: IndexType | 'primary';
      /** The index's name; for UNIQUE and PRIMARY the constraint symbol when no index name was given. */
      readonly name: Identifier | undefined;
      /** IF NOT EXISTS in ALTER TABLE … ADD INDEX. */
      readonly ifNotExists: boolean;
      readonly parts: readonly KeyPart[];
      readonly options: IndexOptions;
    }
  | {
      readonly kind: 'foreign-key';
      /** The constraint symbol. */
      readonly name: Identifier | undefined;
      readonly indexName: Identifier | undefined;
      readonly columns: readonly Identifier[];
      readonly references: ForeignKeyReference;
    }
  | CheckConstraint;

/* ------------------------------------------------------------------ tables */

/** ENGINE, COMMENT, AUTO_INCREMENT … in source order; names in lower case with underscores. */
export type TableOption =
  | { readonly kind: 'engine'; readonly name: string }
  | { readonly kind: 'charset'; readonly charset: string }
  | { readonly kind: 'collate'; readonly collation: string }
  | { readonly kind: 'comment'; readonly text: string }
  | { readonly kind: 'auto-increment'; readonly value: number | bigint }
  | { readonly kind: 'union'; readonly tables: readonly TableName[] }
  | { readonly kind: 'placement-policy'; readonly policy: PlacementPolicyReference }
  /** TTL = column + INTERVAL n unit. */
  | { readonly kind: 'ttl'; readonly expression: Expression; readonly isInComment: boolean }
  /** Every other option: row_format, key_block_size, stats_persistent, shard_row_id_bits, auto_id_cache … */
  | { readonly kind: 'other'; readonly name: string; readonly value: string | number | bigint | undefined };

/** PLACEMENT POLICY = name (TiDB). */
export interface PlacementPolicyReference {
  /** Undefined means DEFAULT, which removes the policy. */
  readonly name: string | undefined;
  /** True if the clause is in a TiDB-specific comment, in which case the policy need not exist. */
  readonly isInComment: boolean;
}

export interface CreateTable extends SourceSpan {
  readonly kind: 'create-table';
  readonly temporary: boolean;
  readonly ifNotExists: boolean;
  readonly table: TableName;
  readonly columns: readonly ColumnDefinition[];
  readonly constraints: readonly TableConstraint[];
  readonly options: readonly TableOption[];
  readonly partitioning: Partitioning | undefined;
  /** ON COMMIT DELETE ROWS (TiDB). */
  readonly deletesRowsOnCommit: boolean;
  readonly as: CreateTableSelect | undefined;
}

export interface CreateTableSelect {
  readonly duplicates: 'ignore' | 'replace' | undefined;
  readonly query: QueryExpression;
}

export interface CreateTableLike extends SourceSpan {
  readonly kind: 'create-table-like';
  readonly temporary: boolean;
  readonly ifNotExists: boolean;
  readonly table: TableName;
  readonly like: TableName;
}

export interface Partitioning {
  readonly method: PartitionMethod;
  /** PARTITIONS n. */
  readonly count: number | undefined;
  readonly subpartition: { readonly method: PartitionMethod; readonly count: number | undefined } | undefined;
  readonly definitions: readonly PartitionDefinition[];
  /** UPDATE INDEXES (name GLOBAL | LOCAL, …) (TiDB). */
  readonly updatedIndexes?: readonly { readonly name: string; readonly global: boolean }[];
}

export type PartitionMethod =
  | { readonly kind: 'hash'; readonly linear: boolean; readonly expression: Expression }
  | {
      readonly kind: 'key';
      readonly linear: boolean;
      readonly algorithm: number | undefined;
      readonly columns: readonly Identifier[];
    }
  | { readonly kind: 'range' | 'list'; readonly expression: Expression }
  | { readonly kind: 'range-columns' | 'list-columns'; readonly columns: readonly Identifier[] }
  | { readonly kind: 'system-time' };

export interface PartitionDefinition {
  readonly name: Identifier;
  readonly values: PartitionValues | undefined;
  readonly options: readonly TableOption[];
  readonly subpartitions: readonly { readonly name: Identifier; readonly options: readonly TableOption[] }[];
}

/** MAXVALUE is the string 'maxvalue', DEFAULT in a list 'default'; LIST COLUMNS rows are RowConstructors. */
export type PartitionValues =
  | { readonly kind: 'less-than'; readonly values: readonly (Expression | 'maxvalue')[] }
  | { readonly kind: 'in'; readonly values: readonly (Expression | 'default')[] };

export interface DropTable extends SourceSpan {
  readonly kind: 'drop-table';
  readonly temporary: boolean;
  readonly ifExists: boolean;
  readonly tables: readonly TableName[];
}

export interface RenameTable extends SourceSpan {
  readonly kind: 'rename-table';
  readonly renames: readonly { readonly from: TableName; readonly to: TableName }[];
}

export interface TruncateTable extends SourceSpan {
  readonly kind: 'truncate-table';
  readonly table: TableName;
}

/** FLASHBACK TABLE or RECOVER TABLE, after DROP or TRUNCATE. */
export interface FlashbackTable extends SourceSpan {
  readonly kind: 'flashback-table';
  readonly table: TableName;
  readonly to: TableName | undefined;
}

export interface FlashbackDatabase extends SourceSpan {
  readonly kind: 'flashback-database';
  readonly name: Identifier;
  readonly to: Identifier | undefined;
}

/** FLASHBACK TABLE … TO TIMESTAMP or TO TSO. It changes rows only. */
export interface FlashbackToTimestamp extends SourceSpan {
  readonly kind: 'flashback-to-timestamp';
  readonly tables: readonly TableName[];
  /** A string holds the digits of a TSO. */
  readonly time: Expression | string;
}

/* ------------------------------------------------------------------ ALTER TABLE */

export interface AlterTable extends SourceSpan {
  readonly kind: 'alter-table';
  readonly table: TableName;
  readonly actions: readonly AlterTableAction[];
  /** ALGORITHM=, LOCK=, WITH[OUT] VALIDATION; lower case. */
  readonly algorithm: 'default' | 'instant' | 'inplace' | 'copy' | undefined;
  readonly lock: 'default' | 'none' | 'shared' | 'exclusive' | undefined;
}

export type ColumnPosition =
  { readonly kind: 'first' } | { readonly kind: 'after'; readonly column: Identifier } | undefined;

interface PositionedColumn {
  readonly column: ColumnDefinition;
  readonly position: ColumnPosition;
}

export type AlterTableAction =
  | ({ readonly kind: 'add-column'; readonly ifNotExists: boolean } & PositionedColumn)
  | { readonly kind: 'add-constraint'; readonly constraint: TableConstraint }
  | { readonly kind: 'drop-column'; readonly ifExists: boolean; readonly name: Identifier }
  | { readonly kind: 'drop-index'; readonly ifExists: boolean; readonly name: Identifier }
  | { readonly kind: 'drop-primary-key' }
  | { readonly kind: 'drop-foreign-key'; readonly ifExists: boolean; readonly name: Identifier }
  /** DROP CHECK or DROP CONSTRAINT. */
  | { readonly kind: 'drop-constraint'; readonly check: boolean; readonly name: Identifier }
  | ({ readonly kind: 'modify-column'; readonly ifExists: boolean } & PositionedColumn)
  | ({ readonly kind: 'change-column'; readonly ifExists: boolean; readonly from: Identifier } & PositionedColumn)
  | { readonly kind: 'rename-column'; readonly from: Identifier; readonly to: Identifier }
  | { readonly kind: 'rename-index'; readonly from: Identifier; readonly to: Identifier }
  | { readonly kind: 'rename-table'; readonly to: TableName }
  | {
      readonly kind: 'set-default';
      readonly column: Identifier;
      readonly value: Expression;
      readonly parenthesised: boolean;
    }
  | { readonly kind: 'drop-default'; readonly column: Identifier }
  | { readonly kind: 'set-column-visibility'; readonly column: Identifier; readonly visible: boolean }
  | { readonly kind: 'set-vector-format'; readonly column: Identifier; readonly format: 'text' | 'binary' }
  | { readonly kind: 'set-index-visibility'; readonly index: Identifier; readonly visible: boolean }
  | {
      readonly kind: 'set-constraint-enforcement';
      readonly check: boolean;
      readonly name: Identifier;
      readonly enforced: boolean;
    }
  | { readonly kind: 'convert-charset'; readonly charset: string | undefined; readonly collation: string | undefined }
  | { readonly kind: 'order-by'; readonly items: readonly OrderItem[] }
  | { readonly kind: 'options'; readonly options: readonly TableOption[] }
  | { readonly kind: 'enable-keys' }
  | { readonly kind: 'disable-keys' }
  | { readonly kind: 'force' }
  | { readonly kind: 'discard-tablespace'; readonly partitions: PartitionNames | undefined }
  | { readonly kind: 'import-tablespace'; readonly partitions: PartitionNames | undefined }
  | { readonly kind: 'validation'; readonly enabled: boolean }
  | { readonly kind: 'secondary-load' }
  | { readonly kind: 'secondary-unload' }
  | { readonly kind: 'partition-by'; readonly partitioning: Partitioning }
  | { readonly kind: 'remove-partitioning' }
  | {
      readonly kind: 'add-partition';
      readonly ifNotExists: boolean;
      readonly definitions: readonly PartitionDefinition[];
      readonly count: number | undefined;
    }
  | { readonly kind: 'drop-partition'; readonly ifExists: boolean; readonly partitions: readonly Identifier[] }
  | { readonly kind: 'truncate-partition'; readonly partitions: PartitionNames }
  | { readonly kind: 'coalesce-partition'; readonly count: number }
  | {
      readonly kind: 'reorganize-partition';
      readonly partitions: readonly Identifier[];
      readonly into: readonly PartitionDefinition[];
    }
  | {
      readonly kind: 'exchange-partition';
      readonly partition: Identifier;
      readonly table: TableName;
      readonly validation: boolean;
    }
  | {
      readonly kind: 'maintain-partition';
      readonly operation: 'analyze' | 'check' | 'optimize' | 'rebuild' | 'repair';
      readonly partitions: PartitionNames;
    }
  /** SET TIFLASH REPLICA n [LOCATION LABELS '…']. */
  | { readonly kind: 'set-tiflash-replica'; readonly count: number; readonly labels: readonly string[] }
  | {
      readonly kind: 'partition-placement';
      readonly partition: Identifier;
      readonly policy: PlacementPolicyReference;
    }
  | { readonly kind: 'remove-ttl' }
  /** An action that is recognised but has no effect in Shoal (CACHE, NOCACHE, ADD STATS_EXTENDED …), as written. */
  | { readonly kind: 'other'; readonly text: string };

export type PartitionNames = 'all' | readonly Identifier[];

/* ------------------------------------------------------------------ indexes and views */

export interface CreateIndex extends SourceSpan, Pick<AlterTable, 'algorithm' | 'lock'> {
  readonly kind: 'create-index';
  readonly type: IndexType;
  readonly ifNotExists: boolean;
  readonly name: Identifier;
  readonly table: TableName;
  readonly parts: readonly KeyPart[];
  readonly options: IndexOptions;
}

export interface DropIndex extends SourceSpan, Pick<AlterTable, 'algorithm' | 'lock'> {
  readonly kind: 'drop-index';
  readonly ifExists: boolean;
  readonly name: Identifier;
  readonly table: TableName;
}

export interface CreateView extends SourceSpan {
  readonly kind: 'create-view';
  /** ALTER VIEW replaces a view and requires it to exist. */
  readonly mode: 'create' | 'create or replace' | 'alter';
  readonly algorithm: 'undefined' | 'merge' | 'temptable' | undefined;
  readonly definer: AccountName | undefined;
  readonly security: 'definer' | 'invoker' | undefined;
  readonly ifNotExists: boolean;
  readonly view: TableName;
  readonly columns: readonly Identifier[];
  readonly query: QueryExpression;
  readonly checkOption: 'cascaded' | 'local' | undefined;
}

export interface DropView extends SourceSpan {
  readonly kind: 'drop-view';
  readonly ifExists: boolean;
  readonly views: readonly TableName[];
}

/* ------------------------------------------------------------------ stored programs and other objects */

/** 'user'@'host', or CURRENT_USER. */
export type AccountName =
  { readonly kind: 'account'; readonly user: string; readonly host: string } | { readonly kind: 'current-user' };

/** CREATE PROCEDURE, FUNCTION, TRIGGER, EVENT. */
export interface CreateProgram extends SourceSpan {
  readonly kind: 'create-program';
  readonly type: 'procedure' | 'function' | 'trigger' | 'event';
  readonly orReplace: boolean;
  readonly definer: AccountName | undefined;
  readonly ifNotExists: boolean;
  readonly name: TableName;
  readonly definition: ProgramDefinition;
  /** Everything after the name, as written. */
  readonly body: string;
}

export interface AlterProgram extends SourceSpan {
  readonly kind: 'alter-program';
  readonly type: 'procedure' | 'function' | 'event';
  /** Set only for an event. */
  readonly definer: AccountName | undefined;
  readonly name: TableName;
  readonly changes: RoutineCharacteristics | EventDefinition;
  readonly body: string;
}

export interface DropProgram extends SourceSpan {
  readonly kind: 'drop-program';
  readonly type: 'procedure' | 'function' | 'trigger' | 'event';
  readonly ifExists: boolean;
  readonly name: TableName;
}

/** CREATE, ALTER and DROP SEQUENCE (TiDB). */
export interface SequenceStatement extends SourceSpan {
  readonly kind: 'sequence';
  readonly action: 'create' | 'alter' | 'drop';
  readonly names: readonly TableName[];
}
